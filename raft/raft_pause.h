/* raft_pause.h: a node that has stood still takes no writes that their leader may have dropped meanwhile.
 *
 * A leader that loses its majority drops its uncommitted writes (raft_replication.c). Copies of them may wait
 * in this node's sockets, and in the leader's buffers behind those. Nothing marks the end of what has waited.
 * So after a pause this node is *wary*: it cuts each APPEND before the first entry that its leader may drop.
 * To Raft that is a lost message, and a leader that still leads sends the entries again.
 *
 * The node stops being wary when a leader shows that it has led after the pause. Either of these shows it:
 * - The leader grants a read index that the node has asked for since the pause. That needs a committed no-op,
 *   which a wary node helps to commit.
 * - The leader sends the first lost entry again, an election timeout or more later. A node whose every turn
 *   is a pause never gets an answer in time, and catches up in this way.
 */
#ifndef RAFT_PAUSE_H
#define RAFT_PAUSE_H

#include "raft.h"

struct raft_pause {
    bool is_wary;
    uint64_t question; /* the id of the READ_INDEX: a new one for each pause, and never that of a read */
    uint64_t asked_term, asked_ms; /* when it was last sent; term 0: not yet */
    struct raft_entry_id lost;     /* the first entry that was cut off; index 0: none */
    uint64_t lost_ms;
};

void raft_pause_init(struct raft *raft);
/* The leader was heard of. A wary node asks it, at most once in a heartbeat interval. */
void raft_pause_maybe_ask(struct raft *raft);
/* How many entries of this APPEND count as arrived. The log holds the first `known` of them already. */
uint32_t raft_pause_count_arrived(struct raft *raft, const struct raft_message *append, uint32_t known);
/* Takes a READ_INDEX_RESPONSE. Returns the entry that the leader should send again now; index 0: none. */
struct raft_entry_id raft_pause_on_answer(struct raft *raft, const struct raft_message *answer);

#endif
