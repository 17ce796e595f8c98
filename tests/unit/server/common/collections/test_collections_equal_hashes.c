/* test_collections_equal_hashes.c: the same histories as in test_collections_members.c, where many members
 * have the same hash. Members can be chosen so, by somebody who knows the seed.
 */
#include "collections_history.h"
#include "collections_testing.h"

#include "storage_hash.h"
#include "unit_test.h"

/* These take the place of the real ones (storage_hash.c). */
uint64_t storage_hash_chain(uint64_t previous, const void *bytes, size_t size)
{
    const uint8_t *at = bytes;
    uint64_t hash = previous ^ UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ at[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

uint64_t storage_hash_key(uint64_t seed, const uint8_t *key, size_t key_size)
{
    const uint64_t hash = storage_hash_chain(seed, key, key_size);
    return (hash >> 20) % 24 * UINT64_C(0x0a0000000000000b);
}

static void run_histories(enum collection_type type)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        testing_run_history(type, &TESTING_TINY_SIZES, seed);
    }
    testing_run_history(type, &COLLECTION_SIZES, 4);
}

TEST(a_hash_has_equal_hashes)
{
    run_histories(COLLECTION_HASH);
}

TEST(a_set_has_equal_hashes)
{
    run_histories(COLLECTION_SET);
}

TEST(a_sorted_set_has_equal_hashes)
{
    run_histories(COLLECTION_SORTED_SET);
}
