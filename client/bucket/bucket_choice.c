/* bucket_choice.c: see bucket_choice.h. */
#include "bucket_choice.h"

#include "allocate.h"
#include "bucket_folder.h"
#include "bucket_mark.h"
#include "minimum.h"
#include "rclone.h"
#include "time_text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* What a folder can bring back. */
struct reach {
    char *folder;
    bool is_known, is_archive;
    uint64_t cluster_id[2], origin;
    uint64_t from_ms, until_ms, last_index;
    uint64_t begun_ms; /* when its oldest backup was asked for. The last write in that may be much earlier */
    uint64_t written_ms; /* the last write in its newest backup */
};

static enum storage_status describe(struct bucket_work *work, struct reach *reach)
{
    struct bucket_folder folder = {.path = allocate_format("%s", reach->folder)};
    const struct bucket_index *index = &folder.index;
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    enum storage_status status = bucket_folder_read(work, &folder);
    status = status == STORAGE_OK ? bucket_folder_complete_index(work, &folder) : status;
    const struct archive_backup *newest = archive_directory_newest(&index->files);
    if (status == STORAGE_OK && newest != NULL) {
        reach->is_known =
            bucket_folder_has_index(&folder) && archive_directory_find_rival(&index->files) == NULL;
        reach->is_archive = index->is_archive;
        memcpy(reach->cluster_id, newest->summary.head.cluster_id, sizeof reach->cluster_id);
        reach->from_ms = backup_moment_ms(&index->files.backups[0].summary);
        reach->origin = newest->summary.origin;
        reach->begun_ms = index->files.backups[0].asked_ms;
        reach->written_ms = backup_moment_ms(&newest->summary);
        reach->until_ms = index->is_archive && index->until_ms != 0 ? index->until_ms : newest->asked_ms;
        reach->last_index = max_u64(index->last_index, newest->summary.applied_index);
        progress_say(&work->progress, "folder",
                     "%s: from %s to %s, cluster %016" PRIx64 "%016" PRIx64 ", up to entry %" PRIu64,
                     reach->folder, time_text_seconds(reach->from_ms, from),
                     time_text_seconds(reach->until_ms, to), reach->cluster_id[0], reach->cluster_id[1],
                     reach->last_index);
    } else if (status != STORAGE_FAILED) {
        progress_say(&work->progress, "folder", "%s: %s", reach->folder,
                     status == STORAGE_OK ? "it has no backup yet" : work->error.text);
    }
    bucket_folder_deinit(&folder);
    return status == STORAGE_FAILED ? status : STORAGE_OK;
}

/* An idle archive may have gone on for a while after its last index. */
static bool may_have_moment(const struct reach *reach, uint64_t until_ms)
{
    return reach->from_ms <= until_ms &&
           (!reach->is_archive || until_ms <= reach->until_ms + BUCKET_IDLE_INDEX_MS);
}

/* It is exact, so backups of the same data are no alternative. */
static bool is_only_archive_of_moment(const struct reach *one, const struct reach *all, uint32_t count,
                                      uint64_t until_ms)
{
    for (const struct reach *other = all; other < all + count; other++) {
        if (other != one && (!other->is_known || (may_have_moment(other, until_ms) &&
                                                  (other->is_archive || other->origin != one->origin)))) {
            return false;
        }
    }
    return one->is_known && one->is_archive && one->begun_ms <= until_ms && may_have_moment(one, until_ms);
}

/* A cluster whose disks were put back has lower positions, but later writes. */
static bool is_archive_past_all_backups(const struct reach *one, const struct reach *all, uint32_t count)
{
    for (const struct reach *other = all; other < all + count; other++) {
        if (other != one && (!other->is_known || other->is_archive ||
                             memcmp(other->cluster_id, one->cluster_id, sizeof one->cluster_id) != 0 ||
                             other->last_index > one->last_index || other->written_ms > one->until_ms)) {
            return false;
        }
    }
    return one->is_known && one->is_archive;
}

static bool has_siblings(const struct reach *all, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            if (bucket_folders_are_siblings(all[i].folder, all[j].folder)) {
                return true;
            }
        }
    }
    return false;
}

/* NULL: the user must say it. */
static const char *choose(const struct reach *all, uint32_t count, uint64_t until_ms)
{
    for (const struct reach *one = all; one < all + count; one++) {
        if (until_ms == UINT64_MAX ? is_archive_past_all_backups(one, all, count)
                                   : is_only_archive_of_moment(one, all, count, until_ms)) {
            return has_siblings(all, count) ? NULL : one->folder;
        }
    }
    return NULL;
}

enum storage_status bucket_choice_make(struct bucket_work *work, const char *bucket, uint64_t until_ms,
                                       char **folder)
{
    char *listing = NULL;
    struct reach *all = NULL;
    uint32_t count = 0, capacity = 0;
    enum storage_status status = rclone_run(
        work,
        &(struct rclone_call){{"lsf", "--dirs-only", "--dir-slash=false"}, {bucket}, .listing = &listing});
    for (char *rest = listing, *name; status == STORAGE_OK && (name = strsep(&rest, "\n")) != NULL;) {
        if (fnmatch(BUCKET_FOLDER_NAMES, name, FNM_EXTMATCH) == 0) {
            all = allocate_reserve(all, &capacity, count + 1, sizeof *all);
            all[count++] = (struct reach){.folder = rclone_join(bucket, name)};
        }
    }
    for (uint32_t i = 0; status == STORAGE_OK && count > 1 && i < count; i++) {
        status = describe(work, &all[i]);
    }
    const char *chosen = count == 0 ? bucket : count == 1 ? all[0].folder : choose(all, count, until_ms);
    if (status == STORAGE_OK && chosen == NULL) {
        status = BUCKET_FAIL(work, "%s has %u folders. Name the one that you want%s", bucket, count,
                             has_siblings(all, count)
                                 ? ". A machine was cloned or put back: the file " ARCHIVE_BUCKET_MARK
                                   " in a directory names the folder of that directory"
                                 : "");
    }
    *folder = allocate_format("%s", chosen != NULL ? chosen : bucket);
    for (uint32_t i = 0; i < count; i++) {
        free(all[i].folder);
    }
    free(all);
    free(listing);
    return status;
}
