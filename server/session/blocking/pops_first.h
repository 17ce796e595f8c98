/* pops_first.h: a read waits a moment for the pops that a push has caused.
 *
 * In Redis a push and these pops are one step. So who has pushed does not find the item again, and finds it
 * where it is moved to. An EXEC that came before the push is not to fail because of that.
 */
#ifndef POPS_FIRST_H
#define POPS_FIRST_H

#include "client.h"

/* True: this read is to see what pops do that are on their way. `known_index`: its read index. */
bool pops_go_first(struct replica *replica, const struct replica_client *client, const struct slot *read,
                   uint64_t known_index);

#endif
