/* eviction.h: the leader chooses the keys that caches lose. See eviction.c. */
#ifndef EVICTION_H
#define EVICTION_H

#include <stdint.h>

struct replica;

void eviction_propose(struct replica *replica);
uint64_t eviction_deadline_ms(const struct replica *replica);

#endif
