/* bucket_commands.c: kvcli upload, download and backups. The work is done in client/bucket. */
#include "backup_choice.h"
#include "bucket_download.h"
#include "bucket_upload.h"
#include "interrupt.h"
#include "minimum.h"
#include "move_tasks.h"
#include "number_parse.h"
#include "rclone.h"
#include "time_text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

enum { LOOK_MS = 20 };

static void require(struct move *move, struct bucket_work *work, enum storage_status status)
{
    progress_end(&work->progress);
    if (status != STORAGE_OK) {
        MOVE_FAIL(move, "%s", work->error.text);
    }
}

static enum storage_status check_bucket(struct move *move, struct bucket_work *work, const char *bucket)
{
    const enum storage_status status = rclone_check(work, bucket);
    if (status == STORAGE_INCOMPATIBLE) {
        move_end(move, EXIT_CODE_USAGE, "%s", work->error.text);
    }
    return status;
}

/* The lock lasts until kvcli ends. */
static void lock_directory(struct move *move)
{
    const int lock = open(move->argument, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        MOVE_FAIL(move, "another kvcli works in %s", move->argument);
    }
}

static void refuse_archive(struct move *move, struct bucket_work *work, const char *advice)
{
    struct archive_directory files;
    require(move, work, archive_directory_list(&files, move->argument, NULL, &work->error));
    if (files.logs_count > 0) {
        move_end(move, EXIT_CODE_USAGE, "%s is an archive. Use %s", move->argument, advice);
    }
    archive_directory_deinit(&files);
}

/* On a full disk the order stays as it was, and is noted the next time. */
static void write_ranks(struct move *move, struct bucket_work *work, const struct backup_ranks *ranks)
{
    const enum storage_status status = backup_ranks_write(&ranks->noted, move->argument, &work->error);
    require(move, work, status == STORAGE_FULL ? STORAGE_OK : status);
}

/* ---- upload -------------------------------------------------------------------------------------- */

/* Opens `kvd` to the first node of the cluster of any of these backups. False: none answers. */
static bool find_cluster(struct move *move, struct wire *kvd, const struct archive_backup *backups,
                         uint32_t count, struct running_cluster *running)
{
    static const char field[] = "\ncommit_index:";
    const struct endpoint_list *nodes = &move->options->nodes;
    for (size_t i = 0; i < nodes->count; i++) {
        (void)wire_open(kvd, move->options->access, &nodes->items[i]);
        const char *text = answer_text(wire_ask(kvd, "RAFT STATUS")), *index = strstr(text, field);
        for (uint32_t at = 0; index != NULL && at < count; at++) {
            const uint64_t *id = backups[at].summary.head.cluster_id;
            char line[48];
            (void)snprintf(line, sizeof line, "\ncluster_id:%016" PRIx64 "%016" PRIx64, id[0], id[1]);
            if (strstr(text, line) != NULL) {
                *running =
                    (struct running_cluster){{id[0], id[1]}, strtoull(index + strlen(field), NULL, 10)};
                return true;
            }
        }
    }
    return false;
}

/* Returns the path of a backup whose rank is in doubt, or NULL. Its rank is then not kept. */
static const char *note_backups(struct move *move, struct wire *kvd, struct bucket_work *work,
                                struct backup_ranks *ranks)
{
    const struct archive_directory *files = &ranks->files;
    struct running_cluster running;
    const char *doubtful = NULL;
    bool has_new = false;
    refuse_archive(move, work, "kvcli archive --bucket");
    lock_directory(move);
    require(move, work, backup_ranks_read(ranks, move->argument, stderr, &work->error));
    if (files->backups_count == 0) {
        MOVE_FAIL(move, "%s has no backup whose name ends with .kvd", move->argument);
    }
    for (uint32_t i = 0; i < files->backups_count; i++) {
        has_new |= backup_ranks_find(&ranks->noted, &files->backups[i]) == NULL;
    }
    if (has_new) {
        const bool runs = find_cluster(move, kvd, files->backups, files->backups_count, &running);
        const struct archive_backup *found = runs ? NULL : backup_ranks_find_doubtful(ranks);
        doubtful = found == NULL ? NULL : found->path;
        backup_ranks_note_upload(ranks, runs ? &running : NULL);
        if (doubtful == NULL) {
            write_ranks(move, work, ranks);
        }
    }
    if (archive_directory_find_rival(files) != NULL) {
        move_say(move, "warning",
                 "The backups are of several clusters, and nothing says which one is the newest. A download "
                 "will ask, until you upload a new backup");
    }
    return doubtful;
}

