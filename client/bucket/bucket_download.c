/* bucket_download.c: see bucket_download.h. */
#include "bucket_download.h"

#include "allocate.h"
#include "archive_log.h"
#include "backup_choice.h"
#include "backup_ranks.h"
#include "bucket_choice.h"
#include "bucket_folder.h"
#include "download_note.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"
#include "storage_hash.h"
#include "time_text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { EARLIER_ENTRIES = 16 };

struct run {
    struct bucket_download *order;
    struct bucket_work *work;
    char *spool;
    struct bucket_folder folder;
    char named[BUCKET_NAME_BYTES];        /* the backup that the user has chosen; "": none */
    struct bucket_files logs, backups;    /* that are wanted */
    uint64_t reached_index, needed_index; /* where those lead, and where they should */
    uint32_t backups_count;               /* that have come */
};

/* ---- the plan ------------------------------------------------------------------------------------ */

static enum storage_status find_folder(struct run *run)
{
    const char *bucket = run->order->bucket, *name = strrchr(bucket, '/');
    if (name == NULL || fnmatch("/" ARCHIVE_BACKUP_NAMES "?(.+([0-9]).zst)", name, FNM_EXTMATCH) != 0) {
        return bucket_choice_make(run->work, bucket, run->order->until_ms, &run->folder.path);
    }
    (void)snprintf(run->named, sizeof run->named, "%.*s.kvd", (int)strcspn(name + 1, "."), name + 1);
    run->folder.path = allocate_copy(bucket, (size_t)(name - bucket));
    return STORAGE_OK;
}

static enum storage_status ask_for_backup(struct run *run)
{
    const struct archive_directory *files = &run->folder.index.files;
    const struct storage_error cause = run->work->error;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const struct backup_summary *summary = &files->backups[i].summary;
        char *path = rclone_join(run->folder.path, bucket_file_of_backup(files->backups[i].asked_ms).name);
        char when[TIME_TEXT_BYTES];
        progress_say(&run->work->progress, "backup",
                     "%s: made %s, cluster %016" PRIx64 "%016" PRIx64 ", entry %" PRIu64, path,
                     time_text_seconds(summary->head.created_ms, when), summary->head.cluster_id[0],
                     summary->head.cluster_id[1], summary->applied_index);
        free(path);
    }
    return BUCKET_FAIL(run->work, "%s. Name the backup that you want, in place of the bucket", cause.text);
}

static enum storage_status choose_backup(struct run *run, const struct archive_backup **chosen)
{
    struct bucket_work *work = run->work;
    struct bucket_folder *folder = &run->folder;
    struct archive_directory *files = &folder->index.files;
    const uint64_t until_ms = run->order->until_ms;
    enum storage_status status = bucket_folder_complete_index(work, folder);
    if (run->named[0] != '\0') {
        *chosen = bucket_index_find(&folder->index, run->named);
        return *chosen != NULL ? STORAGE_OK
                               : BUCKET_FAIL(work, "%s has no %s that can be read", folder->path, run->named);
    }
    if (files->backups_count == 0) {
        return status != STORAGE_OK ? status
                                    : BUCKET_FAIL(work, "no backup has reached %s yet", folder->path);
    }
    bucket_folder_forget_spared(folder);
    for (uint32_t i = 0; i < folder->held.count; i++) {
        if (folder->held.items[i].first != 0) {
            archive_directory_add_log(files, folder->held.items[i].first, folder->held.items[i].last);
        }
    }
    if (status == STORAGE_OK) {
        status = folder->index.is_archive
                     ? backup_choice_make_in_archive(files, until_ms, UINT64_MAX, chosen, &work->error)
                     : backup_choice_make_alone(files, until_ms, chosen, &work->error);
    }
    return status != STORAGE_OK ? ask_for_backup(run)
           : *chosen == NULL    ? BUCKET_FAIL(work, "%s begins after that time", folder->path)
                                : STORAGE_OK;
}

