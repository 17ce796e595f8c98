/* sim_replay.h: executes the log for all clients that block. Workers, consumers and the others have models of
 * their own, but wait in one table (sim_waiters.h), as they do in kvd.
 */
#ifndef SIM_REPLAY_H
#define SIM_REPLAY_H

#include "sim.h"

/* Fails the run if the log does not explain what they were told. The leader has applied all. */
void sim_replay_check(struct sim *sim);

#endif
