/* test_collections_members.c: random changes of hashes, sets and sorted sets, beside a plain model: with
 * nodes of 64 bytes, so that a few items are a high tree, and with the real ones.
 */
#include "collections_history.h"
#include "collections_testing.h"
#include "unit_test.h"

static void run_histories(enum collection_type type)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        testing_run_history(type, &TESTING_TINY_SIZES, seed);
    }
    testing_run_history(type, &COLLECTION_SIZES, 4);
}

TEST(a_hash_is_like_its_model)
{
    run_histories(COLLECTION_HASH);
}

TEST(a_set_is_like_its_model)
{
    run_histories(COLLECTION_SET);
}

TEST(a_sorted_set_is_like_its_model)
{
    run_histories(COLLECTION_SORTED_SET);
}
