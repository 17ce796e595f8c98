/* sim_eviction.h: clients that overfill a cache, at any node and under all faults.
 *
 * No write is refused. Counters in another database are never lost. Under a volatile policy, a key stays once
 * PERSIST has taken its expiry, even if the leader had chosen it before. At the end the data is within
 * maxmemory, and the cache is not empty.
 */
#ifndef SIM_EVICTION_H
#define SIM_EVICTION_H

#include "replica_world.h"
#include "sim.h"

/* False: this run has none. Otherwise other clients wait until they are done. */
bool sim_eviction_start(struct sim *sim);
void sim_eviction_set_options(const struct sim *sim, struct replica_options *options);
void sim_eviction_finish(struct sim *sim);
bool sim_eviction_is_done(struct sim *sim);
void sim_eviction_destroy(struct sim *sim);

#endif
