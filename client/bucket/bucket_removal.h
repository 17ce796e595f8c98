/* bucket_removal.h: which files leave the bucket, and which leave a full disk. */
#ifndef BUCKET_REMOVAL_H
#define BUCKET_REMOVAL_H

#include "bucket_folder.h"

/* {0} keeps all. */
struct bucket_retention {
    uint64_t keep_ms;    /* of an archive */
    uint64_t kept_count; /* of other backups */
};

/* Removes files from the folder that are too old, and are gone from the directory too. Call it only if the
 * folder's latest moment can be restored. *has_removed: the folder's listing is out of date. */
enum storage_status bucket_removal_of_old_files(struct bucket_work *work, const struct bucket_folder *folder,
                                                const struct archive_directory *local,
                                                struct bucket_retention retention,
                                                bool *has_removed) STORAGE_MUST_CHECK;
/* The same for extra backups that are a day old, if the folder restores all moments without them. */
enum storage_status bucket_removal_of_extras(struct bucket_work *work, const struct bucket_folder *folder,
                                             const struct archive_directory *local,
                                             bool *has_removed) STORAGE_MUST_CHECK;
/* The index stops naming old backups that are gone, whether kvcli or the store has removed them. */
void bucket_removal_update_index(struct bucket_folder *folder, struct bucket_retention retention);

/* Removes the oldest files of an archive, and only such as the folder holds. False: none can go. */
bool bucket_removal_make_room(struct bucket_work *work, const struct bucket_folder *folder,
                              const struct archive_directory *local);

#endif
