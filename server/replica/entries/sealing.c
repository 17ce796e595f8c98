/* sealing.c: see sealing.h. */
#include "sealing.h"

#include "apply_waiters.h"
#include "batch.h"
#include "channels.h"
#include "clocks.h"
#include "commit_times.h"
#include "deferred_polls.h"
#include "disk_steps.h"
#include "entry_codec.h"
#include "first_values.h"
#include "link_time.h"
#include "map.h"
#include "proposal_pace.h"
#include "replica_state.h"
#include "rules.h"
#include "statistics.h"
#include "versions.h"

enum {
    SLOW_LINK_BYTES_PER_MS = 4000, /* 100 Mbit/s for three followers */
    PACED_BYTES_MAX = 256 * 1024,  /* in flight. With more, a link may be slow and not only long */
};

/* No change of users is ahead of what is next in the log (users_mark.h). What leaders before this one have
 * left is applied when an entry of its own is. */
static bool users_are_settled(const struct replica *replica)
{
    return replica->batches->users_changes == 0 &&
           map_get_meta(replica->map)->applied_term == raft_get_term(replica->raft);
}

/* True: the next entry may leave now. It leaves at once if no other is on its way. Otherwise it must be as
 * large as all of those together. So one client alone waits for nobody, and many clients make large entries,
 * each of which costs a commit on every node, while disks and links are busy all the time.
 *
 * A committed entry is not on its way any more, so the next one may leave before it is applied. But only so
 * many may wait to be applied: clients' commands should not be taken faster than they are answered.
 *
 * On a long link small entries also leave at a steady pace (link_time.h). */
static bool may_seal(struct replica *replica, const struct batch *next, bool is_last_chance)
{
    if (next->script_clock_ms == 0 && !users_are_settled(replica)) {
        return false; /* scripts were judged when all was applied */
    }
    uint64_t limit = replica->options.entries_in_flight_max;
    uint64_t commit = raft_get_commit(replica->raft);
    uint64_t bytes = 0;
    uint32_t count = 0;
    for (const struct batch *batch = replica->batches->in_flight.first; batch != NULL; batch = batch->next) {
        count += batch->id.index > commit ? 1 : 0;
        bytes += batch->id.index > commit ? batch_commands_bytes(batch) : 0;
    }
    bool is_full = next->next != NULL || next->payload->size >= replica->options.entry_bytes_max;
    bool may_be_small = is_full || is_last_chance || replica->options.gather_idle_turns == 0;
    if (count < limit && (may_be_small || batch_commands_bytes(next) >= bytes) &&
        replica->batches->in_flight.count < 2 * limit) {
        return true;
    }
    return limit > 1 && count < limit * LINK_TIME_FACTOR &&
           replica->batches->in_flight.count - count < limit &&
           bytes + batch_commands_bytes(next) <= PACED_BYTES_MAX &&
           link_time_allows_next(replica, replica->batches->sealed_us);
}

/* Clients of other nodes may wait for it. And followers should apply many scripts while the next ones run
 * here, not when the next entry waits for them. */
static bool announces_commit(const struct replica *replica, const struct batch *batch)
{
    enum { MANY_SCRIPTS = 32 };
    return batch->origin.end != 0 || batch->changes_users ||
           (batch->may_fill && apply_waiters_are_elsewhere(replica)) ||
           (batch->script_clock_ms != 0 && batch->commands_count >= MANY_SCRIPTS);
}

/* A large entry may take seconds on a slow link. The entries behind it are late, and not lost. */
static void note_large_entry(struct replica *replica, uint64_t bytes)
{
    struct batches *batches = replica->batches;
    const uint64_t begin_ms =
        batches->large_entries_until_ms > replica->now_ms ? batches->large_entries_until_ms : replica->now_ms;
    if (bytes > replica->options.entry_bytes_max) {
        batches->large_entries_until_ms = begin_ms + bytes / SLOW_LINK_BYTES_PER_MS;
    }
}

/* The first entry of a cluster decides its rules. A member may be just about to say which ones it knows. */
static bool awaits_announcements(struct replica *replica)
{
    enum { PATIENCE_MS = 1500 };
    uint64_t *until_ms = &replica->batches->announcements_until_ms;
    if (rules_in_force(replica) != COMMAND_RULES_VERSION_MIN ||
        versions_announced(replica) >= rules_served(replica)) {
        return false;
    }
    *until_ms = *until_ms == 0 ? replica->now_ms + PATIENCE_MS : *until_ms;
    return replica->now_ms < *until_ms;
}

