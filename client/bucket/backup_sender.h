/* backup_sender.h: checks, compresses and sends one backup, on a thread of its own. That may take hours, and
 * the log must not wait for it. */
#ifndef BACKUP_SENDER_H
#define BACKUP_SENDER_H

#include "archive_directory.h"
#include "bucket_files.h"

struct backup_sender;

/* Removes what a sender that was killed has left in the directory. */
void backup_sender_clean(const char *directory);
/* It copies its arguments. NULL: see work->error. */
struct backup_sender *backup_sender_start(struct bucket_work *work, const char *directory, const char *folder,
                                          const struct archive_backup *backup);
bool backup_sender_has_ended(const struct backup_sender *sender);
/* Interrupts it if need be, and frees it. STORAGE_CORRUPT: the local file is damaged. */
enum storage_status backup_sender_finish(struct backup_sender *sender, struct bucket_file *file,
                                         struct storage_error *error);

#endif