/* Any node passes it on. A failure is told too, so that the alert fires for a bucket that has never
 * worked. */
static void tell_cluster(struct move *move, struct wire *kvd, const struct archive_backup *newest,
                         bool is_there)
{
    if (!find_cluster(move, kvd, newest, 1, &(struct running_cluster){0}) ||
        answer_failed(wire_ask(kvd, "RAFT OFFSITE BACKUP %lu", is_there ? newest->asked_ms : 0))) {
        move_say(move, "warning", "Status and alerts will not know of this upload: %s",
                 answer_failed(&kvd->answer) ? kvd->answer.text : "the newest backup is of another cluster");
    }
}

static enum storage_status upload_all(struct move *move, struct bucket_upload *upload)
{
    struct bucket_work *work = upload->writer.work;
    struct interrupt interrupt;
    interrupt_begin(&interrupt);
    work->cancel_fd = interrupt.fd;
    enum storage_status status = bucket_upload_init(upload, move->argument);
    while (status == STORAGE_OK && (status = bucket_upload_round(upload)) == STORAGE_OK &&
           (upload->sender != NULL || upload->has_more)) {
        while (status == STORAGE_OK && !bucket_upload_is_due(upload)) {
            status = bucket_work_pause(work, LOOK_MS);
        }
    }
    if (status != STORAGE_OK && bucket_work_go_on(work) != STORAGE_OK) {
        bucket_upload_deinit(upload);
        move_end(move, EXIT_CODE_INTERRUPTED, "interrupted");
    }
    interrupt_end(&interrupt);
    work->cancel_fd = -1;
    return status != STORAGE_OK || upload->is_restorable
               ? status
               : BUCKET_FAIL(work, "the newest backup is not in the bucket");
}

void upload_backups(struct move *move, struct wire *kvd)
{
    struct bucket_work work = {.cancel_fd = -1, .progress = move->progress};
    struct backup_ranks ranks;
    struct bucket_upload upload = {.writer = {.work = &work, .bucket = move->options->arguments[1]},
                                   .backups = &ranks};
    const struct bucket_folder *folder = &upload.writer.folder;
    const char *kept = move_option(move, OPTION_LAST);
    char when[TIME_TEXT_BYTES];
    if (kept != NULL &&
        (!number_parse_uint64((const uint8_t *)kept, strlen(kept), &upload.retention.kept_count) ||
         upload.retention.kept_count == 0)) {
        move_end(move, EXIT_CODE_USAGE, "--last takes a number from 1");
    }
    enum storage_status status = check_bucket(move, &work, upload.writer.bucket);
    const char *doubtful = note_backups(move, kvd, &work, &ranks);
    status = status == STORAGE_OK ? upload_all(move, &upload) : status;
    if (status == STORAGE_OK && doubtful != NULL) {
        status =
            BUCKET_FAIL(&work,
                        "%s is uploaded, but a restore would take another backup, with a higher position and "
                        "earlier writes. If the cluster was put back, upload again, and name a node with -c",
                        doubtful);
    }
    tell_cluster(move, kvd, &ranks.files.backups[ranks.files.backups_count - 1], status == STORAGE_OK);
    require(move, &work, status);
    move_end(move, EXIT_CODE_OK, "Backups in %s: %u. The newest is of %s.", folder->path,
             folder->index.files.backups_count,
             time_text_seconds(archive_directory_newest(&folder->index.files)->asked_ms, when));
}

/* ---- backups ------------------------------------------------------------------------------------- */

