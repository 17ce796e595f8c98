/* batch_backlog.c: how much the batches hold, and whether clients may add more. */
#include "batch.h"

#include "disk_steps.h"
#include "replica_state.h"

enum { ENTRIES_AHEAD = 2 }; /* so much may this node's clients have in entries that have not left */

static uint64_t list_bytes(const struct batch_list *list, bool of_clients)
{
    uint64_t bytes = 0;
    for (const struct batch *batch = list->first; batch != NULL; batch = batch->next) {
        bytes += of_clients ? batch->clients_bytes : batch_commands_bytes(batch);
    }
    return bytes;
}

uint64_t batch_disk_bytes(const struct batch_list *list)
{
    uint64_t bytes = 0;
    for (const struct batch *batch = list->first; batch != NULL; batch = batch->next) {
        bytes += batch->disk_bytes;
    }
    return bytes;
}

bool batch_is_crowded(const struct replica *replica)
{
    const struct batch_list *unsealed = &replica->batches->unsealed;
    const uint64_t disk_bytes = batch_disk_bytes(unsealed);
    return list_bytes(unsealed, true) / ENTRIES_AHEAD >= replica->options.entry_bytes_max ||
           (disk_bytes > 0 && disk_bytes / ENTRIES_AHEAD >= disk_steps_limits(replica)->entry);
}

/* Followers may forward many entries' worth. This node's clients get a third of such a queue, or they would
 * starve. */
bool batch_has_room(const struct replica *replica)
{
    const struct batch_list *unsealed = &replica->batches->unsealed;
    return !batch_is_crowded(replica) || 3 * list_bytes(unsealed, true) < list_bytes(unsealed, false);
}

uint64_t batch_bytes_on_way(const struct replica *replica)
{
    return list_bytes(&replica->batches->unsealed, false) + list_bytes(&replica->batches->in_flight, false);
}
