/* archive_history.h: is the cluster's log still the one that the archive has followed?
 *
 * Nodes that were put back to older disks keep their cluster's id, and use the same indexes and terms again.
 * But an entry with commands has its time. So on each new connection, the archive reads the log again from
 * its last such entry, and compares.
 */
#ifndef ARCHIVE_HISTORY_H
#define ARCHIVE_HISTORY_H

#include "entry_times.h"

/* {0}: nothing is known. */
struct archive_history {
    uint64_t first; /* the last entry with commands, or one before all commands; 0: neither */
    uint64_t last;
    uint64_t hash; /* of the entries from `first` to `last` */
};

/* Entries come in order. After a gap, it begins anew. */
void archive_history_add(struct archive_history *history, const struct archive_entry *entry);
/* Of the last log files, which `times` follows too. It stays empty if one of them cannot be read. */
struct archive_history archive_history_load(const struct archive_directory *files, struct entry_times *times);

#endif
