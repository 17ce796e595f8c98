/* replicated_tables.c: see replicated_tables.h. */
#include "replicated_tables.h"

#include "gateway_row.h"
#include "replica_state.h"
#include "waiters_row.h"

void replicated_tables_start(struct replica *replica)
{
    replica->waiters->gateways = replica->gateways;
    waiters_init(replica->waiters, replica->options.seed);
    gateway_table_init(replica->gateways);
}

void replicated_tables_destroy(struct replica *replica)
{
    waiters_clear(replica->waiters);
    gateway_table_clear(replica->gateways);
}

enum storage_status replicated_tables_load(struct replica *replica, const struct map *map,
                                           struct storage_error *error)
{
    const enum storage_status status = waiters_row_load(replica->waiters, map, error);
    return status == STORAGE_OK ? gateway_row_load(replica->gateways, map, error) : status;
}

void replicated_tables_store(struct replica *replica)
{
    waiters_row_store(replica->waiters, replica->map);
    gateway_row_store(replica->gateways, replica->map);
}

uint64_t replicated_tables_digest(const struct replica *replica)
{
    return waiters_row_digest(replica->waiters) ^ gateway_row_digest(replica->gateways);
}
