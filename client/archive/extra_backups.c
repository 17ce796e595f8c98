/* extra_backups.c: see extra_backups.h. */
#include "extra_backups.h"

#include "archive_log.h"
#include "clock.h"
#include "deadline.h"
#include "minimum.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAUSE_MS_MIN = 1000, PAUSE_MS_MAX = 600000, CROWDED_PAUSE_MS = 5000 };

static const char *directory_of(const struct extra_backups *extras)
{
    return extras->options->arguments[0];
}

/* All 0 if it is gone. */
static struct stat look_at(const char *path)
{
    struct stat information;
    return stat(path, &information) == 0 ? information : (struct stat){0};
}

/* For a regular backup that has grown, and for the next two log files. */
static uint64_t reserve_bytes(const struct extra_backups *extras)
{
    return 2 * (extras->backup_bytes + archive_scale().log_bytes_min);
}

bool extra_backups_crowd_disk(const struct extra_backups *extras)
{
    return storage_free_bytes(directory_of(extras)) < reserve_bytes(extras);
}

/* ---- making -------------------------------------------------------------------------------------- */

void extra_backups_note_entry(struct extra_backups *extras, uint64_t index, uint64_t bytes)
{
    extras->log_index = index;
    extras->log_bytes += index > extras->backup_index ? bytes : 0;
}

