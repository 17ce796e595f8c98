/* sim_fan_out.h: writes that many groups, feeds and subscribers multiply. The last node has the
 * request-memory of 256 MiB, and the others have more.
 *
 * What must hold is in sim_memory.h. The other models know nothing of these clients, so they run alone: the
 * knob `fan_out_kib` is never drawn.
 */
#ifndef SIM_FAN_OUT_H
#define SIM_FAN_OUT_H

#include "sim.h"

void sim_fan_out_start(struct sim *sim);
/* Fails if it has multiplied nothing. */
void sim_fan_out_end(struct sim *sim);

#endif