static enum storage_status plan_moment(struct run *run)
{
    const struct bucket_index *index = &run->folder.index;
    const struct bucket_files *held = &run->folder.held;
    const struct archive_backup *backup = NULL;
    const enum storage_status status = choose_backup(run, &backup);
    if (status != STORAGE_OK || backup == NULL) {
        return status;
    }
    const struct bucket_file wanted = bucket_file_of_backup(backup->asked_ms),
                             *file = bucket_files_find(held, wanted);
    if (file == NULL) {
        return storage_fail(&run->work->error, STORAGE_CORRUPT, "%s is missing from %s", wanted.name,
                            run->folder.path);
    }
    bucket_files_add(&run->backups, *file);
    if (!index->is_archive) {
        return STORAGE_OK;
    }
    const uint64_t later = backup_choice_find_later(&index->files, backup, run->order->until_ms);
    run->needed_index =
        later != UINT64_MAX
            ? later
            : max_u64(index->last_index, archive_directory_newest(&index->files)->summary.applied_index);
    run->reached_index = backup->summary.applied_index;
    for (uint32_t i = 0; i < held->count && held->items[i].first <= run->reached_index + 1 &&
                         (later == UINT64_MAX || run->reached_index < later + ARCHIVE_READ_AHEAD_ENTRIES);
         i++) {
        if (held->items[i].last > run->reached_index) {
            run->reached_index = held->items[i].last;
            bucket_files_add(&run->logs, held->items[i]);
        } else if (held->items[i].last + EARLIER_ENTRIES > backup->summary.applied_index &&
                   held->items[i].first != 0 && run->order->until_ms < backup->summary.head.created_ms) {
            bucket_files_add(&run->logs, held->items[i]); /* `kvd restore` looks for the last write there */
        }
    }
    return STORAGE_OK;
}

static enum storage_status plan(struct run *run)
{
    struct bucket_folder *folder = &run->folder;
    const enum storage_status status = bucket_folder_read(run->work, folder);
    if (status == STORAGE_FAILED) {
        return status;
    }
    bucket_files_warn(run->work, &folder->held);
    if (folder->held.count + folder->held.cut_count + folder->turns.count == 0 &&
        !folder->held.has_old_index) {
        return BUCKET_FAIL(
            run->work,
            "%s does not exist, is empty, or cannot be decrypted. Check the name of the bucket "
            "and the path. If the remote is of type crypt, check its passwords too",
            folder->path);
    }
    if (run->order->salvages) {
        for (uint32_t i = 0; i < folder->held.count; i++) {
            const struct bucket_file *file = &folder->held.items[i];
            if (file->first != 0 || run->named[0] == '\0' || strcmp(file->name, run->named) == 0) {
                bucket_files_add(file->first == 0 ? &run->backups : &run->logs, *file);
            }
        }
        run->reached_index = bucket_files_last_entry(&folder->held);
        return STORAGE_OK;
    }
    if (status == STORAGE_OK && !bucket_folder_has_index(folder) && folder->held.count > 0 &&
        folder->held.items[0].first == 0) {
        return storage_fail(&run->work->error, STORAGE_CORRUPT,
                            "the index is missing from %s, so it is not known whether files are missing too",
                            folder->path);
    }
    return status == STORAGE_OK ? plan_moment(run) : status;
}

/* What is missing after the wanted time does no harm. */
static enum storage_status check_reach(const struct run *run)
{
    const struct bucket_download *order = run->order;
    const struct bucket_folder *folder = &run->folder;
    char when[TIME_TEXT_BYTES];
    if (order->latest_ms > order->until_ms || order->salvages || !folder->index.is_archive) {
        return STORAGE_OK;
    }
    if (run->reached_index < run->needed_index) {
        return storage_fail(&run->work->error, STORAGE_CORRUPT,
                            "the log file with entry %" PRIu64
                            " is missing from %s, which should reach entry %" PRIu64,
                            run->reached_index + 1, folder->path, run->needed_index);
    }
    if (order->until_ms == UINT64_MAX) {
        return STORAGE_OK;
    }
    const uint64_t end_ms =
        max_u64(max_u64(folder->index.until_ms, order->latest_ms),
                backup_moment_ms(&archive_directory_newest(&folder->index.files)->summary));
    const bool is_in_future = backup_time_is_in_future(end_ms);
    return order->until_ms <= end_ms && !is_in_future
               ? STORAGE_OK
               : BUCKET_FAIL(run->work, "%s %s %s. To get all up to there, leave out --until", folder->path,
                             is_in_future ? "was written with a wrong clock, and ends at"
                                          : "ends earlier, at",
                             time_text_seconds(end_ms, when));
}

