/* backup.c: streams a backup to the client that asked for it (RAFT BACKUP).
 *
 * A backup is the map as it is on this node's disk, read like a snapshot (snapshot.c). It must hold
 * everything that was applied here when the client asked. So a checkpoint is written first if one is needed,
 * and the request stays at the front of its client's queue until then.
 *
 * The runtime sends the bytes (struct replica_io). The map stays open until the stream ends, even if another
 * map becomes the live one.
 */
#include "backup.h"

#include "disk_space.h"
#include "gateway_row.h"
#include "map_readers.h"
#include "replica.h"
#include "replica_state.h"
#include "statistics.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The last entry of which clients may have seen something. It may be applied only in part. */
static uint64_t seen_index(const struct replica *replica)
{
    return map_get_meta(replica->map)->applied_index + (replica->is_within_entry ? 1 : 0);
}

bool backup_wants_checkpoint(const struct replica *replica)
{
    return map_durable_index(replica->map) < replica->backups->wanted_index;
}

/* The reason to refuse a backup; NULL: there is none. */
static const char *find_obstacle(const struct replica *replica)
{
    if (replica->io.start_backup == NULL) {
        return "ERR this node makes no backups";
    }
    if (replica->shutting_down || replica->stopping) {
        return "ERR this node is being stopped: ask another one";
    }
    if (replica_is_repairing(replica)) {
        return "ERR this node is repairing its data: ask another one";
    }
    if (replica->backups->running_count == BACKUPS_MAX) {
        return "ERR this node is streaming as many backups as it may at a time: ask another one, or later";
    }
    if (replica->disk_space->checkpoint_is_full) {
        return "ERR this node's disk is full, so it cannot finish a checkpoint: ask another one";
    }
    return NULL;
}

/* The client's connection becomes a stream. Nothing more is read from it, and the only replies that are still
 * written to it are those to earlier requests. */
static void start(struct replica *replica, const struct backup_client *client)
{
    struct backups *backups = replica->backups;
    const struct backup_order order = {
        .id = ++backups->last_id,
        .map = replica->map,
        .erase_keys = gateway_row_erase_keys,
        .cluster_id = {replica->identity.cluster_id[0], replica->identity.cluster_id[1]},
        .node_id = replica->options.node_id,
        .wall_clock_ms = replica->wall_clock_ms,
    };
    backups->running[backups->running_count++] =
        (struct running_backup){.id = order.id, .map = replica->map, .begun_ms = order.wall_clock_ms};
    map_readers_add(replica);
    replica_log(replica, REPLICA_LOG_INFO, "backup-begun", "backup=%" PRIu64 " client=%" PRIu64 " address=%s",
                order.id, client->info->id, client->info->address);
    replica->io.start_backup(replica->io.context, client->connection, &order);
}

enum backup_begin backup_begin(struct replica *replica, const struct backup_client *client,
                               const char **obstacle)
{
    struct backups *backups = replica->backups;
    *obstacle = find_obstacle(replica);
    if (*obstacle != NULL) {
        *client->index = 0;
        return BACKUP_REFUSED;
    }
    if (*client->index == 0) {
        *client->index = seen_index(replica);
    }
    if (*client->index == 0) {
        *obstacle = "ERR there is nothing to back up yet: this node has applied nothing";
        return BACKUP_REFUSED;
    }
    if (map_durable_index(replica->map) < *client->index) {
        backups->wanted_index =
            *client->index > backups->wanted_index ? *client->index : backups->wanted_index;
        return BACKUP_WAITS;
    }
    start(replica, client);
    return BACKUP_BEGUN;
}

void replica_on_backup_ended(struct replica *replica, uint64_t id, bool ok, struct raft_entry_id upto,
                             const char *reason)
{
    struct backups *backups = replica->backups;
    uint32_t at = 0;
    while (at < backups->running_count && backups->running[at].id != id) {
        at++;
    }
    assert(at < backups->running_count);
    const struct map *map = backups->running[at].map;
    if (ok) {
        replica->statistics->backups_total++;
        if (backups->running[at].begun_ms > replica->statistics->last_backup_ms) {
            replica->statistics->last_backup_ms = backups->running[at].begun_ms;
        }
    } else {
        replica->statistics->backups_failed_total++;
    }
    backups->running[at] = backups->running[--backups->running_count];
    map_readers_remove(replica, map);
    replica_log(replica, ok ? REPLICA_LOG_INFO : REPLICA_LOG_WARNING, ok ? "backup-sent" : "backup-failed",
                "backup=%" PRIu64 " index=%" PRIu64 "%s%s%s", id, upto.index, ok ? "" : " reason=\"",
                ok ? "" : reason, ok ? "" : "\"");
}
