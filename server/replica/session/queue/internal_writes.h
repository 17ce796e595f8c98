/* internal_writes.h: writes that this node has to make by itself: the pieces of uploads, changes of the table
 * of gateways, the ends of relay sessions, and the raise of old rules.
 *
 * They are the requests of a client without a connection. So they keep their order, travel to the leader, and
 * are carried out once, as those of any plain client. They have no timeout, and only pieces can be refused.
 * They are lost if the process ends, or perhaps if a snapshot overtakes them.
 */
#ifndef INTERNAL_WRITES_H
#define INTERNAL_WRITES_H

#include "command_call.h"

struct replica;

/* Returns what internal_writes_done_count() will be when this one is done. */
uint64_t internal_writes_add(struct replica *replica, const struct command_call *call);
uint64_t internal_writes_done_count(const struct replica *replica);
uint64_t internal_writes_left_count(const struct replica *replica);

#endif
