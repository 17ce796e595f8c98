/* script_rounds.c: when clients' scripts run, and on what.
 *
 * A script must see what its transaction will meet. So scripts run in rounds: while one waits, no entry
 * leaves. When all that is in the log is committed and applied, those that wait run one after the other, on a
 * draft of the map that each of them may change. What they wrote is the next entry, with the time that they
 * saw. Then the draft is dropped.
 *
 * Under load the leader would idle while that entry is committed. So a round may have several entries, each
 * with its own time: the next scripts run on the same draft while the first ones are committed and applied
 * below it. The first entry with anything else in it ends the round.
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "batch.h"
#include "clocks.h"
#include "disk_steps.h"
#include "feeding.h"
#include "minimum.h"
#include "remote_scripts.h"
#include "replica_state.h"
#include "skip_rule.h"
#include "versions.h"
#include "waiters.h"
#include "write_cost.h"

#include "link_time.h"
#include "map_sizes.h"
#include "returning_clients.h"
#include "transaction_walk.h"

enum {
    SCRIPT_BYTES = 4096,  /* an entry that others may follow has entry-bytes / this many scripts */
    FAR_US = 2000,        /* a round trip beside which it does not count how long scripts run */
    IN_FLIGHT_MAX = 3,    /* entries of one round */
    SMALL_ENTRY_PART = 4, /* behind a smaller part of a full entry, scripts wait to share a commit */
    DRAFT_PART = 8,       /* of what a command may take on the disk: the next script needs the rest */
};

_Static_assert((int)IN_FLIGHT_MAX <= (int)SKIP_RULE_ROUND_ENTRIES,
               "a skipped script takes all later ones of its round along");

static bool is_draft_full(const struct replica *replica)
{
    const struct step_limits *limits = disk_steps_limits(replica);
    return map_draft_bytes(replica->map) >= ENTRY_COPIED_BYTES_MAX ||
           replica->sessions->scripting->round.disk_bytes > limits->command / DRAFT_PART;
}

/* The draft is what the log will make of the map, however much of it is applied. Waiters are left out:
 * applying may change who is next among them. */
static bool may_have_more_entries(const struct replica *replica)
{
    const struct scripting *scripting = replica->sessions->scripting;
    return replica->batches->has_only_scripts && !scripting->round.is_over && replica_leads(replica) &&
           !waiters_are_in_line(replica->waiters) && !is_draft_full(replica);
}

static bool is_entry_full(const struct replica *replica)
{
    const struct batch *batch = replica->batches->unsealed.first;
    const uint64_t bytes_max = replica->options.entry_bytes_max;
    return batch_has_scripts(replica) && (batch->payload->size >= bytes_max ||
                                          batch->copied >= ENTRY_COPIED_BYTES_MAX || is_draft_full(replica) ||
                                          (batch->commands_count >= bytes_max / SCRIPT_BYTES &&
                                           batch->next == NULL && may_have_more_entries(replica)));
}

static bool is_next_entry_worth_it(const struct replica *replica)
{
    const struct batch_list *in_flight = &replica->batches->in_flight;
    return in_flight->count < min_u64(IN_FLIGHT_MAX, replica->options.entries_in_flight_max) &&
           in_flight->last->commands_count >=
               replica->options.entry_bytes_max / SCRIPT_BYTES / SMALL_ENTRY_PART;
}

/* WATCH compares versions, and those in the draft hold only until an entry has left. Users, too, are changed
 * only when all is applied. */
static bool needs_new_round(const struct replica *replica, const struct replica_client *client,
                            uint64_t number)
{
    const struct command *command = client_slot(client, number)->command;
    const struct scripting *scripting = replica->sessions->scripting;
    return scripting->round.is_on && raft_last_index(replica->raft) != scripting->round.index_before &&
           ((transaction_is(command) && !scripting_is_alone(client, number)) ||
            command->opcode == COMMAND_OPCODE_LED_ACL);
}

void scripting_maybe_end_round(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    if (scripting->round.is_on && !scripting->task.is_paused && !batch_has_scripts(replica) &&
        (replica->batches->in_flight.first == NULL || !may_have_more_entries(replica))) {
        map_draft_drop(replica->map);
        scripting->round.is_on = scripting->round.is_over = false;
        users_ahead_forget(&scripting->users_ahead);
    }
}

/* A script sees the time of its entry. If it arrived after that, its locks would expire too early. */
bool scripting_fits_round(const struct replica *replica, const struct replica_client *client, uint64_t number)
{
    const struct scripting *scripting = replica->sessions->scripting;
    const struct slot *slot = client_slot(client, number);
    return (!batch_has_scripts(replica) || slot->read_begun_ms <= scripting->round.begun_ms + 1) &&
           !scripting->round.is_over && users_ahead_allows(&scripting->users_ahead, client, slot->command) &&
           !needs_new_round(replica, client, number) && !is_entry_full(replica);
}

/* Its draft may need the memory that the checkpoint frees. Its writes would wait for that anyway.
 * Scripts of other nodes keep their order. */
static bool awaits_checkpoint(const struct replica *replica, const struct replica_client *client,
                              uint64_t number)
{
    const struct command *command = client_slot(client, number)->command;
    return replica->map_write != NULL &&
           ((command->flags & COMMAND_ONLY_READS) == 0 || client->kind == CLIENT_REMOTE) &&
           !command_shares(command) && map_frozen_is_oversized(replica->map);
}

