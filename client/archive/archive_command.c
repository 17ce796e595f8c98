/* archive_command.c: follows the log of a cluster, and writes it to the files of an archive.
 *
 * Entries gather in memory, and become a file after --interval. The files are all the state that there is: a
 * new start goes on after the last one. If no node has the next entry any more, the log goes on from now, and
 * a new backup makes that part restorable.
 */
#include "archive_command.h"

#include "archive_backups.h"
#include "archive_find.h"
#include "log_source.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>

enum { INTERVAL_MS = 10000, POLL_MS = 250, RETRY_MS = 250, FILE_BYTES = 64 << 20 };

struct archive {
    const struct options *options;
    const char *directory;
    int lock; /* the directory, opened */
    struct progress progress;
    struct log_source source;
    struct archive_backups backups;
    struct archive_log log; /* what is in no file yet */
    uint64_t next;          /* the entry to ask for; 0: whichever comes next */
    uint64_t log_first;     /* from here to `next` there is no gap */
    /* Monotonic times. */
    uint64_t log_begun_ms;
    uint64_t caught_up_ms; /* files and memory have all writes until then */
    uint64_t complete_ms;  /* the files alone have */
    struct endpoint node;  /* that is followed; port 0: none */
    bool is_waiting;       /* for a node, and has said so */
};

static int fail(struct archive *archive, int exit_code, const char *reason)
{
    if (archive->progress.json) {
        progress_say(&archive->progress, "error", "%s", reason);
    } else {
        progress_end(&archive->progress);
        (void)fprintf(stderr, "kvcli: archive: %s\n", reason);
    }
    return exit_code;
}

/* ---- the start ----------------------------------------------------------------------------------- */

