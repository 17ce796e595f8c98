/* archive_directory.h: the files of an archive, which `kvcli archive` writes and `kvd restore` reads.
 *
 *   backup-20261228T174238Z.kvd              a backup (backup_form.h), named by when it was asked for
 *   log-000000000101-000000000250.kvdlog     the entries from 101 to 250 (archive_log.h)
 *
 * A file has ".part" behind its name until it is durable, and never changes afterwards. There is no index:
 * the names, and the heads of the backups, say all. Other files in the directory are left alone.
 */
#ifndef ARCHIVE_DIRECTORY_H
#define ARCHIVE_DIRECTORY_H

#include "backup_file.h"

#include <stdbool.h>
#include <stdio.h>

struct archive_log_name {
    char *path;
    uint64_t first, last;
};

struct archive_backup {
    char *path;
    uint64_t asked_ms;             /* from its name: by the clock of the archive's machine */
    struct backup_summary summary; /* as of backup_file_peek() */
};

struct archive_directory {
    struct archive_log_name *logs; /* by their first index */
    uint32_t logs_count, logs_capacity;
    struct archive_backup *backups; /* by their position, then by their time */
    uint32_t backups_count, backups_capacity;
    enum storage_status left_out; /* why a backup is not among them; STORAGE_OK: all are */
};

/* A backup whose head cannot be read is left out, and a line on `warnings` (may be NULL) names it. */
enum storage_status archive_directory_list(struct archive_directory *archive, const char *path,
                                           FILE *warnings, struct storage_error *error) STORAGE_MUST_CHECK;
void archive_directory_deinit(struct archive_directory *archive);

/* The log files from *begin to before *end hold the entries after `index`, as far as none is missing. Returns
 * the last of those entries; `index` if there is none. */
uint64_t archive_directory_follow(const struct archive_directory *archive, uint64_t index, uint32_t *begin,
                                  uint32_t *end);

/* Removes the files that a killed writer has left unfinished. */
enum storage_status archive_directory_clean(const char *path, struct storage_error *error) STORAGE_MUST_CHECK;

/* The caller frees these. */
char *archive_log_path(const char *directory, uint64_t first, uint64_t last);
char *archive_backup_path(const char *directory, uint64_t time_ms);

#endif
