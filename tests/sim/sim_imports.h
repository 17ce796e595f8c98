/* sim_imports.h: importers that all send the same steps of IMPORT, to any node and under all faults.
 *
 * Step n increments a counter, directly or by a script, and gives it an expiry that has long passed. Between
 * the steps they try to increment it as ordinary clients. Other clients wait until the import has ended.
 * What must hold: the counter is always the position, and no acknowledged step is lost.
 */
#ifndef SIM_IMPORTS_H
#define SIM_IMPORTS_H

#include "sim.h"

/* False: this run has none. */
bool sim_imports_start(struct sim *sim);
/* They end the import once the faults have ended. */
void sim_imports_finish(struct sim *sim);
bool sim_imports_are_done(struct sim *sim);
void sim_imports_destroy(struct sim *sim);

#endif
