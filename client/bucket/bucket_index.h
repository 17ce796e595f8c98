/* bucket_index.h: the object that says what a folder of a bucket must hold. Without it, nobody would miss the
 * newest file. It is written after the files that it promises, and before old ones are removed. It is text:
 *
 *   kvd-bucket 1 LAST-ENTRY UNTIL-MS
 *   backup ASKED-MS CREATED-MS LOG-TIME-MS ENTRY ORIGIN CLUSTER-ID CLUSTER-ID      for each one, oldest first
 *   end CHECKSUM                                                                   of the lines above
 */
#ifndef BUCKET_INDEX_H
#define BUCKET_INDEX_H

#include "archive_directory.h"
#include "bucket_work.h"

/* {0} is empty. */
struct bucket_index {
    uint64_t last_index;            /* of the log; 0: the folder has only backups */
    uint64_t until_ms;              /* it has all writes until this Unix time */
    struct archive_directory files; /* only backups, without paths */
};

void bucket_index_deinit(struct bucket_index *index); /* it is empty then */
/* NULL: it has no backup. */
const struct archive_backup *bucket_index_newest(const struct bucket_index *index);
/* Unless it is there. */
void bucket_index_add(struct bucket_index *index, const struct archive_backup *backup);

/* STORAGE_CORRUPT: it is missing or damaged, and *index is empty. STORAGE_INCOMPATIBLE: of a later
 * release. */
enum storage_status bucket_index_read(struct bucket_work *work, const char *folder,
                                      struct bucket_index *index) STORAGE_MUST_CHECK;
enum storage_status bucket_index_write(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_index *index) STORAGE_MUST_CHECK;

#endif
