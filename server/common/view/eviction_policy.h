/* eviction_policy.h: the values of maxmemory-policy. */
#ifndef EVICTION_POLICY_H
#define EVICTION_POLICY_H

#include <stdbool.h>
#include <stddef.h>

enum eviction_policy {
    EVICT_NOTHING,
    EVICT_ALLKEYS_LRU,
    EVICT_ALLKEYS_LFU,
    EVICT_ALLKEYS_RANDOM,
    /* Only keys that have an expiry: */
    EVICT_VOLATILE_LRU,
    EVICT_VOLATILE_LFU,
    EVICT_VOLATILE_RANDOM,
    EVICT_VOLATILE_TTL,
};

extern const char *const EVICTION_POLICY_NAMES[]; /* in that order; ends with NULL */

static inline bool eviction_policy_is_volatile(enum eviction_policy policy)
{
    return policy >= EVICT_VOLATILE_LRU;
}

static inline bool eviction_policy_is_lru(enum eviction_policy policy)
{
    return policy == EVICT_ALLKEYS_LRU || policy == EVICT_VOLATILE_LRU;
}

static inline bool eviction_policy_is_lfu(enum eviction_policy policy)
{
    return policy == EVICT_ALLKEYS_LFU || policy == EVICT_VOLATILE_LFU;
}

#endif
