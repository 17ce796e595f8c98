/* writes_in_flight.h: a read does not pass a write to its key that has reached this node before.
 *
 * Linearizability would allow that, but one Redis never does it. Spring evicts from its caches on one
 * connection, does not wait for the reply, and reads on another one.
 *
 * The table has hashes of the keys of the latest writes. With many thousands in flight it forgets some.
 */
#ifndef WRITES_IN_FLIGHT_H
#define WRITES_IN_FLIGHT_H

#include "client.h"

/* A request has arrived, and no blocking command holds it up. */
void writes_in_flight_note(struct replica *replica, struct slot *slot, const struct command_call *call);
/* A slot with `write_serial` is answered, or dropped. */
void writes_in_flight_remove(struct replica *replica, struct slot *slot);
/* Of a read with `awaited_serial` that is about to begin. True: it has to wait, and its client is woken. */
bool writes_in_flight_hold(const struct replica_client *client, const struct slot *slot);

#endif
