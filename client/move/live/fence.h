/* fence.h: closes the primaries of Redis and their replicas for writes, and opens them again.
 *
 * CLIENT PAUSE alone loses writes: they are acknowledged when it ends. So each server is told to need 1,000
 * replicas. What it had before is noted in kvd first, so that any kvcli can undo it.
 */
#ifndef FENCE_H
#define FENCE_H

#include "redis_shards.h"

struct fence {
    const struct redis *redis;
    struct wire *servers; /* the primaries come first, by shard */
    size_t count;
};

/* Connects to the primaries. */
void fence_init(struct fence *fence, const struct redis *redis);
/* Adds their replicas, and notes all settings. */
void fence_prepare(struct fence *fence, struct wire *kvd);
/* `notes`: IMPORT STATUS after that. */
void fence_close(struct fence *fence, const struct answer *notes);
/* Ends kvcli if a primary has restarted, was opened, or is no primary any more. */
void fence_require_closed(struct fence *fence);
/* Disconnects the clients, and ends the pause. */
void fence_dismiss_clients(struct fence *fence);
/* Restores what IMPORT STATUS has noted. False: a server could not be told. */
bool fence_open(const struct redis *redis, const struct answer *status);
void fence_forget(struct wire *kvd, const struct answer *status);

#endif
