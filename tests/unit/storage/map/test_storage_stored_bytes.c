/* test_storage_stored_bytes.c: the map knows how many bytes its keys have, whatever became of its pages. */
#include "storage_snapshots.h"
#include "storage_trees.h"
#include "unit_test.h"

enum { KEYS = 400, LONG_KEY_BYTES = 700, VALUE_BYTES_MAX = 6000 };

static uint64_t stored_bytes(const struct map *map)
{
    struct map_usage usage;
    map_get_usage(map, &usage);
    return usage.stored_bytes;
}

/* Strings with short and long keys, with and without expiry; trees in two databases; now and then a flush. */
static void change_in_memory(struct map *map, uint64_t *chance, int steps)
{
    static const uint8_t value[VALUE_BYTES_MAX];
    char key[LONG_KEY_BYTES + 1];
    for (int i = 0; i < steps; i++) {
        const int number = (int)testing_random_below(chance, KEYS);
        const uint64_t what = testing_random_below(chance, 1000);
        snprintf(key, sizeof key, "%0*d", number % 7 == 0 ? LONG_KEY_BYTES : 5, number);
        if (what < 600) {
            testing_put(map, key, strlen(key), value, testing_random_below(chance, sizeof value),
                        what % 3 == 0 ? 1000 + what : 0);
        } else if (what < 800) {
            (void)testing_delete(map, key);
        } else if (what < 810) {
            (void)testing_purge(map, 1100, 5);
        } else if (what < 999) {
            testing_step_trees(map, testing_begin(map));
            map_end_entry(map, 1);
        } else {
            testing_clear(map);
        }
    }
}

static void change(struct map *map, uint64_t *chance, int steps)
{
    change_in_memory(map, chance, steps);
    testing_checkpoint(map);
}

/* A map that is loaded counts each key as it comes. */
static void assert_same_as_a_copy(struct map *map, const char *directory)
{
    char path[512];
    snprintf(path, sizeof path, "%s/copy", directory);
    struct testing_chunks *chunks = testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX);
    testing_load(chunks, path, 0);
    testing_chunks_free(chunks);
    struct map *copy = testing_open_map(path, TESTING_MAP_BYTES);
    assert_true(map_is_counted(map) && map_is_counted(copy));
    assert_int_equal(stored_bytes(map), stored_bytes(copy));
    map_close(copy);
}

TEST_IN_DIRECTORY(each_key_counts_with_its_bytes_and_no_longer_than_it_is_there)
{
    static const uint8_t value[1000];
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const uint64_t empty = stored_bytes(map);
    testing_put(map, "string", 6, value, sizeof value, 0);
    testing_checkpoint(map);
    const uint64_t one = stored_bytes(map);
    assert_in_range(one - empty, 1006, 1100);
    const struct testing_tree tree = testing_put_tree(map, 0, "tree", 100, 500);
    testing_checkpoint(map);
    assert_in_range(stored_bytes(map) - one, 50000, 50200);
    testing_delete_tree(map, &tree);
    testing_checkpoint(map);
    assert_int_equal(stored_bytes(map), one);
    testing_clear(map);
    testing_checkpoint(map);
    assert_int_equal(stored_bytes(map), empty);
    map_close(map);
}

TEST_IN_DIRECTORY(the_sum_stays_right_through_changes_and_starts)
{
    uint64_t chance = 1;
    for (int round = 0; round < 8; round++) {
        struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
        assert_true(map_is_counted(map));
        change(map, &chance, 300);
        change(map, &chance, 300);
        assert_same_as_a_copy(map, *state);
        map_close(map);
    }
}

static void count_beside_checkpoints(const char *directory, uint64_t *chance)
{
    struct storage_error error = {{0}};
    struct map_usage usage;
    int slices = 0;
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    map_get_usage(map, &usage);
    assert_int_equal(usage.stored_bytes, usage.used_bytes);
    for (; !map_is_counted(map); slices++) {
        assert_ok(map_count_some(map, 8, &error), error);
        change(map, chance, 20);
    }
    assert_true(slices > 2);
    assert_same_as_a_copy(map, directory);
    map_close(map);
}

TEST_IN_DIRECTORY(keys_are_counted_again_if_the_record_is_missing_old_or_damaged)
{
    char name[] = "sizes", nonsense[] = "more than the head of a record";
    const uint8_t of_the_first_entry[16] = {1, [8] = 99};
    const MDB_val key = {sizeof name - 1, name};
    uint64_t chance = 2;
    for (int way = 0; way < 3; way++) {
        static const uint8_t value[3000];
        struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
        for (int number = 0; number < 100; number++) {
            char text[16];
            snprintf(text, sizeof text, "%05d", number * 4);
            testing_put(map, text, strlen(text), value, sizeof value, 0);
        }
        change(map, &chance, 20);
        map_close(map);
        if (way == 2) {
            testing_damage_record(*state, "meta", name, of_the_first_entry, sizeof of_the_first_entry);
        } else {
            testing_damage(*state, "meta", 0, key, way == 0 ? NULL : &(MDB_val){sizeof nonsense, nonsense});
        }
        count_beside_checkpoints(*state, &chance);
    }
}

/* With changes in both tables, before and after the frozen one is written or thawed. */
TEST_IN_DIRECTORY(the_exact_size_is_what_the_next_checkpoint_finds)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct storage_error error;
    uint64_t chance = 2, before, after;
    change(map, &chance, 300);
    change_in_memory(map, &chance, 10);
    map_set_counting(map, true);
    assert_false(map_exact_bytes(map, &before));
    testing_checkpoint(map);
    for (int round = 0; round < 30; round++) {
        change_in_memory(map, &chance, 150);
        struct map_checkpoint *checkpoint = map_freeze(map);
        change_in_memory(map, &chance, 150);
        testing_begin(map);
        (void)map_put_expiry(map, 0, (const uint8_t *)"00001", 5, (struct map_version){1, 0},
                             round % 2 ? 9000 : 0);
        map_end_entry(map, 1);
        assert_true(map_exact_bytes(map, &before));
        if (round % 3 == 0) {
            assert_true(map_thaw(map, checkpoint));
        } else {
            assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
            assert_true(map_exact_bytes(map, &after) && after == before);
            map_checkpoint_finish(map, checkpoint);
        }
        assert_true(map_exact_bytes(map, &after) && after == before);
        const size_t row_bytes = map_get_row(map, MAP_ROW_DATABASES).size; /* a freeze renews it */
        testing_checkpoint(map);
        assert_int_equal(stored_bytes(map) - map_get_row(map, MAP_ROW_DATABASES).size, before - row_bytes);
    }
    map_close(map);
}
