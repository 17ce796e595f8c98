/* sim_channels.h: publishers and subscribers at all nodes.
 *
 * Subscribers take and leave the channels n0 to n2 and two patterns, in RESP2 and RESP3. A publisher is one
 * connection. It sends pipelines of PUBLISH: alone, within MULTI and in scripts, with and without a write
 * beside it. Each message is its number. What must hold:
 * - a subscription gets only what was published for it, and was not refused;
 * - a connection gets each publisher's messages in their order, and each once for a subscription. Only while
 *   there are faults may the log overtake the bus;
 * - all subscriptions get the messages of the log in the same order;
 * - no gap is silent: who has missed a message that was acknowledged gets no later one of that process, but
 *   by the log after a gap on the bus;
 * - when nothing has failed for a while, nothing is missing, no new subscriber is closed, and PUBLISH answers
 *   the number of all subscriptions. A message that was answered is not overtaken by a later one, nor dropped
 *   by a later UNSUBSCRIBE.
 * A subscriber behind a gateway has no gap at all: whatever fails, it gets each acknowledged message,
 * until its connection ends.
 */
#ifndef SIM_CHANNELS_H
#define SIM_CHANNELS_H

#include "sim.h"

void sim_channels_create(struct sim *sim);
void sim_channels_destroy(struct sim *sim);
void sim_channels_start(struct sim *sim);
/* When all faults have ended and the members are settled: the last messages, and the checks. */
void sim_channels_end(struct sim *sim);

#endif
