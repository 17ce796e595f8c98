/* test_storage_map_prefetch.c: a prefetch finds its keys, and changes the result of no lookup. */
#include "map_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { KEYS_COUNT = 30000, KEY_BYTES = 40 }; /* three levels of pages */

static struct map_next_key make_key(char text[KEY_BYTES], int number, unsigned database)
{
    return (struct map_next_key){(const uint8_t *)text,
                                 (size_t)snprintf(text, KEY_BYTES, "%0*d", number % 30, number), database};
}

/* Only even numbers have keys. */
static void store_keys(struct map *map, unsigned database, int offset)
{
    char text[KEY_BYTES];
    (void)testing_begin(map);
    for (int i = 0; i < KEYS_COUNT; i += 2) {
        const struct map_next_key key = make_key(text, i, database);
        const int content = i + offset;
        map_put(map, database, key.bytes, key.size,
                &(struct map_value){
                    .type = MAP_VALUE_STRING, .bytes = (const uint8_t *)&content, .size = sizeof content});
    }
    map_end_entry(map, 1);
    testing_checkpoint(map);
}

static void prefetch(struct map *map, int first)
{
    char texts[MAP_PREFETCH_MAX][KEY_BYTES];
    struct map_next_key keys[MAP_PREFETCH_MAX];
    for (int i = 0; i < MAP_PREFETCH_MAX; i++) {
        keys[i] = make_key(texts[i], first + i, 0);
    }
    map_prefetch_keys(map, keys, MAP_PREFETCH_MAX);
}

/* Returns how many of the keys were prefetched. */
static int check(struct map *map, unsigned database, int first, int offset)
{
    char text[KEY_BYTES];
    int count = 0;
    for (int i = first; i < first + MAP_PREFETCH_MAX; i++) {
        const struct map_next_key key = make_key(text, i, database);
        const uint64_t hash = map_hash_key(map, key.bytes, key.size);
        struct map_value value;
        const bool is_there = map_get(map, database, key.bytes, key.size, &value);
        assert_int_equal(is_there, i % 2 == 0 && i < KEYS_COUNT);
        assert_true(!is_there || memcmp(value.bytes, &(int){i + offset}, sizeof i) == 0);
        count += map_store_prefetched(map->store, hash)->hash == hash;
    }
    return count;
}

TEST_IN_DIRECTORY(a_prefetched_record_serves_only_its_database_and_only_until_a_checkpoint)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    int count = 0;
    prefetch(map, 0); /* LMDB is empty */
    store_keys(map, 0, 0);
    store_keys(map, 1, 1);
    for (int first = 0; first <= KEYS_COUNT; first += MAP_PREFETCH_MAX) {
        prefetch(map, first);
        count += check(map, 0, first, 0);
        (void)check(map, 1, first, 1);
    }
    assert_in_range(count, KEYS_COUNT * 4 / 10, KEYS_COUNT / 2);
    prefetch(map, 0);
    store_keys(map, 0, 2);
    (void)check(map, 0, 0, 2);
    map_close(map);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
