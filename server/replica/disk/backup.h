/* backup.h: streams backups to clients. See backup.c. */
#ifndef REPLICA_BACKUP_H
#define REPLICA_BACKUP_H

#include "client_info.h"
#include "map.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum { BACKUPS_MAX = 2 }; /* streams of one node at a time */

struct running_backup {
    uint64_t id;
    struct map *map;   /* the stream reads it */
    uint64_t begun_ms; /* Unix time */
};

/* The client that asked for a backup. */
struct backup_client {
    const struct client_info *info;
    void *connection; /* the stream takes it over */
    uint64_t *index;  /* the entry up to which the backup must reach; the first call sets it (0: not set) */
};

struct backups {
    struct running_backup running[BACKUPS_MAX];
    uint32_t running_count;
    uint64_t last_id;
    uint64_t wanted_index; /* a checkpoint must reach this entry */
};

enum backup_begin { BACKUP_BEGUN, BACKUP_WAITS, BACKUP_REFUSED };
/* BACKUP_BEGUN: the client's connection was taken over. BACKUP_WAITS: call it again after the next
 * checkpoint. BACKUP_REFUSED: *obstacle is the error for the client. */
enum backup_begin backup_begin(struct replica *replica, const struct backup_client *client,
                               const char **obstacle);
bool backup_wants_checkpoint(const struct replica *replica);

#endif
