/* standby.c: see standby.h. */
#include "standby.h"

#include "map.h"
#include "minimum.h"

#include <inttypes.h>
#include <stdio.h>

enum { VITALS_LATE_MS = 1500 }; /* they come each second */

bool standby_is_here(const struct replica *replica)
{
    const struct peer *self = peers_find(replica, replica->options.node_id);
    return replica->raft != NULL && self != NULL && standby_is(self);
}

bool standby_serves_stale_reads(const struct replica *replica)
{
    return replica->options.standby_reads_stale != 0 && standby_is_here(replica);
}

/* Until the leader has answered after a start, only the time of its last write is known. */
static uint64_t own_lag_ms(const struct replica *replica)
{
    const struct map_meta *meta = replica->map == NULL ? NULL : map_get_meta(replica->map);
    if (replica->standby_complete_ms > replica->started_ms) {
        return replica->now_ms - replica->standby_complete_ms;
    }
    const uint64_t written_ms = meta == NULL || meta->log_time_ms == 0
                                    ? UINT64_MAX
                                    : meta->log_time_ms + (uint64_t)meta->clock_offset_ms;
    return max_u64(replica->now_ms - replica->started_ms,
                   replica->wall_clock_ms - min_u64(written_ms, replica->wall_clock_ms));
}

uint64_t standby_lag_ms(const struct replica *replica, const struct peer *peer)
{
    if (peer->is_self) {
        const bool awaits_replay = replica->map != NULL && map_get_meta(replica->map)->log_time_ms == 0 &&
                                   map_get_meta(replica->map)->applied_index < replica->started_commit;
        return awaits_replay ? 0 : max_u64(1, own_lag_ms(replica));
    }
    const uint64_t age_ms = replica->now_ms - peer->vitals.heard_ms;
    return peer->vitals.standby_lag_ms == 0
               ? 0
               : peer->vitals.standby_lag_ms + (age_ms > VITALS_LATE_MS ? age_ms : 0);
}

static bool is_untried(const struct replica *replica, const struct peer *peer)
{
    return replica->now_ms - replica->started_ms < STANDBY_AWAITED_MS_MAX && !peer->is_self &&
           !peer->dialled && peer->breaks == 0;
}

bool standby_is_awaited(const struct replica *replica)
{
    if (replica->now_ms - replica->started_ms >= STANDBY_AWAITED_MS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (standby_is(peer) && is_untried(replica, peer)) {
            return true;
        }
    }
    return false;
}

/* A rehearsal says the same as a takeover. It may run where a new member is expected, or while the real
 * standby lives. */
static bool may_be_rehearsal(const struct replica *replica, const struct peer *teller,
                             const struct peer *standby)
{
    const bool lives =
        (standby->dialled || standby->accepted) && replica->now_ms < standby->heard_ms + VITALS_LATE_MS;
    return teller->standing != PEER_MEMBER || teller->member.disk_id == 0 ||
           (teller != standby && (standby->is_self || lives || is_untried(replica, standby)));
}

/* They may not reach the new cluster themselves. */
static void tell_old_nodes(struct replica *replica, uint64_t successor)
{
    struct bus_message message;
    (void)bus_message_refuse(&message, BUS_REFUSAL_TAKEN_OVER, "the standby has taken over");
    message.refused.successor = successor;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->dialled) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    if (replica->io.send_now != NULL) {
        replica->io.send_now(replica->io.context);
    }
}

void standby_on_takeover(struct replica *replica, const struct peer *teller, uint64_t successor)
{
    char reason[BUS_REASON_BYTES_MAX];
    const struct peer *peer = peers_find(replica, successor);
    if (replica->stopping || peer == NULL || peer->standing != PEER_MEMBER || !standby_is(peer) ||
        may_be_rehearsal(replica, teller, peer)) {
        return;
    }
    tell_old_nodes(replica, successor);
    if (replica->io.fence != NULL) {
        replica->io.fence(replica->io.context);
    }
    (void)snprintf(reason, sizeof reason,
                   "the standby, node %" PRIu64
                   ", has taken over. This node can join it with a new id and an empty data directory",
                   peer->member.node_id);
    replica_stop(replica, REPLICA_EXIT_REFUSED, reason);
}
