/* sim_impatient.h: applications that do not wait for their replies, at nodes and behind a gateway.
 *
 * Each has two connections, and uses one list for a few commands. It times out, closes or half-closes, moves
 * to another node, and sends the same bytes again, at once or after other commands. What must hold:
 * - One order explains all replies, and what the log does to the list (list_history.h).
 * - A command does not pass a write that its node or gateway has already read from the other connection,
 *   within the limits of docs/guarantees.md.
 * - A write never runs if it was sent and given up while its node was frozen and the others went on.
 */
#ifndef SIM_IMPATIENT_H
#define SIM_IMPATIENT_H

#include "sim.h"

void sim_impatient_start(struct sim *sim);
/* Of the whole log. */
void sim_impatient_check(struct sim *sim);

#endif
