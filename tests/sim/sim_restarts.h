/* sim_restarts.h: what the runtime does for a node that repairs itself. It starts the process again, with or
 * without its map or log, and keeps the file REPAIRS.
 *
 * What must hold: a node runs without a part only if damage has hit that part. It stops using its data for
 * good only if a value in it was wrong, and no check of its file would show that.
 */
#ifndef SIM_RESTARTS_H
#define SIM_RESTARTS_H

#include "sim_node.h"

void sim_restarts_fill_io(const struct sim_node *node, struct replica_io *io);
/* Its log is open. */
void sim_restarts_fill_options(struct sim_node *node, struct replica_options *options);
/* True: this start gets an empty map in place of the live one. */
bool sim_restarts_lacks_map(const struct sim_node *node);
/* Its process has ended. */
void sim_restarts_on_end(struct sim_node *node);

#endif
