/* redis_shards.h: the Redis that the URL names: one server, the primary that Sentinel knows, or a cluster.
 * The first two are one shard. Nothing here changes after redis_find(), so threads may share it.
 */
#ifndef REDIS_SHARDS_H
#define REDIS_SHARDS_H

#include "key_slot.h"
#include "wire.h"

struct redis;

struct shard {
    const struct redis *redis;
    char name[32];           /* of its position in kvd */
    struct endpoint address; /* of its primary, when it was found */
    uint8_t slots[KEY_SLOTS_COUNT / 8];
};

struct redis {
    struct move *move;
    struct node_access access;
    struct endpoint_list addresses;   /* whom to ask */
    struct node_access asking_access; /* for those: Sentinels may have their own */
    bool is_cluster;
    struct shard *shards;
    uint32_t shards_count;
    uint64_t identity; /* of the URL; of a cluster: of how its slots are divided */
};

void redis_find(struct redis *redis, struct move *move);
/* To its present primary. */
bool shard_open(const struct shard *shard, struct wire *wire);
/* Initializes the wire too. A failure ends kvcli. */
void shard_connect(const struct shard *shard, struct wire *wire);
/* By its slot. A shard may hold others, left by a resharding, but no client can read them. NULL has all. */
bool shard_has_key(const struct shard *shard, struct argument key);
/* By its primary: a slot is moving, or has moved. */
bool shard_is_changing(const struct shard *shard, struct wire *wire);
/* Ends kvcli if it is. */
void shard_require_steady(const struct shard *shard, struct wire *wire);

#define SHARD_MOVING_SLOTS                                                                                   \
    "slots of the Redis Cluster are moving or have moved. Finish the resharding, and import again into an "  \
    "empty kvd."

#endif
