/* bucket_removal.c: see bucket_removal.h. */
#include "bucket_removal.h"

#include "backup_ranks.h"
#include "minimum.h"
#include "storage_file.h"

#include <sys/stat.h>
#include <unistd.h>

/* ---- in the bucket ------------------------------------------------------------------------------- */

static uint32_t count_too_old(const struct archive_directory *there, struct bucket_retention retention)
{
    if (retention.keep_ms != 0) {
        return archive_directory_count_too_old(there, retention.keep_ms);
    }
    return retention.kept_count != 0 && archive_directory_find_rival(there) == NULL
               ? there->backups_count - (uint32_t)min_u64(there->backups_count, retention.kept_count)
               : 0;
}

/* The log goes first. As long as its backup is there, an interrupted removal is taken up again. */
enum storage_status bucket_removal_of_old_files(struct bucket_work *work, const struct bucket_folder *folder,
                                                const struct archive_directory *local,
                                                struct bucket_retention retention, bool *has_removed)
{
    const struct archive_directory *there = &folder->index.files;
    const uint32_t count = count_too_old(there, retention);
    const uint64_t first_local = local->logs_count == 0 ? UINT64_MAX : local->logs[0].first;
    struct bucket_files logs = {0}, backups = {0};
    for (uint32_t i = 0; count > 0 && i < folder->held.count && logs.count < BUCKET_REMOVALS_MAX; i++) {
        const struct bucket_file *file = &folder->held.items[i];
        const struct archive_backup *backup =
            file->first == 0 ? bucket_index_find(&folder->index, file->name) : NULL;
        if (backup != NULL && backup < there->backups + count && backup_ranks_find(local, backup) == NULL) {
            bucket_files_add(&backups, *file);
        } else if (file->first != 0 && file->last <= there->backups[count].summary.applied_index &&
                   file->last < first_local) {
            bucket_files_add(&logs, *file);
        }
    }
    const bool is_all = logs.count < BUCKET_REMOVALS_MAX;
    enum storage_status status = bucket_files_remove(work, folder->path, &logs);
    status = status == STORAGE_OK && is_all ? bucket_files_remove(work, folder->path, &backups) : status;
    *has_removed = logs.count + backups.count > 0;
    if (status == STORAGE_OK && *has_removed) {
        progress_say(&work->progress, "removed", "removed what came before %s from the bucket: %u files",
                     bucket_file_of_backup(there->backups[count].asked_ms).name,
                     logs.count + (is_all ? backups.count : 0));
    }
    bucket_files_deinit(&backups);
    bucket_files_deinit(&logs);
    return status;
}

enum storage_status bucket_removal_of_extras(struct bucket_work *work, const struct bucket_folder *folder,
                                             const struct archive_directory *local, bool *has_removed)
{
    const struct archive_directory *there = &folder->index.files;
    const struct archive_backup *base = there->backups, *newest = archive_directory_newest(there);
    struct bucket_files extras = {0};
    for (uint32_t i = 1; i < there->backups_count && extras.count < BUCKET_REMOVALS_MAX; i++) {
        const struct archive_backup *backup = &there->backups[i];
        const struct bucket_file *file =
            bucket_files_find(&folder->held, bucket_file_of_backup(backup->asked_ms));
        if (file != NULL && backup->is_extra &&
            archive_backup_is_older(backup, newest, archive_scale().day_ms) &&
            backup_ranks_find(local, backup) == NULL && bucket_folder_can_spare(folder, backup, base)) {
            bucket_files_add(&extras, *file);
        } else {
            base = backup;
        }
    }
    const enum storage_status status = bucket_files_remove(work, folder->path, &extras);
    *has_removed = extras.count > 0;
    if (status == STORAGE_OK && *has_removed) {
        progress_say(&work->progress, "removed", "removed extra backups from the bucket: %u", extras.count);
    }
    bucket_files_deinit(&extras);
    return status;
}

void bucket_removal_update_index(struct bucket_folder *folder, struct bucket_retention retention)
{
    struct archive_directory *there = &folder->index.files;
    const uint32_t old_count = count_too_old(there, retention);
    uint32_t kept_count = 0;
    for (uint32_t i = 0; i < there->backups_count; i++) {
        const bool may_be_gone = i < old_count || (kept_count == 0 && i + 1 < there->backups_count);
        if (!may_be_gone || bucket_folder_holds(folder, &there->backups[i])) {
            there->backups[kept_count++] = there->backups[i];
        }
    }
    there->backups_count = kept_count;
    bucket_folder_forget_spared(folder);
}

/* ---- on a full disk ------------------------------------------------------------------------------ */

static uint64_t size_of(const char *path)
{
    struct stat information;
    return stat(path, &information) == 0 ? (uint64_t)information.st_size : 0;
}

static bool holds_log(const struct bucket_folder *folder, const struct archive_log_name *log)
{
    return bucket_files_find(&folder->held, bucket_file_of_log(log->first, log->last)) != NULL;
}

/* The last log file always stays. It says where the archive goes on, and shows a restore what is missing. */
static uint32_t remove_logs(const struct bucket_folder *folder, const struct archive_directory *local,
                            uint64_t last_index)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i + 1 < local->logs_count && local->logs[i].last <= last_index; i++) {
        count += holds_log(folder, &local->logs[i]) && unlink(local->logs[i].path) == 0;
    }
    return count;
}

static bool would_logs_make_room_for_backup(const struct archive_directory *local)
{
    const char *backup = archive_directory_newest(local)->path;
    uint64_t bytes = min_u64(storage_free_bytes(backup), INT64_MAX);
    for (uint32_t i = 0; i + 1 < local->logs_count; i++) {
        bytes += size_of(local->logs[i].path);
    }
    return bytes >= size_of(backup);
}

/* Extra backups go first. Then the oldest backup goes, with the log up to the next one. The newest backup
 * stays. The log after it goes last: until there is a new backup, only the bucket can then restore the
 * latest moment. */
bool bucket_removal_make_room(struct bucket_work *work, const struct bucket_folder *folder,
                              const struct archive_directory *local)
{
    const struct archive_backup *newest = archive_directory_newest(local);
    uint32_t count = 0;
    if (newest == NULL || !bucket_folder_holds(folder, newest)) {
        return false;
    }
    for (const struct archive_backup *backup = local->backups + 1; count == 0 && backup < newest; backup++) {
        uint32_t begin, end;
        const uint64_t reach =
            archive_directory_follow(local, backup[-1].summary.applied_index, &begin, &end);
        count = backup->is_extra && bucket_folder_holds(folder, backup) &&
                archive_directory_can_spare(local, backup, backup - 1, reach) && unlink(backup->path) == 0;
    }
    for (const struct archive_backup *backup = local->backups; count == 0 && backup < newest; backup++) {
        if (bucket_folder_holds(folder, backup) && unlink(backup->path) == 0) {
            count = 1 + remove_logs(folder, local, backup[1].summary.applied_index);
        }
    }
    if (count == 0 && would_logs_make_room_for_backup(local)) {
        count = remove_logs(folder, local, UINT64_MAX);
    }
    if (count > 0) {
        progress_say(&work->progress, "removed",
                     "the disk is full, so %u of the oldest files were removed from it. The bucket has them",
                     count);
    }
    return count > 0;
}
