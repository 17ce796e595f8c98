/* stalls.c: for how long this node's oldest log entry, or the oldest write of a client, has been waiting.
 *
 * It looks once a second, just before the members are told (vitals.c). Only the status depends on it.
 */
#include "client.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "snapshot.h"
#include "standby.h"
#include "vitals.h"

#include <string.h>

enum { MARKS_MAX = 8 }; /* more seconds than the status tolerates */

struct stalls {
    struct {
        uint64_t index, seen_ms;
    } marks[MARKS_MAX]; /* entries that are not applied and on disk, the oldest first */
    uint32_t count;
};

struct client_stalls {
    uint64_t end; /* the number behind the request that waits; 0: none does */
    uint64_t since_ms;
};

/* A follower also waits for entries that have not reached it. */
static uint64_t find_log_end(const struct replica *replica)
{
    const struct peer *leader = peers_find(replica, raft_leader(replica->raft));

    return max_u64(raft_last_index(replica->raft), leader == NULL ? 0 : leader->vitals.said.applied_index);
}

static uint64_t follow_entries(struct replica *replica)
{
    struct stalls *stalls = replica->sessions->stalls;
    /* A follower applies what the others have committed, even while its own disk hangs. */
    const uint64_t done = min_u64(map_get_meta(replica->map)->applied_index, raft_get_durable(replica->raft));
    const uint64_t end = find_log_end(replica);

    while (stalls->count > 0 && min_u64(stalls->marks[0].index, end) <= done) {
        memmove(stalls->marks, stalls->marks + 1, --stalls->count * sizeof *stalls->marks);
    }
    if (end > done && stalls->count < MARKS_MAX) {
        stalls->marks[stalls->count].index = end;
        stalls->marks[stalls->count++].seen_ms = replica->now_ms;
    }
    return stalls->count == 0 ? 0 : replica->now_ms - stalls->marks[0].seen_ms;
}

/* Not for items, for the end of a pause, or for its own client. */
static bool has_write_waiting_for_cluster(const struct replica_client *client)
{
    if (!client_is_connected(client) || client->first_slot == client->end_slot || client->wait != NULL) {
        return false;
    }
    const struct slot *slot = client_slot(client, client->first_slot);
    const bool waits = slot->state == SLOT_QUEUED ? wait_reason_times_out(client->waits_for) ||
                                                        wait_reason_stops_input(client->waits_for)
                                                  : slot->state != SLOT_STREAMING;

    return waits && (slot->plan.changes & CHANGES_DATA) != 0;
}

static uint64_t follow_clients(const struct replica *replica)
{
    uint64_t since_ms = replica->now_ms;

    FOR_EACH_CLIENT (client, replica) {
        struct client_stalls *own = client->stalls;

        if (!has_write_waiting_for_cluster(client)) {
            own->end = 0;
            continue;
        }
        if (own->end != client->first_slot + 1) {
            *own = (struct client_stalls){client->first_slot + 1,
                                          client_slot(client, client->first_slot)->waiting_since_ms};
        }
        since_ms = min_u64(since_ms, own->since_ms);
    }
    return replica->now_ms - since_ms;
}

/* A standby may be behind. It has limits of its own for that, once it has caught up. */
static void tick(struct replica *replica)
{
    if (replica->now_ms < vitals_deadline_ms(replica) || replica->raft == NULL) {
        return;
    }
    const bool is_standby = standby_is_here(replica);
    const uint64_t entries_ms = follow_entries(replica);

    replica->vitals->own.stalled_ms = max_u64(is_standby ? 0 : entries_ms, follow_clients(replica));
    replica->vitals->own.is_loading =
        replica->snapshots->state != SNAPSHOT_NONE ||
        (is_standby && entries_ms > 0 && replica->standby_complete_ms <= replica->started_ms);
}

const struct feature stalls_feature = {
    .node_bytes = sizeof(struct stalls), .client_bytes = sizeof(struct client_stalls), .tick = tick};
