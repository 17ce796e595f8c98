/* repair_sources.c: see repair_sources.h. */
#include "repair_sources.h"

#include "checkpoint.h"
#include "membership.h"
#include "peers.h"
#include "replica_state.h"
#include "snapshot.h"

static bool is_healthy(const struct replica *replica, const struct peer *peer)
{
    return peer != NULL && !peer->is_self && peer->dialled && !peers_has_failed(replica, peer) &&
           !peer->differs && !peer->vitals.said.is_damaged && !bus_repair_is_of_damage(peer->report.repair);
}

static bool has_copy(const struct replica *replica, const struct peer *peer, uint64_t index)
{
    return is_healthy(replica, peer) &&
           (peer->member.node_id == raft_leader(replica->raft) || peer->state.index >= index);
}

bool repair_sources_include(const struct replica *replica, uint64_t node_id, uint64_t index)
{
    return has_copy(replica, peers_find(replica, node_id), index);
}

uint64_t repair_sources_find(const struct replica *replica, uint64_t index, uint64_t tried)
{
    uint64_t source = RAFT_NODE_NONE;

    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const uint64_t id = replica->peers->list[i].member.node_id;

        if (has_copy(replica, &replica->peers->list[i], index) &&
            (source == RAFT_NODE_NONE || source == tried ||
             (id == raft_leader(replica->raft) && id != tried))) {
            source = id;
        }
    }
    return source;
}

bool repair_sources_are_majority(const struct replica *replica)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];

        count += is_healthy(replica, peer) && membership_is_voter(replica, peer->member.node_id);
    }
    return count > raft_get_membership(replica->raft)->voters_count / 2;
}

void repair_sources_send_copies(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        const uint64_t index = peer->report.wanted_index;

        if (index == 0 || index > map_get_meta(replica->map)->applied_index || replica->is_damaged ||
            snapshot_is_taking_over(replica)) {
            continue;
        }
        if (map_durable_index(replica->map) < index) {
            checkpoint_ask(replica, index);
        } else {
            peer->report.wanted_index = 0; /* it asks again if this fails */
            snapshot_send(replica, peer->member.node_id);
        }
    }
}
