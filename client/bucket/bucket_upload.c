/* bucket_upload.c: see bucket_upload.h. A round that has something to say is one turn (bucket_turns.h): it
 * sends log files, writes an index, and starts the next backup. A later turn names that backup. */
#include "bucket_upload.h"

#include "allocate.h"
#include "archive_log.h"
#include "minimum.h"
#include "storage_file.h"

#include <stdlib.h>

/* A listing costs a request for each thousand files. So a large folder is listed less often. */
enum { LIST_MS_MIN = 60000, LIST_MS_PER_FILE = 50, LIST_MS_MAX = 3600000 };
/* Each try reads and compresses the whole backup again. */
enum { BACKUP_PAUSE_MS = 10000, BACKUP_PAUSE_MS_MAX = 3600000 };
enum { REFUSED_REMOVAL_PAUSE_MS = 3600000, STREAMED_FILES_MAX = 20, CLOCK_SET_BACK_MS = 2000 };
/* Old claims and indexes go in batches, so that a busy archive does not delete in each round. */
enum { OLD_TURNS_BATCH = 30 };

/* What a round sends. */
struct round {
    const struct backup_ranks *local;
    struct bucket_files packed, streamed; /* log files: in the spool, and those for which it has no room */
    const struct archive_backup *backup;  /* NULL: none begins */
};

enum storage_status bucket_upload_init(struct bucket_upload *upload, const char *directory)
{
    upload->directory = realpath(directory, NULL);
    if (upload->directory == NULL) {
        return storage_fail_errno(&upload->writer.work->error, directory, "open the directory");
    }
    upload->spool = allocate_format("%s/upload.part", upload->directory);
    backup_sender_clean(upload->directory);
    return bucket_writer_init(&upload->writer, upload->directory);
}

static void stop_sender(struct bucket_upload *upload)
{
    if (upload->sender != NULL) {
        (void)backup_sender_finish(upload->sender, &(struct bucket_file){.first = 0},
                                   &(struct storage_error){{0}});
    }
    upload->sender = NULL;
}

void bucket_upload_deinit(struct bucket_upload *upload)
{
    stop_sender(upload);
    bucket_writer_deinit(&upload->writer);
    bucket_files_deinit(&upload->damaged);
    free(upload->spool);
    free(upload->directory);
    *upload = (struct bucket_upload){0};
}

/* ---- what is to be sent -------------------------------------------------------------------------- */

static bool is_to_be_sent(const struct bucket_upload *upload, struct bucket_file file)
{
    return bucket_files_find(&upload->writer.folder.held, file) == NULL &&
           bucket_files_find(&upload->damaged, file) == NULL;
}

/* A damaged file must not hold up the others. */
static enum storage_status note_file(struct bucket_upload *upload, enum storage_status status,
                                     struct bucket_file file, struct bucket_files *sound)
{
    struct bucket_work *work = upload->writer.work;
    if (status == STORAGE_CORRUPT) {
        progress_say(&work->progress, "warning", "%s. It is not uploaded", work->error.text);
        bucket_files_add(&upload->damaged, file);
        return STORAGE_OK;
    }
    if (status == STORAGE_OK && bucket_files_find(sound, file) == NULL) {
        bucket_files_add(sound, file);
    }
    return status;
}

static enum storage_status pack_log(struct bucket_upload *upload, const struct archive_log_name *name,
                                    struct round *round)
{
    struct bucket_work *work = upload->writer.work;
    struct archive_log log = {0};
    struct bucket_file file = bucket_file_of_log(name->first, name->last);
    const enum storage_status status = archive_log_read(&log, name, &work->error);
    archive_log_deinit(&log);
    const bool is_packed =
        status == STORAGE_OK && bucket_spool_try_pack(work, upload->spool, name->path, &file);
    upload->writer.mark.last_index = max_u64(upload->writer.mark.last_index, name->last);
    return note_file(upload, status, file, is_packed ? &round->packed : &round->streamed);
}

