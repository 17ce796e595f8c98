/* copies.h: for WAIT and WAITAOF: which members are known to have an entry on their disks.
 *
 * A majority has what is applied, but this node need not be a part of it. The leader knows of each member. A
 * follower hears from it, with the heartbeats, up to where all of them have the log.
 */
#ifndef COPIES_H
#define COPIES_H

#include "command.h"
#include "command_local.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* No write that this node has answered is behind it. Never 0. */
uint64_t copies_index_now(const struct replica *replica);
/* As the clients of that node count them. Only the leader knows this of another node than itself. */
struct command_copies copies_count(const struct replica *replica, uint64_t index, uint64_t node_id);
/* For a client of this node. Also true if all members have it: nobody waits for more than there are. */
bool copies_are_enough(const struct replica *replica, uint64_t index, struct command_copies wanted);

#endif
