/* sim_kills.h: an administrator who closes any connection of a node by CLIENT KILL.
 *
 * From the reply on, the node must be closing it. All other checks hold
 * for its client, as after any lost connection.
 */
#ifndef SIM_KILLS_H
#define SIM_KILLS_H

#include "sim.h"

void sim_kills_start(struct sim *sim);

#endif
