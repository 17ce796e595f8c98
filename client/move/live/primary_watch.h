/* primary_watch.h: keeps a primary from waiting for kvcli as for a real replica.
 *
 * FAILOVER chooses the first replica that has acknowledged everything. So kvcli acknowledges one byte less
 * than it has. That would hold up a shutdown, and a FAILOVER that has no other replica to choose. Both pause
 * the writes, so it is enough to look for them while the primary sends nothing.
 */
#ifndef PRIMARY_WATCH_H
#define PRIMARY_WATCH_H

#include "redis_shards.h"

struct primary_watch {
    struct wire wire;
    bool has_tried; /* to abort this FAILOVER, in vain */
};

/* It opens the wire if that is broken. It aborts a FAILOVER that cannot end. True: the primary is shutting
 * down, and needs the last byte too. */
bool primary_watch_look(struct primary_watch *state, const struct redis *redis,
                        const struct endpoint *primary);

#endif
