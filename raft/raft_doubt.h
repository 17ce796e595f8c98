/* raft_doubt.h: a node that may have lost the end of its log (Alagappan et al., "Protocol-Aware Recovery for
 * Consensus-Based Storage", FAST 2018).
 *
 * It may have acknowledged those entries, so they may be committed with its help. If it voted by the log that
 * is left, it could elect a leader that lacks them. Its term and its vote are certain.
 *
 * So its vote counts only if all voters give theirs. Then the winner has every entry of which a copy is left.
 * Such a vote travels as a refusal with `force`, which an older node takes for a refusal. A candidate with an
 * entry of a later term gets a plain vote: it has all that was committed before that term.
 *
 * The doubt ends when the node has such an entry on its own disk. It also ends when it accepts an APPEND in
 * the term of the doubt: a leader never goes back behind what was acknowledged to it.
 */
#ifndef RAFT_DOUBT_H
#define RAFT_DOUBT_H

#include "raft.h"

/* A vote for a candidate with this last entry counts only if all agree. */
bool raft_doubt_weakens_vote(const struct raft *raft, struct raft_entry_id last);

void raft_doubt_on_accepted(struct raft *raft);
void raft_doubt_on_persisted(struct raft *raft);

#endif
