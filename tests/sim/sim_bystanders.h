/* sim_bystanders.h: only a subscriber that may have missed a message is closed.
 *
 * Each node has a subscriber of a channel and a pattern on which nothing is published. Whatever happens to
 * links and to other nodes, it stays connected. The exceptions are those of docs/pubsub.md: its own node
 * stops, has no leader, loads a snapshot, or waits seconds for a committed entry and has not got it yet.
 */
#ifndef SIM_BYSTANDERS_H
#define SIM_BYSTANDERS_H

#include "sim.h"

/* Only in runs with subscribers. */
void sim_bystanders_start(struct sim *sim);

#endif
