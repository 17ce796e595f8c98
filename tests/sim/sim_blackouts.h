/* sim_blackouts.h: outages as a gateway sees them. A majority is killed, frozen or cut off, with or without
 * the leader. Or the gateway's node freezes, or the gateway reaches no node.
 */
#ifndef SIM_BLACKOUTS_H
#define SIM_BLACKOUTS_H

#include "sim.h"

struct sim_gateway;

/* Lets the time of the faults pass. The last blackout may prolong it. `gateway` NULL: there are none. */
void sim_blackouts_play(struct sim *sim, struct sim_gateway *gateway);

#endif