static enum storage_status lock_directory(struct archive *archive, struct storage_error *error)
{
    const enum storage_status status = storage_create_directory(archive->directory, error);
    if (status != STORAGE_OK) {
        return status;
    }
    archive->lock = open(archive->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (archive->lock < 0) {
        return storage_fail_errno(error, archive->directory, "open the directory");
    }
    /* Some network filesystems have no such locks. */
    if (flock(archive->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return storage_fail(error, STORAGE_LOCKED, "another kvcli writes to %s", archive->directory);
    }
    return archive_directory_clean(archive->directory, error);
}

static enum storage_status find_end(struct archive *archive, const struct archive_directory *files,
                                    struct storage_error *error)
{
    if (archive->backups.has_one) {
        memcpy(archive->source.cluster_id, archive->backups.newest.head.cluster_id,
               sizeof archive->source.cluster_id);
        archive->log_first = archive->next = archive->backups.newest.applied_index + 1;
    }
    if (files->logs_count == 0) {
        return STORAGE_OK;
    }
    const struct archive_log_name *first = &files->logs[files->logs_count - 1];
    struct archive_log log = {0};
    const enum storage_status status = archive_log_read(&log, first, error);
    archive->log_first = archive->next = first->last + 1;
    if (status == STORAGE_OK) {
        memcpy(archive->source.cluster_id, log.cluster_id, sizeof log.cluster_id);
        while (first > files->logs && first[-1].last + 1 >= first->first) {
            first--;
        }
        archive->log_first = first->first;
    } else if (status == STORAGE_CORRUPT) {
        progress_say(&archive->progress, "warning", "%s", error->text);
    }
    archive_log_deinit(&log);
    return status == STORAGE_CORRUPT ? STORAGE_OK : status;
}

static int begin(struct archive *archive)
{
    struct archive_directory files = {0};
    struct storage_error error = {{0}};
    enum storage_status status = lock_directory(archive, &error);
    if (status == STORAGE_OK) {
        status = archive_directory_list(&files, archive->directory, stderr, &error);
    }
    if (status == STORAGE_OK) {
        archive_backups_init(&archive->backups, archive->options, &files, &archive->progress);
        status = find_end(archive, &files, &error);
    }
    archive_directory_deinit(&files);
    return status == STORAGE_OK ? EXIT_CODE_OK : fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
}

/* ---- following ----------------------------------------------------------------------------------- */

static int write_log(struct archive *archive)
{
    struct storage_error error = {{0}};
    enum storage_status status = STORAGE_OK;
    if (archive->log.first != 0) {
        memcpy(archive->log.cluster_id, archive->source.cluster_id, sizeof archive->log.cluster_id);
        status = archive_log_write(&archive->log, archive->directory, &error);
    }
    archive_log_clear(&archive->log);
    archive->complete_ms = archive->caught_up_ms;
    return status == STORAGE_OK ? EXIT_CODE_OK : fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
}

static uint64_t interval_ms(const struct archive *archive)
{
    return archive->options->interval_given ? archive->options->interval_ms : INTERVAL_MS;
}

static int maybe_write_log(struct archive *archive)
{
    const bool is_due = archive->log.first == 0 || archive->log.size >= FILE_BYTES ||
                        deadline_clock_ms() - archive->log_begun_ms >= interval_ms(archive);
    return is_due ? write_log(archive) : EXIT_CODE_OK;
}

static void show_node(struct archive *archive)
{
    char name[ENDPOINT_TEXT_BYTES_MAX];
    const struct endpoint *node = &archive->source.connection.peer;
    if (archive->is_waiting || !endpoint_equal(&archive->node, node)) {
        progress_say(&archive->progress, "following", "following the log of %s from entry %" PRIu64,
                     endpoint_format(node, name), archive->next);
    }
    archive->node = *node;
    archive->is_waiting = false;
}

static int take_part(struct archive *archive, const struct log_part *part)
{
    int exit_code = EXIT_CODE_OK;
    if (archive->next < part->first_index) {
        if (archive->next != 0) {
            progress_say(&archive->progress, "gap",
                         "no node has entry %" PRIu64 " any more: the log goes on from entry %" PRIu64
                         ", and no moment between them can be restored",
                         archive->next, part->applied_index + 1);
        }
        exit_code = write_log(archive);
        archive->log_first = archive->next = part->applied_index + 1;
    }
    show_node(archive);
    if (archive->log.first == 0) {
        archive->log_begun_ms = deadline_clock_ms();
    }
    for (size_t i = 0; i < part->count && part->from + i == archive->next; i++, archive->next++) {
        const struct archive_entry entry = log_part_entry(part, i);
        archive_log_add(&archive->log, &entry);
    }
    if (archive->next > part->applied_index) {
        archive->caught_up_ms = part->asked_ms;
    }
    if (archive->progress.draws && archive->backups.path == NULL) {
        progress_show(&archive->progress, deadline_clock_ms(), "following",
                      "at entry %" PRIu64 " of %" PRIu64, archive->next - 1, part->applied_index);
    }
    return exit_code != EXIT_CODE_OK
               ? exit_code
               : archive_backups_tick(&archive->backups, &archive->node, archive->log_first);
}

static int step(struct archive *archive, int cancel_fd)
{
    struct log_part part;
    const bool is_restorable = archive_backups_reach(&archive->backups, archive->log_first);
    uint64_t pause_ms = RETRY_MS;
    int exit_code =
        log_source_fetch(&archive->source, archive->next, is_restorable ? archive->complete_ms : 0, &part);
    if (exit_code == EXIT_CODE_OK) {
        exit_code = take_part(archive, &part);
        pause_ms = part.count > 0 && archive->next <= part.applied_index ? 0 : POLL_MS;
    } else if (exit_code == EXIT_CODE_NOT_EXECUTED) {
        if (!archive->is_waiting) {
            progress_say(&archive->progress, "waiting", "waiting for a node: %s", archive->source.problem);
        }
        archive->is_waiting = true;
        exit_code = EXIT_CODE_OK;
    } else if (exit_code != EXIT_CODE_INTERRUPTED) {
        (void)fail(archive, exit_code, archive->source.problem);
    }
    answer_deinit(&part.answer);
    exit_code = exit_code == EXIT_CODE_OK ? maybe_write_log(archive) : exit_code;
    const struct deadline pause = deadline_in(min_u64(pause_ms, interval_ms(archive)), cancel_fd);
    return exit_code == EXIT_CODE_OK && deadline_wait(&pause, -1, 0) == DEADLINE_CANCELLED
               ? EXIT_CODE_INTERRUPTED
               : exit_code;
}

int archive_command_run(const struct options *options, int cancel_fd)
{
    if (options->archive.finds) {
        return archive_find_run(options, cancel_fd);
    }
    struct archive archive = {.options = options, .directory = options->arguments[0], .lock = -1};
    progress_begin(&archive.progress, stdout, options->output == OUTPUT_JSON);
    log_source_init(&archive.source, options, cancel_fd);
    int exit_code = begin(&archive);
    while (exit_code == EXIT_CODE_OK) {
        exit_code = step(&archive, cancel_fd);
    }
    const int written = write_log(&archive);
    if (exit_code == EXIT_CODE_INTERRUPTED && written == EXIT_CODE_OK) {
        progress_say(&archive.progress, "stopped", "stopped before entry %" PRIu64, archive.next);
    }
    archive_log_deinit(&archive.log);
    archive_backups_deinit(&archive.backups);
    log_source_deinit(&archive.source);
    storage_close_file(archive.lock);
    return exit_code == EXIT_CODE_INTERRUPTED ? written : exit_code;
}
