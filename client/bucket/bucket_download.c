/* bucket_download.c: see bucket_download.h. */
#include "bucket_download.h"

#include "allocate.h"
#include "archive_log.h"
#include "bucket_choice.h"
#include "bucket_files.h"
#include "bucket_index.h"
#include "minimum.h"
#include "storage_file.h"
#include "time_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct run {
    struct bucket_download *order;
    struct bucket_work *work;
    char *folder, *spool;
    struct bucket_index index;
    struct bucket_files held;
    struct bucket_files logs, backups;    /* that are wanted */
    uint64_t reached_index, needed_index; /* where those lead, and where they should */
};

/* ---- the plan ------------------------------------------------------------------------------------ */

/* As `kvd restore` does, it prefers one that is early enough by both clocks. */
static const struct archive_backup *choose_backup(const struct archive_directory *files, uint64_t until_ms)
{
    const struct archive_backup *chosen = NULL;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        const struct archive_backup *backup = &files->backups[i];
        if (backup_moment_ms(&backup->summary) <= until_ms &&
            (chosen == NULL || backup->asked_ms <= until_ms)) {
            chosen = backup;
        }
    }
    return chosen;
}

static enum storage_status plan_moment(struct run *run)
{
    const struct bucket_index *index = &run->index;
    const uint64_t until_ms = run->order->until_ms;
    const struct archive_backup *backup = choose_backup(&index->files, until_ms);
    if (backup == NULL) {
        return BUCKET_FAIL(run->work, "%s begins after that time", run->folder);
    }
    const struct bucket_file wanted = bucket_file_of_backup(backup->asked_ms),
                             *file = bucket_files_find(&run->held, wanted);
    if (file == NULL) {
        return storage_fail(&run->work->error, STORAGE_CORRUPT, "%s is missing from %s", wanted.name,
                            run->folder);
    }
    bucket_files_add(&run->backups, *file);
    const uint64_t later = archive_directory_find_later(&index->files, backup, until_ms);
    run->needed_index = index->last_index == 0 ? 0 : later == UINT64_MAX ? index->last_index : later;
    run->reached_index = backup->summary.applied_index;
    for (uint32_t i = 0; i < run->held.count && run->held.items[i].first <= run->reached_index + 1 &&
                         (later == UINT64_MAX || run->reached_index < later + ARCHIVE_READ_AHEAD_ENTRIES);
         i++) {
        if (run->held.items[i].last > run->reached_index) {
            run->reached_index = run->held.items[i].last;
            bucket_files_add(&run->logs, run->held.items[i]);
        }
    }
    return STORAGE_OK;
}

/* The index is read before the listing, because an archive may add files meanwhile. */
static enum storage_status plan(struct run *run)
{
    const enum storage_status of_index =
        run->order->salvages ? STORAGE_OK : bucket_index_read(run->work, run->folder, &run->index);
    if (of_index == STORAGE_FAILED || bucket_files_list(run->work, run->folder, &run->held) != STORAGE_OK) {
        return STORAGE_FAILED;
    }
    if (run->held.count == 0 && !run->held.has_index) {
        return BUCKET_FAIL(run->work, "%s holds no backup of kvd", run->folder);
    }
    if (!run->order->salvages) {
        return of_index == STORAGE_OK ? plan_moment(run) : of_index;
    }
    for (uint32_t i = 0; i < run->held.count; i++) {
        bucket_files_add(run->held.items[i].first == 0 ? &run->backups : &run->logs, run->held.items[i]);
    }
    return STORAGE_OK;
}

/* What is missing after the wanted time does no harm. */
static enum storage_status check_reach(const struct run *run)
{
    const struct bucket_download *order = run->order;
    char when[TIME_TEXT_BYTES];
    if (order->latest_ms > order->until_ms) {
        return STORAGE_OK;
    }
    if (run->reached_index < run->needed_index) {
        return storage_fail(&run->work->error, STORAGE_CORRUPT,
                            "the log file with entry %" PRIu64
                            " is missing from %s, which should reach entry %" PRIu64,
                            run->reached_index + 1, run->folder, run->needed_index);
    }
    return order->until_ms != UINT64_MAX && run->index.last_index != 0 &&
                   order->until_ms > run->index.until_ms
               ? BUCKET_FAIL(run->work, "%s ends earlier, at %s. To get all up to there, leave out --until",
                             run->folder, time_text_seconds(run->index.until_ms, when))
               : STORAGE_OK;
}

/* ---- the files ----------------------------------------------------------------------------------- */

/* It may hold what an earlier try has left. */
static enum storage_status open_directory(struct run *run)
{
    const char *directory = run->order->directory;
    struct storage_error *error = &run->work->error;
    struct archive_directory local = {0};
    enum storage_status status = storage_create_directory(directory, error);
    status = status == STORAGE_OK ? archive_directory_list(&local, directory, NULL, error) : status;
    bool is_ours = local.backups_count == 0 && local.left_out == STORAGE_OK;
    for (uint32_t i = 0; is_ours && i < local.logs_count; i++) {
        is_ours = bucket_files_find(&run->logs,
                                    bucket_file_of_log(local.logs[i].first, local.logs[i].last)) != NULL;
    }
    archive_directory_deinit(&local);
    if (status != STORAGE_OK || !is_ours) {
        return status != STORAGE_OK
                   ? status
                   : BUCKET_FAIL(run->work, "%s holds an archive already. Name a new directory", directory);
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

static enum storage_status take_file(struct run *run, const struct bucket_file *file)
{
    struct bucket_download *order = run->order;
    const struct archive_log_name name = {allocate_format("%s/%s", order->directory, file->name), file->first,
                                          file->last};
    enum storage_status status =
        is_there(run, file) ? STORAGE_OK : bucket_spool_unpack(run->work, run->spool, file, name.path);
    status = status == STORAGE_OK ? note_times(run, &name) : status;
    if (status == STORAGE_CORRUPT &&
        (order->salvages || (file->first != 0 && order->latest_ms > order->until_ms))) {
        progress_say(&run->work->progress, "warning", "%s. It is left out", run->work->error.text);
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
                      run->folder, progress_percent(run->order->bytes, total),
                      progress_format_size(total, size));
        for (; end < files->count && !bucket_files_fill_batch(&batch); end++) {
            if (!is_there(run, &files->items[end])) {
                bucket_files_add(&batch, files->items[end]);
            }
        }
        status = bucket_spool_fetch(run->work, run->spool, run->folder, &batch);
        for (; status == STORAGE_OK && at < end; at++) {
            status = take_file(run, &files->items[at]);
        }
        bucket_spool_remove(run->spool);
        bucket_files_deinit(&batch);
    }
    return status;
}

enum storage_status bucket_download_run(struct bucket_download *download)
{
    struct run run = {.order = download, .work = download->work};
    enum storage_status status =
        bucket_choice_make(run.work, download->bucket, download->until_ms, &run.folder);
    status = status == STORAGE_OK ? plan(&run) : status;
    status = status == STORAGE_OK ? open_directory(&run) : status;
    status = status == STORAGE_OK ? take_files(&run, &run.logs) : status;
    status = status == STORAGE_OK ? check_reach(&run) : status;
    status = status == STORAGE_OK ? take_files(&run, &run.backups) : status;
    bucket_files_deinit(&run.backups);
    bucket_files_deinit(&run.logs);
    bucket_files_deinit(&run.held);
    bucket_index_deinit(&run.index);
    free(run.spool);
    free(run.folder);
    return status;
}
