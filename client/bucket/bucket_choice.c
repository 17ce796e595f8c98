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

static enum storage_status describe(struct bucket_work *work, const char *folder, uint64_t until_ms,
                                    bool *may_fit)
{
    struct bucket_index index = {0};
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    const enum storage_status status = bucket_index_read(work, folder, &index);
    const struct archive_backup *newest = bucket_index_newest(&index);
    *may_fit = until_ms != UINT64_MAX;
    if (newest != NULL) {
        const uint64_t from_ms = backup_moment_ms(&index.files.backups[0].summary);
        *may_fit = index.last_index != 0 && from_ms <= until_ms && until_ms <= index.until_ms;
        progress_say(&work->progress, "folder", "%s: from %s to %s, cluster %016" PRIx64 "%016" PRIx64,
                     folder, time_text_seconds(from_ms, from), time_text_seconds(index.until_ms, to),
                     newest->summary.head.cluster_id[0], newest->summary.head.cluster_id[1]);
    } else if (status != STORAGE_FAILED) {
        progress_say(&work->progress, "folder", "%s: it has no index that can be read", folder);
    }
    bucket_index_deinit(&index);
    return status == STORAGE_FAILED ? status : STORAGE_OK;
}

enum storage_status bucket_choice_make(struct bucket_work *work, const char *bucket, uint64_t until_ms,
                                       char **folder)
{
    char *listing = NULL;
    const char *chosen = NULL;
    unsigned count = 0, fitting_count = 0;
    enum storage_status status = rclone_run(
        work,
        &(struct rclone_call){{"lsf", "--dirs-only", "--dir-slash=false"}, {bucket}, .listing = &listing});
    for (char *rest = listing, *name; status == STORAGE_OK && (name = strsep(&rest, "\n")) != NULL;) {
        if (fnmatch(FOLDER_NAMES, name, FNM_EXTMATCH) == 0) {
            char *path = rclone_join(bucket, name);
            bool may_fit;
            status = describe(work, path, until_ms, &may_fit);
            chosen = count++ == 0 || may_fit ? name : chosen;
            fitting_count += may_fit;
            free(path);
        }
    }
    *folder = chosen == NULL ? allocate_format("%s", bucket) : rclone_join(bucket, chosen);
    free(listing);
    return status == STORAGE_OK && count > 1 && fitting_count != 1
               ? BUCKET_FAIL(work, "%s has %u folders. Name the one that you want", bucket, count)
               : status;
}
