/* archive_bucket.c: see archive_bucket.h. */
#include "archive_bucket.h"

#include "allocate.h"
#include "archive_backups.h"
#include "clock.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { LOOK_MS = 50, PAUSE_MS_MIN = 1000, PAUSE_MS_MAX = 10000, WARN_MS = 60000, FINISH_MS = 10000 };

static enum storage_status find_earlier(void *context, const char *path, const char *name,
                                        struct storage_error *error)
{
    struct archive_bucket *bucket = context;
    (void)error; /* it is that of the work */
    if (bucket->earlier.directory != NULL || fnmatch(ARCHIVE_EARLIER_NAMES, name, FNM_EXTMATCH) != 0) {
        return STORAGE_OK;
    }
    char *mark = allocate_format("%s/" ARCHIVE_BUCKET_MARK, path);
    enum storage_status status = STORAGE_OK;
    if (access(mark, F_OK) == 0) {
        bucket->earlier = (struct bucket_upload){
            .writer = {.work = &bucket->work, .bucket = bucket->upload.writer.bucket, .is_archive = true},
            .written_index = UINT64_MAX};
        status = bucket_upload_init(&bucket->earlier, path);
    }
    free(mark);
    return status;
}

/* A directory that was set aside loses its mark when all of it is in the bucket. */
static enum storage_status upload_earlier(struct archive_bucket *bucket)
{
    struct bucket_upload *earlier = &bucket->earlier;
    enum storage_status status =
        storage_visit_directory(bucket->upload.directory, find_earlier, bucket, &bucket->work.error);
    if (status == STORAGE_OK && earlier->directory == NULL) {
        bucket->has_earlier = false;
        return status;
    }
    status = status == STORAGE_OK ? bucket_upload_round(earlier) : status;
    const bool is_done = status == STORAGE_OK && !earlier->has_more && earlier->sender == NULL;
    if (is_done && unlink(earlier->writer.mark_path) != 0) {
        status = storage_fail_errno(&bucket->work.error, earlier->writer.mark_path, "remove the file");
    }
    if (is_done || status != STORAGE_OK) {
        bucket_upload_deinit(earlier);
    }
    return status;
}

/* As a Unix time. Either clock may be ahead, and the bucket must not vouch for writes yet to come. */
static uint64_t complete_until_ms(struct archive_reach local)
{
    const uint64_t own_ms = clock_read_ms(CLOCK_REALTIME) - (deadline_clock_ms() - local.complete_ms);
    return local.node_offset_ms == 0 ? own_ms : min_u64(own_ms, local.complete_ms + local.node_offset_ms);
}

static enum storage_status upload_present(struct archive_bucket *bucket)
{
    struct bucket_upload *upload = &bucket->upload;
    pthread_mutex_lock(&bucket->lock);
    const struct archive_reach local = bucket->local;
    upload->is_closing = atomic_load(&bucket->hurries);
    upload->needs_room = atomic_load(&bucket->room) == ARCHIVE_ROOM_WANTED;
    pthread_mutex_unlock(&bucket->lock);
    upload->written_index = local.index;
    upload->until_ms = local.complete_ms == 0 ? 0 : complete_until_ms(local);
    const enum storage_status status = bucket_upload_round(upload);
    pthread_mutex_lock(&bucket->lock);
    bucket->copied.index = status == STORAGE_OK ? upload->copied_index : 0;
    if (status == STORAGE_OK && upload->is_restorable && local.complete_ms != 0) {
        bucket->copied.complete_ms = local.complete_ms;
    }
    pthread_mutex_unlock(&bucket->lock);
    if (status == STORAGE_OK && upload->needs_room && (upload->has_made_room || !upload->has_waiting_files)) {
        atomic_store(&bucket->room, upload->has_made_room ? ARCHIVE_ROOM_MADE : ARCHIVE_ROOM_NONE);
    }
    return status;
}

static void say_outcome(struct archive_bucket *bucket, enum storage_status status)
{
    struct bucket_work *work = &bucket->work;
    if (status == STORAGE_OK && bucket->warned_ms != 0) {
        progress_say(&work->progress, "uploading", "the bucket can be reached again");
        bucket->warned_ms = 0;
    } else if (status != STORAGE_OK && bucket_work_go_on(work) == STORAGE_OK &&
               (bucket->warned_ms == 0 || deadline_clock_ms() >= bucket->warned_ms + WARN_MS)) {
        progress_say(&work->progress, "warning", "an upload has failed, and will be tried again: %s",
                     work->error.text);
        bucket->warned_ms = deadline_clock_ms();
    }
}

static bool is_due(const struct archive_bucket *bucket)
{
    return bucket_upload_is_due(&bucket->upload) ||
           (atomic_load(&bucket->room) == ARCHIVE_ROOM_WANTED && !bucket->upload.has_waiting_files);
}

static void *run(void *context)
{
    struct archive_bucket *bucket = context;
    while (bucket_work_go_on(&bucket->work) == STORAGE_OK) {
        enum storage_status status = upload_present(bucket);
        status = status == STORAGE_OK && bucket->has_earlier ? upload_earlier(bucket) : status;
        say_outcome(bucket, status);
        const struct deadline pause = deadline_in(bucket->interval_ms, bucket->work.cancel_fd);
        while (deadline_sleep(&pause, LOOK_MS) == DEADLINE_READY && !atomic_load(&bucket->hurries) &&
               (status != STORAGE_OK || !is_due(bucket))) {
        }
    }
    return NULL;
}