/* An entry takes only the scripts that arrive by its time. On a long link it pays to begin when all are
 * back. */
static bool awaits_clients(const struct replica *replica)
{
    return replica->returning_clients->are_awaited && !batch_has_scripts(replica) &&
           link_time_round_trip_us(replica) > FAR_US;
}

bool scripting_can_run(struct replica *replica, const struct replica_client *client, uint64_t number)
{
    struct scripting *scripting = replica->sessions->scripting;
    if (scripting->task.is_paused) {
        replica->scripts_wait = true;
        return running_script_is_asked_for(replica, client_slot(client, number));
    }
    scripting_maybe_end_round(replica);
    if (replica->now_ms < scripting->rest_until_ms || awaits_checkpoint(replica, client, number)) {
        return false;
    }
    replica->scripts_wait = true;
    scripting->round.is_over |= needs_new_round(replica, client, number);
    if (replica->is_within_entry || batch_was_overtaken(replica) || awaits_clients(replica) ||
        !scripting_fits_round(replica, client, number)) {
        return false;
    }
    if (replica->batches->in_flight.first == NULL) {
        return map_get_meta(replica->map)->applied_index == raft_last_index(replica->raft);
    }
    return scripting->round.is_on && may_have_more_entries(replica) &&
           (batch_has_scripts(replica) || is_next_entry_worth_it(replica));
}

uint64_t scripting_deadline_ms(const struct replica *replica)
{
    const uint64_t rest_until_ms = replica->sessions->scripting->rest_until_ms;
    return replica->now_ms < rest_until_ms ? rest_until_ms : UINT64_MAX;
}

void scripting_take_place(struct replica_client *client, uint64_t number)
{
    struct replica *replica = client->replica;
    struct slot *slot = client_slot(client, number);
    uint64_t *of_others = &replica->sessions->scripting->remote_behind_batch;
    if (client->kind == CLIENT_REMOTE) { /* they keep their order, and any EXEC may be a joined one */
        *of_others = transaction_is(slot->command) ? replica->batches->last_number : *of_others;
        slot->behind_batch = *of_others;
    } else if (slot->detour == DETOUR_WITH_SCRIPTS) {
        slot->behind_batch = replica->batches->last_number;
    }
}

bool scripting_is_its_turn(struct replica *replica, const struct replica_client *client, uint64_t number)
{
    const struct scripting *scripting = replica->sessions->scripting;
    if (!batch_have_left(replica, client_slot(client, number)->behind_batch)) {
        return false;
    }
    if (client->kind == CLIENT_REMOTE) { /* SCRIPT KILL passes a script that takes long */
        return scripting->task.is_paused || remote_scripts_is_next(client);
    }
    if (number == client->first_slot) {
        return true;
    }
    if (client->scripting->round != scripting->round.number ||
        client->scripting->round_end != client_open_before(client, number) + 1) {
        return false;
    }
    scripting_maybe_end_round(replica);
    return scripting->round.is_on;
}

static void note_change(struct replica *replica, const struct key_change *change)
{
    ready_keys_note(&replica->sessions->scripting->round.waiters.ready, &replica->waiters->lines, change);
}

bool script_rounds_enter(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    assert(!scripting->task.is_paused && !scripting->round.is_over && !replica->is_within_entry);
    if (!scripting->round.is_on) {
        const struct map_row row = map_get_row(replica->map, MAP_ROW_SCRIPTS);
        assert(map_get_meta(replica->map)->applied_index == raft_last_index(replica->raft));
        scripting->round.number++;
        scripting->round.disk_bytes = 0;
        scripting->round.index_before = raft_last_index(replica->raft);
        replica->batches->has_only_scripts = true;
        scripting->round.draws = versions_begin_draws(replica, versions_agreed(replica));
        scripting->round.draws.are_counted = true; /* whatever is in force: a seed comes before its draws */
        scripting->round.waiters = (struct hand_over_draft){.number = scripting->round.number};
        scripting->round.events = (struct key_events){.note_change = note_change, .listener = replica};
        feeding_follow(&scripting->round.events, replica->map);
        script_state_follow(&scripting->state, &row);
    }
    if (!batch_has_scripts(replica)) {
        scripting->round.begun_ms = replica->now_ms;
        scripting->round.clock_ms = clocks_stamp_ms(replica);
    }
    scripting->round.events.fed.has_first_ids = 0;
    return scripting->round.is_on;
}

void script_rounds_leave(struct replica *replica, bool is_proposed)
{
    struct scripting *scripting = replica->sessions->scripting;
    ready_keys_deinit(&scripting->round.waiters.ready);
    byte_buffer_deinit(&scripting->round.events.waiting);
    scripting->round.is_on = scripting->round.is_on || is_proposed;
    if (!scripting->round.is_on) {
        map_draft_drop(replica->map);
    } else {
        /* The draft is not what the entry will do. */
        scripting->round.is_over = (scripting->was_stopped && scripting->has_written) || scripting->is_once ||
                                   scripting->is_step || scripting->job.is_lost ||
                                   scripting->round.lacks_pops || scripting->has_shared;
    }
}
