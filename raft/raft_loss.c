/* raft_loss.c: see raft_loss.h. */
#include "raft_loss.h"

#include "minimum.h"
#include "raft_assert.h"
#include "raft_internal.h"

/* An open question is repeated as it is, so that a slow answer still counts. */
static void ask(struct raft *raft, struct raft_progress *progress)
{
    struct raft_loss *loss = &progress->loss;
    if (loss->match != progress->match) {
        loss->match = progress->match;
        loss->question_index = max_u64(loss->question_index, raft->log.last_index) + 1;
    }
    raft_assert(loss->question_index > progress->match);
    struct raft_message question = raft_new_message(raft, RAFT_MESSAGE_APPEND, progress->id);
    question.log = (struct raft_entry_id){.term = raft->hard_state.term, .index = loss->question_index};
    raft_send(raft, &question);
}

void raft_loss_on_refused(struct raft *raft, struct raft_progress *progress, struct raft_entry_id refused,
                          uint64_t may_match)
{
    raft_assert(raft->role == RAFT_LEADER);
    struct raft_loss *loss = &progress->loss;
    const bool is_answer = refused.term == raft->hard_state.term && refused.index == loss->question_index;
    if (is_answer && may_match < loss->match) {
        loss->is_proven = true;
    }
    if (!loss->is_proven && progress->match > 0 && refused.index <= progress->match) {
        ask(raft, progress);
    }
}

void raft_loss_forget(struct raft_loss *loss)
{
    loss->match = 0;
    loss->is_proven = false;
}
