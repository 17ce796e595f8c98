/* test_storage_map_walk.c: the limit of map_walk.c. What it visits is compared in test_storage_map_model.c.
 * */
#include "map_pace.h"
#include "map_walk.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { KEYS_COUNT = 5000 };

static bool wants_all(void *context, const uint8_t *key, size_t key_size)
{
    (void)context, (void)key, (void)key_size;
    return true;
}

static void count(void *context, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    (void)key, (void)key_size, (void)value;
    ++*(size_t *)context;
}

static void put_keys(struct map *map)
{
    map_begin_entry(map, 1, 1, 1);
    for (int i = 0; i < KEYS_COUNT; i++) {
        char key[16];
        const int size = snprintf(key, sizeof key, "%c%d", "ab"[i % 2], i);
        const struct map_value value = {.type = MAP_VALUE_STRING, .bytes = (const uint8_t *)"v", .size = 1};
        map_put(map, 0, (const uint8_t *)key, (size_t)size, &value);
    }
    map_end_entry(map, 1);
}

static bool walk(struct map *map, const char *prefix, uint64_t work_max, size_t *visited)
{
    const struct map_walk walk = {.prefix = (const uint8_t *)prefix,
                                  .prefix_size = strlen(prefix),
                                  .wants = wants_all,
                                  .visit = count,
                                  .context = visited};
    *visited = 0;
    struct map_task task = {.is_quick = true};
    (void)map_set_task(map, &task);
    map_add_work(map, PACE_TURN - work_max);
    const bool is_whole = map_walk_keys(map, &walk);
    (void)map_set_task(map, NULL);
    assert_true((task.stop == TASK_TOO_LONG) != is_whole);
    return is_whole;
}

TEST_IN_DIRECTORY(a_quick_walk_gives_up_in_memory_and_on_disk)
{
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "map");
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    size_t visited;
    put_keys(map);
    assert_true(walk(map, "", 1 << 20, &visited));
    assert_int_equal(visited, KEYS_COUNT);
    assert_false(walk(map, "", 10000, &visited));
    assert_in_range(visited, 1, KEYS_COUNT / 2);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    map_checkpoint_finish(map, checkpoint);
    assert_false(walk(map, "", 10000, &visited));
    assert_in_range(visited, 1, KEYS_COUNT / 2);
    assert_true(walk(map, "", KEYS_COUNT * (uint64_t)MAP_WORK_BYTES_PER_US / 5,
                     &visited)); /* a key counts for less than 0.2 us */
    const uint64_t before = map_work_bytes(map);
    assert_true(walk(map, "b123", 10000, &visited)); /* looks at no others */
    assert_int_equal(visited, 6);
    assert_in_range(map_work_bytes(map) - before - (PACE_TURN - 10000), 1, 1000);
    map_close(map);
    free(path);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
