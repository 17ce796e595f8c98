/* riding_reads.c: see riding_reads.h. */
#include "riding_reads.h"

#include "admission.h"
#include "batch.h"
#include "client.h"
#include "map_pages.h"
#include "minimum.h"
#include "patience.h"
#include "read_rounds.h"
#include "replica_state.h"
#include "transaction_walk.h"
#include "versions.h"
#include "write_cost.h"

enum {
    TAKEN_BACK_MAX = 1024,   /* so many reads are worth a round of their own */
    BEHIND_SCRIPTS_MAX = 64, /* reads: nobody knows what a script will write */
};

struct client_riding_reads {
    uint64_t taken_back_end; /* the number behind the write that has sent reads back */
    uint64_t written_bytes;  /* of its largest unanswered write: a read may find that value */
    uint64_t written_end;    /* the number behind that write */
};

const struct feature riding_reads_feature = {.client_bytes = sizeof(struct client_riding_reads)};

void riding_reads_note(struct replica_client *client, const struct slot *slot)
{
    struct client_riding_reads *riding = client->riding_reads;
    if (client->first_slot >= riding->written_end) {
        riding->written_bytes = 0;
    }
    uint64_t bytes = (slot->command->flags & COMMAND_WRITE) != 0 ? slot->bytes : 0;
    if (slot->plan.route == ROUTE_SCRIPT && slot->guess == GUESS_WRITES) {
        bytes = max_u64(slot->bytes, client->replica->options.client_pending_bytes_max / BEHIND_SCRIPTS_MAX);
    }
    if (bytes > 0 && bytes >= riding->written_bytes) {
        riding->written_bytes = bytes;
        riding->written_end = client->end_slot;
    }
}

static bool try_count(const struct request *request, uint64_t bytes)
{
    struct replica_client *client = request->client;
    struct slot *slot = request->slot;
    const uint64_t others = client->reply_guesses - slot->reply_guess;
    if (others + bytes > client->replica->options.client_pending_bytes_max) {
        return false;
    }
    slot->reply_guess = (uint32_t)min_u64(bytes, UINT32_MAX);
    client->reply_guesses = others + slot->reply_guess;
    return true;
}

bool riding_reads_reserve(struct replica *replica, const struct request *request)
{
    const bool reads = (request->call.command->flags & COMMAND_WRITE) == 0;
    return try_count(request, max_u64(write_cost_guess_reply(replica->map, &request->call).most,
                                      reads ? request->client->riding_reads->written_bytes : 0));
}

/* It would have to wait for the write. So it rides unless it is sure to be large, and the first one always
 * does. */
static bool reserve_behind_write(struct replica *replica, const struct request *request)
{
    const uint64_t bytes = max_u64(write_cost_guess_reply(replica->map, &request->call).least,
                                   request->client->riding_reads->written_bytes);
    return try_count(request, min_u64(bytes, replica->options.client_pending_bytes_max));
}

/* Not while data is cold: all writes would wait for its pages. On a follower only that of a plain client, and
 * only if it needs no newer rules there. */
static bool may_take_place(const struct replica *replica, const struct request *request)
{
    return !transaction_watches(request->call.command) && !map_is_cold(replica->map) &&
           (replica_leads(replica) ||
            (request->client->info.is_plain && versions_needed(replica, &request->call) == 0));
}

bool riding_reads_try(struct replica *replica, const struct request *request, enum wait_reason *result)
{
    struct replica_client *client = request->client;
    const bool is_taken_back = request->number < client->riding_reads->taken_back_end;
    if ((client->proposed_count == 0 && !is_taken_back) || client->unlogged_count > 0 ||
        !request_may(request, STEP_LOG) || !may_take_place(replica, request)) {
        return false;
    }
    const bool has_room =
        is_taken_back ? riding_reads_reserve(replica, request) : reserve_behind_write(replica, request);
    if (!has_room) {
        return false;
    }
    if (!replica_leads(replica)) {
        *result = dispatch_forward(replica, request, true);
        return true;
    }
    patience_begin(replica, request->slot);
    batch_add_read(replica, (struct requester){client, request->number}, &request->call);
    client_note_proposed(replica, client, request->number);
    *result = BEGUN;
    return true;
}

static bool may_be_taken_back(struct replica *replica, struct replica_client *client, uint64_t number)
{
    const struct slot *slot = client_slot(client, number);
    return slot->state == SLOT_DONE ||
           (slot->state == SLOT_READING && (slot->command->flags & COMMAND_LOCAL) == 0 &&
            !transaction_watches(slot->command) && read_rounds_find(replica, client, number) != NULL);
}

void riding_reads_take_back(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (client->unlogged_count == 0 || request->number < client->riding_reads->taken_back_end ||
        request->number - client->first_slot > TAKEN_BACK_MAX || map_is_cold(replica->map) ||
        !(replica_leads(replica) || client->info.is_plain)) {
        return;
    }
    for (uint64_t number = client->first_slot; number < request->number; number++) {
        if (!may_be_taken_back(replica, client, number)) {
            return;
        }
    }
    if (admission_refuses(replica, &request->call, buffer) != NULL) {
        return; /* reads go on when the log takes nothing */
    }
    client->riding_reads->taken_back_end = request->number + 1;
    for (uint64_t number = client->first_slot; number < request->number; number++) {
        struct slot *slot = client_slot(client, number);
        if (slot->state == SLOT_READING) {
            read_rounds_find(replica, client, number)->client = NULL;
            slot->needs_entry = true; /* a dry run is a write again */
            client_requeue_slot(replica, client, number, NULL);
        }
    }
}
