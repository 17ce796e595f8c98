/* archive_command.c: follows the log of a cluster, and writes it to the files of an archive.
 *
 * Entries gather in memory, and become a file after --interval. The files are all the state that there is: a
 * new start goes on after the last one. If no node has the next entry any more, the log goes on from now, and
 * a new backup makes that part restorable. If the cluster was restored, the files are set aside, and the
 * archive begins anew.
 */
#include "archive_command.h"

#include "allocate.h"
#include "archive_backups.h"
#include "archive_bucket.h"
#include "archive_check.h"
#include "archive_find.h"
#include "archive_history.h"
#include "deletions.h"
#include "log_source.h"
#include "minimum.h"
#include "node_access.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { INTERVAL_MS = 10000, POLL_MS = 250, RETRY_MS = 250, FILE_BYTES = 64 << 20, STOP_SECONDS = 5 };
enum { EARLIER_ENTRIES = 16 }; /* with which a log begins, so that there is something to compare */

struct archive {
    const struct options *options;
    const char *directory;
    char *replaced_path;
    struct replaced_clusters replaced; /* as that file has them */
    int lock;                          /* the directory, opened */
    struct progress progress;
    struct log_source source;
    struct archive_backups backups;
    struct archive_check check;
    struct archive_bucket bucket;
    struct archive_extent extent;
    struct archive_log log; /* what is in no file yet */
    uint64_t next;          /* the entry that it needs; 0: whichever comes next */
    const char *doubt;      /* why the cluster's log may not go on from the files; NULL: it does */
    struct entry_times times;
    struct archive_history history;
    struct archive_history again; /* the same entries, as the present connection gives them */
    uint64_t asked_again;         /* the next one of these; 0: none is missing */
    uint64_t connections_count;   /* of the source, when the present one began */
    uint64_t seen_tries_count;    /* of backups, when the bucket was last told whether one had room */
    /* Monotonic times. */
    uint64_t log_due_ms, written_ms;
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
    const struct backup_summary *backup = &archive->backups.newest;
    memcpy(archive->source.cluster_id, backup->head.cluster_id, sizeof archive->source.cluster_id);
    archive->source.origin = backup->origin;
    archive->next = archive->backups.has_one ? backup->applied_index + 1 : 0;
    archive->times = (struct entry_times){0};
    archive->history = archive_history_load(files, &archive->times);
    archive->extent.written_index = archive_directory_last_entry(files);
    if (files->logs_count == 0) {
        return STORAGE_OK;
    }
    struct archive_log log = {0};
    const enum storage_status status = archive_log_read(&log, &files->logs[files->logs_count - 1], error);
    archive->next = archive->extent.written_index + 1;
    if (status == STORAGE_OK) {
        memcpy(archive->source.cluster_id, log.cluster_id, sizeof log.cluster_id);
    } else if (status == STORAGE_CORRUPT) {
        progress_say(&archive->progress, "warning", "%s", error->text);
    }
    archive_log_deinit(&log);
    return status == STORAGE_CORRUPT ? STORAGE_OK : status;
}

static enum storage_status read_directory(struct archive *archive, struct storage_error *error)
{
    struct archive_directory files;
    enum storage_status status = archive_directory_list(&files, archive->directory, stderr, error);
    if (status == STORAGE_OK) {
        status = archive_directory_check_cluster(&files, error);
    }
    if (status == STORAGE_OK) {
        archive_backups_init(&archive->backups, archive->options, &files, &archive->progress);
        status = find_end(archive, &files, error);
    }
    archive_directory_tell_of_earlier(&files, stderr);
    archive_directory_deinit(&files);
    return status;
}

static uint64_t interval_ms(const struct archive *archive)
{
    return archive->options->interval_given ? archive->options->interval_ms : INTERVAL_MS;
}

