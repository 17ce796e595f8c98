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

/* The request leaves SLOT_QUEUED now. Nothing happens if it only reads, or may block. */
void writes_in_flight_add(struct replica_client *client, uint64_t number, const struct command_call *call);
/* A slot with `write_serial` is answered, or has not begun any more. */
void writes_in_flight_remove(struct replica *replica, struct slot *slot);
/* Of a read that is about to begin. True: it has to wait, and its client is woken. */
bool writes_in_flight_hold(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
