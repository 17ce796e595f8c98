/* bucket_upload.h: keeps a copy of a directory in a bucket, round by round.
 *
 * Each directory has a folder of its own there, and touches no other. Its file ARCHIVE_BUCKET_MARK names that
 * folder, and the last entry that it has sent. A directory that cannot have written what is there gets a new
 * folder. A file leaves the bucket only when it is too old by the rule, and is gone from the directory too.
 */
#ifndef BUCKET_UPLOAD_H
#define BUCKET_UPLOAD_H

#include "backup_sender.h"
#include "bucket_index.h"

struct bucket_upload {
    /* The caller sets these. */
    struct bucket_work *work;
    const char *bucket;
    bool is_archive;     /* otherwise the directory has backups with any names */
    uint64_t keep_ms;    /* of an archive; 0: for ever */
    uint64_t kept_count; /* of other backups; 0: all */
    /* Before each round of a running archive: its files up to this entry have all writes until this Unix
     * time. */
    uint64_t written_index, until_ms;

    /* After a round that has succeeded. */
    bool has_more;                /* of the log: the next round can follow at once */
    struct backup_sender *sender; /* NULL: no backup is left to send, unless one has failed before */
    bool is_restorable;           /* the directory's latest moment, from the bucket alone */
    uint64_t copied_index;        /* no file up to this entry is left to send */
    struct bucket_index index;

    char *directory, *spool, *mark_path, *folder;
    char name[BUCKET_NAME_BYTES]; /* of the folder */
    uint64_t marked_index;
    uint64_t backup_pause_ms;
    uint64_t list_due_ms, backup_due_ms; /* monotonic */
    struct bucket_files held;            /* in the folder */
    struct bucket_files damaged;         /* in the directory */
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
