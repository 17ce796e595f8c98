/* copies.c: see copies.h. */
#include "copies.h"

#include "membership.h"
#include "replica_state.h"

uint64_t copies_index_now(const struct replica *replica)
{
    const uint64_t applied = replica->map == NULL ? 0 : map_get_meta(replica->map)->applied_index;
    return applied + (replica->is_within_entry || applied == 0 ? 1 : 0);
}

static int64_t others_count(const struct replica *replica)
{
    return (int64_t)replica->membership->members.count - 1;
}

int64_t copies_count(const struct replica *replica, uint64_t index)
{
    const struct members *members = &replica->membership->members;
    struct raft_status status;
    int64_t voters = 0, holders = 0;
    if (replica->raft == NULL) {
        return 0;
    }
    raft_get_status(replica->raft, &status);
    if (status.held_by_all >= index) {
        return others_count(replica);
    }
    for (uint32_t i = 0; i < members->count; i++) {
        voters += membership_is_voter(replica, members->list[i].node_id);
    }
    for (uint32_t i = 0; i < status.peers_count; i++) {
        holders += status.peers[i].kind != RAFT_MEMBER_NONE && status.peers[i].match_index >= index;
    }
    return holders > voters / 2 ? holders : voters / 2;
}

bool copies_are_enough(const struct replica *replica, uint64_t index, int64_t wanted)
{
    const int64_t count = copies_count(replica, index);
    return replica->raft == NULL || count >= wanted || count >= others_count(replica);
}
