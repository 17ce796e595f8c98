/* archive_backups.c: see archive_backups.h. */
#include "archive_backups.h"

#include "allocate.h"
#include "clock.h"
#include "deadline.h"
#include "minimum.h"
#include "storage_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

enum { DAY_MS = 86400000, KEEP_DAYS = 7, PAUSE_MS_MIN = 1000, PAUSE_MS_MAX = 600000 };

/* ---- removing ------------------------------------------------------------------------------------ */

static unsigned remove_file(const struct archive_backups *backups, const char *path)
{
    if (unlink(path) != 0 && errno != ENOENT) {
        progress_say(backups->progress, "warning", "cannot remove %s: %s", path, strerror(errno));
        return 0;
    }
    return 1;
}

uint64_t archive_backups_keep_ms(const struct options *options)
{
    return options->archive.keep_ms != 0 ? options->archive.keep_ms : (uint64_t)KEEP_DAYS * DAY_MS;
}

static void remove_old_files(const struct archive_backups *backups, const struct archive_directory *files)
{
    uint32_t oldest = archive_directory_count_too_old(files, archive_backups_keep_ms(backups->options));
    unsigned backups_count = 0, logs_count = 0;
    while (backups->options->archive.bucket != NULL && oldest > 0 &&
           files->backups[oldest].summary.applied_index > backups->copied_index) {
        oldest--;
    }
    for (uint32_t i = 0; i < oldest; i++) {
        backups_count += remove_file(backups, files->backups[i].path);
    }
    for (uint32_t i = 0; backups_count > 0 && i < files->logs_count &&
                         files->logs[i].last <= files->backups[oldest].summary.applied_index;
         i++) {
        logs_count += remove_file(backups, files->logs[i].path);
    }
    if (backups_count > 0) {
        progress_say(backups->progress, "removed", "removed what came before %s: backups %u, log files %u",
                     files->backups[oldest].path, backups_count, logs_count);
    }
}

/* ---- making -------------------------------------------------------------------------------------- */

static void *make_backup(void *context)
{
    struct archive_backups *backups = context;
    FILE *quiet = backups->held_path == NULL ? NULL : fopen("/dev/null", "we"); /* its name is not final */
    backups->exit_code = backup_command_run_at(&backups->order, &backups->wish, backups->cancel_fd,
                                               quiet != NULL ? quiet : stdout, stderr);
    backups->is_made =
        backups->exit_code == EXIT_CODE_OK && backup_file_peek(backups->order.arguments[0], &backups->made,
                                                               &(struct storage_error){{0}}) == STORAGE_OK;
    if (quiet != NULL) {
        (void)fclose(quiet);
    }
    (void)fflush(stdout);
    atomic_store(&backups->has_ended, true);
    return NULL;
}

