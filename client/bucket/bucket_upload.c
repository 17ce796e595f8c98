/* bucket_upload.c: see bucket_upload.h. */
#include "bucket_upload.h"

#include "allocate.h"
#include "archive_log.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

/* A listing costs a request for each thousand files. So a large folder is listed less often. */
enum { LIST_MS_MIN = 60000, LIST_MS_PER_FILE = 50, LIST_MS_MAX = 3600000 };
/* Each try reads and compresses the whole backup again. */
enum { BACKUP_PAUSE_MS = 10000, BACKUP_PAUSE_MS_MAX = 3600000 };

/* ---- which folder -------------------------------------------------------------------------------- */

static enum storage_status write_mark(struct bucket_upload *upload)
{
    char *text = allocate_format("%s %" PRIu64 "\n", upload->name, upload->marked_index);
    const enum storage_status status = storage_replace_text(upload->mark_path, text, &upload->work->error);
    free(text);
    return status;
}

static void forget_folder(struct bucket_upload *upload)
{
    if (upload->sender != NULL) {
        (void)backup_sender_finish(upload->sender, &(struct bucket_file){.first = 0},
                                   &(struct storage_error){{0}});
    }
    bucket_index_deinit(&upload->index);
    bucket_files_deinit(&upload->held);
    free(upload->folder);
    upload->sender = NULL;
    upload->folder = NULL;
}

static enum storage_status begin_folder(struct bucket_upload *upload)
{
    const time_t now = time(NULL);
    char when[24] = "";
    uint32_t number;
    if (getrandom(&number, sizeof number, 0) != sizeof number) {
        return storage_fail_errno(&upload->work->error, upload->directory, "get a random number");
    }
    (void)strftime(when, sizeof when, ARCHIVE_TIME_IN_NAMES, gmtime_r(&now, &(struct tm){0}));
    (void)snprintf(upload->name, sizeof upload->name, "%s-%s-%08x",
                   upload->is_archive ? "archive" : "backups", when, number);
    forget_folder(upload);
    upload->folder = rclone_join(upload->bucket, upload->name);
    upload->marked_index = 0;
    return write_mark(upload);
}

enum storage_status bucket_upload_init(struct bucket_upload *upload, const char *directory)
{
    char text[2 * BUCKET_NAME_BYTES] = "";
    upload->directory = realpath(directory, NULL);
    if (upload->directory == NULL) {
        return storage_fail_errno(&upload->work->error, directory, "open the directory");
    }
    upload->spool = allocate_format("%s/upload.part", upload->directory);
    upload->mark_path = allocate_format("%s/" ARCHIVE_BUCKET_MARK, upload->directory);
    const enum storage_status status =
        storage_read_text(upload->mark_path, text, sizeof text, &upload->work->error);
    const size_t size = strcspn(text, " ./");
    if (status != STORAGE_OK || size == 0 || size >= sizeof upload->name || text[size] != ' ') {
        return status == STORAGE_OK ? begin_folder(upload) : status;
    }
    (void)snprintf(upload->name, sizeof upload->name, "%.*s", (int)size, text);
    upload->folder = rclone_join(upload->bucket, upload->name);
    upload->marked_index = strtoull(text + size, NULL, 10);
    return STORAGE_OK;
}

void bucket_upload_deinit(struct bucket_upload *upload)
{
    forget_folder(upload);
    bucket_files_deinit(&upload->damaged);
    free(upload->mark_path);
    free(upload->spool);
    free(upload->directory);
    *upload = (struct bucket_upload){0};
}

static uint64_t last_held(const struct bucket_upload *upload)
{
    const struct bucket_files *held = &upload->held;
    return max_u64(upload->index.last_index, held->count == 0 ? 0 : held->items[held->count - 1].last);
}

/* The directory was put back to an earlier state, or serves another cluster now. */
static bool is_of_another(const struct bucket_upload *upload, const struct archive_directory *local)
{
    const struct archive_backup *there = bucket_index_newest(&upload->index);
    return last_held(upload) > upload->marked_index ||
           (there != NULL && local->backups_count > 0 &&
            there->summary.origin != local->backups[local->backups_count - 1].summary.origin);
}

static enum storage_status look_at_folder(struct bucket_upload *upload, const struct archive_directory *local)
{
    struct bucket_work *work = upload->work;
    enum storage_status status = bucket_files_list(work, upload->folder, &upload->held);
    upload->list_due_ms = deadline_clock_ms() +
                          min_u64(LIST_MS_MIN + (uint64_t)upload->held.count * LIST_MS_PER_FILE, LIST_MS_MAX);
    if (status == STORAGE_OK && upload->held.has_index) {
        status = bucket_index_read(work, upload->folder, &upload->index);
    }
    if (status == STORAGE_CORRUPT) {
        progress_say(&work->progress, "warning", "%s. It is written again", work->error.text);
        status = STORAGE_OK;
    }
    if (status == STORAGE_OK && is_of_another(upload, local)) {
        progress_say(&work->progress, "warning",
                     "%s has another past than %s. It stays as it is, and a new folder begins",
                     upload->folder, upload->directory);
        status = begin_folder(upload);
    }
    return status;
}