static enum storage_status choose_logs(struct bucket_upload *upload, struct round *round)
{
    const struct archive_directory *local = &round->local->files;
    enum storage_status status = STORAGE_OK;
    if (local->logs_count == 0 || local->logs[0].last > upload->written_index) {
        upload->copied_index = upload->writer.folder.index.last_index; /* an idle log may all be gone */
    }
    for (uint32_t i = 0; status == STORAGE_OK && !upload->has_more && i < local->logs_count &&
                         local->logs[i].last <= upload->written_index;
         i++) {
        if (is_to_be_sent(upload, bucket_file_of_log(local->logs[i].first, local->logs[i].last))) {
            status = pack_log(upload, &local->logs[i], round);
        }
        upload->copied_index = local->logs[i].last;
        upload->has_more =
            bucket_files_fill_batch(&round->packed) || round->streamed.count >= STREAMED_FILES_MAX;
    }
    upload->has_waiting_files = upload->has_more;
    return status;
}

static enum storage_status maybe_finish_backup(struct bucket_upload *upload)
{
    if (upload->sender == NULL || !backup_sender_has_ended(upload->sender)) {
        return STORAGE_OK;
    }
    struct bucket_file file;
    enum storage_status status = backup_sender_finish(upload->sender, &file, &upload->writer.work->error);
    status = note_file(upload, status, file, &upload->writer.folder.held);
    upload->sender = NULL;
    upload->backup_due_ms = status == STORAGE_OK ? 0 : deadline_clock_ms() + upload->backup_pause_ms;
    upload->backup_pause_ms =
        status == STORAGE_OK ? 0
                             : min_u64(2 * upload->backup_pause_ms + BACKUP_PAUSE_MS, BACKUP_PAUSE_MS_MAX);
    return status;
}

/* The newest goes first. But on a slow link, extra backups must hold up nothing else. So they give way to the
 * regular ones, wait for the log, and leave one round after each backup for the removals. One that has left
 * the directory is dropped, because it takes its room as long as it is being sent. */
static void choose_backup(struct bucket_upload *upload, struct round *round, bool was_sending)
{
    const struct archive_directory *local = &round->local->files;
    const struct archive_backup *regular = NULL, *extra = NULL;
    bool is_extra_there = false;
    for (uint32_t i = 0; i < local->backups_count; i++) {
        const struct archive_backup *backup = &local->backups[i];
        is_extra_there |= backup->asked_ms == upload->extra_ms;
        if (!is_to_be_sent(upload, bucket_file_of_backup(backup->asked_ms))) {
            continue;
        }
        upload->has_waiting_files = true;
        if (backup->is_extra) {
            extra = backup;
        } else {
            regular = backup;
            upload->copied_index =
                min_u64(upload->copied_index, max_u64(backup->summary.applied_index, 1) - 1);
        }
    }
    if (upload->extra_ms != 0 && (regular != NULL || !is_extra_there)) {
        stop_sender(upload);
        upload->extra_ms = upload->backup_due_ms = upload->backup_pause_ms = 0;
    }
    if (upload->sender == NULL && deadline_clock_ms() >= upload->backup_due_ms) {
        round->backup = regular != NULL ? regular : was_sending || upload->has_more ? NULL : extra;
        upload->has_more |= round->backup == NULL && extra != NULL;
    }
}

/* ---- the turn ------------------------------------------------------------------------------------ */

static enum storage_status send_logs(struct bucket_upload *upload, const struct round *round)
{
    struct bucket_work *work = upload->writer.work;
    struct bucket_folder *folder = &upload->writer.folder;
    enum storage_status status =
        round->packed.count == 0 ? STORAGE_OK : bucket_spool_send(work, upload->spool, folder->path);
    for (uint32_t i = 0; status == STORAGE_OK && i < round->packed.count; i++) {
        bucket_files_add(&folder->held, round->packed.items[i]);
    }
    for (uint32_t i = 0; status == STORAGE_OK && i < round->streamed.count; i++) {
        struct bucket_file file = round->streamed.items[i];
        char *path = archive_log_path(upload->directory, file.first, file.last);
        status = bucket_files_stream(work, path, folder->path, &file);
        status = note_file(upload, status, file, &folder->held);
        free(path);
    }
    return status;
}

