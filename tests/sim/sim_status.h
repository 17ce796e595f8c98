/* sim_status.h: the status is never healthy once a client's write has waited for the cluster for 10 s.
 *
 * Some disks hang for longer than that.
 * Each writer sends one write at a time, and never gives up. Its time begins when its node has read it.
 * kvcli status asks every node, so it is enough that this node does not answer, or knows of a problem.
 */
#ifndef SIM_STATUS_H
#define SIM_STATUS_H

#include "sim.h"

void sim_status_start(struct sim *sim);

#endif
