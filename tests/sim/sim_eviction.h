/* sim_eviction.h: clients that overfill a cache, at any node and under all faults.
 *
 * maxmemory follows what the other clients store, and leaves the cache a few kilobytes. When their data grows
 * at once, the cache may be empty for a moment, and then anybody's writes are refused.
 *
 * While it has keys to evict, no write is refused. Counters in another database are never lost. Under a
 * volatile policy, a key stays once PERSIST has taken its expiry, even if the leader had chosen it before. At
 * the end the data is within maxmemory, and the cache is not empty.
 */
#ifndef SIM_EVICTION_H
#define SIM_EVICTION_H

#include "replica_world.h"
#include "sim.h"

void sim_eviction_start(struct sim *sim);
/* After each turn of a node that has a map. */
void sim_eviction_watch(const struct sim_node *node);
void sim_eviction_set_options(const struct sim *sim, struct replica_options *options);
void sim_eviction_finish(struct sim *sim);
/* How many more times the clients have to fill the cache, before its size is judged. */
uint64_t sim_eviction_missing_fills(struct sim *sim);
bool sim_eviction_is_done(struct sim *sim);

#endif
