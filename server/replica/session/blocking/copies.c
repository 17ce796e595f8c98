/* copies.c: see copies.h. */
#include "copies.h"

#include "command_local.h"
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

static int64_t voters_count(const struct replica *replica)
{
    const struct members *members = &replica->membership->members;
    int64_t voters = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        voters += membership_is_voter(replica, members->list[i].node_id);
    }
    return voters;
}

/* How many others must have a committed entry, for it to have a majority. */
static int64_t others_of_majority(const struct replica *replica, bool may_be_local)
{
    const int64_t voters = voters_count(replica);
    return voters / 2 + (!may_be_local && voters > 1 && membership_is_settled(replica) ? 1 : 0);
}

struct command_copies copies_count(const struct replica *replica, uint64_t index, uint64_t node_id)
{
    struct raft_status status;
    if (replica->raft == NULL) {
        return (struct command_copies){.is_local = true}; /* there are no writes yet */
    }
    raft_get_status(replica->raft, &status);
    if (status.held_by_all >= index) {
        return (struct command_copies){true, others_count(replica)};
    }
    int64_t holders = status.durable_index >= index;
    bool is_local = holders > 0 && node_id == replica->options.node_id;
    for (uint32_t i = 0; i < status.peers_count; i++) {
        const bool holds = status.peers[i].kind != RAFT_MEMBER_NONE && status.peers[i].match_index >= index;
        holders += holds;
        is_local = is_local || (holds && status.peers[i].id == node_id);
    }
    const int64_t others = holders - is_local;
    /* Of its own disk a node knows for sure that it lacks the entry. */
    const bool may_be_local = is_local || node_id != replica->options.node_id || status.commit < index;
    const int64_t least = status.held_by_voters >= index && membership_is_settled(replica)
                              ? voters_count(replica) - membership_is_voter(replica, node_id)
                              : others_of_majority(replica, may_be_local);
    return (struct command_copies){is_local, others > least ? others : least};
}

bool copies_are_enough(const struct replica *replica, uint64_t index, struct command_copies wanted)
{
    const struct command_copies copies = copies_count(replica, index, replica->options.node_id);
    return replica->raft == NULL ||
           ((copies.is_local || !wanted.is_local) &&
            (copies.others >= wanted.others || copies.others >= others_count(replica)));
}