/* ---- sending ------------------------------------------------------------------------------------- */

static bool is_to_be_sent(const struct bucket_upload *upload, struct bucket_file file)
{
    return bucket_files_find(&upload->held, file) == NULL &&
           bucket_files_find(&upload->damaged, file) == NULL;
}

/* A damaged file must not hold up the others. */
static enum storage_status note_file(struct bucket_upload *upload, enum storage_status status,
                                     struct bucket_file file, struct bucket_files *sound)
{
    if (status == STORAGE_CORRUPT) {
        progress_say(&upload->work->progress, "warning", "%s. It is not uploaded", upload->work->error.text);
        bucket_files_add(&upload->damaged, file);
        return STORAGE_OK;
    }
    if (status == STORAGE_OK && bucket_files_find(sound, file) == NULL) {
        bucket_files_add(sound, file);
    }
    return status;
}

static enum storage_status pack_log(struct bucket_upload *upload, const struct archive_log_name *name,
                                    struct bucket_files *batch)
{
    struct archive_log log = {0};
    struct bucket_file file = bucket_file_of_log(name->first, name->last);
    enum storage_status status = archive_log_read(&log, name, &upload->work->error);
    archive_log_deinit(&log);
    status =
        status == STORAGE_OK ? bucket_spool_pack(upload->work, upload->spool, name->path, &file) : status;
    upload->marked_index = max_u64(upload->marked_index, name->last);
    return note_file(upload, status, file, batch);
}

static enum storage_status send_logs(struct bucket_upload *upload, const struct archive_directory *local)
{
    struct bucket_files batch = {0};
    enum storage_status status = bucket_spool_open(upload->work, upload->spool);
    upload->has_more = false;
    for (uint32_t i = 0; status == STORAGE_OK && !upload->has_more && i < local->logs_count &&
                         local->logs[i].last <= upload->written_index;
         i++) {
        if (is_to_be_sent(upload, bucket_file_of_log(local->logs[i].first, local->logs[i].last))) {
            status = pack_log(upload, &local->logs[i], &batch);
        }
        upload->copied_index = local->logs[i].last;
        upload->has_more = bucket_files_fill_batch(&batch);
    }
    if (status == STORAGE_OK && batch.count > 0) {
        status = write_mark(upload);
        status =
            status == STORAGE_OK ? bucket_spool_send(upload->work, upload->spool, upload->folder) : status;
    }
    for (uint32_t i = 0; status == STORAGE_OK && i < batch.count; i++) {
        bucket_files_add(&upload->held, batch.items[i]);
    }
    upload->index.last_index = last_held(upload);
    bucket_spool_remove(upload->spool);
    bucket_files_deinit(&batch);
    return status;
}

/* The newest goes first. */
static enum storage_status send_backups(struct bucket_upload *upload, const struct archive_directory *local)
{
    enum storage_status status = STORAGE_OK;
    if (upload->sender != NULL && backup_sender_has_ended(upload->sender)) {
        struct bucket_file file;
        status = backup_sender_finish(upload->sender, &file, &upload->work->error);
        status = note_file(upload, status, file, &upload->held);
        upload->sender = NULL;
        upload->backup_due_ms = status == STORAGE_OK ? 0 : deadline_clock_ms() + upload->backup_pause_ms;
        upload->backup_pause_ms =
            status == STORAGE_OK
                ? 0
                : min_u64(2 * upload->backup_pause_ms + BACKUP_PAUSE_MS, BACKUP_PAUSE_MS_MAX);
    }
    for (uint32_t i = local->backups_count; status == STORAGE_OK && i-- > 0;) {
        const struct archive_backup *backup = &local->backups[i];
        const struct bucket_file file = bucket_file_of_backup(backup->asked_ms);
        if (bucket_files_find(&upload->held, file) != NULL) {
            bucket_index_add(&upload->index, backup);
        } else if (is_to_be_sent(upload, file)) {
            upload->copied_index =
                min_u64(upload->copied_index, max_u64(backup->summary.applied_index, 1) - 1);
            if (upload->sender == NULL && deadline_clock_ms() >= upload->backup_due_ms) {
                upload->sender = backup_sender_start(upload->work, upload->directory, upload->folder, backup);
                status = upload->sender == NULL ? STORAGE_FAILED : STORAGE_OK;
            }
        }
    }
    return status;
}

