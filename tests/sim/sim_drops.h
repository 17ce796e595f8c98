/* sim_drops.h: which entries leave a log that no other entry replaces, and that they do not come back.
 *
 * - A leader that steps down for lack of a majority drops its uncommitted writes. It keeps its no-op and its
 *   members.
 * - Nobody else drops entries: no follower, no leader that hears of a later term, no node that starts.
 * - A node that wakes from a pause of an election timeout takes no entry that was dropped before it woke.
 */
#ifndef SIM_DROPS_H
#define SIM_DROPS_H

#include "sim_node.h"

/* What is remembered of one node. All zero before its first start. */
struct sim_drops {
    /* After its last turn: */
    uint64_t term, members_index, paused_at_us;
    struct raft_entry_id last;
    bool leads;
    uint64_t noop_index;
    uint64_t steady_since_ms; /* by its clock: it has led these members since then */

    uint64_t woke_us;                  /* from its last long pause; 0: it has had none */
    struct raft_entry_id sent, resent; /* the last entry that it was sent at all, and more than once */

    /* What it dropped last as a leader. */
    struct raft_entry_id first_dropped;
    uint64_t dropped_us;
};

/* `all` has an item for each node. */
void sim_drops_check_start(struct sim_drops *all, const struct sim_node *node);
void sim_drops_check_turn(struct sim_drops *all, const struct sim_node *node,
                          const struct raft_status *status);
void sim_drops_note_sent(struct sim_drops *all, const struct sim *sim, const struct raft_message *message);

#endif