static bool is_restorable(const struct bucket_upload *upload, const struct archive_directory *local)
{
    const struct bucket_folder *folder = &upload->writer.folder;
    const struct archive_backup *here = archive_directory_newest(local),
                                *there = archive_directory_newest(&folder->index.files);
    if (here == NULL || there == NULL || !bucket_folder_holds(folder, there)) {
        return false;
    }
    return upload->writer.is_archive ? bucket_files_follow(&folder->held, there->summary.applied_index) >=
                                           max_u64(upload->written_index, here->summary.applied_index)
                                     : bucket_folder_holds(folder, here);
}

/* Returns whether the bucket needs that index. */
static bool update_index(struct bucket_upload *upload, const struct backup_ranks *local)
{
    struct bucket_writer *writer = &upload->writer;
    const uint64_t said_ms = writer->folder.index.until_ms;
    bucket_writer_update_index(writer, local);
    bucket_removal_update_index(&writer->folder, upload->retention);
    upload->is_restorable = is_restorable(upload, &local->files);
    const bool is_time_due = upload->until_ms >= said_ms + (upload->is_closing ? 1 : BUCKET_IDLE_INDEX_MS) ||
                             upload->until_ms + CLOCK_SET_BACK_MS < said_ms;
    return bucket_index_hash(&writer->folder.index) != writer->written_hash ||
           (upload->is_restorable && upload->until_ms != 0 && is_time_due);
}

static enum storage_status take_turn(struct bucket_upload *upload, const struct round *round)
{
    struct bucket_writer *writer = &upload->writer;
    struct bucket_index *index = &writer->folder.index;
    const bool has_logs = round->packed.count + round->streamed.count > 0;
    if (!update_index(upload, round->local) && !has_logs && round->backup == NULL) {
        return STORAGE_OK;
    }
    enum storage_status status = bucket_writer_begin_turn(writer);
    status = status == STORAGE_OK ? send_logs(upload, round) : status;
    if (status == STORAGE_OK && update_index(upload, round->local)) {
        if (upload->is_restorable && (upload->until_ms != 0 || !writer->is_archive)) {
            index->until_ms = writer->is_archive
                                  ? upload->until_ms
                                  : archive_directory_newest(&index->files)->summary.head.created_ms;
        }
        status = bucket_writer_write_index(writer);
    }
    if (status == STORAGE_OK && round->backup != NULL) {
        upload->sender =
            backup_sender_start(writer->work, upload->directory, writer->folder.path, round->backup);
        upload->extra_ms = round->backup->is_extra ? round->backup->asked_ms : 0;
        status = upload->sender == NULL ? STORAGE_FAILED : STORAGE_OK;
    }
    return status;
}

/* ---- a round ------------------------------------------------------------------------------------- */