static int start_uploads(struct archive *archive)
{
    if (archive->next == 0) { /* an empty directory takes any cluster, so it must not keep its folder */
        char *mark = allocate_format("%s/" ARCHIVE_BUCKET_MARK, archive->directory);
        (void)unlink(mark);
        free(mark);
    }
    const int exit_code = archive_bucket_start(&archive->bucket, archive->options, interval_ms(archive));
    return exit_code == EXIT_CODE_OK ? exit_code : fail(archive, exit_code, archive->bucket.work.error.text);
}

static int begin(struct archive *archive)
{
    struct storage_error error = {{0}};
    if (lock_directory(archive, &error) != STORAGE_OK || read_directory(archive, &error) != STORAGE_OK ||
        storage_read_text(archive->replaced_path, archive->replaced.ids, sizeof archive->replaced.ids,
                          &error) != STORAGE_OK) {
        return fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
    }
    (void)replaced_clusters_learn(&archive->options->access->clusters->replaced, archive->replaced.ids, "");
    archive_members_init(&archive->source.members, archive->options, &archive->progress);
    return start_uploads(archive);
}

/* ---- following ----------------------------------------------------------------------------------- */

static struct archive_reach reach_of_files(const struct archive *archive)
{
    const bool is_restorable =
        archive_backups_suffice(&archive->backups) && archive->check.verdict == ARCHIVE_SOUND;
    return (struct archive_reach){archive->extent.written_index, is_restorable ? archive->complete_ms : 0,
                                  archive->source.node_offset_ms};
}

static int write_log(struct archive *archive)
{
    struct storage_error error = {{0}};
    enum storage_status status = STORAGE_OK;
    if (archive->log.first != 0) {
        memcpy(archive->log.cluster_id, archive->source.cluster_id, sizeof archive->log.cluster_id);
        status = archive_log_write(&archive->log, archive->directory, &error);
        if (status == STORAGE_FULL && archive->bucket.is_running) {
            progress_say(&archive->progress, "warning",
                         "the disk is full: the archive waits for the bucket to take its files");
            status = archive_bucket_write_log(&archive->bucket, &archive->log, reach_of_files(archive),
                                              archive->source.cancel_fd, &error);
        }
        archive->extent.written_index = archive->log.last;
        archive->written_ms = deadline_clock_ms();
    }
    archive_log_clear(&archive->log);
    archive->complete_ms = status == STORAGE_OK ? archive->caught_up_ms : 0;
    return status == STORAGE_OK ? EXIT_CODE_OK : fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
}

