/* sim_compactions.h: an administrator who sends RAFT COMPACT to any node, and cancels some of them.
 *
 * Steps are small, so that checkpoints, snapshots and crashes come between them. The new file must hold what
 * the map says of itself, and each compaction must end.
 */
#ifndef SIM_COMPACTIONS_H
#define SIM_COMPACTIONS_H

#include "sim_node.h"

void sim_compactions_start(struct sim *sim);
/* After each turn. */
void sim_compactions_watch(struct sim_node *node);
bool sim_compactions_are_over(struct sim *sim);

#endif
