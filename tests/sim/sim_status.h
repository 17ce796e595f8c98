/* sim_status.h: the status that each node shows, and two things that must hold for it. sim_standstill.h has a
 * third.
 *
 * It is never healthy once a client's write has waited for the cluster for 10 s (the knob `status_writers`).
 * Some disks hang for longer than that. Each writer sends one write at a time, and never gives up. Its time
 * begins when its node has read it.
 *
 * It becomes healthy at all members once all faults have ended and all have caught up. Only what waits for an
 * operator may be left, and only if the simulator knows that it is so.
 */
#ifndef SIM_STATUS_H
#define SIM_STATUS_H

#include "sim_node.h"

#include "verdict.h"

/* The node runs. */
void sim_status_ask(struct sim_node *node, struct verdict *verdict);

void sim_status_start(struct sim *sim);
/* All faults have ended, and all members have caught up. */
void sim_status_await_health(struct sim *sim);

#endif