/* ---- the files ----------------------------------------------------------------------------------- */

/* It may hold what an earlier try has left. A clone's files have the same names, so the folder must match. */
static bool is_unused(const struct run *run, const struct archive_directory *local, uint32_t backups_count,
                      uint64_t folder)
{
    struct download_note earlier;
    const bool is_ours =
        download_note_read(&earlier, run->order->directory, &run->work->error) == STORAGE_OK &&
        earlier.folder == folder;
    return local->left_out == STORAGE_OK && (is_ours || local->logs_count == 0) &&
           (backups_count == 0 || (is_ours && earlier.is_salvaged && run->order->salvages));
}

/* An earlier try may have begun with another backup. */
static void remove_unwanted_logs(const struct run *run, const struct archive_directory *local)
{
    for (uint32_t i = 0; !run->order->salvages && i < local->logs_count; i++) {
        if (bucket_files_find(&run->logs, bucket_file_of_log(local->logs[i].first, local->logs[i].last)) ==
            NULL) {
            (void)unlink(local->logs[i].path);
        }
    }
}

/* `kvd restore` needs the order of backups without a log. */
static enum storage_status write_ranks(struct run *run)
{
    struct archive_directory *files = &run->folder.index.files;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        files->backups[i].rank++; /* 0 is none */
    }
    return backup_ranks_write(files, run->order->directory, &run->work->error);
}

static enum storage_status open_directory(struct run *run)
{
    const char *directory = run->order->directory, *folder = run->folder.path;
    const struct download_note note = {run->order->until_ms, run->reached_index, run->order->salvages,
                                       storage_hash_chain(0, folder, strlen(folder)) | 1};
    struct storage_error *error = &run->work->error;
    struct archive_directory local = {0}, loose = {0};
    enum storage_status status = storage_create_directory(directory, error);
    status = status == STORAGE_OK ? archive_directory_list(&local, directory, NULL, error) : status;
    status = status == STORAGE_OK ? archive_directory_list_backups(&loose, directory, NULL, error) : status;
    if (status == STORAGE_OK && !is_unused(run, &local, loose.backups_count, note.folder)) {
        status = BUCKET_FAIL(run->work, "%s holds an archive already, or backups. Name a new directory",
                             directory);
    }
    if (status == STORAGE_OK) {
        remove_unwanted_logs(run, &local);
    }
    archive_directory_deinit(&loose);
    archive_directory_deinit(&local);
    status = status == STORAGE_OK ? download_note_write(&note, directory, error) : status;
    status = status == STORAGE_OK && !run->folder.index.is_archive ? write_ranks(run) : status;
    if (status != STORAGE_OK) {
        return status;
    }
    char *absolute = realpath(directory, NULL);
    if (absolute == NULL) {
        return storage_fail_errno(error, directory, "open the directory");
    }
    run->spool = allocate_format("%s/download.part", absolute);
    free(absolute);
    return STORAGE_OK;
}

static enum storage_status note_times(struct run *run, const struct archive_log_name *name)
{
    uint64_t *latest_ms = &run->order->latest_ms;
    if (name->first == 0) {
        struct backup_summary summary;
        const enum storage_status status = backup_file_peek(name->path, &summary, &run->work->error);
        *latest_ms = max_u64(*latest_ms, status == STORAGE_OK ? backup_moment_ms(&summary) : 0);
        return status;
    }
    struct archive_log log = {0};
    const enum storage_status status = archive_log_read(&log, name, &run->work->error);
    for (struct archive_entry entry; status == STORAGE_OK && archive_log_next(&log, &entry);) {
        *latest_ms = max_u64(*latest_ms, entry.time_ms);
    }
    archive_log_deinit(&log);
    return status;
}

static bool is_there(const struct run *run, const struct bucket_file *file)
{
    char *path = allocate_format("%s/%s", run->order->directory, file->name);
    const bool exists = access(path, F_OK) == 0;
    free(path);
    return exists;
}

