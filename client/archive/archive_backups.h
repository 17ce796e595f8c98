/* archive_backups.h: the backups of an archive. Each is made on a thread of its own, because the log must be
 * followed meanwhile. After each try, the files go that no restore within --keep needs.
 *
 * Regular backups follow the clock. Extra ones follow the size of the log (extra_backups.h), and change
 * neither when the regular ones are made nor when they go. An extra one gets its name only when the log files
 * reach it, because a new start leaves a gap if they do not. */
#ifndef ARCHIVE_BACKUPS_H
#define ARCHIVE_BACKUPS_H

#include "archive_directory.h"
#include "backup_command.h"
#include "extra_backups.h"
#include "log_source.h"
#include "options.h"
#include "progress.h"

#include <pthread.h>
#include <stdatomic.h>

struct archive_backups {
    const struct options *options;
    struct progress *progress;
    bool has_one;
    struct backup_summary newest; /* as it was found at the start, or made since */
    uint64_t tried_count;
    uint64_t copied_index;  /* with --bucket: files beyond this entry are not there yet, and stay */
    uint64_t written_index; /* the last entry in the log files */
    uint64_t wanted_count, served_count; /* if they differ, `newest` will not do */
    uint64_t wanted_pause_ms;
    uint64_t made_ms, begun_ms;  /* of the last regular one, and of the last try; this machine's Unix time */
    uint64_t retry_ms, pause_ms; /* after a failure; monotonic */
    struct extra_backups extras;
    /* The one that is being made. */
    char *path; /* NULL: none is */
    bool is_extra;
    char *held_path; /* under which an extra one waits for the log; NULL: it began as a regular one */
    uint64_t serves_count;
    struct options order;
    struct backup_wish wish;
    pthread_t thread;
    int cancel_fd;
    atomic_bool has_ended;
    int exit_code;
    bool is_made;
    struct backup_summary made;
};

void archive_backups_init(struct archive_backups *backups, const struct options *options,
                          const struct archive_directory *files, struct progress *progress);
/* Gives up one that is being made. */
void archive_backups_deinit(struct archive_backups *backups);

uint64_t archive_backups_keep_ms(const struct options *options);

/* The files so far may not lead to the cluster's data. A backup that begins after now mends that. */
void archive_backups_want(struct archive_backups *backups);
void archive_backups_note_sound(struct archive_backups *backups);
/* There is one, and no other is wanted. */
bool archive_backups_suffice(const struct archive_backups *backups);
/* It is the newest one that this archive has made. */
bool archive_backups_know(const struct archive_backups *backups, const struct archive_backup *backup);
/* The entry that the log files should reach soon. */
uint64_t archive_backups_awaited_index(const struct archive_backups *backups);
/* Notices the end of a backup, and begins one if it is due, at `node` unless that fails. Returns an exit
 * code. */
int archive_backups_tick(struct archive_backups *backups, const struct endpoint *node,
                         const struct log_source *source);

#endif
