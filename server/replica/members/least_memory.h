/* least_memory.h: every member applies every write. So writes keep to the least request-memory of any.
 *
 * Members tell theirs in hellos and vitals. If they differ, the leader also stores the least one in the map
 * (shared_row.h). So it still holds when the small member is down, and all others have restarted since.
 * It is also stored once there is enough data for a reply whose limit depends on it (item_limits.h).
 */
#ifndef LEAST_MEMORY_H
#define LEAST_MEMORY_H

#include <stdint.h>

struct replica;

/* Sets what replica_write_bytes_max() goes by, and how much is kept for gateways. Once in a turn. */
void least_memory_follow(struct replica *replica);
/* What the map should have. 0: nothing. */
uint64_t least_memory_to_store(const struct replica *replica);

#endif
