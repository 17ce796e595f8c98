/* test_storage_map_draft.c: while a draft is on, the map looks as it will when the same changes are applied,
 * also to walks; and nothing of it is left behind.
 */
#include "map_walk.h"
#include "storage_hash.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { KEYS_COUNT = 60, CHANGES_COUNT = 40, ROUNDS_COUNT = 60 };

/* What a look at the whole map gives. */
struct view {
    uint64_t scanned, walked, found; /* sums of hashes of keys and values */
    uint64_t key_count;
};

static void add(void *sum, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    *(uint64_t *)sum += storage_hash_key(value->bytes[0], key, key_size);
}

static bool wants_all(void *context, const uint8_t *key, size_t key_size)
{
    (void)context, (void)key, (void)key_size;
    return true;
}

static struct view look(struct map *map, uint64_t *random)
{
    struct view view = {.key_count = map_keys(map, 0)};
    uint64_t cursor = 0;
    do {
        cursor = map_scan(map, 0, cursor, testing_random_below(random, 12), UINT64_MAX, add, &view.scanned);
    } while (cursor != 0);
    const struct map_walk walk = {.wants = wants_all, .visit = add, .context = &view.walked};
    assert_true(map_walk_keys(map, &walk));
    for (int i = 0; i < KEYS_COUNT; i++) {
        const uint8_t key = (uint8_t)i;
        struct map_value value;
        if (map_get(map, 0, &key, 1, &value)) {
            add(&view.found, &key, 1, &value);
        }
    }
    return view;
}

static void change(struct map *map, uint64_t random)
{
    for (int i = 0; i < CHANGES_COUNT; i++) {
        const uint8_t key = (uint8_t)testing_random_below(&random, KEYS_COUNT);
        const uint8_t byte = (uint8_t)testing_random_below(&random, 256);
        const struct map_value value = {.type = MAP_VALUE_STRING, .bytes = &byte, .size = 1};
        const uint64_t kind = testing_random_below(&random, 60);
        if (kind == 0) {
            map_clear(map, 0);
        } else if (kind < 25) {
            (void)map_delete(map, 0, &key, 1);
        } else {
            map_put(map, 0, &key, 1, &value);
        }
    }
}

static void maybe_write(struct map *map, uint64_t *random)
{
    struct storage_error error = {{0}};
    static struct map_checkpoint *checkpoint;
    if (!map_has_frozen(map)) {
        checkpoint = testing_random_below(random, 3) == 0 ? map_freeze(map) : NULL;
    } else if (testing_random_below(random, 3) == 0) {
        assert_ok(map_checkpoint_write(checkpoint, &error), error);
        map_checkpoint_finish(map, checkpoint);
    }
}

TEST_IN_DIRECTORY(a_draft_looks_as_the_map_will)
{
    char *path = temp_directory_join(*state, "map");
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    uint64_t random = 1;
    for (uint64_t round = 1; round <= ROUNDS_COUNT; round++) {
        const struct view before = look(map, &random);
        map_draft_on(map);
        change(map, round);
        const struct view drafted = look(map, &random);
        assert_int_equal(drafted.scanned, drafted.found);
        assert_int_equal(drafted.walked, drafted.found);
        map_draft_off(map);
        const struct view between = look(map, &random);
        assert_memory_equal(&between, &before, sizeof before);
        map_draft_drop(map);
        map_begin_entry(map, round, 1, round);
        change(map, round);
        map_end_entry(map, 1);
        const struct view after = look(map, &random);
        assert_memory_equal(&after, &drafted, sizeof drafted);
        maybe_write(map, &random);
    }
    map_close(map);
    free(path);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
