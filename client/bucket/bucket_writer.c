/* bucket_writer.c: see bucket_writer.h. */
#include "bucket_writer.h"

#include "allocate.h"
#include "minimum.h"
#include "rclone.h"

#include <stdlib.h>

enum { REMOVE_TRIES = 3, REMOVE_PAUSE_MS = 1000 };

/* ---- which folder -------------------------------------------------------------------------------- */

/* The old folder is kept unless the mark of the new one is written. */
static enum storage_status begin_folder(struct bucket_writer *writer, bool is_sibling)
{
    struct bucket_mark mark = writer->mark;
    enum storage_status status = bucket_mark_begin(writer->work, &mark, writer->is_archive, is_sibling);
    status = status == STORAGE_OK ? bucket_mark_write(writer->work, writer->mark_path, &mark) : status;
    if (status == STORAGE_OK) {
        bucket_folder_deinit(&writer->folder);
        writer->mark = mark;
        writer->folder.path = rclone_join(writer->bucket, mark.folder);
        writer->written_hash = 0;
    }
    return status;
}

static enum storage_status leave_folder(struct bucket_writer *writer, bool is_sibling, const char *why)
{
    progress_say(&writer->work->progress, "warning", "%s %s. It stays as it is, and a new folder begins",
                 writer->folder.path, why);
    const enum storage_status status = begin_folder(writer, is_sibling);
    return status == STORAGE_OK ? STORAGE_OUTDATED : status;
}

static enum storage_status leave_to_rival(struct bucket_writer *writer)
{
    return leave_folder(writer, true,
                        "has another past than this directory: a clone of this machine writes there, or the "
                        "directory was put back");
}

enum storage_status bucket_writer_init(struct bucket_writer *writer, const char *directory)
{
    writer->mark_path = allocate_format("%s/" ARCHIVE_BUCKET_MARK, directory);
    const enum storage_status status = bucket_mark_read(writer->work, writer->mark_path, &writer->mark);
    if (status != STORAGE_OK || writer->mark.folder[0] == '\0') {
        return status == STORAGE_OK ? begin_folder(writer, false) : status;
    }
    writer->folder.path = rclone_join(writer->bucket, writer->mark.folder);
    return STORAGE_OK;
}

void bucket_writer_deinit(struct bucket_writer *writer)
{
    bucket_folder_deinit(&writer->folder);
    free(writer->mark_path);
    *writer = (struct bucket_writer){0};
}

/* ---- looking ------------------------------------------------------------------------------------- */

/* 0.6.0 takes no turns, and forgets them when it writes the mark. So its files are judged by themselves. */
static bool has_rival_turn(struct bucket_writer *writer)
{
    const struct bucket_turns *turns = &writer->folder.turns;
    struct bucket_turn *own = &writer->mark.turn;
    if (own->number == 0 && writer->folder.held.has_old_index && turns->count > 0) {
        *own = turns->items[turns->count - 1].turn;
        writer->mark.is_won = true;
    }
    if (bucket_turns_have_rival(turns, own->number + writer->mark.is_won, *own)) {
        return true;
    }
    writer->mark.is_won |= bucket_turns_have(turns, *own);
    return false;
}

/* The folder has a backup that the directory has never had, and that is newer than all of its own. */
static bool has_rival_backup(const struct bucket_writer *writer, const struct backup_ranks *local)
{
    const struct archive_backup *here = archive_directory_newest(&local->files);
    const struct archive_directory *there = &writer->folder.index.files;
    if (writer->is_archive || here == NULL || there->backups_count == 0) {
        return false;
    }
    const struct archive_backup *last = backup_ranks_find_last(there, here);
    const bool is_further = last != NULL && backup_ranks_find(&local->noted, last) == NULL &&
                            last->summary.applied_index > here->summary.applied_index;
    const bool is_of_later_cluster =
        backup_ranks_find_last(&local->noted, archive_directory_newest(there)) == NULL &&
        bucket_folder_holds(&writer->folder, here);
    return is_further || is_of_later_cluster;
}

/* 0.6.0 has written here since the last turn. After a downgrade, the directory would know those backups. */
static bool has_backup_of_old_clone(const struct bucket_writer *writer, const struct backup_ranks *local)
{
    const struct archive_directory *there = &writer->folder.index.files, *noted = &local->noted;
    if (writer->is_archive || !writer->folder.held.has_old_index || writer->mark.turn.number == 0) {
        return false;
    }
    for (uint32_t i = 0; i < there->backups_count; i++) {
        const struct archive_backup *backup = &there->backups[i];
        if (backup_ranks_find(noted, backup) == NULL && backup_ranks_have_earlier(noted, backup)) {
            return true;
        }
    }
    return false;
}

/* A damaged index loses nothing, because the backups say themselves what they are. */
static enum storage_status read_folder(struct bucket_writer *writer)
{
    struct bucket_work *work = writer->work;
    const enum storage_status status = bucket_folder_read(work, &writer->folder);
    writer->written_hash = bucket_index_hash(&writer->folder.index);
    writer->is_read = status == STORAGE_OK || status == STORAGE_CORRUPT;
    if (status == STORAGE_CORRUPT) {
        progress_say(&work->progress, "warning", "%s. A new one is written", work->error.text);
        writer->written_hash = 0;
    } else if (status == STORAGE_UNREADABLE) {
        const struct storage_error cause = work->error;
        return BUCKET_FAIL(work, "%s. If that lasts, remove %s, and a new folder begins", cause.text,
                           writer->mark_path);
    }
    return writer->is_read ? STORAGE_OK : status;
}

