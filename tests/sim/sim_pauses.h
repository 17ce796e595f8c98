/* sim_pauses.h: clients that pause the whole cluster by CLIENT PAUSE, alone or in MULTI, and may end that.
 *
 * No write of a client may follow a pause in the log. All other checks hold, though each pause makes the
 * nodes begin their requests again: so none is lost, repeated or overtaken.
 */
#ifndef SIM_PAUSES_H
#define SIM_PAUSES_H

#include "sim.h"

void sim_pauses_start(struct sim *sim);
/* The leader has applied all. */
void sim_pauses_check(struct sim *sim);

#endif
