/* backup_restore.h: makes a backup file the data of a new cluster of one member, in an empty data directory.
 *
 * The new cluster has an id of its own, so that members of the old one do not take it for theirs (pitfall
 * 28). Its log begins after the position of the backup.
 *
 * The commit point is log_store_install(): one transaction of the log names the map and writes the identity,
 * after the whole file was checked. A restore that failed or was killed before that is simply begun again.
 */
#ifndef BACKUP_RESTORE_H
#define BACKUP_RESTORE_H

#include "backup_file.h"
#include "compressed.h"
#include "log_store.h"

struct backup_restore {
    const char *file;
    const char *data;                    /* created if missing; empty, or left by an earlier restore */
    const struct log_identity *identity; /* of the new cluster: formed, its only member is this node */
    /* In place of the backup's; at most MAP_MEMBERSHIP_BYTES_MAX. Of size 0: the members that the identity
     * names. */
    const uint8_t *membership;
    uint32_t membership_size;
    size_t log_map_bytes; /* as of log_store_options and map_options */
    size_t map_bytes;
    enum compression compression;
    backup_progress *progress; /* of reading the file; then the indexes are built, and all is synced */
    void *progress_context;
    /* May be NULL. Applies further entries to the loaded map, makes them durable, and updates position, key
     * count and digest in *summary. */
    enum storage_status (*go_on)(void *context, const char *map_directory, struct backup_summary *summary,
                                 struct storage_error *error);
    void *go_on_context;
};

/* STORAGE_INCOMPATIBLE: the directory is not empty, the file is no backup, or the cluster id is the old one;
 * STORAGE_LOCKED: a kvd uses the directory; STORAGE_CORRUPT: the file is damaged; STORAGE_FULL;
 * STORAGE_FAILED. */
enum storage_status backup_restore(const struct backup_restore *restore, struct backup_summary *summary,
                                   struct storage_error *error) STORAGE_MUST_CHECK;

#endif
