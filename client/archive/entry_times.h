/* entry_times.h: what the cluster's clock showed at an entry. Pure.
 *
 * Entries have log time (server/replica/members/clocks.c). A node adds the offset of its wall clock as it is
 * now. That is wrong for an entry from before the clock was set. So the archive follows the offset through
 * the log.
 */
#ifndef ENTRY_TIMES_H
#define ENTRY_TIMES_H

#include "archive_log.h"

enum { ENTRY_TIMES_OPCODE_CLOCK = 901 }; /* kvd.clock */

/* {0}: the next entry's time is taken as it is. */
struct entry_times {
    bool has_offset;
    uint64_t offset_ms; /* it wraps if it is negative */
};

/* The Unix time of the entry that follows those that were noted. */
uint64_t entry_times_find(const struct entry_times *times, const struct archive_entry *entry);
/* Its time is right. */
void entry_times_note(struct entry_times *times, const struct archive_entry *entry);

#endif
