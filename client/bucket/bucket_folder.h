/* bucket_folder.h: what one folder of a bucket holds, for an upload and for a download.
 *
 * The last index counts, and never an earlier one. So do files that it does not name, because a writer may
 * have died before its next index. An upload removes the index of 0.6.0 before it sends a file. So if that
 * index is there, it is as new as any other, and counts too.
 */
#ifndef BUCKET_FOLDER_H
#define BUCKET_FOLDER_H

#include "bucket_files.h"
#include "bucket_index.h"
#include "bucket_turns.h"

/* {path} is one that has not been read. */
struct bucket_folder {
    char *path; /* REMOTE:PATH; owned */
    struct bucket_turns turns;
    struct bucket_files held;
    struct bucket_index index;
};

void bucket_folder_deinit(struct bucket_folder *folder);
/* The turns and the files. */
enum storage_status bucket_folder_list(struct bucket_work *work,
                                       struct bucket_folder *folder) STORAGE_MUST_CHECK;
/* The same, and the index, which is empty if the folder has none. After these failures the index is empty and
 * the listings are good: STORAGE_CORRUPT: it is damaged. STORAGE_UNREADABLE: the store does not give it.
 * STORAGE_INCOMPATIBLE: it is of a later release. */
enum storage_status bucket_folder_read(struct bucket_work *work,
                                       struct bucket_folder *folder) STORAGE_MUST_CHECK;
bool bucket_folder_has_index(const struct bucket_folder *folder);
bool bucket_folder_holds(const struct bucket_folder *folder, const struct archive_backup *backup);
/* As archive_directory_can_spare(), for two backups of the index. */
bool bucket_folder_can_spare(const struct bucket_folder *folder, const struct archive_backup *backup,
                             const struct archive_backup *base);
/* The index stops naming backups that are gone, and that no moment needs. An extra backup is removed before
 * the next index is written, so readers call this too. */
void bucket_folder_forget_spared(struct bucket_folder *folder);

/* Adds all files to the index that it does not name. It goes on after a failure, and returns the last. */
enum storage_status bucket_folder_complete_index(struct bucket_work *work,
                                                 struct bucket_folder *folder) STORAGE_MUST_CHECK;

#endif
