/* copies.h: for WAIT: how many other members are known to have an entry on their disks.
 *
 * A majority has what is applied. The leader knows of each member. A follower hears from it, with the
 * heartbeats, up to where all of them have the log.
 */
#ifndef COPIES_H
#define COPIES_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* No write that this node has answered is behind it. Never 0. */
uint64_t copies_index_now(const struct replica *replica);
int64_t copies_count(const struct replica *replica, uint64_t index);
/* Also true if all other members have it: nobody waits for more than there are. */
bool copies_are_enough(const struct replica *replica, uint64_t index, int64_t wanted);

#endif
