/* test_storage_dirty_pages.c: a checkpoint that changes many pages does not keep them all in memory. */
#include "lmdb_insides.h"
#include "map_internal.h"
#include "storage_testing.h"
#include "unit_test.h"

#include <malloc.h>
#include <sys/stat.h>

enum { KEYS = 20000, VALUE_BYTES = 1000, DIRTY_BYTES_MAX = 1 << 20 };

static uint64_t count_tables(const struct map *map)
{
    MDB_stat statistics;
    assert_int_equal(mdb_stat(map->store->reading.transaction, map->store->tables, &statistics), 0);
    return statistics.ms_entries;
}

static uint64_t file_bytes(MDB_env *environment)
{
    struct stat status;
    int file = -1;
    assert_int_equal(mdb_env_get_fd(environment, &file), 0);
    assert_int_equal(fstat(file, &status), 0);
    return (uint64_t)status.st_size;
}

TEST_IN_DIRECTORY(pages_reach_the_file_before_the_commit_and_do_not_count_without_it)
{
    static const uint8_t VALUE[VALUE_BYTES];
    struct dirty_pages dirty = {.bytes_max = DIRTY_BYTES_MAX};
    MDB_env *environment = NULL;
    MDB_txn *transaction = NULL;
    MDB_dbi table = 0;
    MDB_stat statistics;
    assert_int_equal(mdb_env_create(&environment), 0);
    assert_int_equal(mdb_env_set_maxdbs(environment, 1 + DIRTY_PAGES_TABLES), 0);
    assert_int_equal(mdb_env_set_mapsize(environment, TESTING_MAP_BYTES), 0);
    assert_int_equal(mdb_env_open(environment, *state, 0, 0600), 0);
    assert_int_equal(mdb_txn_begin(environment, NULL, 0, &transaction), 0);
    assert_int_equal(mdb_dbi_open(transaction, "data", MDB_CREATE, &table), 0);
    for (uint32_t i = 0; i < KEYS; i++) {
        MDB_val key = {sizeof i, &i}, value = map_store_borrow(VALUE, sizeof VALUE);
        assert_int_equal(dirty_pages_add(&dirty, transaction, 4096 + sizeof VALUE), 0);
        assert_int_equal(mdb_put(transaction, table, &key, &value, 0), 0);
    }
    assert_true(file_bytes(environment) > KEYS * VALUE_BYTES - DIRTY_BYTES_MAX);
    lmdb_insides_end_transaction(transaction);
    mdb_txn_abort(transaction);
    assert_int_equal(mdb_env_stat(environment, &statistics), 0);
    assert_int_equal(statistics.ms_entries, 0);
    mdb_env_close(environment);
}

TEST_IN_DIRECTORY(checkpoints_write_the_same_and_leave_no_table_behind)
{
    static const uint8_t VALUE[9000];
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const uint64_t tables_count = count_tables(map);
    uint64_t seed = 7;
    char key[32];
    map->store->dirty.bytes_max = 64 * 1024;
    for (int round = 0; round < 6; round++) {
        for (int i = 0; i < 2000; i++) {
            const uint64_t draw = testing_random(&seed);
            (void)snprintf(key, sizeof key, "key:%d", round == 0 ? i : (int)(draw % 4000));
            if (draw >> 16 & 3) {
                testing_put(map, key, strlen(key), VALUE, (draw >> 24 & 15) == 0 ? sizeof VALUE : 100,
                            draw >> 32 & 7);
            } else {
                (void)testing_delete(map, key);
            }
        }
        testing_checkpoint(map);
        testing_assert_counts(map);
        assert_int_equal(count_tables(map), tables_count);
    }
    map_close(map);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_assert_counts(map);
    map_close(map);
}

static size_t allocated_bytes(void)
{
    const struct mallinfo2 heap = mallinfo2();
    return heap.uordblks + heap.hblkhd;
}

TEST_IN_DIRECTORY(checkpoints_that_write_pages_early_leak_nothing)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    size_t before = 0;
    map->store->dirty.bytes_max = 64 * 1024;
    for (uint32_t round = 0; round < 12; round++) {
        before = round == 2 ? allocated_bytes() : before;
        for (uint32_t i = 0; i < 200; i++) {
            testing_put(map, &i, sizeof i, &round, sizeof round, 0);
        }
        testing_checkpoint(map);
    }
    assert_true(allocated_bytes() < before + (1 << 20));
    map_close(map);
}
