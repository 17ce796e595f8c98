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
    if (bucket->earlier.work != NULL || fnmatch(ARCHIVE_EARLIER_NAMES, name, FNM_EXTMATCH) != 0) {
        return STORAGE_OK;
    }
    char *mark = allocate_format("%s/" ARCHIVE_BUCKET_MARK, path);
    enum storage_status status = STORAGE_OK;
    if (access(mark, F_OK) == 0) {
        bucket->earlier = (struct bucket_upload){.work = &bucket->work,
                                                 .bucket = bucket->upload.bucket,
                                                 .is_archive = true,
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
    if (status == STORAGE_OK && earlier->work == NULL) {
        bucket->has_earlier = false;
        return status;
    }
    status = status == STORAGE_OK ? bucket_upload_round(earlier) : status;
    const bool is_done = status == STORAGE_OK && !earlier->has_more && earlier->sender == NULL;
    if (is_done && unlink(earlier->mark_path) != 0) {
        status = storage_fail_errno(&bucket->work.error, earlier->mark_path, "remove the file");
    }
    if (is_done || status != STORAGE_OK) {
        bucket_upload_deinit(earlier);
    }
    return status;
}

static enum storage_status upload_present(struct archive_bucket *bucket)
{
    struct bucket_upload *upload = &bucket->upload;
    pthread_mutex_lock(&bucket->lock);
    const struct archive_reach local = bucket->local;
    pthread_mutex_unlock(&bucket->lock);
    upload->written_index = local.index;
    upload->until_ms = local.complete_ms == 0
                           ? 0
                           : clock_read_ms(CLOCK_REALTIME) - (deadline_clock_ms() - local.complete_ms);
    const enum storage_status status = bucket_upload_round(upload);
    pthread_mutex_lock(&bucket->lock);
    bucket->copied.index = status == STORAGE_OK ? upload->copied_index : 0;
    if (status == STORAGE_OK && upload->is_restorable && local.complete_ms != 0) {
        bucket->copied.complete_ms = local.complete_ms;
    }
    pthread_mutex_unlock(&bucket->lock);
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

static void *run(void *context)
{
    struct archive_bucket *bucket = context;
    while (bucket_work_go_on(&bucket->work) == STORAGE_OK) {
        enum storage_status status = upload_present(bucket);
        status = status == STORAGE_OK && bucket->has_earlier ? upload_earlier(bucket) : status;
        say_outcome(bucket, status);
        const struct deadline pause = deadline_in(bucket->interval_ms, bucket->work.cancel_fd);
        while (deadline_sleep(&pause, LOOK_MS) == DEADLINE_READY && !atomic_load(&bucket->hurries) &&
               (status != STORAGE_OK || !bucket_upload_is_due(&bucket->upload))) {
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
    *bucket =
        (struct archive_bucket){.interval_ms = min_u64(max_u64(interval_ms, PAUSE_MS_MIN), PAUSE_MS_MAX),
                                .lock = PTHREAD_MUTEX_INITIALIZER,
                                .work.cancel_fd = eventfd(0, EFD_CLOEXEC),
                                .upload = {.work = work,
                                           .bucket = options->archive.bucket,
                                           .is_archive = true,
                                           .keep_ms = archive_backups_keep_ms(options)},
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

bool archive_bucket_try_finish(struct archive_bucket *bucket, struct archive_reach local)
{
    const struct deadline deadline = deadline_in(FINISH_MS, -1);
    for (;;) {
        const struct archive_reach copied = archive_bucket_exchange(bucket, local);
        if (local.complete_ms != 0 ? copied.complete_ms >= local.complete_ms : copied.index >= local.index) {
            return true;
        }
        atomic_store(&bucket->hurries, true);
        if (deadline_sleep(&deadline, LOOK_MS) != DEADLINE_READY) {
            return false;
        }
    }
}
