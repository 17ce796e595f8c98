/* successor.c: who can lead in the place of a leader whose disk is in trouble: of the voters that are
 * connected, have room and are not damaged, the preferred one, or else the one whose log is longest.
 */
#include "successor.h"

#include "peers.h"
#include "priorities.h"
#include "replica_state.h"

#include <inttypes.h>

static uint64_t match_of(const struct raft_status *status, uint64_t node_id)
{
    for (uint32_t i = 0; i < status->peers_count; i++) {
        if (status->peers[i].id == node_id && status->peers[i].recently_active) {
            return status->peers[i].match_index;
        }
    }
    return 0;
}

static bool has_sound_disk(const struct peer *peer)
{
    return peer != NULL && !peer->report.low_space && !peer->vitals.said.is_damaged &&
           peer->report.repair == BUS_REPAIR_NONE;
}

uint64_t successor_find(const struct replica *replica)
{
    const struct raft_membership *members = raft_get_membership(replica->raft);
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    const uint64_t preferred = priorities_find_successor(replica);
    if (match_of(&status, preferred) > 0 && has_sound_disk(peers_find(replica, preferred))) {
        return preferred;
    }
    uint64_t best = RAFT_NODE_NONE;
    uint64_t best_match = 0;
    for (uint32_t i = 0; i < members->voters_count; i++) {
        uint64_t match = match_of(&status, members->voters[i]); /* 0 for this node itself */
        if (match > best_match && has_sound_disk(peers_find(replica, members->voters[i]))) {
            best = members->voters[i];
            best_match = match;
        }
    }
    return best;
}

void successor_hand_over(struct replica *replica, const char *reason)
{
    const uint64_t successor =
        replica->raft != NULL && replica_leads(replica) ? successor_find(replica) : RAFT_NODE_NONE;
    if (successor != RAFT_NODE_NONE && replica_transfer_leadership(replica, successor)) {
        replica_log(replica, REPLICA_LOG_WARNING, "handing-over", "reason=%s to=%" PRIu64, reason, successor);
    }
}
