/* bucket_folder.c: see bucket_folder.h. */
#include "bucket_folder.h"

#include "backup_choice.h"
#include "backup_ranks.h"
#include "minimum.h"
#include "rclone.h"

#include <stdlib.h>
#include <string.h>

/* A writer may be in the middle of an index, or may have removed the one that was listed. */
enum { READ_TRIES = 3, READ_PAUSE_MS = 300 };

void bucket_folder_deinit(struct bucket_folder *folder)
{
    bucket_index_deinit(&folder->index);
    bucket_files_deinit(&folder->held);
    bucket_turns_deinit(&folder->turns);
    free(folder->path);
    folder->path = NULL;
}

bool bucket_folder_has_index(const struct bucket_folder *folder)
{
    return folder->held.has_old_index || bucket_turns_last_index(&folder->turns) != NULL;
}

bool bucket_folder_holds(const struct bucket_folder *folder, const struct archive_backup *backup)
{
    return bucket_files_find(&folder->held, bucket_file_of_backup(backup->asked_ms)) != NULL;
}

bool bucket_folder_can_spare(const struct bucket_folder *folder, const struct archive_backup *backup,
                             const struct archive_backup *base)
{
    return folder->index.is_archive && bucket_folder_holds(folder, base) &&
           archive_directory_can_spare(&folder->index.files, backup, base,
                                       bucket_files_follow(&folder->held, base->summary.applied_index));
}

void bucket_folder_forget_spared(struct bucket_folder *folder)
{
    struct archive_directory *files = &folder->index.files;
    uint32_t kept_count = 0;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const struct archive_backup *backup = &files->backups[i];
        if (kept_count == 0 || bucket_folder_holds(folder, backup) ||
            !bucket_folder_can_spare(folder, backup, &files->backups[kept_count - 1])) {
            files->backups[kept_count++] = *backup;
        }
    }
    files->backups_count = kept_count;
}

/* The turns come first, so that the files are at least as new as the last index. */
enum storage_status bucket_folder_list(struct bucket_work *work, struct bucket_folder *folder)
{
    const enum storage_status status = bucket_turns_list(work, folder->path, &folder->turns);
    return status == STORAGE_OK ? bucket_files_list(work, folder->path, &folder->held) : status;
}

static void add_unranked(struct bucket_index *index, struct archive_backup backup)
{
    backup.rank = index->is_archive ? 0 : backup_ranks_for_reader(&index->files, &backup);
    archive_directory_add_backup(&index->files, &backup);
}

/* ---- the index of 0.6.0 -------------------------------------------------------------------------- */

/* When the last backup of a cluster was made, and when it reached the store. */
struct cluster_times {
    uint64_t made_ms, stored_seconds;
};

static struct cluster_times find_times(const struct bucket_folder *folder,
                                       const struct archive_directory *files, const struct archive_backup *of)
{
    const struct archive_backup *last = backup_ranks_find_last(files, of);
    const struct bucket_file *file = bucket_files_find(&folder->held, bucket_file_of_backup(last->asked_ms));
    return (struct cluster_times){last->summary.head.created_ms, file == NULL ? 0 : file->stored_seconds};
}

/* That index has no ranks. A cluster counts as later only if the dates and the store's times both say so. */
static void rank_clusters(const struct bucket_folder *folder, struct archive_directory *files)
{
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const struct cluster_times own = find_times(folder, files, &files->backups[i]);
        files->backups[i].rank = files->backups_count;
        for (uint32_t j = 0; j < files->backups_count; j++) {
            const struct cluster_times other = find_times(folder, files, &files->backups[j]);
            files->backups[i].rank -=
                other.made_ms > own.made_ms && !backup_time_is_in_future(other.made_ms) &&
                (other.stored_seconds >= own.stored_seconds || other.stored_seconds == 0);
        }
    }
    archive_directory_sort_backups(files);
}

static void take_old_index(struct bucket_folder *folder, struct bucket_index *old)
{
    struct bucket_index *index = &folder->index;
    const bool is_first = index->files.backups_count == 0;
    index->is_archive |= old->is_archive;
    index->last_index = max_u64(index->last_index, old->last_index);
    index->until_ms = old->until_ms;
    if (is_first && !index->is_archive) {
        rank_clusters(folder, &old->files);
    }
    for (uint32_t i = 0; i < old->files.backups_count; i++) {
        const struct archive_backup *backup = &old->files.backups[i];
        if (is_first) {
            archive_directory_add_backup(&index->files, backup);
        } else if (bucket_index_find(index, bucket_file_of_backup(backup->asked_ms).name) == NULL) {
            add_unranked(index, *backup);
        }
    }
}

