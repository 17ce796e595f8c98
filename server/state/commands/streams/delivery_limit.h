/* delivery_limit.h: XREADGROUP finds out whether its reply fits before it changes anything.
 *
 * Every node makes the pending entries, and may have to keep the reply for a blocked client, a gateway or
 * ONCE. So the limit is the same on all nodes, and follows the memory of the smallest one.
 */
#ifndef DELIVERY_LIMIT_H
#define DELIVERY_LIMIT_H

#include "stream_id.h"
#include "stream_read.h"

/* All keys have the group. `ids` are as group_delivery_run() takes them. False: the command is refused. */
bool delivery_limit_check(struct command_context *context, const struct stream_read *read,
                          const struct stream_id *ids);

#endif
