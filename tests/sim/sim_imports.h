/* sim_imports.h: importers that all send the same steps of IMPORT, to any node and under all faults.
 *
 * Step n increments a counter, directly or by a script. What must hold: the counter is always the position,
 * and no acknowledged step is lost.
 *
 * Mostly other clients write beside the import. One with FOLLOW takes the first half of the run, in which
 * they only read, listen and cache. Its steps also give the counter an expiry that has long passed, and
 * between the steps the importers try to increment it as ordinary clients.
 */
#ifndef SIM_IMPORTS_H
#define SIM_IMPORTS_H

#include "sim.h"

void sim_imports_start(struct sim *sim);
bool sim_imports_keep_others_out(const struct sim *sim);
/* They end the import once the faults have ended. */
void sim_imports_finish(struct sim *sim);
bool sim_imports_are_done(struct sim *sim);

#endif
