/* test_storage_map_neighbours.c: what lies near a key that is looked up for a write is remembered with it,
 * and only if it is still so.
 */
#include "lmdb_tree.h"
#include "map_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { KEYS = 5000, BUFFER_BYTES = 8 * 1024 * 1024 };

static struct map *open_map(const char *directory)
{
    return testing_open_map_with(directory, TESTING_MAP_BYTES, BUFFER_BYTES);
}

static struct map *close_and_open(struct map *map, const char *directory)
{
    testing_checkpoint(map);
    map_close(map);
    return open_map(directory);
}

static void put_all(struct map *map, int step, const char *text)
{
    char key[32];
    for (int i = 0; i < KEYS; i++) {
        (void)snprintf(key, sizeof key, "key:%d", i * step % KEYS);
        testing_put_text(map, key, text, 0);
    }
}

static void forget(struct map *map, const char *key)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, bytes, (const uint8_t *)key, strlen(key));
    hash_cache_forget(&map->hash_cache, map_cache_key(map, &map->parts[0], &name));
}

TEST_IN_DIRECTORY(after_a_start_one_lookup_is_enough_for_many_pages)
{
    struct map *map = open_map(*state);
    put_all(map, 1, "a value of some bytes");
    map = close_and_open(map, *state);
    put_all(map, 1237, "another one");
    assert_in_range(map->store->lookups_total, map->store->parts[0].data_leaves / LMDB_TREE_GROUP,
                    map->store->parts[0].data_leaves / 2); /* a few are forgotten */
    testing_assert_counts(map);
    map_close(map);
}

TEST_IN_DIRECTORY(where_there_is_no_room_for_all_keys_each_is_looked_up)
{
    struct map *map = open_map(*state);
    put_all(map, 1, "a value");
    testing_checkpoint(map);
    map_close(map);
    map = testing_open_map_with(*state, TESTING_MAP_BYTES, KEYS * 10);
    put_all(map, 1237, "another one");
    assert_in_range(map->store->lookups_total, KEYS / 2, KEYS);
    testing_assert_counts(map);
    map_close(map);
}

/* Each of these leaves "b" in another state than on the page. */
static void change_b(struct map *map, int how)
{
    if (how % 2 == 0) {
        testing_put_text(map, "b", "new", 0);
    } else {
        assert_true(testing_delete(map, "b"));
    }
    forget(map, "b"); /* that may happen at any time */
}

TEST_IN_DIRECTORY(what_a_table_has_changed_is_not_learned_from_the_page)
{
    for (int how = 0; how < 4; how++) {
        struct map *map = open_map(*state);
        testing_put_text(map, "a", "old", 0);
        testing_put_text(map, "b", "old", 0);
        map = close_and_open(map, *state);
        change_b(map, how);
        struct map_checkpoint *checkpoint = how < 2 ? NULL : map_freeze(map);
        testing_put_text(map, "a", "new", 0); /* learns the page */
        testing_put_text(map, "b", "newer", 0);
        testing_assert_counts(map);
        if (checkpoint != NULL) {
            struct storage_error error = {{0}};
            assert_ok(map_checkpoint_write(checkpoint, &error), error);
            map_checkpoint_finish(map, checkpoint);
        }
        testing_assert_counts(map);
        assert_int_equal(map_get_meta(map)->key_count, 2);
        map_close(map);
    }
}

TEST_IN_DIRECTORY(values_that_have_pages_of_their_own_are_looked_up)
{
    static uint8_t large[10000];
    char key[MAP_SHORT_KEY_BYTES_MAX];
    struct map *map = open_map(*state);
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 300; i++) {
            memset(key, 'a' + i % 20, sizeof key);
            key[0] = (char)(i / 20);
            testing_put(map, key, i % 7 == 0 ? sizeof key : (size_t)(i % 7), large,
                        i % 3 == 0 ? sizeof large : 50, 0);
        }
        testing_assert_counts(map);
        map = close_and_open(map, *state);
    }
    map_close(map);
}

/* Its own lookup finds it, as ever. */
TEST_IN_DIRECTORY(a_damaged_neighbour_is_not_learned)
{
    char stored_key[] = "kb";
    uint8_t record[MAP_RECORD_HEAD_BYTES + 3];
    const struct map_value value = {.type = MAP_VALUE_STRING, .bytes = (const uint8_t *)"bad", .size = 3};
    map_record_encode(record, &value, 12345);
    struct map *map = open_map(*state);
    testing_put_text(map, "a", "old", 0);
    testing_put_text(map, "b", "old", 0);
    testing_checkpoint(map);
    map_close(map);
    testing_damage(*state, "data", 0, (MDB_val){2, stored_key}, &(MDB_val){sizeof record, record});
    map = open_map(*state);
    testing_put_text(map, "a", "new", 0);
    assert_null(map_error(map));
    testing_put_text(map, "b", "new", 0);
    assert_non_null(map_error(map));
    map_close(map);
}
