/* backup_choice.c: see backup_choice.h. */
#include "backup_choice.h"

#include "minimum.h"
#include "storage_error.h"
#include "time_text.h"

#include <inttypes.h>
#include <time.h>

enum { NODES_SKEW_MS = 1000 }; /* by which the clocks of two nodes may differ */

typedef uint64_t backup_date(const struct archive_backup *backup);

static uint64_t last_write_ms(const struct archive_backup *backup)
{
    return backup_moment_ms(&backup->summary);
}

static uint64_t made_ms(const struct archive_backup *backup)
{
    return max_u64(backup->summary.head.created_ms, last_write_ms(backup));
}

bool backup_time_is_in_future(uint64_t time_ms)
{
    return time_ms > (uint64_t)time(NULL) * 1000 + BACKUP_MACHINES_SKEW_MS;
}

/* An older backup with a later date. A date in the future is wrong itself, and casts no doubt. */
static const struct archive_backup *find_older_dated_later(const struct archive_directory *files, uint32_t at,
                                                           backup_date *date)
{
    for (uint32_t i = at; i-- > 0;) {
        const uint64_t older_ms = date(&files->backups[i]);
        if (older_ms > date(&files->backups[at]) + NODES_SKEW_MS && !backup_time_is_in_future(older_ms)) {
            return &files->backups[i];
        }
    }
    return NULL;
}

static enum storage_status refuse_dates(const struct archive_backup *older,
                                        const struct archive_backup *newer, backup_date *date,
                                        struct storage_error *error)
{
    char one[TIME_TEXT_BYTES], other[TIME_TEXT_BYTES];
    return storage_fail(error, STORAGE_INCOMPATIBLE,
                        "cannot tell which backup is the last before that time. The one of entry %" PRIu64
                        " is dated %s, and a newer one, of entry %" PRIu64
                        ", is dated %s. A clock was wrong%s",
                        older->summary.applied_index, time_text_seconds(date(older), one),
                        newer->summary.applied_index, time_text_seconds(date(newer), other),
                        older->summary.head.cluster_id[0] == newer->summary.head.cluster_id[0]
                            ? ""
                            : ", or their clusters came in another order");
}

static enum storage_status refuse_future(const struct archive_backup *backup, backup_date *date,
                                         struct storage_error *error)
{
    char when[TIME_TEXT_BYTES];
    return !backup_time_is_in_future(date(backup))
               ? STORAGE_OK
               : storage_fail(
                     error, STORAGE_INCOMPATIBLE,
                     "cannot tell which backup is the last before that time. The one of entry %" PRIu64
                     " is dated %s, which is in the future. A clock was wrong",
                     backup->summary.applied_index, time_text_seconds(date(backup), when));
}

/* The backups before `count` are taken to be before the wanted time, and the others after it. */
static enum storage_status check_dates_around(const struct archive_directory *files, uint32_t count,
                                              struct storage_error *error)
{
    const struct archive_backup *older =
        count == 0 ? NULL : find_older_dated_later(files, count - 1, made_ms);
    if (older != NULL) {
        return refuse_dates(older, &files->backups[count - 1], made_ms, error);
    }
    if (count == files->backups_count) {
        return STORAGE_OK;
    }
    const struct archive_backup *next = &files->backups[count];
    for (uint32_t i = count + 1; i < files->backups_count; i++) {
        if (made_ms(next) > made_ms(&files->backups[i]) + NODES_SKEW_MS) {
            return refuse_dates(next, &files->backups[i], made_ms, error);
        }
    }
    return refuse_future(next, made_ms, error);
}

enum storage_status backup_choice_make_alone(const struct archive_directory *files, uint64_t until_ms,
                                             const struct archive_backup **chosen,
                                             struct storage_error *error)
{
    const struct archive_backup *rival = archive_directory_find_rival(files);
    uint32_t count = files->backups_count;
    while (count > 0 && made_ms(&files->backups[count - 1]) > until_ms) {
        count--;
    }
    *chosen = count == 0 ? NULL : &files->backups[count - 1];
    if (files->left_out != STORAGE_OK) {
        return storage_fail(error, files->left_out,
                            "%s cannot be read, and may be the backup that you want. Move it away",
                            files->left_out_path);
    }
    if (rival != NULL && count > 0 && count == files->backups_count) {
        const uint64_t *one = rival->summary.head.cluster_id, *other = (*chosen)->summary.head.cluster_id;
        return storage_fail(
            error, STORAGE_INCOMPATIBLE,
            "cannot tell which backup is the newest, because nothing says whether the cluster "
            "%016" PRIx64 "%016" PRIx64 " came before or after %016" PRIx64 "%016" PRIx64,
            one[0], one[1], other[0], other[1]);
    }
    return until_ms == UINT64_MAX ? STORAGE_OK : check_dates_around(files, count, error);
}

/* The nodes' clock may have been behind. So a backup whose date is in doubt is passed over if the log leads
 * there from an earlier one. The times in the log then decide. */
enum storage_status backup_choice_make_in_archive(const struct archive_directory *files, uint64_t until_ms,
                                                  uint64_t before_index, const struct archive_backup **chosen,
                                                  struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    uint32_t begin, end;
    *chosen = NULL;
    for (uint32_t i = files->backups_count; i-- > 0;) {
        const struct archive_backup *backup = &files->backups[i];
        if (backup->summary.applied_index >= before_index || last_write_ms(backup) > until_ms) {
            continue;
        }
        const bool is_reached =
            i > 0 && archive_directory_follow(files, backup[-1].summary.applied_index, &begin, &end) >=
                         backup->summary.applied_index;
        const struct archive_backup *older =
            until_ms == UINT64_MAX ? NULL : find_older_dated_later(files, i, last_write_ms);
        if (older != NULL) {
            status = refuse_dates(older, backup, last_write_ms, error);
            if (!is_reached) {
                break;
            }
        } else if (!is_reached || max_u64(backup->asked_ms, made_ms(backup)) <= until_ms ||
                   last_write_ms(&backup[-1]) > until_ms) {
            *chosen = backup;
            return STORAGE_OK;
        }
    }
    return status != STORAGE_OK || until_ms == UINT64_MAX || files->backups_count == 0
               ? status
               : refuse_future(&files->backups[0], last_write_ms, error);
}

uint64_t backup_choice_find_later(const struct archive_directory *files, const struct archive_backup *backup,
                                  uint64_t until_ms)
{
    while (++backup < files->backups + files->backups_count) {
        if (backup->asked_ms > until_ms && last_write_ms(backup) > until_ms &&
            !backup_time_is_in_future(last_write_ms(backup))) {
            return backup->summary.applied_index;
        }
    }
    return UINT64_MAX;
}
