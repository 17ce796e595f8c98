/* raft_doubt.c: see raft_doubt.h. */
#include "raft_doubt.h"

#include "raft_internal.h"

bool raft_is_in_doubt(const struct raft *raft)
{
    return raft->doubt_term != 0;
}

void raft_end_doubt(struct raft *raft)
{
    raft->doubt_term = 0;
}

bool raft_doubt_weakens_vote(const struct raft *raft, struct raft_entry_id last)
{
    return raft_is_in_doubt(raft) && last.term <= raft->doubt_term;
}

void raft_doubt_on_accepted(struct raft *raft)
{
    if (raft->hard_state.term == raft->doubt_term) {
        raft_end_doubt(raft);
    }
}

void raft_doubt_on_persisted(struct raft *raft)
{
    uint64_t term = 0;

    if (raft_is_in_doubt(raft) && raft_get_entry_term(raft, raft->log.durable, &term) &&
        term > raft->doubt_term) {
        raft_end_doubt(raft);
    }
}