/* ---- reading ------------------------------------------------------------------------------------- */

/* It frees `path`. `size` is 0 for one that is cut short. */
static enum storage_status read_index(struct bucket_work *work, char *path, uint64_t size,
                                      struct bucket_index *index)
{
    char *text = NULL;
    enum storage_status status = STORAGE_OK;
    if (size != 0 && rclone_read(work, path, size, &text) != STORAGE_OK) {
        const struct storage_error cause = work->error;
        status = storage_fail(
            &work->error, STORAGE_UNREADABLE, "the index %s cannot be read: %s%s", path, cause.text,
            strstr(cause.text, "unexpected EOF") == NULL ? "" : ". With crypt, a wrong password causes that");
    } else if ((status = size == 0 ? STORAGE_CORRUPT : bucket_index_parse(text, index)) != STORAGE_OK) {
        (void)storage_fail(&work->error, status, "the index %s is %s", path,
                           status == STORAGE_CORRUPT ? "damaged" : "of a later release: upgrade kvcli");
    }
    free(path);
    free(text);
    return status;
}

static enum storage_status read_once(struct bucket_work *work, struct bucket_folder *folder)
{
    enum storage_status status = bucket_folder_list(work, folder);
    const struct bucket_turn_object *last = bucket_turns_last_index(&folder->turns);
    if (status == STORAGE_OK && last != NULL) {
        status = read_index(work, bucket_turns_path(folder->path, last), last->is_whole ? last->bytes : 0,
                            &folder->index);
    }
    if (status == STORAGE_OK && folder->held.has_old_index) {
        struct bucket_index old = {0};
        status = read_index(work, rclone_join(folder->path, BUCKET_OLD_INDEX_NAME),
                            folder->held.old_index_bytes, &old);
        /* 0.6.0 may have written it again since the listing. */
        status = status == STORAGE_OK ? bucket_files_list(work, folder->path, &folder->held) : status;
        if (status == STORAGE_OK) {
            take_old_index(folder, &old);
        }
        bucket_index_deinit(&old);
    }
    return status;
}

enum storage_status bucket_folder_read(struct bucket_work *work, struct bucket_folder *folder)
{
    bucket_index_deinit(&folder->index);
    for (unsigned tries = 1;; tries++) {
        const enum storage_status status = read_once(work, folder);
        if (status != STORAGE_OK) {
            bucket_index_deinit(&folder->index);
        }
        if ((status != STORAGE_CORRUPT && status != STORAGE_UNREADABLE) || tries == READ_TRIES) {
            return status;
        }
        if (bucket_work_pause(work, READ_PAUSE_MS) != STORAGE_OK) {
            return STORAGE_FAILED;
        }
    }
}

/* ---- files that are newer than the index --------------------------------------------------------- */

/* The beginning of a backup says what it is. */
static enum storage_status add_backup(struct bucket_work *work, struct bucket_folder *folder,
                                      const struct bucket_file *file)
{
    struct archive_backup backup = {.asked_ms = bucket_file_asked_ms(file->name)};
    progress_show(&work->progress, deadline_clock_ms(), "looking", "looking at %s, which no index names",
                  file->name);
    enum storage_status status = STORAGE_FAILED;
    for (unsigned tries = 0; status != STORAGE_OK && tries < READ_TRIES; tries++) {
        status = bucket_files_peek(work, folder->path, file, &backup.summary);
    }
    if (status != STORAGE_OK) {
        const struct storage_error cause = work->error;
        return storage_fail(&work->error, STORAGE_UNREADABLE, "%s/%s is in no index, and cannot be read: %s",
                            folder->path, file->name, cause.text);
    }
    add_unranked(&folder->index, backup);
    return STORAGE_OK;
}

enum storage_status bucket_folder_complete_index(struct bucket_work *work, struct bucket_folder *folder)
{
    struct bucket_index *index = &folder->index;
    enum storage_status status = STORAGE_OK;
    index->last_index = max_u64(index->last_index, bucket_files_last_entry(&folder->held));
    index->is_archive |= index->last_index != 0;
    for (uint32_t i = 0; i < folder->held.count && folder->held.items[i].first == 0; i++) {
        if (bucket_index_find(index, folder->held.items[i].name) == NULL &&
            add_backup(work, folder, &folder->held.items[i]) != STORAGE_OK) {
            status = STORAGE_UNREADABLE;
        }
    }
    return status;
}
