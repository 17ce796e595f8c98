/* sim_libraries.h: clients that treat a late reply as real libraries do, behind a gateway of their own.
 *
 * Some wait for ever. Some give up, disconnect, and resend on a new connection. Some give a call up and stay,
 * and name their library. One only sends and closes, and one application has a subscriber and a worker.
 *
 * None of them gets an error but for want of room, or for an overdue pop. Each reply tells the truth about
 * its call, and each call is answered when the faults have ended. sim_outage_rules.h has the other checks.
 */
#ifndef SIM_LIBRARIES_H
#define SIM_LIBRARIES_H

#include "sim.h"

void sim_libraries_start(struct sim *sim);
/* NULL: the run has none. */
struct sim_gateway *sim_libraries_gateway(const struct sim *sim);
bool sim_libraries_are_done(struct sim *sim);
/* The leader has applied all. */
void sim_libraries_check(struct sim *sim);

#endif
