/* deferred_polls.h: the leader holds back the changes of waiters that poll (poll_changes.h).
 *
 * A node sends its changes to the leader, and gets a receipt with the leader's last index. The receipt is a
 * promise: no later entry serves a waiter before these changes are in the log. A new leader cannot know what
 * the last one has promised. So it pauses all waiters that poll, until their nodes resume them.
 *
 * Messages may be lost, repeated or overtaken. A waiter that stays paused only has to ask again.
 */
#ifndef DEFERRED_POLLS_H
#define DEFERRED_POLLS_H

#include "batch.h"
#include "poll_changes.h"

/* BUS_MESSAGE_POLLS is this head, as it is in memory, and then changes. A receipt returns them with their
 * ranks, and without commands. */
struct polls_head {
    uint64_t node_id, term; /* of the sender */
    uint64_t serial;        /* counts the messages of a process. A receipt repeats it */
    uint64_t index;         /* that the node has applied; in a receipt, the end of the leader's log */
    uint32_t changes_bytes, is_receipt;
};

struct deferred_polls {
    struct byte_buffer unsent;   /* changes of this node */
    uint64_t serial;             /* of its last message */
    struct byte_buffer receipts; /* messages, back to back, for polling.c */
    /* The leader: */
    struct byte_buffer requests; /* the same, which it cannot answer yet */
    uint64_t term;               /* in which it has paused all */
    uint64_t last_poll;          /* of a rank */
    uint64_t logged_index;       /* of its last entry with changes */
    uint64_t last_leader;        /* other than this node */
    uint64_t awaited_until_ms;   /* by then nodes should have resumed their polls */
    bool draft_has_served;       /* waiters, for scripts whose entry has not left */
};

/* It leaves in this turn, or when there is a leader. Returns the serial number that its receipt will have. */
uint64_t deferred_polls_send(struct replica *replica, const struct poll_change *change,
                             const uint8_t *command);
/* Takes a message from the front of `bytes`. False: no whole one is left. */
bool deferred_polls_read(struct argument *bytes, struct polls_head *head, struct argument *changes);
void deferred_polls_on_message(struct replica *replica, uint64_t node_id, const struct raft_payload *message);
void deferred_polls_tick(struct replica *replica);

/* Right before this batch is proposed. False: the changes have to go first, and cannot yet. */
bool deferred_polls_precede(struct replica *replica, const struct batch *batch);
/* A script is about to serve waiters on its draft. False: the table may not show whom its entry will
 * serve. */
bool deferred_polls_allow_draft(struct replica *replica);
void deferred_polls_destroy(struct replica *replica);

#endif