static void add_own_files(struct bucket_writer *writer, const struct backup_ranks *local)
{
    struct bucket_folder *folder = &writer->folder;
    folder->index.is_archive = writer->is_archive;
    for (uint32_t i = 0; i < local->files.backups_count; i++) {
        const struct archive_backup *backup = &local->files.backups[i];
        if (bucket_folder_holds(folder, backup) &&
            bucket_index_find(&folder->index, bucket_file_of_backup(backup->asked_ms).name) == NULL) {
            archive_directory_add_backup(&folder->index.files, backup);
        }
    }
    folder->index.last_index = max_u64(folder->index.last_index, bucket_files_last_entry(&folder->held));
}

enum storage_status bucket_writer_look(struct bucket_writer *writer, const struct backup_ranks *local)
{
    struct bucket_work *work = writer->work;
    struct bucket_folder *folder = &writer->folder;
    enum storage_status status = writer->is_read ? bucket_folder_list(work, folder) : STORAGE_OK;
    if (status == STORAGE_OK && (!writer->is_read || folder->held.has_old_index)) {
        status = read_folder(writer);
    }
    if (status != STORAGE_OK || has_rival_turn(writer)) {
        return status == STORAGE_OK ? leave_to_rival(writer) : status;
    }
    bucket_files_warn(work, &folder->held);
    add_own_files(writer, local);
    if (bucket_folder_complete_index(work, folder) != STORAGE_OK) {
        progress_say(&work->progress, "warning", "%s", work->error.text);
    }
    const struct bucket_turn_object *last = bucket_turns_last_index(&folder->turns);
    if (last == NULL || !last->is_whole || folder->held.has_old_index) {
        writer->written_hash = 0;
    }
    const struct archive_backup *here = archive_directory_newest(&local->files),
                                *there = archive_directory_newest(&folder->index.files);
    if (here != NULL && there != NULL && here->summary.origin != there->summary.origin) {
        return leave_folder(writer, false,
                            "has another past than this directory, which serves another cluster");
    }
    return folder->index.last_index > writer->mark.last_index || has_rival_backup(writer, local) ||
                   has_backup_of_old_clone(writer, local)
               ? leave_to_rival(writer)
               : STORAGE_OK;
}

/* ---- writing ------------------------------------------------------------------------------------- */

void bucket_writer_update_index(struct bucket_writer *writer, const struct backup_ranks *local)
{
    struct archive_directory *there = &writer->folder.index.files;
    add_own_files(writer, local);
    for (uint32_t i = 0; !writer->is_archive && i < there->backups_count; i++) {
        there->backups[i].rank = backup_ranks_in_cluster(&local->noted, &there->backups[i]);
    }
    archive_directory_mark_extras(there, &local->files);
    archive_directory_sort_backups(there);
}

enum storage_status bucket_writer_write_index(struct bucket_writer *writer)
{
    struct bucket_folder *folder = &writer->folder;
    char *text = bucket_index_format(&folder->index);
    const enum storage_status status =
        bucket_turns_write_index(writer->work, folder->path, &folder->turns, writer->mark.turn, text);
    writer->written_hash = status == STORAGE_OK ? bucket_index_hash(&folder->index) : 0;
    free(text);
    return status;
}

/* A claim that has not arrived is made again under its number, because a rival would use that one. */
static enum storage_status claim_turn(struct bucket_writer *writer)
{
    struct bucket_work *work = writer->work;
    struct bucket_turn *turn = &writer->mark.turn;
    turn->number += writer->mark.is_won || turn->number == 0;
    writer->mark.is_won = false;
    enum storage_status status = bucket_work_draw(work, &turn->token);
    status = status == STORAGE_OK ? bucket_mark_write(work, writer->mark_path, &writer->mark) : status;
    status = status == STORAGE_OK
                 ? bucket_turns_claim(work, writer->folder.path, &writer->folder.turns, *turn)
                 : status;
    if (status == STORAGE_OK && bucket_turns_have_rival(&writer->folder.turns, turn->number, *turn)) {
        return leave_to_rival(writer);
    }
    writer->mark.is_won = status == STORAGE_OK;
    return status == STORAGE_OK ? bucket_mark_write(work, writer->mark_path, &writer->mark) : status;
}

/* After a downgrade, 0.6.0 would believe its index, and give old data. rclone's exit code does not say
 * whether an object is gone, but a listing does. */
static enum storage_status remove_old_index(struct bucket_writer *writer)
{
    struct bucket_work *work = writer->work;
    struct bucket_folder *folder = &writer->folder;
    const struct rclone_call call = {{"delete"}, {folder->path}, .names = BUCKET_OLD_INDEX_NAME "\n"};
    for (unsigned tries = 1;; tries++) {
        (void)!rclone_run(work, &call);
        const enum storage_status status = bucket_files_list(work, folder->path, &folder->held);
        if (status != STORAGE_OK || !folder->held.has_old_index) {
            return status;
        }
        if (tries == REMOVE_TRIES) {
            return leave_folder(writer, false, "has an index of 0.6.0, which the store refuses to delete");
        }
        if (bucket_work_pause(work, REMOVE_PAUSE_MS) != STORAGE_OK) {
            return STORAGE_FAILED;
        }
    }
}

enum storage_status bucket_writer_begin_turn(struct bucket_writer *writer)
{
    enum storage_status status = claim_turn(writer);
    if (status == STORAGE_OK && writer->folder.held.has_old_index) {
        status = bucket_writer_write_index(writer);
        status = status == STORAGE_OK ? remove_old_index(writer) : status;
        status = status == STORAGE_OK ? claim_turn(writer) : status;
    }
    return status;
}
