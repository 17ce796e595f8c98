/* sim_applications.h: clients behind gateways. They get no error, whatever fails.
 *
 * Each has a counter of its own, and so knows its replies in advance. Each value of a shared counter is
 * told once, and each job of a shared queue is taken once. Other clients wait meanwhile.
 */
#ifndef SIM_APPLICATIONS_H
#define SIM_APPLICATIONS_H

#include "sim.h"

/* False: the run has none. */
bool sim_applications_start(struct sim *sim);
void sim_applications_finish(struct sim *sim);
bool sim_applications_are_done(struct sim *sim);
void sim_applications_destroy(struct sim *sim);

#endif