/* The files should reach the newest backup: else a new start cannot compare them with the cluster's log. */
static int maybe_write_log(struct archive *archive)
{
    const uint64_t backup_index = archive_backups_awaited_index(&archive->backups);
    const bool is_due = archive->log.first == 0 ||
                        (archive->log.first <= backup_index && archive->log.last >= backup_index) ||
                        archive->log.size >= FILE_BYTES || deadline_clock_ms() >= archive->log_due_ms;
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

/* The cluster has another past than the files. */
static int begin_anew(struct archive *archive)
{
    struct storage_error error = {{0}};
    const int exit_code = write_log(archive);
    archive_bucket_stop(&archive->bucket);
    archive_check_deinit(&archive->check);
    archive_backups_deinit(&archive->backups);
    archive->doubt = NULL;
    archive->asked_again = archive->caught_up_ms = archive->complete_ms = 0;
    progress_say(&archive->progress, "restored",
                 "the cluster was restored or put back: the archive begins anew");
    if (exit_code == EXIT_CODE_OK &&
        (archive_directory_set_aside(archive->directory, (uint64_t)time(NULL) * 1000, &error) != STORAGE_OK ||
         read_directory(archive, &error) != STORAGE_OK)) {
        return fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
    }
    return exit_code == EXIT_CODE_OK ? start_uploads(archive) : exit_code;
}

/* Why a new connection could not show that the cluster's log goes on from the archive's. NULL: it could. */
static const char *find_doubt(const struct archive *archive)
{
    return archive->backups.newest.applied_index > archive->history.last
               ? "its log has not reached its newest backup"
           : archive->history.first == 0 ? "its log has no write to compare"
                                         : NULL;
}

/* After a gap there is nothing to compare. */
static void note_connection(struct archive *archive, const struct log_part *part)
{
    archive->connections_count = archive->source.connections_count;
    archive->asked_again =
        archive->doubt != NULL || archive->next < part->first_index ? 0 : archive->history.first;
    if (archive->next != 0 && archive->doubt == NULL) {
        archive->doubt = find_doubt(archive);
    }
}

static int compare_part(struct archive *archive, const struct log_part *part)
{
    if (archive->asked_again < part->first_index) {
        archive->asked_again = 0;
        archive->doubt = "no node has its last write any more";
        return EXIT_CODE_OK;
    }
    for (size_t i = 0; i < part->count && archive->asked_again <= archive->history.last;
         i++, archive->asked_again++) {
        const struct archive_entry entry = log_part_entry(part, i);
        archive_history_add(&archive->again, &entry);
    }
    if (archive->asked_again <= archive->history.last) {
        return EXIT_CODE_OK;
    }
    archive->asked_again = 0;
    return archive->again.first == archive->history.first && archive->again.hash == archive->history.hash
               ? EXIT_CODE_OK
               : begin_anew(archive);
}

/* Somebody may look for a flush at once. */
static void add_entry(struct archive *archive, struct archive_entry *entry)
{
    entry->time_ms = entry_times_find(&archive->times, entry);
    entry_times_note(&archive->times, entry);
    if (archive->log.first == 0) {
        archive->log_due_ms = deadline_clock_ms() + interval_ms(archive);
    }
    if (entry->time_ms != 0 &&
        deletions_find(&(struct deletion_query){.database = -1}, entry->bytes, entry->size).command != NULL) {
        archive->log_due_ms = min_u64(archive->log_due_ms, archive->written_ms + ARCHIVE_FLUSH_MS);
    }
    const size_t size_before = archive->log.size;
    archive_log_add(&archive->log, entry);
    extra_backups_note_entry(&archive->backups.extras, entry->index, archive->log.size - size_before);
    archive_history_add(&archive->history, entry);
}

/* After a gap, or in doubt. It leaves out at least one entry if there is any, so that no restore joins the
 * two parts. */
static int begin_log(struct archive *archive, const struct log_part *part)
{
    const uint64_t known = archive->source.known_index, applied = part->applied_index;
    const uint64_t lowest = archive->next == 0 ? 1 : min_u64(known + 2, applied + 1);
    const uint64_t first =
        max_u64(max_u64(lowest, part->first_index), applied - min_u64(applied, EARLIER_ENTRIES));
    const bool is_there = archive->next >= part->first_index;
    if (archive->next != 0 && first > archive->next) {
        progress_say(&archive->progress, "gap",
                     "%s entry %" PRIu64 " %s%s: the log goes on from entry %" PRIu64
                     ", and no moment between them can be restored",
                     is_there ? "it cannot tell whether" : "no node has", archive->next,
                     is_there ? "follows its files, because " : "any more", is_there ? archive->doubt : "",
                     first);
    }
    const int exit_code = write_log(archive);
    archive->next = first;
    archive->doubt = NULL;
    archive->history = (struct archive_history){0};
    archive->times = (struct entry_times){0};
    archive_backups_want(&archive->backups);
    return exit_code;
}

static int add_part(struct archive *archive, const struct log_part *part)
{
    const int exit_code =
        archive->next < part->first_index || archive->doubt != NULL ? begin_log(archive, part) : EXIT_CODE_OK;
    show_node(archive);
    for (size_t i = 0; i < part->count && part->from + i == archive->next; i++, archive->next++) {
        struct archive_entry entry = log_part_entry(part, i);
        add_entry(archive, &entry);
    }
    if (archive->next > part->applied_index) {
        archive->caught_up_ms = part->asked_ms;
    }
    if (archive->progress.draws && archive->backups.path == NULL) {
        progress_show(&archive->progress, deadline_clock_ms(), "following",
                      "at entry %" PRIu64 " of %" PRIu64, archive->next - 1, part->applied_index);
    }
    return exit_code;
}

static uint64_t asked_next(const struct archive *archive)
{
    return archive->asked_again != 0 ? archive->asked_again : archive->next;
}

/* *has_more: the next part can be asked for at once. */
static int take_part(struct archive *archive, const struct log_part *part, bool *has_more)
{
    const bool was_asked_again = archive->asked_again != 0;
    memcpy(archive->extent.cluster_id, archive->source.cluster_id, sizeof archive->extent.cluster_id);
    archive->extent.cluster_index = part->applied_index;
    if (archive->connections_count != archive->source.connections_count) {
        note_connection(archive, part);
    }
    *has_more = archive->asked_again != 0 && part->from != archive->asked_again;
    if (*has_more) {
        return EXIT_CODE_OK;
    }
    const int exit_code = archive->asked_again != 0 ? compare_part(archive, part) : add_part(archive, part);
    *has_more =
        (was_asked_again && archive->asked_again == 0) ||
        ((part->count > 0 || part->from != asked_next(archive)) && archive->next <= part->applied_index);
    if (was_asked_again) { /* asking again for what has just come would lead to other nodes for ever */
        archive->source.looks_again = false;
    }
    return exit_code;
}

static int maybe_keep_replaced(struct archive *archive)
{
    const struct replaced_clusters replaced = known_clusters_get(archive->options->access->clusters);
    struct storage_error error;
    if (strcmp(replaced.ids, archive->replaced.ids) == 0) {
        return EXIT_CODE_OK;
    }
    archive->replaced = replaced;
    return storage_replace_text(archive->replaced_path, replaced.ids, &error) == STORAGE_OK
               ? EXIT_CODE_OK
               : fail(archive, EXIT_CODE_SERVER_ERROR, error.text);
}

static void follow_bucket(struct archive *archive)
{
    const struct archive_reach copied = archive_bucket_exchange(&archive->bucket, reach_of_files(archive));
    archive->backups.copied_index = copied.index;
    if (archive->seen_tries_count != archive->backups.tried_count) {
        archive->seen_tries_count = archive->backups.tried_count;
        archive_bucket_want_room(&archive->bucket, archive->backups.wish.is_disk_full);
    }
    if (!log_source_tell_offsite(&archive->source, copied.complete_ms)) {
        progress_say(&archive->progress, "warning", "status and alerts will not know of the bucket: %s",
                     archive->source.problem);
    }
}

/* Returns an exit code. While no node serves, that is 0. */
static int fetch(struct archive *archive, bool *has_more)
{
    struct log_part part;
    *has_more = false;
    archive->source.known_index =
        max_u64(archive->next - (archive->next != 0), archive->backups.newest.applied_index);
    archive->source.must_stay = find_doubt(archive) != NULL;
    int exit_code =
        log_source_fetch(&archive->source, asked_next(archive), reach_of_files(archive).complete_ms, &part);
    if (exit_code == EXIT_CODE_OK) {
        exit_code = take_part(archive, &part, has_more);
    } else if (exit_code == EXIT_CODE_NOT_EXECUTED) {
        if (!archive->is_waiting) {
            progress_say(&archive->progress, "waiting", "waiting for a node: %s", archive->source.problem);
        }
        archive->is_waiting = true;
        exit_code = EXIT_CODE_OK;
    } else if (exit_code == EXIT_CODE_SERVER_ERROR && archive->source.meets_restored) {
        exit_code = begin_anew(archive);
    } else if (exit_code != EXIT_CODE_INTERRUPTED) {
        (void)fail(archive, exit_code, archive->source.problem);
    }
    answer_deinit(&part.answer);
    exit_code = exit_code == EXIT_CODE_OK ? maybe_keep_replaced(archive) : exit_code;
    return exit_code == EXIT_CODE_OK ? maybe_write_log(archive) : exit_code;
}

static int wait_for(uint64_t ms, int cancel_fd)
{
    const struct deadline pause = deadline_in(ms, cancel_fd);
    return deadline_wait(&pause, -1, 0) == DEADLINE_CANCELLED ? EXIT_CODE_INTERRUPTED : EXIT_CODE_OK;
}

static int step(struct archive *archive, int cancel_fd)
{
    bool has_more;
    int exit_code = fetch(archive, &has_more);
    if (exit_code == EXIT_CODE_OK && !archive->is_waiting && archive->asked_again == 0 &&
        archive->next != 0) {
        archive->backups.written_index = archive->extent.written_index;
        exit_code = archive_backups_tick(&archive->backups, &archive->node, &archive->source);
        archive_check_tick(&archive->check, &archive->backups, &archive->extent);
    }
    if (exit_code == EXIT_CODE_OK && archive->bucket.is_running) {
        follow_bucket(archive);
    }
    const uint64_t pause_ms = has_more ? 0 : archive->is_waiting ? RETRY_MS : POLL_MS;
    return exit_code == EXIT_CODE_OK ? wait_for(min_u64(pause_ms, interval_ms(archive)), cancel_fd)
                                     : exit_code;
}

/* ---- the end ------------------------------------------------------------------------------------- */

/* It fetches what was acknowledged before it was told to stop, and checks its files once more. */
static int stop(struct archive *archive)
{
    const uint64_t stopped_ms = deadline_clock_ms();
    const int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    int exit_code =
        timer >= 0 &&
                timerfd_settime(timer, 0, &(struct itimerspec){.it_value.tv_sec = STOP_SECONDS}, NULL) == 0
            ? EXIT_CODE_OK
            : EXIT_CODE_INTERRUPTED;
    log_source_hurry(&archive->source, timer);
    while (exit_code == EXIT_CODE_OK &&
           (archive->caught_up_ms < stopped_ms || archive->check.sound_ms < stopped_ms)) {
        archive->check.due_ms = 0;
        exit_code = step(archive, timer);
    }
    exit_code = write_log(archive);
    storage_close_file(timer);
    if (exit_code != EXIT_CODE_OK) {
        return exit_code;
    }
    const bool is_uploaded =
        !archive->bucket.is_running || archive_bucket_try_finish(&archive->bucket, reach_of_files(archive));
    archive_bucket_stop(&archive->bucket);
    progress_say(&archive->progress, "stopped", "stopped before entry %" PRIu64, archive->next);
    if (archive->caught_up_ms < stopped_ms) {
        return fail(archive, EXIT_CODE_SERVER_ERROR,
                    "it could not fetch the last writes. They are missing until it runs again");
    }
    if (!is_uploaded) {
        return fail(archive, EXIT_CODE_SERVER_ERROR,
                    "the bucket lacks the last writes until the archive runs again");
    }
    return archive_backups_suffice(&archive->backups) && archive->check.verdict != ARCHIVE_UNSOUND
               ? EXIT_CODE_OK
               : fail(archive, EXIT_CODE_SERVER_ERROR,
                      "its last writes cannot be restored: it needs a new backup, and has not finished one");
}

int archive_command_run(const struct options *options, int cancel_fd)
{
    if (options->archive.finds) {
        return archive_find_run(options, cancel_fd);
    }
    struct archive archive = {.options = options, .directory = options->arguments[0], .lock = -1};
    archive.replaced_path = allocate_format("%s/replaced-clusters", archive.directory);
    progress_begin(&archive.progress, stdout, options->output == OUTPUT_JSON);
    log_source_init(&archive.source, options, cancel_fd);
    int exit_code = begin(&archive);
    while (exit_code == EXIT_CODE_OK) {
        exit_code = step(&archive, cancel_fd);
    }
    if (exit_code == EXIT_CODE_INTERRUPTED) {
        exit_code = stop(&archive);
    } else {
        (void)write_log(&archive);
    }
    archive_bucket_stop(&archive.bucket);
    archive_log_deinit(&archive.log);
    archive_check_deinit(&archive.check);
    archive_backups_deinit(&archive.backups);
    log_source_deinit(&archive.source);
    storage_close_file(archive.lock);
    free(archive.replaced_path);
    return exit_code;
}
