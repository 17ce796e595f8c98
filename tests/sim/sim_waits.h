/* sim_waits.h: each request at a node ends within its documented time, unless the manual names its wait.
 *
 * docs/direct.md has the time and the list. This check does not read the node's own clock of a request. It
 * looks at the first request of each connection again and again, and adds up the time itself. The clients of
 * gateways have no limit at a node.
 */
#ifndef SIM_WAITS_H
#define SIM_WAITS_H

#include "sim.h"

struct sim_waits *sim_waits_create(struct sim *sim);
void sim_waits_destroy(struct sim_waits *waits);

#endif
