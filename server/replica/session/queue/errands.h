/* errands.h: writes that this node has to make by itself: the pieces of uploads, changes of the table of
 * gateways, and the raise of old rules.
 *
 * They are the requests of a client without a connection. So they keep their order, travel to the leader, and
 * are carried out once, as those of any plain client. Only pieces are refused, and they wait for as long as
 * it takes. They are lost if the process ends, and may be if a snapshot overtakes them.
 */
#ifndef ERRANDS_H
#define ERRANDS_H

#include "command_call.h"

struct replica;

/* Returns what errands_done_count() will be when this one is done. */
uint64_t errands_add(struct replica *replica, const struct command_call *call);
uint64_t errands_done_count(const struct replica *replica);
uint64_t errands_left_count(const struct replica *replica);
/* Some are not done yet. */
bool errands_are_left(const struct replica *replica);

#endif