/* Raft keeps the entry in its cache, and counts only the bytes in use. realloc() would leave holes that are
 * too small for the next batch. */
static void drop_spare_room(struct batch *batch)
{
    struct raft_payload *roomy = batch->payload;
    if (roomy->capacity - roomy->size > roomy->size / 4) {
        batch->payload = raft_payload_copy(roomy->bytes, roomy->size);
        raft_payload_unref(roomy);
    }
}

static bool can_be_applied(const struct replica *replica)
{
    return replica->map == NULL ||
           (!map_is_full(replica->map) &&
            !disk_steps_hold(replica, batch_disk_bytes(&replica->batches->in_flight)));
}

void sealing_propose(struct replica *replica)
{
    /* What does not leave with these scripts may have to wait for the next ones, again and again. */
    const bool is_last_chance = batch_has_scripts(replica) || batch_was_overtaken(replica);
    if (replica->scripts_wait && !is_last_chance) {
        return;
    }
    if (users_are_settled(replica)) {
        first_values_maybe_add(replica);
    }
    while (replica->batches->unsealed.first != NULL && replica_can_propose(replica) &&
           may_seal(replica, replica->batches->unsealed.first, is_last_chance) &&
           !awaits_announcements(replica) && proposal_pace_allows(replica) && can_be_applied(replica)) {
        struct batch *batch = replica->batches->unsealed.first;
        const bool was_crowded = batch_is_crowded(replica);
        const uint32_t rules = versions_of_entry(replica, &batch->rules);
        if (rules == 0) { /* members have come or gone since: begin_write() looks again */
            if (batch_has_forwarded(&replica->batches->unsealed)) {
                (void)raft_transfer_leadership(replica->raft, RAFT_NODE_NONE); /* whose term gets them anew */
            }
            batch_return_unsealed(replica);
            return;
        }
        if (!deferred_polls_precede(replica, batch)) {
            return;
        }
        struct entry_header header = {
            .rules_version = (uint16_t)rules,
            .commands_count = batch->commands_count,
            .clock_ms = batch->script_clock_ms != 0 ? batch->script_clock_ms | ENTRY_CLOCK_IS_LOG_TIME
                                                    : clocks_entry_ms(replica),
        };
        entry_codec_write_header(batch->payload->bytes, &header);
        drop_spare_room(batch);
        switch (raft_propose(replica->raft, batch->payload, &batch->id)) {
        case RAFT_PROPOSE_OK:
            proposal_pace_note(replica, batch->payload->size);
            replica->batches->sealed_us = replica_now_us(replica);
            commit_times_begin(replica, batch->id);
            statistics_note_stage(replica, STAGE_BATCH,
                                  (replica->batches->sealed_us - batch->opened_us) * 1000);
            if (announces_commit(replica, batch)) {
                raft_await_commit(replica->raft, batch->id.index);
            }
            if (batch->publishes) {
                batch->early_news = early_news_tell(replica, &replica->channels->relay, batch->id);
            }
            note_large_entry(replica, batch->payload->size - batch->evicts.encoded_bytes);
            replica->batches->has_only_scripts &=
                batch->script_clock_ms != 0 && !batch->changes_users && rules <= rules_in_force(replica);
            batch_note_sealed(replica);
            if (was_crowded && batch_has_room(replica)) {
                replica_wake(replica);
            }
            break;
        case RAFT_PROPOSE_NOT_LEADER:
        case RAFT_PROPOSE_TRANSFERRING:
        case RAFT_PROPOSE_FULL:
            return; /* certainly not appended: it stays, or goes back if this node does not lead any more */
        }
    }
}

void sealing_propose_first(struct replica *replica)
{
    struct batch_list *unsealed = &replica->batches->unsealed;
    const struct batch_list behind = {
        .first = unsealed->first->next, .last = unsealed->last, .count = unsealed->count - 1};
    unsealed->first->next = NULL;
    unsealed->last = unsealed->first;
    unsealed->count = 1;
    sealing_propose(replica);
    if (behind.first != NULL) {
        *(unsealed->first == NULL ? &unsealed->first : &unsealed->last->next) = behind.first;
        unsealed->last = behind.last;
        unsealed->count += behind.count;
    }
}