/* A store may refuse to delete. Its own rules remove the old files then. */
static void remove_old_files(struct bucket_upload *upload, const struct archive_directory *local)
{
    struct bucket_work *work = upload->writer.work;
    struct bucket_folder *folder = &upload->writer.folder;
    const uint32_t held_count = folder->held.count;
    bool has_removed = false;
    enum storage_status status =
        upload->is_restorable
            ? bucket_removal_of_old_files(work, folder, local, upload->retention, &has_removed)
            : STORAGE_OK;
    if (upload->is_restorable && !has_removed && status == STORAGE_OK) {
        status = bucket_removal_of_extras(work, folder, local, &has_removed);
    }
    if (has_removed && status == STORAGE_OK) {
        status = bucket_files_list(work, folder->path, &folder->held);
        status = status == STORAGE_OK && folder->held.count >= held_count
                     ? BUCKET_FAIL(work, "they are still listed")
                     : status;
        upload->has_more |= status == STORAGE_OK;
    }
    if (status == STORAGE_OK && (!upload->writer.is_archive || folder->turns.count >= OLD_TURNS_BATCH)) {
        status = bucket_turns_remove_old(work, folder->path, &folder->turns);
    }
    if (status != STORAGE_OK && !upload->has_warned_of_removal && bucket_work_go_on(work) == STORAGE_OK) {
        progress_say(&work->progress, "warning", "old files stay in the bucket: %s", work->error.text);
    }
    upload->has_warned_of_removal = status != STORAGE_OK;
    upload->removal_due_ms = status == STORAGE_OK ? 0 : deadline_clock_ms() + REFUSED_REMOVAL_PAUSE_MS;
}

static enum storage_status maybe_look(struct bucket_upload *upload, const struct backup_ranks *local)
{
    const struct bucket_folder *folder = &upload->writer.folder;
    if (deadline_clock_ms() < upload->list_due_ms && !upload->needs_room) {
        return STORAGE_OK;
    }
    const enum storage_status status = bucket_writer_look(&upload->writer, local);
    const uint64_t count = (uint64_t)folder->held.count + folder->turns.count;
    upload->list_due_ms = deadline_clock_ms() + min_u64(LIST_MS_MIN + count * LIST_MS_PER_FILE, LIST_MS_MAX);
    return status;
}

static enum storage_status run_round(struct bucket_upload *upload, const struct backup_ranks *local)
{
    struct round round = {.local = local};
    const bool was_sending = upload->sender != NULL;
    enum storage_status status = maybe_look(upload, local);
    status = status == STORAGE_OK ? maybe_finish_backup(upload) : status;
    bucket_spool_remove(upload->spool);
    status = status == STORAGE_OK ? choose_logs(upload, &round) : status;
    choose_backup(upload, &round, was_sending);
    status = status == STORAGE_OK ? take_turn(upload, &round) : status;
    bucket_spool_remove(upload->spool);
    bucket_files_deinit(&round.streamed);
    bucket_files_deinit(&round.packed);
    if (status == STORAGE_OK && upload->needs_room) {
        upload->has_made_room =
            bucket_removal_make_room(upload->writer.work, &upload->writer.folder, &local->files);
    } else if (status == STORAGE_OK && upload->sender == NULL && !upload->is_closing &&
               deadline_clock_ms() >= upload->removal_due_ms) {
        remove_old_files(upload, &local->files);
    }
    return status;
}

enum storage_status bucket_upload_round(struct bucket_upload *upload)
{
    struct backup_ranks archive = {0};
    struct storage_error *error = &upload->writer.work->error;
    enum storage_status status = STORAGE_OK;
    upload->has_more = upload->has_made_room = false;
    upload->copied_index = 0;
    if (upload->writer.is_archive) {
        status = archive_directory_list(&archive.files, upload->directory, NULL, error);
        status = status == STORAGE_OK ? archive_directory_check_cluster(&archive.files, error) : status;
    }
    status = status == STORAGE_OK ? run_round(upload, upload->writer.is_archive ? &archive : upload->backups)
                                  : status;
    if (status != STORAGE_OK) {
        upload->is_restorable = false;
        upload->list_due_ms = upload->copied_index = 0;
    }
    if (status == STORAGE_OUTDATED) { /* all goes to the new folder */
        stop_sender(upload);
        upload->has_more = upload->has_waiting_files = true;
        status = STORAGE_OK;
    }
    backup_ranks_deinit(&archive);
    return status;
}

bool bucket_upload_is_due(const struct bucket_upload *upload)
{
    return upload->has_more || (upload->sender != NULL && backup_sender_has_ended(upload->sender));
}
