/* sim_collections.h: what clients ask of collections: alone, in MULTI, and in scripts. sim_history judges it.
 *
 * Kinds of keys: h<n> hashes, l<n> lists, s<n> sets, z<n> sorted sets. Now and then one gets a value of
 * another type. The sets p<n> only get members that they never had: they are for SPOP, whose answer may be
 * lost (data_model.h). Other sets are popped by scripts only, whose answers are in the log.
 */
#ifndef SIM_COLLECTIONS_H
#define SIM_COLLECTIONS_H

#include "sim.h"

struct sim_draft;

/* Registers the keys, if the run has collections. */
void sim_collections_create(struct sim *sim);
/* About as many bytes as the elements of a large command have; 0 in a run without collections. */
uint64_t sim_collections_command_bytes(const struct sim *sim);

/* Makes one up. */
void sim_collections_make(struct sim_draft *draft, bool reads, bool only_reads_of_keys);
/* One that reads all of the key. False: it is no key of a collection. */
bool sim_collections_make_last(struct sim_draft *draft, uint32_t key);

#endif
