/* sim_standstill.h: cuts and dead nodes stand still for 10 s, and then every running member is asked for its
 * status (the knob `standstills`).
 *
 * If any says "healthy", a member is killed, and each voter that is left must get a write acknowledged. Also,
 * all members ran, and every two voters were connected in both directions. Whatever the leader says, all
 * members that hear it show its verdict. No status blames a link that works.
 *
 * This is the last part of a run. So no other fault acts, the members do not change, and nobody pauses.
 */
#ifndef SIM_STANDSTILL_H
#define SIM_STANDSTILL_H

#include "sim.h"

/* It takes three voters. */
bool sim_standstill_is_possible(const struct sim *sim);
/* All members run, and one leads. Afterwards all run again, and nothing is cut. */
void sim_standstill_play(struct sim *sim, uint32_t round);

#endif