static void note_newest(struct move *move, struct bucket_work *work, struct backup_ranks *ranks,
                        const char *path)
{
    struct archive_backup made = {0};
    const bool was_noted = ranks->noted.backups_count > 0;
    require(move, work, backup_file_peek(path, &made.summary, &work->error));
    const struct archive_backup *newest = backup_ranks_find(&ranks->files, &made);
    if (newest == NULL) {
        MOVE_FAIL(move, "%s is not among the backups in %s", path, move->argument);
    }
    backup_ranks_note_newest(ranks, newest);
    /* While all have one rank, their positions say all. */
    if (was_noted || archive_directory_newest(&ranks->noted)->rank != ranks->noted.backups[0].rank) {
        write_ranks(move, work, ranks);
    }
}

static void print_backup(struct move *move, const struct archive_backup *backup)
{
    const struct backup_summary *summary = &backup->summary;
    char when[TIME_TEXT_BYTES];
    if (move->options->output == OUTPUT_RAW) {
        (void)puts(backup->path);
    } else {
        move_say(move, "backup", "%s: made %s, cluster %016" PRIx64 "%016" PRIx64 ", entry %" PRIu64,
                 backup->path, time_text_seconds(summary->head.created_ms, when), summary->head.cluster_id[0],
                 summary->head.cluster_id[1], summary->applied_index);
    }
}

void list_backups(struct move *move)
{
    struct bucket_work work = {.cancel_fd = -1, .progress = move->progress};
    struct backup_ranks ranks;
    const struct archive_backup *chosen;
    const char *newest = move_option(move, OPTION_NEWEST);
    refuse_archive(move, &work, "kvcli verify");
    if (newest != NULL) {
        lock_directory(move);
    }
    require(move, &work, backup_ranks_read(&ranks, move->argument, stderr, &work.error));
    if (newest != NULL) {
        note_newest(move, &work, &ranks, newest);
    }
    for (uint32_t i = 0; i < ranks.files.backups_count; i++) {
        print_backup(move, &ranks.files.backups[i]);
    }
    if (newest == NULL && ranks.files.left_out != STORAGE_OK && move->options->output == OUTPUT_RAW) {
        (void)puts(ranks.files.left_out_path); /* it may be the newest */
    }
    const bool is_printed = fflush(stdout) == 0;
    if (newest == NULL) {
        require(move, &work, backup_choice_make_alone(&ranks.files, UINT64_MAX, &chosen, &work.error));
    }
    _exit(is_printed ? EXIT_CODE_OK : EXIT_CODE_SERVER_ERROR);
}

/* ---- download ------------------------------------------------------------------------------------ */

void download_moment(struct move *move)
{
    struct bucket_work work = {.cancel_fd = -1, .progress = move->progress};
    struct bucket_download download = {.work = &work,
                                       .bucket = move->argument,
                                       .directory = move->options->arguments[1],
                                       .until_ms = UINT64_MAX,
                                       .salvages = move_has(move, OPTION_SALVAGE)};
    char latest[TIME_TEXT_BYTES];
    if (move_has(move, OPTION_UNTIL) &&
        !time_text_read(move_option(move, OPTION_UNTIL), &download.until_ms)) {
        move_end(move, EXIT_CODE_USAGE, "--until needs a time such as 2026-12-28T17:42:38Z");
    }
    require(move, &work, check_bucket(move, &work, download.bucket));
    struct interrupt interrupt;
    interrupt_begin(&interrupt);
    work.cancel_fd = interrupt.fd;
    const enum storage_status status = bucket_download_run(&download);
    progress_end(&work.progress);
    if (status != STORAGE_OK && bucket_work_go_on(&work) != STORAGE_OK) {
        move_end(move, EXIT_CODE_INTERRUPTED, "interrupted");
    }
    if (status == STORAGE_CORRUPT || status == STORAGE_UNREADABLE) {
        MOVE_FAIL(move,
                  "%s. Try again, name an earlier time with --until, or take all that is left with --salvage",
                  work.error.text);
    }
    require(move, &work, status);
    if (download.salvages) {
        move_end(move, EXIT_CODE_OK,
                 "Downloaded what is left. The latest writes may be missing. Next: kvcli verify %s",
                 download.directory);
    }
    move_end(move, EXIT_CODE_OK, "Downloaded %s, with writes up to %s. Next: kvd restore %s --data DIRECTORY",
             SIZE_TEXT(download.bytes),
             time_text_seconds(min_u64(download.latest_ms, download.until_ms), latest), download.directory);
}
