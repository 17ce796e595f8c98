/* script_guess.c: see script_guess.h. */
#include "script_guess.h"

#include "replica_state.h"
#include "storage_hash.h"
#include "transaction_walk.h"

enum { PLACES = 4096 };

struct script_guess {
    uint64_t written_index;   /* of the last entry in which a script has written */
    uint32_t readers[PLACES]; /* each has a part of the hash of a script's text, SHA or name; or 0 */
};

const struct feature script_guess_feature = {.node_bytes = sizeof(struct script_guess)};

static bool has_name(const struct command_call *call)
{
    return !transaction_is(call->command) && call->count > 1;
}

static uint32_t *find_place(struct replica *replica, const struct command_call *call, uint32_t *part)
{
    const uint64_t hash = storage_hash_key(0, call->arguments[1].bytes, call->arguments[1].size);
    *part = (uint32_t)(hash >> 32) | 1;
    return &replica->sessions->script_guess->readers[hash % PLACES];
}

bool script_guess_only_reads(struct replica *replica, const struct command_call *call)
{
    uint32_t part;
    if ((call->command->flags & COMMAND_ONLY_READS) != 0) {
        return true;
    }
    if (!has_name(call)) {
        return false;
    }
    const uint32_t *place = find_place(replica, call, &part);
    return *place == part;
}

void script_guess_note(struct replica *replica, const struct command_call *call, bool has_written)
{
    if (has_written) {
        replica->sessions->script_guess->written_index = raft_last_index(replica->raft) + 1;
    }
    if (has_name(call)) {
        uint32_t part, *place = find_place(replica, call, &part);
        *place = !has_written ? part : *place == part ? 0 : *place;
    }
}

bool script_guess_skips_read_index(const struct replica_client *client, const struct slot *slot)
{
    return slot->plan.route == ROUTE_SCRIPT &&
           (client->kind == CLIENT_REMOTE || slot->guess == GUESS_WRITES || slot->needs_entry);
}

/* Then it will most likely see a draft, and so go through the log in any case. */
static bool is_among_writers(const struct replica_client *client, uint64_t number)
{
    const struct replica *replica = client->replica;
    const uint64_t index = replica->sessions->script_guess->written_index;
    if (map_get_meta(replica->map)->applied_index < index && index <= raft_last_index(replica->raft) + 1) {
        return true;
    }
    return number != client->first_slot &&
           script_guess_skips_read_index(client, client_slot(client, client_open_before(client, number)));
}

bool script_guess_choose_path(struct replica_client *client, uint64_t number)
{
    struct slot *slot = client_slot(client, number);
    slot->needs_entry = slot->guess != GUESS_WRITES && is_among_writers(client, number);
    return script_guess_skips_read_index(client, slot);
}
