/* archive_bucket.h: --bucket. A thread uploads the archive's files, so a store that is slow or down never
 * holds up the archive. It also finishes the upload of files that were set aside after a restore, and makes
 * room on a full disk. */
#ifndef ARCHIVE_BUCKET_H
#define ARCHIVE_BUCKET_H

#include "archive_log.h"
#include "bucket_upload.h"
#include "options.h"

#include <pthread.h>

/* How far some files are. */
struct archive_reach {
    uint64_t index;          /* none up to this entry is still to come */
    uint64_t complete_ms;    /* monotonic: they have all writes until then; 0: they cannot be restored */
    uint64_t node_offset_ms; /* see log_source.h */
};

enum archive_room { ARCHIVE_ROOM_ENOUGH, ARCHIVE_ROOM_WANTED, ARCHIVE_ROOM_MADE, ARCHIVE_ROOM_NONE };

struct archive_bucket {
    bool is_running;
    uint64_t interval_ms;
    pthread_t thread;
    atomic_bool hurries;
    _Atomic enum archive_room room;
    pthread_mutex_t lock; /* of the next two */
    struct archive_reach local, copied;
    /* The thread's own. */
    struct bucket_work work;
    struct bucket_upload upload, earlier;
    bool has_earlier;   /* perhaps */
    uint64_t warned_ms; /* 0: the last round has succeeded */
};

/* Without --bucket it does nothing. Returns an exit code, and bucket->work.error explains it. */
int archive_bucket_start(struct archive_bucket *bucket, const struct options *options, uint64_t interval_ms);
void archive_bucket_stop(struct archive_bucket *bucket);
/* Tells how far the directory is, and returns how far the bucket is. */
struct archive_reach archive_bucket_exchange(struct archive_bucket *bucket, struct archive_reach local);
/* Asks for room on the local disk, or takes that back. It does not wait. */
void archive_bucket_want_room(struct archive_bucket *bucket, bool is_wanted);
/* Writes a log for which the disk has no room, in pieces, while older files go to the bucket and leave the
 * disk. STORAGE_FULL: the bucket has all files and none can go, or the wait was cancelled. */
enum storage_status archive_bucket_write_log(struct archive_bucket *bucket, struct archive_log *log,
                                             struct archive_reach local, int cancel_fd,
                                             struct storage_error *error) STORAGE_MUST_CHECK;
/* Waits a little for the bucket to get that far. */
bool archive_bucket_try_finish(struct archive_bucket *bucket, struct archive_reach local);

#endif
