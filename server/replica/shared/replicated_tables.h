/* replicated_tables.h: the replicated state beside the map: blocked clients, and the gateways' replies.
 *
 * The tables live in memory. Each has a row in the map, which carries it through checkpoints and snapshots.
 */
#ifndef REPLICATED_TABLES_H
#define REPLICATED_TABLES_H

#include "storage_error.h"
#include "storage_status.h"

#include <stdint.h>

struct map;
struct replica;

void replicated_tables_start(struct replica *replica);
void replicated_tables_destroy(struct replica *replica);
/* From this map, which need not be the replica's yet. */
enum storage_status replicated_tables_load(struct replica *replica, const struct map *map,
                                           struct storage_error *error) STORAGE_MUST_CHECK;
/* Before the replica's map is frozen. */
void replicated_tables_store(struct replica *replica);
/* It is the same on all nodes after the same entry. It takes a step for each waiter and each kept flight. */
uint64_t replicated_tables_digest(const struct replica *replica);

#endif
