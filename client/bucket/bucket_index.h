/* bucket_index.h: the text that says what a folder of a bucket must hold. Without it, nobody would miss the
 * newest file. Each index is complete, is written after the files that it names, and is never changed.
 *
 *   kvd-bucket 2 LAST-ENTRY UNTIL-MS IS-ARCHIVE
 *   backup ASKED-MS CREATED-MS LOG-TIME-MS ENTRY ORIGIN CLUSTER-ID CLUSTER-ID RANK   for each, oldest first
 *   end CHECKSUM                                                                     of the lines above
 *
 * Form 1, of 0.6.0, lacks IS-ARCHIVE and RANK. It is the one object BUCKET_OLD_INDEX_NAME.
 */
#ifndef BUCKET_INDEX_H
#define BUCKET_INDEX_H

#include "archive_directory.h"

/* So often an idle archive writes an index, to say that it still has all writes. That costs two PUTs. */
enum { BUCKET_IDLE_INDEX_MS = 600000 };

/* {0} is empty. */
struct bucket_index {
    bool is_archive;                /* otherwise the folder has backups alone */
    uint64_t last_index;            /* of the log */
    uint64_t until_ms;              /* it has all writes until this Unix time */
    struct archive_directory files; /* only backups, without paths */
};

void bucket_index_deinit(struct bucket_index *index); /* it is empty then */
/* The backup whose object has this name. NULL: there is none. */
const struct archive_backup *bucket_index_find(const struct bucket_index *index, const char *name);

/* Into an empty index. STORAGE_CORRUPT: it is damaged. STORAGE_INCOMPATIBLE: it is of a later release. */
enum storage_status bucket_index_parse(char *text, struct bucket_index *index) STORAGE_MUST_CHECK;
/* The caller frees it. */
char *bucket_index_format(const struct bucket_index *index);
/* Of all but `until_ms`. */
uint64_t bucket_index_hash(const struct bucket_index *index);

#endif
