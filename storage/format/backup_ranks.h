/* backup_ranks.h: which backup is the newest, in a directory of backups without a log.
 *
 * Dates do not say it, because a clock may have been wrong. Within one cluster, the position in the log does.
 * But a restored cluster has a new id and lower positions, and one whose disks were put back has lower
 * positions under its old id. So each backup has a rank, which counts before its position. A backup gets its
 * rank when kvcli first notes it. The file BACKUP_RANKS_NAME keeps the ranks, also of backups that are gone:
 *
 *   RANK ENTRY CREATED-MS CLUSTER-ID CLUSTER-ID      one line for each backup
 *
 * If two clusters share the highest rank, nobody knows which is the newest (backup_choice.h).
 */
#ifndef BACKUP_RANKS_H
#define BACKUP_RANKS_H

#include "archive_directory.h"

#define BACKUP_RANKS_NAME "backup-ranks"

struct backup_ranks {
    struct archive_directory files; /* all *.kvd, the newest last */
    struct archive_directory noted; /* as the file has them, without paths */
};

/* A cluster that runs now, and an entry that it has reached. */
struct running_cluster {
    uint64_t id[2];
    uint64_t index;
};

/* The directory holds backups alone, and is no archive. */
bool backup_ranks_are_meant(const char *directory);
/* Changes no file. backup_ranks_deinit() follows in any case. */
enum storage_status backup_ranks_read(struct backup_ranks *ranks, const char *directory, FILE *warnings,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
void backup_ranks_deinit(struct backup_ranks *ranks);

/* NULL: it is not among them. */
const struct archive_backup *backup_ranks_find(const struct archive_directory *noted,
                                               const struct archive_backup *backup);
/* The last one of the same cluster. NULL: there is none. */
const struct archive_backup *backup_ranks_find_last(const struct archive_directory *noted,
                                                    const struct archive_backup *backup);
/* One of the same cluster has a position that is not higher. */
bool backup_ranks_have_earlier(const struct archive_directory *noted, const struct archive_backup *backup);
/* Its rank among the backups of its own cluster. 0: there are none. */
uint64_t backup_ranks_in_cluster(const struct archive_directory *noted, const struct archive_backup *backup);
/* Its rank for a reader. One that is not noted, and may be the newest, shares the highest rank. */
uint64_t backup_ranks_for_reader(const struct archive_directory *noted, const struct archive_backup *backup);

/* A new file that is behind the newest noted backup of its cluster, but has a later write. Only the cluster
 * can say whether its disks were put back. NULL: there is none, or another new file is ahead. */
const struct archive_backup *backup_ranks_find_doubtful(const struct backup_ranks *ranks);
/* Notes all new files as later than those before. `running` decides between clusters, and may be NULL. */
void backup_ranks_note_upload(struct backup_ranks *ranks, const struct running_cluster *running);
/* Notes all new files. This one of them has just been made, so it is the newest. */
void backup_ranks_note_newest(struct backup_ranks *ranks, const struct archive_backup *newest);
enum storage_status backup_ranks_write(const struct archive_directory *noted, const char *directory,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

#endif
