/* sim_copy.h: copies of a member's disk, as a snapshot of a virtual machine is one: put back while the member
 * is down, or started beside it.
 *
 * Who runs from one may have forgotten votes and entries that it has confirmed. It is to be found out, and is
 * then as good as one whose disk was lost; or nothing was written since, and it is a member like any other.
 *
 * A twin has a place of its own among the nodes (sim->nodes), and the id of the member that it is a copy of.
 */
#ifndef SIM_COPY_H
#define SIM_COPY_H

#include "sim_node.h"

/* Takes the place of an older one. Between two events a disk is as after a power cut. */
void sim_copy_take(struct sim_node *node);
/* The node has a copy, and who may meet it would know that it is older than what the node has confirmed; or
 * it is not. Else nobody could find out (server/replica/members/promises.c), and this may not happen. */
bool sim_copy_would_be_known(const struct sim_node *node);
/* The process of this node is about to end. What it remembers is on its disk by then, if somebody runs from a
 * copy: it would be after a minute, and a run is shorter than that. */
void sim_copy_keep_memory(const struct sim_node *node);
/* The node is down, and has a copy: that is what it starts from. */
void sim_copy_put_back(struct sim_node *node);
/* `twin` is a spare. It is started from a copy that is taken now. */
void sim_copy_start_twin(struct sim_node *node, struct sim_node *twin);
/* It ends, if it has not, and is a spare again; all of them do. */
void sim_copy_end_twin(struct sim_node *twin);
void sim_copy_end_twins(struct sim *sim);

#endif
