/* sim_dumps.h: clients that copy the keys of other clients by DUMP and RESTORE.
 *
 * One transaction dumps and reads a key, and a later one restores and reads the copy. Both must read the
 * same. Now and then a byte of the payload is altered, and RESTORE must refuse it.
 */
#ifndef SIM_DUMPS_H
#define SIM_DUMPS_H

#include "sim.h"

void sim_dumps_start(struct sim *sim);

#endif
