/* bucket_writer.h: the folder of a directory, and its right to write there.
 *
 * Each directory has a folder of its own, and touches no other. If the folder has anything that the directory
 * cannot have written, the folder stays as it is, and the directory gets a new one.
 */
#ifndef BUCKET_WRITER_H
#define BUCKET_WRITER_H

#include "backup_ranks.h"
#include "bucket_folder.h"
#include "bucket_mark.h"

struct bucket_writer {
    /* The caller sets these. */
    struct bucket_work *work;
    const char *bucket;
    bool is_archive; /* otherwise the directory has backups with any names */

    char *mark_path;
    struct bucket_mark mark;
    struct bucket_folder folder;
    bool is_read;          /* the index of the folder is in memory */
    uint64_t written_hash; /* of the folder's last index; 0: it needs a new one */
};

/* It does not ask the store. bucket_writer_deinit() follows in any case. */
enum storage_status bucket_writer_init(struct bucket_writer *writer,
                                       const char *directory) STORAGE_MUST_CHECK;
void bucket_writer_deinit(struct bucket_writer *writer);

/* The next two return STORAGE_OUTDATED if they have begun a new folder, which is empty. */

/* Lists the folder. It comes before the first turn, and after each failure. */
enum storage_status bucket_writer_look(struct bucket_writer *writer,
                                       const struct backup_ranks *local) STORAGE_MUST_CHECK;
/* Files that the directory had before this call may be sent after it, and then one index. */
enum storage_status bucket_writer_begin_turn(struct bucket_writer *writer) STORAGE_MUST_CHECK;
enum storage_status bucket_writer_write_index(struct bucket_writer *writer) STORAGE_MUST_CHECK;

/* Brings the index in memory up to date with the files that the folder holds. */
void bucket_writer_update_index(struct bucket_writer *writer, const struct backup_ranks *local);

#endif
