/* bucket_choice.h: which folder of a bucket a download means.
 *
 * It never just takes the newest: after a disaster, that may be of an empty cluster that has started by
 * itself.
 */
#ifndef BUCKET_CHOICE_H
#define BUCKET_CHOICE_H

#include "bucket_work.h"

/* `bucket` itself if it is such a folder, or its only one, or the only archive that has the time `until_ms`.
 * Without a time (UINT64_MAX), an archive is taken if all others are earlier backups of its cluster.
 * After a machine was cloned, none is. Where it cannot choose, it lists the folders, and fails. The caller
 * frees *folder in any case. */
enum storage_status bucket_choice_make(struct bucket_work *work, const char *bucket, uint64_t until_ms,
                                       char **folder) STORAGE_MUST_CHECK;

#endif
