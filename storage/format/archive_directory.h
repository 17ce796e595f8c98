/* archive_directory.h: the files of an archive, which `kvcli archive` writes and `kvd restore` reads.
 *
 *   backup-20261228T174238Z.kvd              a backup (backup_form.h), named by when it was asked for
 *   backup-20261228T174238Z.extra            empty: that backup is an extra one
 *   log-000000000101-000000000250.kvdlog     the entries from 101 to 250 (archive_log.h)
 *   until-20261228T180000Z/                  the archive of the cluster before it was restored
 *   bucket-folder                            where their copy is (client/bucket/bucket_mark.h)
 *
 * A file has ".part" behind its name until it is durable, and never changes afterwards. There is no index:
 * the names, and the heads of the backups, say all. Other files in the directory are left alone.
 *
 * An extra backup only shortens the replay, and goes after a day. Without its mark it is a regular one, as it
 * is for 0.6.0. The mark comes before the backup, and may outlast it for the sake of the copy in a bucket.
 */
#ifndef ARCHIVE_DIRECTORY_H
#define ARCHIVE_DIRECTORY_H

#include "backup_file.h"

#include <stdbool.h>
#include <stdio.h>

#define ARCHIVE_LOG_NAMES     "log-+([0-9])-+([0-9]).kvdlog"
#define ARCHIVE_BACKUP_NAMES  "backup-+([0-9])T+([0-9])Z.kvd"
#define ARCHIVE_EXTRA_NAMES   "backup-+([0-9])T+([0-9])Z.extra"
#define ARCHIVE_EARLIER_NAMES "until-+([0-9])T+([0-9])Z"
#define ARCHIVE_TIME_IN_NAMES "%Y%m%dT%H%M%SZ"
#define ARCHIVE_BUCKET_MARK   "bucket-folder"

struct archive_log_name {
    char *path;
    uint64_t first, last;
};

struct archive_backup {
    char *path;
    uint64_t asked_ms;             /* from its name: by the clock of the archive's machine */
    struct backup_summary summary; /* as of backup_file_peek() */
    uint64_t rank;                 /* backup_ranks.h; 0 in an archive */
    bool is_extra;
};

/* Tests link a kvcli with smaller ones. */
struct archive_scale {
    uint64_t day_ms;        /* between regular backups by default, and the life of an extra one */
    uint64_t log_bytes_min; /* before an extra backup */
};
struct archive_scale archive_scale(void);

struct archive_directory {
    struct archive_log_name *logs; /* by their first index */
    uint32_t logs_count, logs_capacity;
    struct archive_backup *backups; /* by their rank, then by their position, then by their time */
    uint32_t backups_count, backups_capacity;
    uint64_t *extras_ms; /* the marks, in order */
    uint32_t extras_count, extras_capacity;
    char *earlier;                /* the latest of the "until" directories; NULL: there is none */
    enum storage_status left_out; /* why a backup is not among them; STORAGE_OK: all are */
    char *left_out_path;
};

/* NULL: it has no backup. */
static inline const struct archive_backup *archive_directory_newest(const struct archive_directory *archive)
{
    return archive->backups_count == 0 ? NULL : &archive->backups[archive->backups_count - 1];
}

/* The last entry in a log file; 0: it has none. */
static inline uint64_t archive_directory_last_entry(const struct archive_directory *archive)
{
    return archive->logs_count == 0 ? 0 : archive->logs[archive->logs_count - 1].last;
}

/* A backup whose head cannot be read is left out, and a line on `warnings` (may be NULL) names it. */
enum storage_status archive_directory_list(struct archive_directory *archive, const char *path,
                                           FILE *warnings, struct storage_error *error) STORAGE_MUST_CHECK;
/* Of a directory that is no archive: all *.kvd, without ranks. backup_ranks_read() adds those. */
enum storage_status archive_directory_list_backups(struct archive_directory *archive, const char *path,
                                                   FILE *warnings,
                                                   struct storage_error *error) STORAGE_MUST_CHECK;
void archive_directory_deinit(struct archive_directory *archive);

/* These two describe files that are elsewhere, and keep no path. A log file must come after the others. */
void archive_directory_add_backup(struct archive_directory *archive, const struct archive_backup *backup);
void archive_directory_add_log(struct archive_directory *archive, uint64_t first, uint64_t last);
/* After ranks have changed. */
void archive_directory_sort_backups(struct archive_directory *archive);
/* A backup of another cluster that shares the rank of the newest one. NULL: there is none. */
const struct archive_backup *archive_directory_find_rival(const struct archive_directory *archive);

/* The log files from *begin to before *end hold the entries after `index`, as far as none is missing. Returns
 * the last of those entries; `index` if there is none. */
uint64_t archive_directory_follow(const struct archive_directory *archive, uint64_t index, uint32_t *begin,
                                  uint32_t *end);

/* Sets `is_extra` in the backups of `archive` by the marks of `marked`. */
void archive_directory_mark_extras(struct archive_directory *archive, const struct archive_directory *marked);
/* The last regular backup before `end`, or of all if that is NULL. NULL: there is none. */
const struct archive_backup *archive_directory_last_regular(const struct archive_directory *archive,
                                                            const struct archive_backup *end);
/* By both clocks, `backup` was made at least `age_ms` before `present`. */
bool archive_backup_is_older(const struct archive_backup *backup, const struct archive_backup *present,
                             uint64_t age_ms);
/* Every moment of `backup` can also be restored from the earlier `base`, whose log leads to entry `reach`.
 * That never holds for the newest one. */
bool archive_directory_can_spare(const struct archive_directory *archive, const struct archive_backup *backup,
                                 const struct archive_backup *base, uint64_t reach);

/* How many of the oldest backups no restore within `keep_ms` needs. */
uint32_t archive_directory_count_too_old(const struct archive_directory *archive, uint64_t keep_ms);

/* A backup of another cluster than this one. NULL: there is none. */
const struct archive_backup *archive_directory_find_stranger(const struct archive_directory *archive,
                                                             const uint64_t cluster_id[2]);
/* STORAGE_CORRUPT: its backups are of several clusters. */
enum storage_status archive_directory_check_cluster(const struct archive_directory *archive,
                                                    struct storage_error *error) STORAGE_MUST_CHECK;
/* A line for people, if there is an "until" directory. */
void archive_directory_tell_of_earlier(const struct archive_directory *archive, FILE *to);

/* Moves all backups and log files into a new "until" directory. */
enum storage_status archive_directory_set_aside(const char *path, uint64_t time_ms,
                                                struct storage_error *error) STORAGE_MUST_CHECK;
/* After a writer was killed: removes its unfinished files, and finishes a move. */
enum storage_status archive_directory_clean(const char *path, struct storage_error *error) STORAGE_MUST_CHECK;

/* The caller frees these. */
char *archive_log_path(const char *directory, uint64_t first, uint64_t last);
char *archive_backup_path(const char *directory, uint64_t time_ms);
char *archive_extra_path(const char *directory, uint64_t time_ms);

#endif
