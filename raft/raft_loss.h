/* raft_loss.h: finds out whether a follower has lost entries that it had acknowledged (thesis 3.8).
 *
 * A refusal of an acknowledged entry proves nothing, however often it comes. It may be older than the
 * acknowledgement. Nodes up to 0.6.0 also refuse the messages of an earlier term in this way.
 *
 * So the leader asks where the follower's log ends. The question is an APPEND without entries. It follows an
 * entry of the leader's term that does not exist yet, and that no message has named before. A follower of any
 * version refuses it, repeats that entry's id, and adds the end of its own log as the hint. Such an answer
 * was made after the question, and so after all that the follower had acknowledged by then.
 *
 * The question is safe. If the follower does hold that entry when it comes, it has it from this leader.
 */
#ifndef RAFT_LOSS_H
#define RAFT_LOSS_H

#include "raft.h"

struct raft_progress;

struct raft_loss {
    uint64_t question_index; /* of the entry that the latest question followed; never falls in a term */
    uint64_t match;          /* acknowledged before that was first asked; 0: none is open */
    bool is_proven;
};

/* The follower has refused an APPEND, and its log matches ours up to may_match at most. May ask it. */
void raft_loss_on_refused(struct raft *raft, struct raft_progress *progress, struct raft_entry_id refused,
                          uint64_t may_match);
/* Nothing asked so far counts: the follower has the entries, or another process may answer next. */
void raft_loss_forget(struct raft_loss *loss);

#endif
