/* archive_verify.c: see archive_verify.h. */
#include "archive_verify.h"

#include "archive_log.h"
#include "backup_choice.h"
#include "backup_ranks.h"
#include "deadline.h"
#include "minimum.h"
#include "progress.h"
#include "storage_error.h"
#include "time_text.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

enum { QUIET_MS = 1000 };

struct verifying {
    struct archive_directory files;
    struct progress progress;
    uint64_t begun_ms;
    uint32_t read_count;
    unsigned problems_count;
    uint64_t last_index, last_ms; /* that the files reach */
};

static void complain(struct verifying *run, const struct storage_error *error)
{
    progress_say(&run->progress, "problem", "%s", error->text);
    run->problems_count++;
}

static void show(void *context, uint64_t bytes, uint64_t bytes_total)
{
    struct verifying *run = context;
    if (deadline_clock_ms() - run->begun_ms >= QUIET_MS) {
        progress_show(&run->progress, deadline_clock_ms(), "verifying", "file %u of %u: %u%%",
                      run->read_count + 1,
                      (unsigned)max_u64(run->files.backups_count + run->files.logs_count, 1),
                      progress_percent(bytes, bytes_total));
    }
}

static void reach(struct verifying *run, uint64_t first, uint64_t last, uint64_t time_ms)
{
    struct storage_error error;
    if (first > run->last_index + 1 &&
        storage_fail(&error, STORAGE_CORRUPT, "the entries from %" PRIu64 " to %" PRIu64 " are missing",
                     run->last_index + 1, first - 1) != STORAGE_OK) {
        complain(run, &error);
    }
    run->last_ms = last >= run->last_index && time_ms != 0 ? time_ms : run->last_ms;
    run->last_index = max_u64(run->last_index, last);
}

/* A running archive may have removed an extra one since the listing. */
static void verify_backup(struct verifying *run, const struct archive_backup *backup)
{
    struct storage_error inner = {{0}}, error;
    enum storage_status status =
        backup_file_verify(backup->path, show, run, &(struct backup_summary){0}, &inner);
    if (status != STORAGE_OK && (!backup->is_extra || access(backup->path, F_OK) == 0) &&
        storage_fail(&error, status, "%s is not sound: %s", backup->path, inner.text) != STORAGE_OK) {
        complain(run, &error);
    }
}

static void verify_log(struct verifying *run, const struct archive_log_name *name)
{
    struct archive_log log = {0};
    struct storage_error error = {{0}};
    uint64_t time_ms = 0;
    show(run, 0, 1);
    if (archive_log_read_of(&log, name, run->files.backups[0].summary.head.cluster_id, &error) !=
        STORAGE_OK) {
        complain(run, &error);
    } else {
        for (struct archive_entry entry; archive_log_next(&log, &entry);) {
            time_ms = entry.time_ms != 0 ? entry.time_ms : time_ms;
        }
    }
    reach(run, name->first, name->last, time_ms);
    archive_log_deinit(&log);
}

static int verify_files(struct verifying *run, const char *directory, int cancel_fd)
{
    const struct archive_directory *files = &run->files;
    const struct backup_summary *oldest = &files->backups[0].summary,
                                *newest = &files->backups[files->backups_count - 1].summary;
    struct storage_error error = {{0}};
    char from[TIME_TEXT_BYTES], to[TIME_TEXT_BYTES];
    run->problems_count = files->left_out != STORAGE_OK;
    run->last_index = oldest->applied_index;
    if (archive_directory_check_cluster(files, &error) != STORAGE_OK) {
        complain(run, &error);
    }
    for (; run->read_count < files->backups_count + files->logs_count; run->read_count++) {
        const struct deadline at_once = deadline_in(0, cancel_fd);
        if (deadline_wait(&at_once, -1, 0) == DEADLINE_CANCELLED) {
            return EXIT_CODE_INTERRUPTED;
        }
        if (run->read_count < files->backups_count) {
            verify_backup(run, &files->backups[run->read_count]);
        } else {
            verify_log(run, &files->logs[run->read_count - files->backups_count]);
        }
    }
    reach(run, newest->applied_index + 1, newest->applied_index, backup_moment_ms(newest));
    progress_say(&run->progress, run->problems_count == 0 ? "sound" : "unsound",
                 "the archive %s is %s: backups %u, log files %u, from entry %" PRIu64
                 " (%s) to entry %" PRIu64 " (%s)",
                 directory, run->problems_count == 0 ? "sound" : "not whole", files->backups_count,
                 files->logs_count, oldest->applied_index, time_text_seconds(backup_moment_ms(oldest), from),
                 run->last_index,
                 time_text_seconds(run->last_ms != 0 ? run->last_ms : backup_moment_ms(newest), to));
    return run->problems_count == 0 ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR;
}

/* Of backups alone, it reads the one that a restore would take. */
static int verify_newest(struct verifying *run, const char *directory)
{
    struct backup_ranks ranks;
    struct storage_error error = {{0}};
    const struct archive_backup *newest = NULL;
    char when[TIME_TEXT_BYTES];
    enum storage_status status = backup_ranks_read(&ranks, directory, stderr, &error);
    status =
        status == STORAGE_OK ? backup_choice_make_alone(&ranks.files, UINT64_MAX, &newest, &error) : status;
    if (status != STORAGE_OK || newest == NULL) {
        progress_say(&run->progress, "unsound", "%s cannot be restored: %s", directory,
                     status == STORAGE_OK ? "it holds no backup" : error.text);
        run->problems_count++;
    } else {
        verify_backup(run, newest);
        progress_say(&run->progress, run->problems_count == 0 ? "sound" : "unsound",
                     "the newest backup is %s: %s, of entry %" PRIu64 " (%s)",
                     run->problems_count == 0 ? "sound" : "not sound", newest->path,
                     newest->summary.applied_index,
                     time_text_seconds(backup_moment_ms(&newest->summary), when));
    }
    backup_ranks_deinit(&ranks);
    return run->problems_count == 0 ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR;
}

bool archive_verify_is_meant(const struct options *options)
{
    struct stat information;
    return options->action == OPTIONS_VERIFY && !backup_path_is_standard(options->arguments[0]) &&
           stat(options->arguments[0], &information) == 0 && S_ISDIR(information.st_mode);
}

int archive_verify_run(const struct options *options, int cancel_fd)
{
    const char *directory = options->arguments[0];
    struct verifying run = {.begun_ms = deadline_clock_ms()};
    struct storage_error error = {{0}};
    int exit_code = EXIT_CODE_SERVER_ERROR;
    progress_begin(&run.progress, stdout, options->output == OUTPUT_JSON);
    if (backup_ranks_are_meant(directory)) {
        exit_code = verify_newest(&run, directory);
    } else if (archive_directory_list(&run.files, directory, stderr, &error) != STORAGE_OK) {
        (void)fprintf(stderr, "kvcli: %s\n", error.text);
    } else if (run.files.backups_count == 0) {
        progress_say(&run.progress, "unsound", "%s holds no backup of an archive, so nothing can be restored",
                     directory);
    } else {
        exit_code = verify_files(&run, directory, cancel_fd);
    }
    progress_end(&run.progress);
    archive_directory_tell_of_earlier(&run.files, stderr);
    archive_directory_deinit(&run.files);
    return exit_code;
}
