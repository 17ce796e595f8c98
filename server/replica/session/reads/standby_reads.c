/* standby_reads.c: see standby_reads.h. */
#include "standby_reads.h"

#include "minimum.h"
#include "old_rights.h"
#include "standby.h"
#include "users_lease.h"

enum { ASK_MS = 250, LOOK_MS = 10, FROZEN_MS = 500 };

struct standby_reads {
    uint64_t due_ms;
    uint64_t awake_ms; /* it has run since then */
    uint64_t stored_commit;
    bool was_awaited; /* clients may wait: see standby_is_awaited() */
};

/* It has asked for the newest users in vain. After a start or a freeze it has to try first. */
static bool is_cut_off(const struct replica *replica)
{
    const struct standby_reads *reads = replica->sessions->standby_reads;
    return replica->now_ms < reads->due_ms + FROZEN_MS &&
           replica->now_ms >=
               max_u64(reads->awake_ms, replica->sessions->freshness.known_ms) + USERS_LEASE_MS &&
           map_get_meta(replica->map)->applied_index >= replica->started_commit &&
           !(old_rights_are_outdated(replica) && replica_has_fresh_leader(replica));
}

/* A write that seems to change nothing is also run as a read. It needs the newest data, as does WATCH. So
 * does a gateway, whose last node may have been ahead. */
bool standby_reads_may_be_stale(const struct replica_client *client, const struct command *command)
{
    const uint64_t kind = command->flags & (COMMAND_READ | COMMAND_WRITE | COMMAND_SETS_CONNECTION);
    return standby_serves_stale_reads(client->replica) && client->info.is_plain && !client_is_lane(client) &&
           kind == COMMAND_READ && byte_buffer_size(&client->transaction.watched) == 0 &&
           (old_rights_count(client) || is_cut_off(client->replica));
}

/* After a restart, there may be no leader to say it again. */
static void maybe_store_commit(struct replica *replica, struct standby_reads *reads)
{
    if (standby_is_here(replica)) {
        const uint64_t commit = min_u64(raft_get_commit(replica->raft), raft_get_durable(replica->raft));
        replica->wants_commit_hint |= commit > reads->stored_commit;
        reads->stored_commit = commit;
    }
}

static void tick(struct replica *replica)
{
    struct standby_reads *reads = replica->sessions->standby_reads;
    replica->standby_complete_ms = replica->sessions->freshness.known_ms;
    if (replica->now_ms >= reads->due_ms || replica->shutting_down) {
        maybe_store_commit(replica, reads);
    }
    if (replica->now_ms < reads->due_ms) {
        return;
    }
    if (replica->now_ms >= reads->due_ms + FROZEN_MS) {
        reads->awake_ms = replica->now_ms;
    }
    if (reads->was_awaited || standby_serves_stale_reads(replica)) {
        replica_wake(replica);
    }
    reads->was_awaited = standby_is_awaited(replica);
    reads->due_ms = replica->now_ms + (reads->was_awaited ? LOOK_MS : ASK_MS);
    replica->sessions->freshness.wants_to_know |= standby_is_here(replica);
}

/* A standby that has a leader gets a turn with each heartbeat. */
static uint64_t deadline_ms(const struct replica *replica)
{
    const struct standby_reads *reads = replica->sessions->standby_reads;
    return reads->was_awaited || standby_serves_stale_reads(replica) ? reads->due_ms : UINT64_MAX;
}

const struct feature standby_reads_feature = {
    .node_bytes = sizeof(struct standby_reads), .tick = tick, .deadline_ms = deadline_ms};
