/* write_watch.h: notices writes to a primary that cannot be closed.
 *
 * It goes by the count of changes in INFO. A service may lack that, or always say 0: then it listens for
 * changed keys. Neither tells the database. So if others stay in use, it listens to the copy in kvd.
 */
#ifndef WRITE_WATCH_H
#define WRITE_WATCH_H

#include "change_listener.h"
#include "redis_shards.h"

struct write_watch {
    struct wire *primary;
    bool is_shared;  /* databases that are not imported stay in use */
    bool is_scanned; /* by --by-scan */
    /* private */
    uint64_t changes_count;
    bool listens;
    struct change_listener listener;
};

/* The caller sets the first fields. Ends kvcli if it cannot tell, unless --anyway. */
void write_watch_begin(struct write_watch *watch, const struct redis *redis);
/* Both end kvcli if there was a write. The first comes before the import's last round, which writes to
 * kvd. */
void write_watch_look(struct write_watch *watch);
void write_watch_end(struct write_watch *watch);

#endif
