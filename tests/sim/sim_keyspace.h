/* sim_keyspace.h: listeners of all keyspace events, whoever causes them.
 *
 * A writer sets numbered keys, the marks. What must hold: a connection that gets two marks one after the
 * other has missed none that stands between them in the log. And all connections get the same events between
 * these two, in the same order.
 */
#ifndef SIM_KEYSPACE_H
#define SIM_KEYSPACE_H

#include "sim.h"

void sim_keyspace_start(struct sim *sim);
/* Of the whole log. */
void sim_keyspace_check(struct sim *sim);

#endif
