/* write_watch.h: notices writes to a primary that cannot be closed. It goes by the count of changes in INFO.
 * A service may lack that, or always say 0. Then it listens for changed keys. */
#ifndef WRITE_WATCH_H
#define WRITE_WATCH_H

#include "change_listener.h"
#include "redis_shards.h"

struct write_watch {
    struct wire *primary;
    uint64_t changes_count;
    bool listens;
    struct change_listener listener;
};

/* Ends kvcli if it cannot tell, unless --anyway. */
void write_watch_begin(struct write_watch *watch, const struct redis *redis, struct wire *primary);
/* Ends kvcli if there was a write. `is_shared`: other databases stay in use, so --anyway may pass that. */
void write_watch_end(struct write_watch *watch, bool is_shared);

#endif
