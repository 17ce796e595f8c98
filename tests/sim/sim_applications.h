/* sim_applications.h: clients behind gateways. Whatever fails, they get no error but for want of room.
 *
 * Each has a counter of its own, and so knows its replies in advance. Each value of a shared counter is
 * told once, and each job of a shared queue is taken once.
 */
#ifndef SIM_APPLICATIONS_H
#define SIM_APPLICATIONS_H

#include "sim.h"

void sim_applications_start(struct sim *sim);
void sim_applications_finish(struct sim *sim);
bool sim_applications_are_done(struct sim *sim);

#endif
