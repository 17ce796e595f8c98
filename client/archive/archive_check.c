/* archive_check.c: see archive_check.h. */
#include "archive_check.h"

#include "archive_log.h"
#include "deadline.h"
#include "minimum.h"
#include "storage_error.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

enum {
    PAUSE_MS_MIN = 1000,
    PAUSE_MS_MAX = 60000,
    ALL_PAUSE_MS_MIN = 3600000,
    PAUSE_TIMES = 20, /* as long as the check took */
};

/* ---- on its thread ------------------------------------------------------------------------------- */

static bool is_to_be_read(const struct archive_check *check, const char *path)
{
    struct stat information;
    return !atomic_load(&check->is_cancelled) &&
           (stat(path, &information) != 0 || information.st_ctime >= check->read_since);
}

static enum storage_status read_log(struct archive_check *check, const struct archive_log_name *name)
{
    struct archive_log log = {0};
    const enum storage_status status =
        archive_log_read_of(&log, name, check->extent.cluster_id, &check->error);
    archive_log_deinit(&log);
    return status;
}

static enum storage_status check_files(struct archive_check *check)
{
    const struct archive_directory *files = &check->files;
    uint32_t begin, end;
    if (files->backups_count == 0) {
        return storage_fail(&check->error, STORAGE_CORRUPT, "it has no backup that can be read");
    }
    const struct archive_backup *backup = &files->backups[files->backups_count - 1];
    const uint64_t last = archive_directory_follow(files, backup->summary.applied_index, &begin, &end);
    if (last < check->extent.written_index) {
        return storage_fail(&check->error, STORAGE_CORRUPT, "the log file with entry %" PRIu64 " is gone",
                            last + 1);
    }
    enum storage_status status = is_to_be_read(check, backup->path)
                                     ? backup_file_check(backup->path, &check->is_cancelled, &check->error)
                                     : STORAGE_OK;
    for (uint32_t at = begin; status == STORAGE_OK && at < end; at++) {
        const struct archive_log_name *name = &files->logs[at];
        if (at > begin && name->first <= name[-1].last) {
            status =
                storage_fail(&check->error, STORAGE_CORRUPT, "%s and %s overlap", name[-1].path, name->path);
        } else if (is_to_be_read(check, name->path)) {
            status = read_log(check, name);
        }
    }
    return status;
}

static void *run(void *context)
{
    struct archive_check *check = context;
    check->status = archive_directory_list(&check->files, check->directory, NULL, &check->error);
    if (check->status == STORAGE_OK) {
        check->status = check_files(check);
    }
    atomic_store(&check->has_ended, true);
    return NULL;
}

/* ---- what comes of it ---------------------------------------------------------------------------- */

/* A file that would stand in the way of any backup that is made now. NULL: there is none. */
static const char *find_stranger(const struct archive_directory *files, const struct archive_backups *backups,
                                 const struct archive_extent *extent)
{
    const struct archive_backup *other = archive_directory_find_stranger(files, extent->cluster_id);
    if (other != NULL) {
        return other->path;
    }
    for (uint32_t i = 0; i < files->logs_count; i++) {
        if (files->logs[i].last > extent->written_index) {
            return files->logs[i].path;
        }
    }
    const struct archive_backup *newest =
        files->backups_count == 0 ? NULL : &files->backups[files->backups_count - 1];
    return newest != NULL && backups->path == NULL && !archive_backups_know(backups, newest) &&
                   newest->summary.applied_index > extent->cluster_index
               ? newest->path
               : NULL;
}

static void judge(struct archive_check *check, struct archive_backups *backups,
                  const struct archive_extent *extent)
{
    const struct archive_directory *files = &check->files;
    const char *stranger = find_stranger(files, backups, extent);
    if (stranger != NULL) {
        check->status =
            storage_fail(&check->error, STORAGE_CORRUPT, "%s is not of this archive. Move it away", stranger);
    } else if (check->status == STORAGE_OK && backups->path == NULL &&
               !archive_backups_know(backups, &files->backups[files->backups_count - 1])) {
        check->status = storage_fail(&check->error, STORAGE_CORRUPT,
                                     "its newest backup is gone, or is a copy from elsewhere");
    }
    if (check->status == STORAGE_OK) {
        if (check->verdict == ARCHIVE_UNSOUND) {
            progress_say(backups->progress, "sound", "the archive can be restored again");
        }
        check->verdict = ARCHIVE_SOUND;
        check->sound_ms = check->begun_ms;
        check->read_since = check->begun - 1;
        archive_backups_note_sound(backups);
        return;
    }
    if (check->verdict != ARCHIVE_UNSOUND || strcmp(check->problem.text, check->error.text) != 0) {
        progress_say(backups->progress, "unsound", "the archive cannot be restored: %s%s", check->error.text,
                     stranger == NULL ? ". A new backup follows" : "");
    }
    check->verdict = ARCHIVE_UNSOUND;
    check->problem = check->error;
    if (stranger == NULL && backups->path == NULL) {
        archive_backups_want(backups);
    }
}

/* A backup that has ended meanwhile may have changed the files. */
static void end(struct archive_check *check, struct archive_backups *backups,
                const struct archive_extent *extent)
{
    const uint64_t now_ms = deadline_clock_ms(), pause_ms = (now_ms - check->begun_ms) * PAUSE_TIMES;
    (void)pthread_join(check->thread, NULL);
    check->is_running = false;
    if (check->backups_tried == backups->tried_count) {
        check->due_ms = now_ms + min_u64(max_u64(pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
        check->all_due_ms =
            check->read_since == 0 ? now_ms + max_u64(pause_ms, ALL_PAUSE_MS_MIN) : check->all_due_ms;
        judge(check, backups, extent);
    }
    archive_directory_deinit(&check->files);
}

static void begin(struct archive_check *check, const struct archive_backups *backups,
                  const struct archive_extent *extent)
{
    check->begun_ms = deadline_clock_ms();
    check->begun = time(NULL);
    if (check->begun_ms >= check->all_due_ms ||
        check->begun < check->read_since) { /* or the clock was set back */
        check->read_since = 0;
    }
    check->directory = backups->options->arguments[0];
    check->extent = *extent;
    check->backups_tried = backups->tried_count;
    atomic_store(&check->has_ended, false);
    check->is_running = pthread_create(&check->thread, NULL, run, check) == 0;
    check->verdict = check->is_running ? check->verdict : ARCHIVE_UNCHECKED;
}

void archive_check_tick(struct archive_check *check, struct archive_backups *backups,
                        const struct archive_extent *extent)
{
    if (check->is_running && atomic_load(&check->has_ended)) {
        end(check, backups, extent);
    }
    const bool is_due = deadline_clock_ms() >= check->due_ms || check->backups_tried != backups->tried_count;
    if (!check->is_running && is_due && archive_backups_suffice(backups)) {
        begin(check, backups, extent);
    }
}

void archive_check_deinit(struct archive_check *check)
{
    if (check->is_running) {
        atomic_store(&check->is_cancelled, true);
        (void)pthread_join(check->thread, NULL);
        archive_directory_deinit(&check->files);
    }
    memset(check, 0, sizeof *check);
}
