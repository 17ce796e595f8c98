/* bucket_upload.h: keeps a copy of a directory in a bucket, round by round.
 *
 * It never overwrites a whole object, and it goes on if the store refuses to delete. So it works with a store
 * that is locked against ransomware. It also works if the local disk is full.
 */
#ifndef BUCKET_UPLOAD_H
#define BUCKET_UPLOAD_H

#include "backup_sender.h"
#include "bucket_removal.h"
#include "bucket_writer.h"

struct bucket_upload {
    /* The caller sets these, and the first fields of the writer. */
    struct bucket_writer writer;
    struct bucket_retention retention;
    const struct backup_ranks *backups; /* of a directory that is no archive; borrowed */
    /* Before each round of a running archive: its files up to this entry have all writes until this Unix
     * time. */
    uint64_t written_index, until_ms;
    bool is_closing; /* the index must say that time, even if no file is new */
    bool needs_room; /* on the local disk */

    /* After a round that has succeeded. */
    bool has_more;                /* the next round can follow at once */
    struct backup_sender *sender; /* NULL: no backup is left to send, unless one has failed before */
    bool is_restorable;           /* the directory's latest moment, from the bucket alone */
    uint64_t copied_index;        /* no file up to this entry is left to send, but for extra backups */
    bool has_waiting_files;       /* that the bucket lacks */
    bool has_made_room;

    char *directory, *spool;
    uint64_t backup_pause_ms;
    uint64_t extra_ms; /* of the backup that was last begun; 0: it is a regular one */
    uint64_t list_due_ms, backup_due_ms, removal_due_ms; /* monotonic */
    bool has_warned_of_removal;
    struct bucket_files damaged; /* in the directory */
};

/* It does not ask the store. bucket_upload_deinit() follows in any case. */
enum storage_status bucket_upload_init(struct bucket_upload *upload,
                                       const char *directory) STORAGE_MUST_CHECK;
void bucket_upload_deinit(struct bucket_upload *upload);
/* After a failure, just call it again. */
enum storage_status bucket_upload_round(struct bucket_upload *upload) STORAGE_MUST_CHECK;
/* A round has something to do, even if no file is new. */
bool bucket_upload_is_due(const struct bucket_upload *upload);

#endif
