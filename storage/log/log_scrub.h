/* log_scrub.h: a slow walk over the log. It finds what a disk has altered while nobody reads it (pitfall 27).
 *
 * A slice checks some entries: none may be missing, and their checksums must be right. The last slice of a
 * pass checks the other tables too. Damage is reported, and the walk goes on. The node need not stop: whoever
 * needs a damaged entry finds out by itself, and compaction may drop the entry before.
 */
#ifndef LOG_SCRUB_H
#define LOG_SCRUB_H

#include "log_store.h"

#include <stdbool.h>
#include <stdint.h>

struct log_scrub_slice {
    uint64_t next_index; /* where the next slice begins; 0: the pass is over */
    uint64_t work_bytes;
    enum storage_status status; /* of what `damage` names: the first damage, or else the first failure */
    bool is_damaged;            /* the status is STORAGE_CORRUPT */
    bool is_beyond_entries;     /* it is not only in what entries hold, so a snapshot would not mend it */
    struct storage_error damage;
};

/* Checks entries from `from_index` on, or from the first one that the log has: about `work_bytes_max` bytes,
 * and one entry at least. Any thread may call it. */
void log_scrub_run(struct log_store *store, uint64_t from_index, uint64_t work_bytes_max,
                   struct log_scrub_slice *slice);
/* The next slices read from the disk, and not from the page cache. */
void log_scrub_drop_cached_pages(struct log_store *store);

#endif
