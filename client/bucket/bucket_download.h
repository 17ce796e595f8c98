/* bucket_download.h: makes a local archive of what one moment needs from a bucket: a backup, and the log
 * after it. A note there tells `kvd restore` the moment (download_note.h).
 *
 * The backup comes last. So a download that has failed or was interrupted leaves nothing that could be
 * restored. The next one goes on where it has stopped.
 */
#ifndef BUCKET_DOWNLOAD_H
#define BUCKET_DOWNLOAD_H

#include "bucket_work.h"

struct bucket_download {
    struct bucket_work *work;
    const char *bucket; /* or one of its folders, or a backup in that */
    const char *directory;
    uint64_t until_ms; /* UINT64_MAX: the latest moment */
    bool salvages;     /* takes all files that are sound, whatever is missing */
    /* Results. */
    uint64_t bytes;     /* compressed */
    uint64_t latest_ms; /* of the last write in the files */
};

/* STORAGE_CORRUPT, STORAGE_UNREADABLE: a file that it needs is missing or damaged, or does not come. */
enum storage_status bucket_download_run(struct bucket_download *download) STORAGE_MUST_CHECK;

#endif
