/* sim_queues.h: queues with clients that wait.
 *
 * Workers at all nodes ask blocking pops of all kinds: on the lists q0 to q2, the sorted sets qz0 and qz1, or
 * a list of their own, which gets an item only when it is empty, so that no later push makes up for a wake-up
 * that was lost. Some pops stand under ONCE, some have a push behind them. Some workers poll, and stop at any
 * time. Pushers fill the keys: directly, within MULTI, behind WATCH, by scripts, by RENAMENX. Workers are
 * unblocked, close their connections or vanish, mostly just when an item is on its way to them.
 *
 * Checked here: no time-out comes before its time, and plain clients wait whoever leads. At the end each
 * worker that waits gets an item, and must be answered. The rest is sim_queue_history's.
 */
#ifndef SIM_QUEUES_H
#define SIM_QUEUES_H

#include "sim_queue_history.h"

void sim_queues_create(struct sim *sim);
void sim_queues_destroy(struct sim *sim);
void sim_queues_start(struct sim *sim);
/* When clients may not begin any more. NULL: all is answered; else a request that is not. */
const char *sim_queues_find_waiting(const struct sim *sim);
/* Then: nodes that end from now on excuse no loss. Lets the time pass in which items are put back. */
void sim_queues_end(struct sim *sim);
/* NULL: the run has no workers. */
struct sim_queue_history *sim_queues_begin_history(struct sim *sim, struct sim_waiters *waiters);

#endif