static bool is_restorable(const struct bucket_upload *upload, const struct archive_directory *local)
{
    const struct archive_backup *there = bucket_index_newest(&upload->index);
    if (there == NULL || local->backups_count == 0 ||
        bucket_files_find(&upload->held, bucket_file_of_backup(there->asked_ms)) == NULL) {
        return false;
    }
    const struct archive_backup *here = &local->backups[local->backups_count - 1];
    return upload->is_archive ? bucket_files_follow(&upload->held, there->summary.applied_index) >=
                                    max_u64(upload->written_index, here->summary.applied_index)
                              : there->asked_ms >= here->asked_ms;
}

/* ---- removing ------------------------------------------------------------------------------------ */

static bool has_backup(const struct archive_directory *files, struct bucket_file file)
{
    for (uint32_t i = 0; i < files->backups_count; i++) {
        if (strcmp(bucket_file_of_backup(files->backups[i].asked_ms).name, file.name) == 0) {
            return true;
        }
    }
    return false;
}

/* From the index. False: none is too old. */
static bool drop_old_backups(struct bucket_upload *upload, const struct archive_directory *local)
{
    struct archive_directory *files = &upload->index.files;
    const uint64_t too_old = upload->keep_ms != 0 ? archive_directory_count_too_old(files, upload->keep_ms)
                             : upload->kept_count != 0
                                 ? files->backups_count - min_u64(files->backups_count, upload->kept_count)
                                 : 0;
    uint32_t count = 0;
    while (count < too_old && !has_backup(local, bucket_file_of_backup(files->backups[count].asked_ms))) {
        count++;
    }
    files->backups_count -= count;
    memmove(files->backups, files->backups + count, files->backups_count * sizeof *files->backups);
    return count > 0;
}

/* All that comes before the index's oldest backup, so also what an interrupted removal has left. */
static enum storage_status remove_old_files(struct bucket_upload *upload)
{
    const struct archive_backup *oldest = &upload->index.files.backups[0];
    const struct bucket_file first_kept = bucket_file_of_backup(oldest->asked_ms);
    struct bucket_files old = {0};
    for (uint32_t i = 0; i < upload->held.count; i++) {
        const struct bucket_file file = upload->held.items[i];
        if (file.first != 0
                ? file.last <= oldest->summary.applied_index
                : strcmp(file.name, first_kept.name) < 0 && !has_backup(&upload->index.files, file)) {
            bucket_files_add(&old, file);
        }
    }
    const enum storage_status status = bucket_files_remove(upload->work, upload->folder, &old);
    if (status == STORAGE_OK) {
        progress_say(&upload->work->progress, "removed",
                     "removed what came before %s from the bucket: %u files", first_kept.name, old.count);
    }
    upload->list_due_ms = 0;
    bucket_files_deinit(&old);
    return status;
}

/* ---- a round ------------------------------------------------------------------------------------- */

static enum storage_status publish(struct bucket_upload *upload, const struct archive_directory *local)
{
    struct bucket_index *index = &upload->index;
    const struct archive_backup *newest = bucket_index_newest(index);
    if (newest == NULL) {
        return STORAGE_OK;
    }
    upload->is_restorable = is_restorable(upload, local);
    index->until_ms =
        max_u64(newest->summary.head.created_ms,
                upload->is_restorable && upload->until_ms != 0 ? upload->until_ms : index->until_ms);
    const bool has_dropped = upload->is_restorable && drop_old_backups(upload, local);
    const enum storage_status status = bucket_index_write(upload->work, upload->spool, upload->folder, index);
    return status == STORAGE_OK && has_dropped ? remove_old_files(upload) : status;
}

enum storage_status bucket_upload_round(struct bucket_upload *upload)
{
    struct archive_directory local;
    struct storage_error *error = &upload->work->error;
    enum storage_status status = upload->is_archive
                                     ? archive_directory_list(&local, upload->directory, NULL, error)
                                     : archive_directory_list_backups(&local, upload->directory, NULL, error);
    upload->is_restorable = false;
    upload->copied_index = 0;
    if (status == STORAGE_OK && upload->is_archive) {
        status = archive_directory_check_cluster(&local, error);
    }
    if (status == STORAGE_OK && deadline_clock_ms() >= upload->list_due_ms) {
        status = look_at_folder(upload, &local);
    }
    if (local.logs_count == 0 ||
        local.logs[0].last > upload->written_index) { /* an idle cluster's log may all be gone */
        upload->copied_index = upload->index.last_index;
    }
    status = status == STORAGE_OK ? send_logs(upload, &local) : status;
    status = status == STORAGE_OK ? send_backups(upload, &local) : status;
    status = status == STORAGE_OK ? publish(upload, &local) : status;
    if (status != STORAGE_OK) {
        upload->list_due_ms = 0;
    }
    archive_directory_deinit(&local);
    return status;
}

bool bucket_upload_is_due(const struct bucket_upload *upload)
{
    return upload->has_more || (upload->sender != NULL && backup_sender_has_ended(upload->sender));
}
