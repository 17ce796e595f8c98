/* sim_forced.h: a run in which the old majority comes back after `kvd force-new-cluster`.
 *
 * Each of three or five voters has clients that write all the time. All but the last node lose their power,
 * or are cut off from it, or even run on. The last one is made a new cluster. The others come back, with or
 * without a leader by then, and some of them reach it. Nodes crash, freeze and are cut off meanwhile. What
 * must hold:
 * - no process that has heard of the new cluster acknowledges a write, whoever has told it;
 * - no old node stops before one of them can reach the survivor;
 * - all are fenced soon after all can reach it, and the survivor goes on.
 *
 * The checks of Raft know one log. They stay with the old cluster.
 */
#ifndef SIM_FORCED_H
#define SIM_FORCED_H

#include "sim_node.h"

/* Leaves only the knobs that such a run has. */
void sim_forced_fit_knobs(struct sim_knobs *knobs);
/* The first cluster has formed. */
void sim_forced_play(struct sim *sim);
/* These replies leave the node now. */
void sim_forced_check_replies(const struct sim_node *node, const struct byte_buffer *replies);

#endif
