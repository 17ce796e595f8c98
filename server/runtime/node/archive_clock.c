/* archive_clock.c: see archive_clock.h.
 *
 * A restore stops at the first write that is later than the time. That is wrong if the clock was ahead at
 * that write, or behind at the one before it. Both show as a time that goes back.
 */
#include "archive_clock.h"

#include "archive_log.h"
#include "backup_choice.h"
#include "minimum.h"
#include "storage_error.h"
#include "time_text.h"

#include <inttypes.h>
#include <time.h>

enum { SKEW_MS = 1000, PROGRESS_LINE_SECONDS = 5 }; /* the clocks of two leaders may differ by the first */

struct write {
    uint64_t index, time_ms;
};

struct clock_walk {
    uint64_t until_ms;
    uint64_t latest_ms;   /* of the writes before `stop` */
    struct write behind;  /* from this one up to `stop`, all are earlier than that; index 0: none is */
    struct write stop;    /* the first one that is too late */
    struct write earlier; /* the first one after it that is earlier */
    uint64_t last_wanted; /* the last one of all that is not too late */
};

static void note_write(struct clock_walk *walk, struct write write)
{
    walk->last_wanted = write.time_ms <= walk->until_ms ? write.index : walk->last_wanted;
    if (walk->stop.index != 0) {
        const bool goes_back = walk->earlier.index == 0 && write.time_ms + SKEW_MS < walk->stop.time_ms;
        walk->earlier = goes_back ? write : walk->earlier;
    } else if (write.time_ms > walk->until_ms) {
        walk->stop = write;
    } else if (write.time_ms + SKEW_MS >= walk->latest_ms) {
        walk->latest_ms = max_u64(walk->latest_ms, write.time_ms);
        walk->behind.index = 0;
    } else if (walk->behind.index == 0) {
        walk->behind = write;
    }
}

/* The replay reports a file that cannot be read, if it needs it. */
static void note_file(struct clock_walk *walk, const struct archive_log_name *name, uint64_t first)
{
    struct archive_log log = {0};
    struct storage_error ignored;
    const bool is_read = archive_log_read(&log, name, &ignored) == STORAGE_OK;
    for (struct archive_entry entry; is_read && archive_log_next(&log, &entry);) {
        if (entry.index >= first && entry.time_ms != 0) {
            note_write(walk, (struct write){entry.index, entry.time_ms});
        }
    }
    archive_log_deinit(&log);
}

static enum storage_status refuse(uint64_t from_ms, struct write back, uint64_t one, uint64_t other,
                                  struct storage_error *error)
{
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    return storage_fail(error, STORAGE_INCOMPATIBLE,
                        "the cluster's clock went back from %s to %s at entry %" PRIu64
                        ", so it is not clear which writes came before that time. --before %" PRIu64
                        " leaves out those in doubt, and --before %" PRIu64 " takes them",
                        time_text_seconds(from_ms, from), time_text_seconds(back.time_ms, to), back.index,
                        one, other);
}

/* A clock that was behind all along never goes back. But a backup has a date from the archive's clock too. If
 * that clock is right, the last write that seems early enough may have come later. */
static enum storage_status compare_clocks(const struct archive_directory *files,
                                          const struct clock_walk *walk, struct storage_error *error)
{
    char own[TIME_TEXT_BYTES], of_nodes[TIME_TEXT_BYTES];
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const uint64_t asked_ms = files->backups[i].asked_ms,
                       created_ms = files->backups[i].summary.head.created_ms;
        if (asked_ms > created_ms + BACKUP_MACHINES_SKEW_MS && !backup_time_is_in_future(asked_ms) &&
            created_ms <= walk->until_ms && walk->latest_ms < asked_ms &&
            walk->latest_ms + (asked_ms - created_ms) > walk->until_ms) {
            return storage_fail(
                error, STORAGE_INCOMPATIBLE,
                "the cluster's clock said %s when the archive's said %s, so it is not clear which "
                "writes came before that time. Name an entry with --before",
                time_text_seconds(created_ms, of_nodes), time_text_seconds(asked_ms, own));
        }
    }
    return STORAGE_OK;
}

/* A write before the backup's position shows that the cluster was not restored after its last write. */
static bool has_own_write(const struct archive_directory *files, const struct archive_backup *backup)
{
    const uint64_t position = backup->summary.applied_index;
    struct clock_walk walk = {.until_ms = 0};
    for (uint32_t at = files->logs_count; at-- > 0 && (walk.stop.index == 0 || walk.stop.index > position);) {
        if (files->logs[at].first <= position) {
            walk = (struct clock_walk){.until_ms = 0};
            note_file(&walk, &files->logs[at], 1);
        }
    }
    return walk.stop.index != 0 && walk.stop.index <= position;
}

/* The first backup has the data of each moment since its last write. But a restored cluster has inherited
 * that write, and the cluster before it had other data then. */
static enum storage_status check_beginning(const struct archive_directory *files,
                                           const struct archive_backup *backup, uint64_t until_ms,
                                           struct storage_error *error)
{
    char when[TIME_TEXT_BYTES];
    const uint64_t made_ms = backup->summary.head.created_ms;
    return backup != files->backups || until_ms >= made_ms ||
                   until_ms == backup_moment_ms(&backup->summary) ||
                   (files->earlier == NULL && has_own_write(files, backup))
               ? STORAGE_OK
               : storage_fail(error, STORAGE_INCOMPATIBLE,
                              "the archive begins later: its oldest backup was made at %s. --before %" PRIu64
                              " restores that backup",
                              time_text_milliseconds(made_ms, when), backup->summary.applied_index + 1);
}

enum storage_status archive_clock_check(const struct archive_directory *files,
                                        const struct archive_backup *backup, uint64_t until_ms,
                                        struct storage_error *error)
{
    const uint64_t first = backup->summary.applied_index + 1,
                   end = backup_choice_find_later(files, backup, until_ms);
    struct clock_walk walk = {.until_ms = until_ms, .latest_ms = backup->summary.log_time_ms};
    time_t shown = time(NULL);
    for (uint32_t at = 0; at < files->logs_count && files->logs[at].first <= end; at++) {
        if (files->logs[at].last >= first) {
            note_file(&walk, &files->logs[at], first);
        }
        if (time(NULL) - shown >= PROGRESS_LINE_SECONDS) {
            shown = time(NULL);
            (void)fprintf(stderr, "looking for that time: entry %" PRIu64 "\n", files->logs[at].last);
        }
    }
    if (walk.earlier.index != 0) {
        return refuse(walk.stop.time_ms, walk.earlier, walk.stop.index,
                      max_u64(walk.earlier.index, walk.last_wanted + 1), error);
    }
    if (walk.behind.index != 0) {
        return refuse(walk.latest_ms, walk.behind, walk.behind.index,
                      walk.stop.index != 0 ? walk.stop.index : walk.last_wanted + 1, error);
    }
    if (backup_time_is_in_future(walk.stop.time_ms)) {
        char when[TIME_TEXT_BYTES];
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "entry %" PRIu64
                            " is of %s, which is in the future: a clock was wrong. --before %" PRIu64
                            " leaves it out",
                            walk.stop.index, time_text_seconds(walk.stop.time_ms, when), walk.stop.index);
    }
    const enum storage_status status = compare_clocks(files, &walk, error);
    return status == STORAGE_OK ? check_beginning(files, backup, until_ms, error) : status;
}
