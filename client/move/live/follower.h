/* follower.h: imports a shard as its replica: first its RDB file, and then each write. */
#ifndef FOLLOWER_H
#define FOLLOWER_H

#include "shard_job.h"

/* A thread for a struct shard_job. It ends with kvcli. */
void *follower_run(void *context);

#endif
