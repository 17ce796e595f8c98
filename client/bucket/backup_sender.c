/* backup_sender.c: see backup_sender.h. */
#include "backup_sender.h"

#include "allocate.h"
#include "storage_file.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#define SPOOL_PATH "%s/upload-backup.part"

struct backup_sender {
    struct bucket_work work;
    char *path, *spool, *folder;
    struct bucket_file file;
    enum storage_status status;
    pthread_t thread;
    atomic_bool has_ended, is_cancelled;
};

static void *run(void *context)
{
    struct backup_sender *sender = context;
    struct bucket_work *work = &sender->work;
    char size[PROGRESS_SIZE_BYTES_MAX];
    progress_say(&work->progress, "uploading", "uploading %s to %s", sender->path, sender->folder);
    enum storage_status status = backup_file_check(sender->path, &sender->is_cancelled, &work->error);
    if (status == STORAGE_OK) {
        status = bucket_spool_try_pack(work, sender->spool, sender->path, &sender->file)
                     ? bucket_spool_send(work, sender->spool, sender->folder)
                     : bucket_files_stream(work, sender->path, sender->folder, &sender->file);
    }
    bucket_spool_remove(sender->spool);
    if (status == STORAGE_OK) {
        progress_say(&work->progress, "uploaded", "uploaded %s: %s compressed", sender->path,
                     progress_format_size(sender->file.bytes, size));
    }
    progress_end(&work->progress);
    sender->status = status;
    atomic_store(&sender->has_ended, true);
    return NULL;
}

static void destroy(struct backup_sender *sender)
{
    storage_close_file(sender->work.cancel_fd);
    free(sender->folder);
    free(sender->spool);
    free(sender->path);
    free(sender);
}

void backup_sender_clean(const char *directory)
{
    char *spool = allocate_format(SPOOL_PATH, directory);
    bucket_spool_remove(spool);
    free(spool);
}

struct backup_sender *backup_sender_start(struct bucket_work *work, const char *directory, const char *folder,
                                          const struct archive_backup *backup)
{
    struct backup_sender *sender = allocate_zeroed(1, sizeof *sender);
    sender->work = (struct bucket_work){.cancel_fd = eventfd(0, EFD_CLOEXEC), .progress = work->progress};
    sender->path = allocate_format("%s", backup->path);
    sender->spool = allocate_format(SPOOL_PATH, directory);
    sender->folder = allocate_format("%s", folder);
    sender->file = bucket_file_of_backup(backup->asked_ms);
    if (sender->work.cancel_fd < 0 || pthread_create(&sender->thread, NULL, run, sender) != 0) {
        (void)BUCKET_FAIL(work, "cannot start a thread");
        destroy(sender);
        return NULL;
    }
    return sender;
}

bool backup_sender_has_ended(const struct backup_sender *sender)
{
    return atomic_load(&sender->has_ended);
}

enum storage_status backup_sender_finish(struct backup_sender *sender, struct bucket_file *file,
                                         struct storage_error *error)
{
    atomic_store(&sender->is_cancelled, true);
    (void)eventfd_write(sender->work.cancel_fd, 1);
    (void)pthread_join(sender->thread, NULL);
    const enum storage_status status = sender->status;
    *file = sender->file;
    *error = sender->work.error;
    destroy(sender);
    return status;
}