/* `refusal` says why files of its batch have not come. */
static enum storage_status take_file(struct run *run, const struct bucket_file *file, const char *refusal)
{
    struct bucket_download *order = run->order;
    struct bucket_work *work = run->work;
    const struct archive_log_name name = {allocate_format("%s/%s", order->directory, file->name), file->first,
                                          file->last};
    enum storage_status status =
        is_there(run, file) ? STORAGE_OK
        : bucket_spool_has(run->spool, file)
            ? bucket_spool_unpack(work, run->spool, file, name.path)
            : storage_fail(&work->error, STORAGE_CORRUPT, "%s cannot be fetched: %s", file->name, refusal);
    status = status == STORAGE_OK ? note_times(run, &name) : status;
    run->backups_count += status == STORAGE_OK && file->first == 0;
    if (status != STORAGE_OK && file->first == 0) {
        (void)unlink(name.path);
    }
    if (status == STORAGE_CORRUPT &&
        (order->salvages || (file->first != 0 && order->latest_ms > order->until_ms))) {
        progress_say(&work->progress, "warning", "%s. It is left out", work->error.text);
        status = STORAGE_OK;
    }
    order->bytes += file->bytes;
    free(name.path);
    return status;
}

static enum storage_status take_files(struct run *run, const struct bucket_files *files)
{
    const uint64_t total = run->logs.bytes + run->backups.bytes;
    enum storage_status status = STORAGE_OK;
    for (uint32_t at = 0, end = 0; status == STORAGE_OK && at < files->count;) {
        struct bucket_files batch = {0};
        char size[PROGRESS_SIZE_BYTES_MAX];
        progress_show(&run->work->progress, deadline_clock_ms(), "downloading", "downloading %s: %u%% of %s",
                      run->folder.path, progress_percent(run->order->bytes, total),
                      progress_format_size(total, size));
        for (; end < files->count && !bucket_files_fill_batch(&batch); end++) {
            if (!is_there(run, &files->items[end])) {
                bucket_files_add(&batch, files->items[end]);
            }
        }
        status = bucket_spool_fetch(run->work, run->spool, run->folder.path, &batch);
        const struct storage_error refusal = run->work->error;
        status = status == STORAGE_UNREADABLE ? STORAGE_OK : status;
        for (; status == STORAGE_OK && at < end; at++) {
            status = take_file(run, &files->items[at], refusal.text);
        }
        bucket_spool_remove(run->spool);
        bucket_files_deinit(&batch);
    }
    return status;
}

/* The log may take hours to come, and a running archive may remove an extra backup meanwhile. */
static bool has_lost_backup(const struct run *run)
{
    if (!run->folder.index.is_archive || run->order->salvages || run->named[0] != '\0' ||
        run->backups.count != 1) {
        return false;
    }
    const struct storage_error cause = run->work->error;
    struct bucket_files held = {0};
    const bool is_lost = bucket_files_list(run->work, run->folder.path, &held) == STORAGE_OK &&
                         bucket_files_find(&held, run->backups.items[0]) == NULL;
    bucket_files_deinit(&held);
    run->work->error = cause;
    return is_lost;
}

static enum storage_status download_once(struct bucket_download *download, bool *is_lost)
{
    struct run run = {.order = download, .work = download->work};
    download->bytes = download->latest_ms = 0;
    enum storage_status status = find_folder(&run);
    status = status == STORAGE_OK ? plan(&run) : status;
    status = status == STORAGE_OK ? open_directory(&run) : status;
    status = status == STORAGE_OK ? take_files(&run, &run.logs) : status;
    status = status == STORAGE_OK ? check_reach(&run) : status;
    *is_lost = false;
    if (status == STORAGE_OK) {
        status = take_files(&run, &run.backups);
        *is_lost = status != STORAGE_OK && has_lost_backup(&run);
    }
    if (status == STORAGE_OK && run.backups_count == 0) {
        status = BUCKET_FAIL(run.work, "%s has no sound backup, so nothing can be restored", run.folder.path);
    }
    bucket_files_deinit(&run.backups);
    bucket_files_deinit(&run.logs);
    bucket_folder_deinit(&run.folder);
    free(run.spool);
    return status;
}

enum storage_status bucket_download_run(struct bucket_download *download)
{
    for (;;) {
        bool is_lost;
        const enum storage_status status = download_once(download, &is_lost);
        if (!is_lost) {
            return status;
        }
        progress_say(&download->work->progress, "warning",
                     "the backup has just left the bucket, so the download looks for another one");
    }
}
