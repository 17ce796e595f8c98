/* bucket_commands.c: kvcli upload and kvcli download. The work is done in client/bucket. */
#include "bucket_download.h"
#include "bucket_upload.h"
#include "move_tasks.h"
#include "number_parse.h"
#include "rclone.h"
#include "time_text.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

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

/* Returns the head of its newest backup. The lock lasts until kvcli ends. */
static struct backup_head open_backups(struct move *move, struct bucket_work *work)
{
    struct archive_directory files;
    const int lock = open(move->argument, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    require(move, work, archive_directory_list(&files, move->argument, NULL, &work->error));
    if (files.logs_count > 0) {
        move_end(move, EXIT_CODE_USAGE, "%s is an archive. Use kvcli archive --bucket", move->argument);
    }
    if (flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        MOVE_FAIL(move, "another kvcli works in %s", move->argument);
    }
    archive_directory_deinit(&files);
    require(move, work, archive_directory_list_backups(&files, move->argument, stderr, &work->error));
    if (files.backups_count == 0) {
        MOVE_FAIL(move, "%s has no backup whose name ends with .kvd", move->argument);
    }
    const struct backup_head head = files.backups[files.backups_count - 1].summary.head;
    archive_directory_deinit(&files);
    return head;
}

/* Any node passes it on. A failure is told too, so that the alert fires for a bucket that has never
 * worked. */
static void tell_cluster(struct move *move, struct wire *kvd, const struct backup_head *head, bool is_there)
{
    const struct endpoint_list *nodes = &move->options->nodes;
    char id[48];
    (void)snprintf(id, sizeof id, "\ncluster_id:%016" PRIx64 "%016" PRIx64, head->cluster_id[0],
                   head->cluster_id[1]);
    for (size_t i = 0; i < nodes->count; i++) {
        (void)wire_open(kvd, move->options->access, &nodes->items[i]);
        if (strstr(answer_text(wire_ask(kvd, "RAFT STATUS")), id) != NULL &&
            !answer_failed(wire_ask(kvd, "RAFT OFFSITE BACKUP %lu", is_there ? head->created_ms : 0))) {
            return;
        }
    }
    move_say(move, "warning", "Status and alerts will not know of this upload: %s",
             answer_failed(&kvd->answer) ? kvd->answer.text : "the newest backup is of another cluster");
}

void upload_backups(struct move *move, struct wire *kvd)
{
    struct bucket_work work = {.cancel_fd = -1, .progress = move->progress};
    struct bucket_upload upload = {.work = &work, .bucket = move->options->arguments[1]};
    const char *kept = move_option(move, OPTION_LAST);
    char when[TIME_TEXT_BYTES];
    if (kept != NULL && (!number_parse_uint64((const uint8_t *)kept, strlen(kept), &upload.kept_count) ||
                         upload.kept_count == 0)) {
        move_end(move, EXIT_CODE_USAGE, "--last takes a number from 1");
    }
    enum storage_status status = check_bucket(move, &work, upload.bucket);
    const struct backup_head newest = open_backups(move, &work);
    status = status == STORAGE_OK ? bucket_upload_init(&upload, move->argument) : status;
    while (status == STORAGE_OK && (status = bucket_upload_round(&upload)) == STORAGE_OK &&
           upload.sender != NULL) {
        while (!bucket_upload_is_due(&upload)) {
            move_sleep(LOOK_MS);
        }
    }
    if (status == STORAGE_OK && !upload.is_restorable) {
        status = BUCKET_FAIL(&work, "the newest backup is not in the bucket");
    }
    tell_cluster(move, kvd, &newest, status == STORAGE_OK);
    require(move, &work, status);
    move_end(move, EXIT_CODE_OK, "Backups in %s: %u. The newest is of %s.", upload.folder,
             upload.index.files.backups_count, time_text_seconds(upload.index.until_ms, when));
}

void download_moment(struct move *move)
{
    struct bucket_work work = {.cancel_fd = -1, .progress = move->progress};
    struct bucket_download download = {.work = &work,
                                       .bucket = move->argument,
                                       .directory = move->options->arguments[1],
                                       .until_ms = UINT64_MAX,
                                       .salvages = move_has(move, OPTION_SALVAGE)};
    char latest[TIME_TEXT_BYTES], until[TIME_TEXT_BYTES];
    if (move_has(move, OPTION_UNTIL) &&
        !time_text_read(move_option(move, OPTION_UNTIL), &download.until_ms)) {
        move_end(move, EXIT_CODE_USAGE, "--until needs a time such as 2026-12-28T17:42:38Z");
    }
    require(move, &work, check_bucket(move, &work, download.bucket));
    const enum storage_status status = bucket_download_run(&download);
    progress_end(&work.progress);
    if (status == STORAGE_CORRUPT) {
        MOVE_FAIL(move, "%s. Name an earlier time with --until, or take all that is left with --salvage",
                  work.error.text);
    }
    require(move, &work, status);
    if (download.salvages) {
        move_end(move, EXIT_CODE_OK,
                 "Downloaded what is left. The latest writes may be missing. Next: kvcli verify %s",
                 download.directory);
    }
    const bool has_later = download.latest_ms > download.until_ms;
    move_end(move, EXIT_CODE_OK,
             "Downloaded %s, with writes up to %s. Next: kvd restore %s%s%s --data DIRECTORY",
             SIZE_TEXT(download.bytes), time_text_seconds(download.latest_ms, latest), download.directory,
             has_later ? " --until " : "", has_later ? time_text_milliseconds(download.until_ms, until) : "");
}
