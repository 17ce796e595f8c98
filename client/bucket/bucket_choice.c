/* bucket_choice.c: see bucket_choice.h. */
#include "bucket_choice.h"

#include "allocate.h"
#include "bucket_index.h"
#include "rclone.h"
#include "time_text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define FOLDER_NAMES "@(archive|backups)-+([0-9])T+([0-9])Z-+([0-9a-f])"

/* What a folder can bring back. */
struct reach {
    char *folder;
    bool is_known, is_archive;
    uint64_t cluster_id[2];
    uint64_t from_ms, until_ms, last_index;
};

static enum storage_status describe(struct bucket_work *work, struct reach *reach)
{
    struct bucket_index index = {0};
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    const enum storage_status status = bucket_index_read(work, reach->folder, &index);
    const struct archive_backup *newest = bucket_index_newest(&index);
    if (newest != NULL) {
        reach->is_known = true;
        reach->is_archive = index.last_index != 0;
        memcpy(reach->cluster_id, newest->summary.head.cluster_id, sizeof reach->cluster_id);
        reach->from_ms = backup_moment_ms(&index.files.backups[0].summary);
        reach->until_ms = index.until_ms;
        reach->last_index = reach->is_archive ? index.last_index : newest->summary.applied_index;
        progress_say(&work->progress, "folder", "%s: from %s to %s, cluster %016" PRIx64 "%016" PRIx64,
                     reach->folder, time_text_seconds(reach->from_ms, from),
                     time_text_seconds(reach->until_ms, to), reach->cluster_id[0], reach->cluster_id[1]);
    } else if (status != STORAGE_FAILED) {
        progress_say(&work->progress, "folder", "%s: it has no index that can be read", reach->folder);
    }
    bucket_index_deinit(&index);
    return status == STORAGE_FAILED ? status : STORAGE_OK;
}

static bool may_have_moment(const struct reach *reach, uint64_t until_ms)
{
    return !reach->is_known ||
           (reach->is_archive && reach->from_ms <= until_ms && until_ms <= reach->until_ms);
}

static bool is_archive_past_all_backups(const struct reach *one, const struct reach *all, uint32_t count)
{
    for (const struct reach *other = all; other < all + count; other++) {
        if (other != one && (!other->is_known || other->is_archive ||
                             memcmp(other->cluster_id, one->cluster_id, sizeof one->cluster_id) != 0 ||
                             other->last_index > one->last_index || other->until_ms > one->until_ms)) {
            return false;
        }
    }
    return one->is_archive;
}

enum storage_status bucket_choice_make(struct bucket_work *work, const char *bucket, uint64_t until_ms,
                                       char **folder)
{
    char *listing = NULL;
    struct reach *all = NULL;
    uint32_t count = 0, capacity = 0, fitting_count = 0;
    enum storage_status status = rclone_run(
        work,
        &(struct rclone_call){{"lsf", "--dirs-only", "--dir-slash=false"}, {bucket}, .listing = &listing});
    for (char *rest = listing, *name; status == STORAGE_OK && (name = strsep(&rest, "\n")) != NULL;) {
        if (fnmatch(FOLDER_NAMES, name, FNM_EXTMATCH) == 0) {
            all = allocate_reserve(all, &capacity, count + 1, sizeof *all);
            all[count] = (struct reach){.folder = rclone_join(bucket, name)};
            status = describe(work, &all[count++]);
        }
    }
    const char *chosen = bucket;
    for (uint32_t i = 0; i < count; i++) {
        if (count == 1 || (until_ms == UINT64_MAX ? is_archive_past_all_backups(&all[i], all, count)
                                                  : may_have_moment(&all[i], until_ms))) {
            chosen = all[i].folder;
            fitting_count++;
        }
    }
    *folder = allocate_format("%s", chosen);
    for (uint32_t i = 0; i < count; i++) {
        free(all[i].folder);
    }
    free(all);
    free(listing);
    return status == STORAGE_OK && count > 1 && fitting_count != 1
               ? BUCKET_FAIL(work, "%s has %u folders. Name the one that you want", bucket, count)
               : status;
}
