/* archive_restore.h: the part of `kvd restore` that reads a directory: which backup to begin with, and in
 * an archive the entries after it. */
#ifndef ARCHIVE_RESTORE_H
#define ARCHIVE_RESTORE_H

#include "archive_directory.h"
#include "config.h"
#include "download_note.h"

struct archive_restore {
    const char *directory;
    const struct config *config;
    uint64_t until_ms;     /* the last moment whose writes are wanted; UINT64_MAX: any */
    uint64_t before_index; /* the first entry that is not wanted; UINT64_MAX: none */
    /* Results. */
    struct archive_directory files;
    struct download_note note;
    bool has_only_backups; /* it is no archive */
    const struct archive_backup *backup;
    bool has_begun;       /* the backup is loaded, and the replay has begun */
    bool has_lost_backup; /* it was an extra one, and was removed before it could be loaded */
    uint64_t time_ms;     /* of the last restored write */
};

/* Chooses the backup, and checks that no file is missing after it. STORAGE_CORRUPT: one is.
 * STORAGE_INCOMPATIBLE: the archive does not cover that moment. archive_restore_deinit() follows in any case.
 */
enum storage_status archive_restore_plan(struct archive_restore *restore,
                                         struct storage_error *error) STORAGE_MUST_CHECK;
void archive_restore_deinit(struct archive_restore *restore);

/* For backup_restore(); `context` is the struct above. */
enum storage_status archive_restore_go_on(void *context, const char *map_directory,
                                          struct backup_summary *summary,
                                          struct storage_error *error) STORAGE_MUST_CHECK;

#endif
