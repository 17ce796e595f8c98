/* copier.h: keeps a target equal to a source without PSYNC: from Redis to kvd, or from kvd to Redis.
 *
 * It copies whole keys, so it may repeat anything. It listens for changes first, and then makes a *pass* over
 * all keys. A name leaves the set of changed keys before its key is read. After any gap it makes a new pass.
 */
#ifndef COPIER_H
#define COPIER_H

#include "change_listener.h"
#include "shard_job.h"

#define COPIER_EXPORT_NAME "kvcli-export" /* of its connection to kvd */

/* Ends kvcli if changes would go unheard. With --anyway, the switch makes another pass instead. */
void copier_require_changes(const struct change_listener *listener);
/* For an export of one database: names kvd's other databases that have keys. If it `refuses`, the first
 * one ends kvcli. */
void copier_look_for_other_databases(struct wire *kvd, bool refuses);
/* A thread for a struct shard_job. It ends with kvcli. */
void *copier_run(void *context);

#endif
