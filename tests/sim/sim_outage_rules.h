/* sim_outage_rules.h: what a gateway owes its clients in an outage or a failover.
 * The checks see the bytes that enter and leave the gateway, and whether it says that it is ready.
 *
 * - A client that has waited, and then disconnects, has given up. In an outage its writes do not leave the
 *   gateway any more. One that has left does not run if its node was frozen, or had no leader, until the news
 *   could be there. The writes of a client that only sends and closes do run.
 * - The same holds for an overdue pop of a library in the gateway's table. No other call is refused.
 * - Writes to one key that have met an outage leave in the order of their arrival. A write behind a blocked
 *   pop holds up nobody.
 * - No connection is closed with a write in flight, with only reads, in a transaction, or before its time.
 *   What a closed connection had not sent never runs.
 * - Any other connection is closed when its time is over. So is a subscriber, together with its worker.
 *
 * With `outage-timeout`, a call gets an error when its time is over. Closes are not judged then.
 */
#ifndef SIM_OUTAGE_RULES_H
#define SIM_OUTAGE_RULES_H

#include "sim_calls.h"

/* These two are for struct sim_gateway_watcher. */
void sim_outage_rules_on_output(void *calls, const struct sim_connection *link, struct argument bytes);
void sim_outage_rules_on_turn(void *calls, bool is_ready);
/* The gateway has answered this call without running it. */
void sim_outage_rules_check_refusal(const struct sim_calls *calls, const struct sim_call *call);
/* At the end: the leader's data shows which calls have run. */
void sim_outage_rules_check_fates(struct sim_calls *calls);
void sim_outage_rules_fail(const struct sim_call *call, enum sim_failure kind, const char *what)
    __attribute__((noreturn));

#endif
