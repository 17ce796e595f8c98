/* murmur_hash.h: MurmurHash64A, by which Redis places the elements of HyperLogLogs and Bloom filters. */
#ifndef MURMUR_HASH_H
#define MURMUR_HASH_H

#include "storage_bytes.h"

#define MURMUR_MULTIPLIER UINT64_C(0xc6a4a7935bd1e995)

static inline uint64_t murmur_hash(const uint8_t *bytes, size_t size, uint64_t seed)
{
    uint64_t hash = seed ^ (size * MURMUR_MULTIPLIER);
    size_t i = 0;
    for (; i + 8 <= size; i += 8) {
        uint64_t word = storage_get_u64(bytes + i) * MURMUR_MULTIPLIER;
        word = (word ^ word >> 47) * MURMUR_MULTIPLIER;
        hash = (hash ^ word) * MURMUR_MULTIPLIER;
    }
    if (i < size) {
        uint64_t rest = 0;
        for (size_t last = size; last > i; last--) {
            rest = rest << 8 | bytes[last - 1];
        }
        hash = (hash ^ rest) * MURMUR_MULTIPLIER;
    }
    hash = (hash ^ hash >> 47) * MURMUR_MULTIPLIER;
    return hash ^ hash >> 47;
}

#endif
