/* storage_hash.c: see storage_hash.h. A chain is XXH3 seeded with the hash of what went before. */
#include "storage_hash.h"

#define XXH_INLINE_ALL /* every write takes several short hashes, for which the call is much of the work */
#include <stdlib.h>
#include <xxhash.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
               "LMDB's pages and integer keys are in host order; files are little-endian");

uint64_t storage_hash_chain(uint64_t previous, const void *bytes, size_t size)
{
    return XXH3_64bits_withSeed(bytes, size, previous);
}

enum { BLOCK_BYTES = 128 };

/* With a size that the compiler knows, it has no branch. */
__attribute__((flatten)) static uint64_t hash_whole_block(uint64_t seed, const uint8_t *bytes)
{
    return XXH3_64bits_withSeed(bytes, BLOCK_BYTES, seed);
}

uint64_t storage_hash_blocks(uint64_t seed, const uint8_t *bytes, size_t size, size_t from, size_t to)
{
    uint64_t sum = 0;
    for (size_t at = from - from % BLOCK_BYTES; at < to; at += BLOCK_BYTES) {
        const uint64_t own = seed + at * UINT64_C(0x9e3779b97f4a7c15); /* two seeds differ in many bits */
        sum += size - at >= BLOCK_BYTES ? hash_whole_block(own, bytes + at)
                                        : storage_hash_chain(own, bytes + at, size - at);
    }
    return sum;
}

uint64_t storage_hash_key(uint64_t seed, const uint8_t *key, size_t key_size)
{
    return XXH3_64bits_withSeed(key, key_size, seed);
}

void storage_hash_wide(const uint8_t *bytes, size_t size, uint64_t hash[2])
{
    const XXH128_hash_t wide = XXH3_128bits(bytes, size);
    hash[0] = wide.low64;
    hash[1] = wide.high64;
}

struct storage_hasher {
    XXH3_state_t state;
};

struct storage_hasher *storage_hasher_begin(void)
{
    struct storage_hasher *hasher = aligned_alloc(_Alignof(struct storage_hasher), sizeof *hasher);
    if (hasher == NULL) {
        abort();
    }
    (void)XXH3_64bits_reset(&hasher->state);
    return hasher;
}

void storage_hasher_add(struct storage_hasher *hasher, const void *bytes, size_t size)
{
    (void)XXH3_64bits_update(&hasher->state, bytes, size);
}

uint64_t storage_hasher_end(struct storage_hasher *hasher)
{
    const uint64_t hash = XXH3_64bits_digest(&hasher->state);
    free(hasher);
    return hash;
}
