/* extra_backups.h: when an archive makes an extra backup, and when it removes one.
 *
 * One is due when the log since the last backup is as large as that backup, so that a restore never replays
 * much more. It must cost nothing that the archive would have had without it:
 *
 *   - It begins only if the disk then has a reserve, and room for a day's log. If the free space falls below
 *     the reserve, extra backups go early, also those that were set aside.
 *   - It goes only if an earlier backup and the log lead past it. A thread reads those files first, because
 *     archive_check.h looks only at what follows the newest backup.
 */
#ifndef EXTRA_BACKUPS_H
#define EXTRA_BACKUPS_H

#include "archive_directory.h"
#include "options.h"
#include "progress.h"

#include <pthread.h>
#include <stdatomic.h>

struct extra_backups {
    const struct options *options;
    struct progress *progress;
    uint64_t keep_ms;
    uint64_t backup_index, backup_bytes; /* of the newest backup */
    uint64_t log_bytes;                  /* since then */
    uint64_t log_index;                  /* the last entry that was noted */
    uint64_t begun_log_bytes;            /* when the last backup began */
    uint64_t retry_ms, pause_ms;         /* monotonic */
    unsigned failures_count;             /* since the last backup */
    bool has_told_of_room;
    /* The removal. */
    bool is_removal_due, is_removing;
    uint64_t crowded_due_ms; /* monotonic */
    pthread_t thread;
    atomic_bool has_ended, is_cancelled;
    /* The thread's own, while it runs. */
    uint64_t reserve_bytes;
    uint64_t read_base_ms, read_index; /* this backup, and its log up to this entry, were found sound */
    unsigned removed_count;
    struct storage_error problem; /* for which a backup stays; "": none */
};

void extra_backups_init(struct extra_backups *extras, const struct options *options, uint64_t keep_ms,
                        const struct archive_directory *files, struct progress *progress);
void extra_backups_deinit(struct extra_backups *extras);

/* The log has grown by this entry. */
void extra_backups_note_entry(struct extra_backups *extras, uint64_t index, uint64_t bytes);
/* One is due, and has room. */
bool extra_backups_want_one(struct extra_backups *extras);
/* The disk has less than the reserve. */
bool extra_backups_crowd_disk(const struct extra_backups *extras);

/* Before any backup. It marks an extra one, and is false only if that cannot be made. */
bool extra_backups_try_begin(struct extra_backups *extras, uint64_t asked_ms, bool is_extra);
/* That backup becomes a regular one. */
bool extra_backups_try_unmark(const struct extra_backups *extras, uint64_t asked_ms);
/* After any backup that has succeeded. */
void extra_backups_note_backup(struct extra_backups *extras, const char *path, uint64_t index);
/* After an extra one that has failed. */
void extra_backups_note_failure(struct extra_backups *extras, uint64_t asked_ms);

/* Begins a removal if one is due, and says what the last one has done. */
void extra_backups_tick(struct extra_backups *extras);

#endif
