/* primary_watch.h: keeps a primary from waiting for kvcli as for a real replica.
 *
 * FAILOVER chooses the first replica that has acknowledged everything. So kvcli acknowledges one byte less
 * than it has. That would hold up a shutdown, and a FAILOVER that has no other replica to choose. Both pause
 * the writes, so it is enough to look for them while the primary sends nothing.
 */
#ifndef PRIMARY_WATCH_H
#define PRIMARY_WATCH_H

#include "redis_shards.h"

/* `watch` is opened if it is broken. It aborts a FAILOVER that cannot end. True: the primary is shutting
 * down, and needs the last byte too. */
bool primary_watch_look(struct wire *watch, const struct redis *redis, const struct endpoint *primary);

#endif
