/* backup_choice.h: the backup with which a restore begins. `kvd restore` and `kvcli download` choose alike.
 *
 * The order of the backups is known without a clock. So a date that contradicts this order shows that a clock
 * was wrong, and nothing is chosen by such a date.
 *
 * In both functions, UINT64_MAX means no limit, and *chosen is NULL if all backups are too late.
 * STORAGE_INCOMPATIBLE: the choice would be a guess, and the error says why.
 */
#ifndef BACKUP_CHOICE_H
#define BACKUP_CHOICE_H

#include "archive_directory.h"

enum { BACKUP_MACHINES_SKEW_MS = 60000 }; /* by which the right clocks of two machines may differ */

/* No right clock has shown this time yet. */
bool backup_time_is_in_future(uint64_t time_ms);

/* Of backups alone: the newest one, or the last one before `until_ms`. A backup that was left out may be
 * that one, so its status is returned. */
enum storage_status backup_choice_make_alone(const struct archive_directory *files, uint64_t until_ms,
                                             const struct archive_backup **chosen,
                                             struct storage_error *error) STORAGE_MUST_CHECK;
/* Of an archive, whose log is replayed after the backup. */
enum storage_status backup_choice_make_in_archive(const struct archive_directory *files, uint64_t until_ms,
                                                  uint64_t before_index, const struct archive_backup **chosen,
                                                  struct storage_error *error) STORAGE_MUST_CHECK;

/* The position of the first backup after this one that is later than `until_ms`, by the clocks of both the
 * nodes and the archive's machine. A date in the future proves nothing. UINT64_MAX: there is none. */
uint64_t backup_choice_find_later(const struct archive_directory *files, const struct archive_backup *backup,
                                  uint64_t until_ms);

#endif
