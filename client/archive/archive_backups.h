/* archive_backups.h: the backups of an archive. Each is made on a thread of its own, because the log must be
 * followed meanwhile. After each try, the files go that no restore within --keep needs. */
#ifndef ARCHIVE_BACKUPS_H
#define ARCHIVE_BACKUPS_H

#include "archive_directory.h"
#include "options.h"
#include "progress.h"

#include <pthread.h>
#include <stdatomic.h>

struct archive_backups {
    const struct options *options;
    struct progress *progress;
    bool has_one;
    struct backup_summary newest;
    uint64_t made_ms,
        begun_ms; /* of the last one that succeeded, and of the last try; this machine's Unix time */
    uint64_t retry_ms, pause_ms; /* after a failure; monotonic */
    /* The one that is being made. */
    char *path; /* NULL: none is */
    struct options order;
    pthread_t thread;
    int cancel_fd;
    atomic_bool has_ended;
    int exit_code;
};

void archive_backups_init(struct archive_backups *backups, const struct options *options,
                          const struct archive_directory *files, struct progress *progress);
/* Gives up one that is being made. */
void archive_backups_deinit(struct archive_backups *backups);

/* The log has no gap from `log_first` on. True: a backup reaches that far, so it can be restored. */
bool archive_backups_reach(const struct archive_backups *backups, uint64_t log_first);
/* Notices the end of a backup, and begins one at this node if it is due. Returns an exit code. */
int archive_backups_tick(struct archive_backups *backups, const struct endpoint *node, uint64_t log_first);

#endif