static void pause_after_failure(struct archive_backups *backups)
{
    if (backups->is_extra) { /* nothing else waits or makes room for it */
        backups->wish.is_disk_full = false;
        extra_backups_note_failure(&backups->extras, backups->begun_ms);
        return;
    }
    backups->pause_ms = min_u64(max_u64(2 * backups->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    backups->retry_ms = deadline_clock_ms() + backups->pause_ms;
}

static void forget_order(struct archive_backups *backups)
{
    if (backups->cancel_fd >= 0) {
        (void)close(backups->cancel_fd);
    }
    if (backups->held_path != NULL) {
        (void)unlink(backups->held_path);
    }
    free(backups->held_path);
    free(backups->path);
    backups->path = backups->held_path = NULL;
}

static void begin_backup(struct archive_backups *backups, const struct endpoint *node,
                         const struct log_source *source, bool is_extra)
{
    backups->begun_ms = clock_read_ms(CLOCK_REALTIME);
    backups->is_extra = is_extra;
    if (!extra_backups_try_begin(&backups->extras, backups->begun_ms, is_extra)) {
        return;
    }
    backups->path = archive_backup_path(backups->options->arguments[0], backups->begun_ms);
    backups->held_path = is_extra ? allocate_format("%s.part", backups->path) : NULL;
    backups->serves_count = backups->wanted_count;
    backups->order = *backups->options;
    backups->order.arguments[0] = is_extra ? backups->held_path : backups->path;
    backups->order.nodes = source->nodes;
    backups->wish = (struct backup_wish){*node, {source->cluster_id[0], source->cluster_id[1]}, false};
    backups->cancel_fd = eventfd(0, EFD_CLOEXEC);
    backups->retry_ms = deadline_clock_ms() + PAUSE_MS_MIN; /* names differ by seconds */
    atomic_store(&backups->has_ended, false);
    progress_end(backups->progress);
    const int problem =
        backups->cancel_fd < 0 ? errno : pthread_create(&backups->thread, NULL, make_backup, backups);
    if (problem != 0) {
        progress_say(backups->progress, "warning", "cannot begin a backup: %s", strerror(problem));
        forget_order(backups);
        pause_after_failure(backups);
    }
}

static bool waits_for_log(const struct archive_backups *backups)
{
    return backups->is_extra && backups->is_made && backups->written_index < backups->made.applied_index;
}

static bool try_name_held(const struct archive_backups *backups)
{
    const bool is_named =
        backups->is_made && !waits_for_log(backups) && rename(backups->held_path, backups->path) == 0;
    if (is_named) {
        (void)!storage_sync_directory(backups->options->arguments[0], &(struct storage_error){{0}});
        progress_say(backups->progress, "backup", "made the %s backup %s, of entry %" PRIu64,
                     backups->is_extra ? "extra" : "regular", backups->path, backups->made.applied_index);
    } else {
        progress_say(backups->progress, "warning", "the extra backup %s is given up", backups->path);
    }
    return is_named;
}

/* Without the permission for a first backup, the log is of no use. */
static int end_backup(struct archive_backups *backups)
{
    struct archive_directory files;
    struct storage_error error = {{0}};
    (void)pthread_join(backups->thread, NULL);
    const bool is_made = backups->held_path != NULL ? try_name_held(backups) : backups->is_made;
    if (is_made) {
        extra_backups_note_backup(&backups->extras, backups->path, backups->made.applied_index);
    }
    forget_order(backups);
    backups->tried_count++;
    if (backups->exit_code == EXIT_CODE_DENIED && !backups->has_one) {
        return EXIT_CODE_DENIED;
    }
    if (is_made) {
        backups->has_one = true;
        backups->newest = backups->made;
        backups->served_count = backups->serves_count;
        backups->made_ms = backups->is_extra ? backups->made_ms : backups->begun_ms;
        backups->pause_ms = 0;
    } else {
        pause_after_failure(backups);
    }
    const enum storage_status status =
        archive_directory_list(&files, backups->options->arguments[0], stderr, &error);
    if (status != STORAGE_OK) {
        (void)fprintf(stderr, "kvcli: %s\n", error.text);
    } else if (files.backups_count > 0 &&
               archive_backups_know(backups, &files.backups[files.backups_count - 1])) {
        remove_old_files(backups, &files);
    }
    archive_directory_deinit(&files);
    return status == STORAGE_OK ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR;
}

/* A disk that spoils every file must not be filled with backups. */
void archive_backups_want(struct archive_backups *backups)
{
    if (archive_backups_suffice(backups)) {
        backups->retry_ms = max_u64(backups->retry_ms, deadline_clock_ms() + backups->wanted_pause_ms);
        backups->wanted_pause_ms = min_u64(max_u64(2 * backups->wanted_pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    }
    backups->wanted_count++;
}

void archive_backups_note_sound(struct archive_backups *backups)
{
    backups->wanted_pause_ms = 0;
}

bool archive_backups_suffice(const struct archive_backups *backups)
{
    return backups->has_one && backups->served_count == backups->wanted_count;
}

bool archive_backups_know(const struct archive_backups *backups, const struct archive_backup *backup)
{
    return backups->has_one && backup->summary.applied_index == backups->newest.applied_index &&
           backup->summary.log_time_ms == backups->newest.log_time_ms;
}

/* A clock that was set back makes one due, too. */
static bool is_time(const struct archive_backups *backups)
{
    const uint64_t given_ms = backups->options->archive.backup_every_ms,
                   now_ms = clock_read_ms(CLOCK_REALTIME);
    return now_ms < backups->made_ms ||
           now_ms >= backups->made_ms + (given_ms != 0 ? given_ms : archive_scale().day_ms);
}

/* No regular backup waits for an extra one, which either gives way or takes its place. */
static int watch_backup(struct archive_backups *backups)
{
    const bool gives_way = backups->is_extra &&
                           (!archive_backups_suffice(backups) || extra_backups_crowd_disk(&backups->extras));
    if (gives_way) {
        (void)eventfd_write(backups->cancel_fd, 1);
    } else if (backups->is_extra && is_time(backups)) {
        backups->is_extra = !extra_backups_try_unmark(&backups->extras, backups->begun_ms);
    }
    return atomic_load(&backups->has_ended) && (gives_way || !waits_for_log(backups)) ? end_backup(backups)
                                                                                      : EXIT_CODE_OK;
}

uint64_t archive_backups_awaited_index(const struct archive_backups *backups)
{
    return backups->path != NULL && atomic_load(&backups->has_ended) && waits_for_log(backups)
               ? backups->made.applied_index
               : backups->newest.applied_index;
}

int archive_backups_tick(struct archive_backups *backups, const struct endpoint *node,
                         const struct log_source *source)
{
    extra_backups_tick(&backups->extras);
    if (backups->path != NULL) {
        return watch_backup(backups);
    }
    if (deadline_clock_ms() >= backups->retry_ms) {
        const bool is_regular = !archive_backups_suffice(backups) || is_time(backups);
        if (is_regular || extra_backups_want_one(&backups->extras)) {
            begin_backup(backups, node, source, !is_regular);
        }
    }
    return EXIT_CODE_OK;
}

void archive_backups_init(struct archive_backups *backups, const struct options *options,
                          const struct archive_directory *files, struct progress *progress)
{
    memset(backups, 0, sizeof *backups);
    backups->options = options;
    backups->progress = progress;
    backups->has_one = files->backups_count > 0;
    if (backups->has_one) {
        backups->newest = files->backups[files->backups_count - 1].summary;
    }
    const struct archive_backup *regular = archive_directory_last_regular(files, NULL);
    backups->made_ms = regular == NULL ? 0 : regular->asked_ms;
    extra_backups_init(&backups->extras, options, archive_backups_keep_ms(options), files, progress);
}

void archive_backups_deinit(struct archive_backups *backups)
{
    if (backups->path != NULL) {
        (void)eventfd_write(backups->cancel_fd, 1);
        (void)pthread_join(backups->thread, NULL);
        forget_order(backups);
        if (backups->is_extra) {
            extra_backups_note_failure(&backups->extras, backups->begun_ms);
        }
    }
    extra_backups_deinit(&backups->extras);
}