int archive_bucket_start(struct archive_bucket *bucket, const struct options *options, uint64_t interval_ms)
{
    struct bucket_work *work = &bucket->work;
    if (options->archive.bucket == NULL) {
        return EXIT_CODE_OK;
    }
    *bucket = (struct archive_bucket){
        .interval_ms = min_u64(max_u64(interval_ms, PAUSE_MS_MIN), PAUSE_MS_MAX),
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .work.cancel_fd = eventfd(0, EFD_CLOEXEC),
        .upload = {.writer = {.work = work, .bucket = options->archive.bucket, .is_archive = true},
                   .retention.keep_ms = archive_backups_keep_ms(options)},
        .has_earlier = true};
    progress_begin(&work->progress, stdout, options->output == OUTPUT_JSON);
    enum storage_status status = rclone_check(work, options->archive.bucket);
    status = status == STORAGE_OK ? bucket_upload_init(&bucket->upload, options->arguments[0]) : status;
    if (status == STORAGE_OK &&
        (work->cancel_fd < 0 || pthread_create(&bucket->thread, NULL, run, bucket) != 0)) {
        status = BUCKET_FAIL(work, "cannot start a thread");
    }
    if (status != STORAGE_OK) {
        bucket_upload_deinit(&bucket->upload);
        storage_close_file(work->cancel_fd);
        return status == STORAGE_INCOMPATIBLE ? EXIT_CODE_USAGE : EXIT_CODE_SERVER_ERROR;
    }
    bucket->is_running = true;
    return EXIT_CODE_OK;
}

void archive_bucket_stop(struct archive_bucket *bucket)
{
    if (bucket->is_running) {
        (void)eventfd_write(bucket->work.cancel_fd, 1);
        (void)pthread_join(bucket->thread, NULL);
        bucket_upload_deinit(&bucket->earlier);
        bucket_upload_deinit(&bucket->upload);
        storage_close_file(bucket->work.cancel_fd);
        bucket->is_running = false;
    }
}

struct archive_reach archive_bucket_exchange(struct archive_bucket *bucket, struct archive_reach local)
{
    pthread_mutex_lock(&bucket->lock);
    bucket->local = local;
    const struct archive_reach copied = bucket->copied;
    pthread_mutex_unlock(&bucket->lock);
    return copied;
}

void archive_bucket_want_room(struct archive_bucket *bucket, bool is_wanted)
{
    atomic_store(&bucket->room, is_wanted ? ARCHIVE_ROOM_WANTED : ARCHIVE_ROOM_ENOUGH);
}

/* It tries again now and then, because somebody else may make room too. */
static enum storage_status write_piece(struct archive_bucket *bucket, struct archive_log *piece,
                                       int cancel_fd, struct storage_error *error)
{
    enum storage_status status;
    enum deadline_result result = DEADLINE_READY;
    archive_bucket_want_room(bucket, false);
    while ((status = archive_log_write(piece, bucket->upload.directory, error)) == STORAGE_FULL &&
           result != DEADLINE_CANCELLED && atomic_load(&bucket->room) != ARCHIVE_ROOM_NONE) {
        const struct deadline deadline = deadline_in(PAUSE_MS_MIN, cancel_fd);
        archive_bucket_want_room(bucket, true);
        do {
            result = deadline_sleep(&deadline, LOOK_MS);
        } while (result == DEADLINE_READY && atomic_load(&bucket->room) == ARCHIVE_ROOM_WANTED);
    }
    archive_bucket_want_room(bucket, false);
    return status;
}

/* The last file always stays on the disk, so a piece leaves room for the next one. */
enum storage_status archive_bucket_write_log(struct archive_bucket *bucket, struct archive_log *log,
                                             struct archive_reach local, int cancel_fd,
                                             struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    struct archive_entry entry;
    archive_log_rewind(log);
    for (bool has_more = archive_log_next(log, &entry); has_more && status == STORAGE_OK;) {
        const uint64_t bytes_max = storage_free_bytes(bucket->upload.directory) / 3;
        struct archive_log piece = {.cluster_id = {log->cluster_id[0], log->cluster_id[1]}};
        do {
            archive_log_add(&piece, &entry);
            has_more = archive_log_next(log, &entry);
        } while (has_more && piece.size + entry.size <= bytes_max);
        (void)archive_bucket_exchange(bucket, local);
        status = write_piece(bucket, &piece, cancel_fd, error);
        local.index = piece.last;
        archive_log_deinit(&piece);
    }
    return status;
}

bool archive_bucket_try_finish(struct archive_bucket *bucket, struct archive_reach local)
{
    const struct deadline deadline = deadline_in(FINISH_MS, -1);
    atomic_store(&bucket->hurries, true);
    for (;;) {
        const struct archive_reach copied = archive_bucket_exchange(bucket, local);
        if (local.complete_ms != 0 ? copied.complete_ms >= local.complete_ms : copied.index >= local.index) {
            return true;
        }
        if (deadline_sleep(&deadline, LOOK_MS) != DEADLINE_READY) {
            return false;
        }
    }
}
