/* archive_check.h: a running archive checks again and again that its latest moment could be restored.
 *
 * A check lists the directory, and reads the newest backup and the log files after it, on a thread of its
 * own. It reads the files that are new or have changed, and once an hour all of them.
 */
#ifndef ARCHIVE_CHECK_H
#define ARCHIVE_CHECK_H

#include "archive_backups.h"

#include <time.h>

/* What the archive has written. */
struct archive_extent {
    uint64_t cluster_id[2];
    uint64_t written_index; /* the last entry in its files; 0: none */
    uint64_t cluster_index; /* the last entry of the cluster */
};

struct archive_check {
    enum { ARCHIVE_UNCHECKED, ARCHIVE_SOUND, ARCHIVE_UNSOUND } verdict;
    struct storage_error problem; /* if it is unsound */
    uint64_t due_ms, all_due_ms;  /* monotonic */
    uint64_t sound_ms;            /* when the last check began that found nothing */
    time_t read_since;            /* files that have changed since then are read */

    /* The check that runs. */
    bool is_running;
    pthread_t thread;
    atomic_bool has_ended, is_cancelled;
    const char *directory;
    struct archive_extent extent;
    uint64_t begun_ms, backups_tried;
    time_t begun;
    struct archive_directory files;
    enum storage_status status;
    struct storage_error error;
};

/* Begins a check if one is due. Says what the last one has found, and asks for a backup if that helps. */
void archive_check_tick(struct archive_check *check, struct archive_backups *backups,
                        const struct archive_extent *extent);
/* It is {0} afterwards. */
void archive_check_deinit(struct archive_check *check);

#endif
