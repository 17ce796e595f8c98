/* test_collections_lists.c: random changes of lists, beside an array: with nodes of 64 bytes and with the
 * real ones. */
#include "collections_testing.h"

#include "storage_bytes.h"
#include "unit_test.h"

#include <string.h>

enum { ELEMENTS_MAX = 20000, ROUNDS = 4000, MANY_MAX = 200, ELEMENT_BYTES_MAX = 2500 };

struct test {
    struct map *map;
    struct tree_home home;
    struct collection it;
    uint8_t *record;
    uint32_t model[ELEMENTS_MAX];
    uint64_t count;
    uint32_t last;
    uint64_t random;
};

/* Its size depends on its number; few are large. */
static struct item element_of(uint32_t number, uint8_t bytes[ELEMENT_BYTES_MAX])
{
    const size_t size = number % 97 == 5 ? ELEMENT_BYTES_MAX : number % 31 == 7 ? 300 : 4 + number % 9;
    memset(bytes, 'e', size);
    storage_put_u32(bytes, number);
    return (struct item){.a = {bytes, size}};
}

static void insert(struct test *test, uint64_t position, size_t count)
{
    static uint8_t bytes[MANY_MAX][ELEMENT_BYTES_MAX];
    struct item items[MANY_MAX];
    if (test->count + count > ELEMENTS_MAX) {
        return;
    }
    uint32_t *place = test->model + position;
    memmove(place + count, place, (test->count - position) * sizeof *place);
    for (size_t i = 0; i < count; i++) {
        place[i] = ++test->last;
        items[i] = element_of(place[i], bytes[i]);
    }
    test->count += count;
    collection_insert(&test->it, position, items, count);
}

static void remove_range(struct test *test, uint64_t first, uint64_t count)
{
    uint32_t *place = test->model + first;
    memmove(place, place + count, (test->count - first - count) * sizeof *place);
    test->count -= count;
    collection_remove_range(&test->it, first, count);
}

static void replace(struct test *test, uint64_t position)
{
    uint8_t bytes[ELEMENT_BYTES_MAX];
    test->model[position] = ++test->last;
    const struct item item = element_of(test->last, bytes);
    collection_replace(&test->it, position, &item);
}

static void check_walk(struct test *test, uint64_t first, bool backwards)
{
    uint8_t bytes[ELEMENT_BYTES_MAX];
    struct collection_walk walk;
    struct item item;
    uint64_t position = first;
    collection_walk_begin(&walk, &test->it, first, backwards);
    for (; position < test->count; position += backwards ? UINT64_MAX : 1) {
        const struct item wanted = element_of(test->model[position], bytes);
        assert_true(collection_walk_next(&walk, &item));
        assert_int_equal(argument_compare(item.a, wanted.a), 0);
        assert_int_equal(item.b.size, 0);
    }
    assert_false(collection_walk_next(&walk, &item));
}

static uint64_t random_position(struct test *test)
{
    const uint64_t choice = testing_next(&test->random) % 4;
    return choice == 0 ? 0 : choice == 1 ? test->count : testing_next(&test->random) % (test->count + 1);
}

static void change(struct test *test, bool grows)
{
    const uint64_t choice = testing_next(&test->random) % 100, position = random_position(test);
    if (choice < 3) {
        insert(test, position, testing_next(&test->random) % MANY_MAX);
    } else if (choice < 5) {
        const uint64_t most = test->count - position;
        remove_range(test, position, testing_next(&test->random) % ((choice == 3 ? most : most / 8) + 1));
    } else if (choice < 15 && position < test->count) {
        replace(test, position);
    } else if ((choice < 70) == grows) {
        insert(test, position, 1);
    } else if (test->count > 0) {
        remove_range(test, position == test->count ? position - 1 : position, 1);
    }
}

static void run_history(const struct tree_sizes *sizes, uint64_t seed)
{
    struct test *test = calloc(1, sizeof *test);
    assert_non_null(test);
    test->map = testing_map_create();
    test->home = (struct tree_home){
        .calls = &TESTING_NODE_CALLS, .map = test->map, .database = 3, .hash_seed = 99, .sizes = *sizes};
    test->random = seed;
    collection_open(&test->it, &test->home, COLLECTION_LIST, NULL);
    for (unsigned i = 0; i < ROUNDS; i++) {
        change(test, i % 1000 < 600);
        if (i % 10 == 0) {
            testing_reopen(&test->it, &test->record);
            testing_check_collection(&test->it);
        }
        if (i % 100 == 0) {
            check_walk(test, random_position(test), false);
            check_walk(test, test->count - 1, true);
        }
    }
    collection_close(&test->it);
    testing_map_destroy(test->map);
    free(test->record);
    free(test);
}

TEST(a_list_is_like_its_model)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        run_history(&TESTING_TINY_SIZES, seed);
    }
    run_history(&COLLECTION_SIZES, 5);
}
