/* sim_rejoin.h: nodes that get their id from the leader: one whose log cannot be opened, and one that joins.
 *
 * As in the runtime, the first kind starts on an empty stand-in log. Its old files stay where they are until
 * it has its number. A node's id is its place in sim->nodes. So with its number it moves to another place,
 * and takes its address along.
 *
 * What must hold:
 * - a node on a stand-in log neither votes nor acknowledges;
 * - it gets its number, and so gives up its log, only when a majority without it has committed the entry that
 *   adds it;
 * - no other voter has given up its log and is not back yet.
 */
#ifndef SIM_REJOIN_H
#define SIM_REJOIN_H

#include "sim_start.h"

void sim_rejoin_start_newcomer(struct sim_node *node, uint64_t in_us);

/* Before a start: the directory to open, which is the stand-in if the log cannot be opened. */
const char *sim_rejoin_choose_directory(struct sim_node *node);
/* After sim_start_fill() has set all else. */
void sim_rejoin_fill_options(struct sim_node *node, struct sim_start *start);
/* This identity is on its disk now. */
void sim_rejoin_on_identity(struct sim_node *node, const struct log_identity *identity);
/* Its process has ended. True: it has moved to the place of its number, and starts there. */
bool sim_rejoin_maybe_move(struct sim_node *node);

/* It has no number yet, or has not taken the place of its former self. */
bool sim_rejoin_is_under_way(const struct sim_node *node);
/* A node that can read its log again may leave a learner behind. The operator removes that. */
void sim_rejoin_remove_abandoned(struct sim *sim);

#endif
