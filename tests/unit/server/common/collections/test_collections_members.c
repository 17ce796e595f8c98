/* test_collections_members.c: random changes of hashes, sets and sorted sets, beside a plain model: with
 * nodes of 64 bytes, so that a few items are a high tree, and with the real ones.
 */
#include "collections_history.h"
#include "collections_testing.h"

static void run_histories(enum collection_type type)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        testing_run_history(type, &TESTING_TINY_SIZES, seed);
    }
    testing_run_history(type, &COLLECTION_SIZES, 4);
}

static void a_hash_is_like_its_model(void **state)
{
    (void)state;
    run_histories(COLLECTION_HASH);
}

static void a_set_is_like_its_model(void **state)
{
    (void)state;
    run_histories(COLLECTION_SET);
}

static void a_sorted_set_is_like_its_model(void **state)
{
    (void)state;
    run_histories(COLLECTION_SORTED_SET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hash_is_like_its_model),
        cmocka_unit_test(a_set_is_like_its_model),
        cmocka_unit_test(a_sorted_set_is_like_its_model),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
