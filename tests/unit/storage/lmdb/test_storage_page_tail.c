/* test_storage_page_tail.c: many new keys between two old ones: pages are full afterwards, and the old
 * ones, taken out meanwhile, are as they were.
 */
#include "map_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { BUFFER_BYTES = 16 * 1024 * 1024, VALUE_BYTES = 100 };

/* As "post:1" ... and "user:1" do. They were 14 on a page, where 26 have room. */
TEST_IN_DIRECTORY(ascending_keys_fill_their_pages_though_another_key_follows)
{
    enum { ROUNDS = 5, KEYS = 2000, KEYS_PER_PAGE = 26 };
    struct map *map = testing_open_map_with(*state, TESTING_MAP_BYTES, BUFFER_BYTES);
    const char value[VALUE_BYTES] = {0};
    for (int i = 0; i < 100; i++) { /* more than a page has room for */
        char key[32];
        (void)snprintf(key, sizeof key, "user:%d", i);
        testing_put_text(map, key, "a name", 0);
    }
    for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < KEYS; i++) {
            char key[32];
            int size = snprintf(key, sizeof key, "post:%07d", round * KEYS + i);
            testing_put(map, key, (size_t)size, value, sizeof value, 0);
        }
        testing_checkpoint(map);
    }
    assert_in_range(map->store->parts[0].data_leaves, ROUNDS * KEYS / KEYS_PER_PAGE,
                    ROUNDS * KEYS / KEYS_PER_PAGE * 11 / 10);
    testing_assert_counts(map);
    testing_assert_text(map, "user:1", "a name");
    map_close(map);
}

/* ---- how much room it takes (pitfall 18: a full disk must not be met in a commit) ---- */

static uint64_t pages_of_file(const struct map *map)
{
    MDB_envinfo information;
    assert_int_equal(mdb_env_info(map->store->environment, &information), 0);
    return information.me_last_pgno;
}

/* An old reader keeps all pages from being used again, so that the file grows by what is written. */
static uint64_t pages_written_less_those_needed(const char *directory, size_t value_bytes)
{
    enum { KEYS = 500, RUN = 64 };
    struct map *map = testing_open_map_with(directory, TESTING_MAP_BYTES, BUFFER_BYTES);
    struct storage_error error = {{0}};
    MDB_txn *reader = NULL;
    assert_int_equal(mdb_txn_begin(map->store->environment, NULL, MDB_RDONLY, &reader), 0);
    const uint8_t bytes[3000] = {0};
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < KEYS * (pass == 0 ? 1 : RUN); i++) {
            const uint8_t key[3] = {(uint8_t)((pass == 0 ? i : i / RUN) >> 8),
                                    (uint8_t)(pass == 0 ? i : i / RUN), (uint8_t)(i % RUN)};
            testing_put(map, key, pass == 0 ? 2 : 3, bytes, pass == 0 ? value_bytes : 0, 0);
        }
        if (pass == 0) {
            testing_checkpoint(map);
        }
    }
    struct map_room room;
    map_get_room_wanted(map, &room);
    const uint64_t before = pages_of_file(map);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    const uint64_t written = pages_of_file(map) - before;
    map_checkpoint_finish(map, checkpoint);
    mdb_txn_abort(reader);
    map_close(map);
    return written > room.pages ? written - room.pages : 0;
}

/* Values of 1,995 bytes and somewhat more had pages of their own and were displaced all the same. */
TEST_IN_DIRECTORY(pitfall_18_no_more_pages_are_written_than_there_is_room_for)
{
    const size_t sizes[] = {0, 100, 900, 1980, 1994, 1995, 1996, 1998, 2000, 2003, 2004, 2005, 2010};
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        char *directory = temp_directory_join(*state, "map");
        assert_int_equal(pages_written_less_those_needed(directory, sizes[i]), 0);
        temp_directory_remove(directory);
    }
}

/* ---- all kinds of old keys ---- */

enum { OLD_KEYS = 120, OLD_BYTES_MAX = 12000 };

struct old_key {
    char key[16];
    size_t size; /* 0: there is none */
    uint8_t fill;
};

static void put_old(struct map *map, struct old_key *old, uint64_t *random)
{
    static const size_t sizes[] = {1,    10,   100,          700,
                                   1900, 2100, OLD_BYTES_MAX}; /* from 2,000 on: pages of their own */
    uint8_t bytes[OLD_BYTES_MAX];
    old->size = sizes[testing_random_below(random, 7)];
    old->fill = (uint8_t)testing_random(random);
    memset(bytes, old->fill, old->size);
    testing_put(map, old->key, strlen(old->key), bytes, old->size, testing_random_below(random, 3) * 1000);
}

static void change_some_old(struct map *map, struct old_key *keys, uint64_t *random)
{
    for (int i = 0; i < OLD_KEYS; i++) {
        const uint64_t what = testing_random_below(random, 8);
        if (what == 0) {
            put_old(map, &keys[i], random);
        } else if (what == 1) {
            (void)testing_delete(map, keys[i].key);
            keys[i].size = 0;
        }
    }
}

static void assert_old(struct map *map, const struct old_key *old)
{
    struct map_value value;
    const bool found = map_get(map, 0, (const uint8_t *)old->key, strlen(old->key), &value);
    assert_int_equal(found, old->size > 0);
    assert_true(!found || value.size == old->size);
    for (size_t i = 0; found && i < value.size; i++) {
        assert_int_equal(value.bytes[i], old->fill);
    }
}

/* New keys behind some old ones, often more than there is room for beside them. */
static void put_runs(struct map *map, const struct old_key *keys, int round, uint64_t *random)
{
    for (int run = 0; run < 5; run++) {
        const struct old_key *old = &keys[testing_random_below(random, OLD_KEYS)];
        const size_t count = testing_random_below(random, 300), size = testing_random_below(random, 300);
        const uint8_t bytes[300] = {(uint8_t)round};
        for (size_t i = 0; i < count; i++) {
            char key[64];
            int key_size = snprintf(key, sizeof key, "%s:%d:%d:%04zu", old->key, round, run, i);
            testing_put(map, key, (size_t)key_size, bytes, size, 0);
        }
    }
}

TEST_IN_DIRECTORY(old_keys_are_as_they_were)
{
    for (uint64_t seed = 1; seed <= 30; seed++) {
        char *directory = temp_directory_join(*state, "map");
        struct map *map = testing_open_map_with(directory, TESTING_MAP_BYTES, BUFFER_BYTES);
        struct old_key keys[OLD_KEYS];
        uint64_t random = seed;
        for (int i = 0; i < OLD_KEYS; i++) {
            (void)snprintf(keys[i].key, sizeof keys[i].key, "old%04d", i);
            put_old(map, &keys[i], &random);
        }
        testing_checkpoint(map);
        for (int round = 0; round < 6; round++) {
            put_runs(map, keys, round, &random);
            change_some_old(map, keys, &random);
            testing_checkpoint(map);
            testing_assert_counts(map);
            for (int i = 0; i < OLD_KEYS; i++) {
                assert_old(map, &keys[i]);
            }
        }
        map_close(map);
        map = testing_open_map_with(directory, TESTING_MAP_BYTES, BUFFER_BYTES);
        testing_assert_counts(map);
        map_close(map);
        temp_directory_remove(directory);
    }
}