static void pause_extras(struct extra_backups *extras)
{
    extras->pause_ms = min_u64(max_u64(2 * extras->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    extras->retry_ms = deadline_clock_ms() + extras->pause_ms;
}

/* The newest backup always stays. So the disk must last until the next regular one, which is within a day. */
static bool has_room(const struct extra_backups *extras)
{
    struct archive_directory files;
    const uint64_t now_ms = clock_read_ms(CLOCK_REALTIME);
    const enum storage_status status =
        archive_directory_list(&files, directory_of(extras), NULL, &(struct storage_error){{0}});
    uint64_t day_bytes = 0;
    for (uint32_t i = files.logs_count; i-- > 0;) {
        const struct stat log = look_at(files.logs[i].path);
        if ((uint64_t)log.st_mtime * 1000 + archive_scale().day_ms < now_ms) {
            break;
        }
        day_bytes += (uint64_t)log.st_size;
    }
    archive_directory_deinit(&files);
    return status == STORAGE_OK &&
           storage_free_bytes(directory_of(extras)) >=
               extras->backup_bytes + max_u64(day_bytes, extras->log_bytes) + reserve_bytes(extras);
}

/* A try loads the cluster. So after every second failure, the log must grow to twice its size. */
bool extra_backups_want_one(struct extra_backups *extras)
{
    if (extras->options->archive.backup_every_ms != 0 || deadline_clock_ms() < extras->retry_ms ||
        extras->log_bytes >> (extras->failures_count / 2) <
            max_u64(extras->backup_bytes, archive_scale().log_bytes_min)) {
        return false;
    }
    const bool is_possible = has_room(extras);
    if (!is_possible) {
        pause_extras(extras);
    }
    if (!is_possible && !extras->has_told_of_room) {
        progress_say(extras->progress, "warning",
                     "the disk lacks room for an extra backup, so a restore has more log to replay");
    }
    extras->has_told_of_room = !is_possible;
    return is_possible;
}

static bool try_unmark(const char *directory, uint64_t asked_ms)
{
    char *mark = archive_extra_path(directory, asked_ms);
    const bool is_gone = unlink(mark) == 0 || errno == ENOENT;
    free(mark);
    return is_gone;
}

bool extra_backups_try_unmark(const struct extra_backups *extras, uint64_t asked_ms)
{
    return try_unmark(directory_of(extras), asked_ms);
}

/* After a clock was set back, a name may come again. A regular backup must not get a mark by that. */
bool extra_backups_try_begin(struct extra_backups *extras, uint64_t asked_ms, bool is_extra)
{
    char *path = archive_backup_path(directory_of(extras), asked_ms),
         *mark = archive_extra_path(directory_of(extras), asked_ms);
    const bool is_new = access(path, F_OK) != 0;
    const int file = is_new && is_extra ? open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR) : -1;
    if (is_new && !is_extra) {
        (void)unlink(mark);
    } else if (is_extra && file < 0) {
        pause_extras(extras);
    }
    extras->begun_log_bytes = extras->log_bytes;
    storage_close_file(file);
    free(mark);
    free(path);
    return !is_extra || file >= 0;
}

void extra_backups_note_backup(struct extra_backups *extras, const char *path, uint64_t index)
{
    extras->backup_index = index;
    extras->backup_bytes = (uint64_t)look_at(path).st_size;
    extras->log_bytes =
        extras->log_index > extras->backup_index ? extras->log_bytes - extras->begun_log_bytes : 0;
    extras->retry_ms = extras->pause_ms = 0;
    extras->failures_count = 0;
    extras->is_removal_due = true;
}

void extra_backups_note_failure(struct extra_backups *extras, uint64_t asked_ms)
{
    (void)extra_backups_try_unmark(extras, asked_ms);
    extras->failures_count++;
    pause_extras(extras);
}

/* ---- removing, on its thread --------------------------------------------------------------------- */

/* Reads `base`, and its log up to the entry `last`. The removals of one round share that work. */
static enum storage_status read_way(struct extra_backups *extras, const struct archive_directory *files,
                                    const struct archive_backup *base, uint64_t last,
                                    struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    uint32_t at, end;
    if (extras->read_base_ms != base->asked_ms) {
        status = backup_file_check(base->path, &extras->is_cancelled, error);
        extras->read_base_ms = status == STORAGE_OK ? base->asked_ms : 0;
        extras->read_index = base->summary.applied_index;
    }
    (void)archive_directory_follow(files, extras->read_index, &at, &end);
    for (; status == STORAGE_OK && at < end && extras->read_index < last; at++) {
        struct archive_log log = {0};
        status = atomic_load(&extras->is_cancelled)
                     ? STORAGE_FAILED
                     : archive_log_read_of(&log, &files->logs[at], base->summary.head.cluster_id, error);
        extras->read_index = status == STORAGE_OK ? files->logs[at].last : extras->read_index;
        archive_log_deinit(&log);
    }
    return status;
}

static bool try_remove(struct extra_backups *extras, const char *directory,
                       const struct archive_directory *files, const struct archive_backup *backup,
                       const struct archive_backup *base)
{
    struct storage_error error = {{0}};
    uint32_t begin, end;
    if (!archive_directory_can_spare(
            files, backup, base,
            archive_directory_follow(files, base->summary.applied_index, &begin, &end))) {
        return false;
    }
    const enum storage_status status = read_way(extras, files, base, backup->summary.applied_index, &error);
    if (status == STORAGE_CORRUPT) { /* it is kept as a regular one, so this is said once */
        extras->problem = error;
        (void)try_unmark(directory, backup->asked_ms);
    }
    if (status != STORAGE_OK || unlink(backup->path) != 0) {
        return false;
    }
    if (extras->options->archive.bucket == NULL) {
        (void)try_unmark(directory, backup->asked_ms);
    }
    return true;
}

/* When these marks are so old, neither the directory nor a bucket has their backups. */
static void remove_old_marks(const struct extra_backups *extras, const struct archive_directory *files)
{
    for (uint32_t i = 0; i < files->extras_count && files->extras_ms[i] < files->backups[0].asked_ms &&
                         files->extras_ms[i] + extras->keep_ms + 2 * archive_scale().day_ms <
                             archive_directory_newest(files)->asked_ms;
         i++) {
        (void)extra_backups_try_unmark(extras, files->extras_ms[i]);
    }
}

static bool is_crowded(const struct extra_backups *extras)
{
    return storage_free_bytes(directory_of(extras)) < extras->reserve_bytes;
}

static void remove_due(struct extra_backups *extras, const char *directory,
                       const struct archive_directory *files)
{
    const struct archive_backup *base = files->backups, *newest = archive_directory_newest(files);
    extras->read_base_ms = 0; /* what was read hours ago may be damaged now */
    for (uint32_t i = 1; i + 1 < files->backups_count; i++) {
        const struct archive_backup *backup = &files->backups[i];
        const bool is_due =
            backup->is_extra &&
            (archive_backup_is_older(backup, newest, archive_scale().day_ms) || is_crowded(extras));
        if (is_due && !atomic_load(&extras->is_cancelled) &&
            try_remove(extras, directory, files, backup, base)) {
            extras->removed_count++;
        } else {
            base = backup;
        }
    }
}

/* No newer backup ever comes into a directory that was set aside, so its extra ones go only for room. */
static enum storage_status remove_from_earlier(void *context, const char *path, const char *name,
                                               struct storage_error *error)
{
    struct extra_backups *extras = context;
    struct archive_directory files = {0};
    if (fnmatch(ARCHIVE_EARLIER_NAMES, name, FNM_EXTMATCH) == 0 && is_crowded(extras) &&
        archive_directory_list(&files, path, NULL, error) == STORAGE_OK) {
        remove_due(extras, path, &files);
    }
    archive_directory_deinit(&files);
    return STORAGE_OK;
}

static void *remove_extras(void *context)
{
    struct extra_backups *extras = context;
    struct archive_directory files;
    struct storage_error error = {{0}};
    if (archive_directory_list(&files, directory_of(extras), NULL, &error) == STORAGE_OK &&
        files.backups_count > 0) {
        remove_due(extras, directory_of(extras), &files);
        remove_old_marks(extras, &files);
    }
    if (files.earlier != NULL) {
        (void)!storage_visit_directory(directory_of(extras), remove_from_earlier, extras, &error);
    }
    archive_directory_deinit(&files);
    atomic_store(&extras->has_ended, true);
    return NULL;
}

/* ---- the whole ----------------------------------------------------------------------------------- */

static void end_removal(struct extra_backups *extras)
{
    (void)pthread_join(extras->thread, NULL);
    extras->is_removing = false;
    if (extras->removed_count > 0) {
        progress_say(extras->progress, "removed", "removed extra backups: %u", extras->removed_count);
    }
    if (extras->problem.text[0] != '\0') {
        progress_say(extras->progress, "warning",
                     "an extra backup stays, because a file before it is damaged: %s", extras->problem.text);
    }
}

void extra_backups_tick(struct extra_backups *extras)
{
    if (extras->is_removing && atomic_load(&extras->has_ended)) {
        end_removal(extras);
    }
    if (extras->is_removing || (!extras->is_removal_due && (deadline_clock_ms() < extras->crowded_due_ms ||
                                                            !extra_backups_crowd_disk(extras)))) {
        return;
    }
    extras->crowded_due_ms = extras->is_removal_due ? 0 : deadline_clock_ms() + CROWDED_PAUSE_MS;
    extras->is_removal_due = false;
    extras->reserve_bytes = reserve_bytes(extras);
    extras->removed_count = 0;
    extras->problem.text[0] = '\0';
    atomic_store(&extras->has_ended, false);
    extras->is_removing = pthread_create(&extras->thread, NULL, remove_extras, extras) == 0;
}

/* Of the file in which the backup lies, it counts the share of the later entries. */
void extra_backups_init(struct extra_backups *extras, const struct options *options, uint64_t keep_ms,
                        const struct archive_directory *files, struct progress *progress)
{
    *extras = (struct extra_backups){.options = options, .progress = progress, .keep_ms = keep_ms};
    const struct archive_backup *newest = archive_directory_newest(files);
    if (newest != NULL) {
        extra_backups_note_backup(extras, newest->path, newest->summary.applied_index);
    }
    for (uint32_t i = 0; i < files->logs_count; i++) {
        const struct archive_log_name *log = &files->logs[i];
        if (log->last > extras->backup_index) {
            const uint64_t count = log->last - log->first + 1, bytes = (uint64_t)look_at(log->path).st_size;
            extra_backups_note_entry(extras, log->last,
                                     bytes * min_u64(count, log->last - extras->backup_index) / count);
        }
    }
}

void extra_backups_deinit(struct extra_backups *extras)
{
    if (extras->is_removing) {
        atomic_store(&extras->is_cancelled, true);
        end_removal(extras);
    }
}
