/* collections_history.h: random changes of a hash, a set or a sorted set, beside a plain model. */
#ifndef COLLECTIONS_HISTORY_H
#define COLLECTIONS_HISTORY_H

#include "collection.h"

void testing_run_history(enum collection_type type, const struct tree_sizes *sizes, uint64_t seed);

#endif
