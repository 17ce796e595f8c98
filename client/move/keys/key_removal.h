/* key_removal.h: counts or removes the keys that kvd has of one shard. */
#ifndef KEY_REMOVAL_H
#define KEY_REMOVAL_H

#include "redis_shards.h"
#include "steps.h"

uint64_t key_removal_count(struct move *move, const struct shard *shard);
#define ALL_DATABASES UINT64_MAX
/* `shard` NULL: it is a file. */
void key_removal_of_shard(struct steps *steps, const struct shard *shard, uint64_t database);
/* Those of all shards that --skip names. */
void key_removal_of_skipped(struct steps *steps);

#endif
