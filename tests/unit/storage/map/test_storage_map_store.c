/* test_storage_map_store.c: what the map does when its file is not what it was: rot, lost records, foreign
 * forms. */
#include "free_pages.h"
#include "map_internal.h"
#include "storage_bytes.h"
#include "storage_foreign_reader.h"
#include "storage_testing.h"
#include "unit_test.h"

/* Writes a value for "k" whose bytes are not those of its hash. */
static void rot_value(const char *directory, size_t size)
{
    uint8_t *record = calloc(1, MAP_RECORD_HEAD_BYTES + size);
    char key[] = {MAP_NAME_OF_SHORT_KEY, 'k'};
    const struct map_value value = {.type = MAP_VALUE_STRING,
                                    .version = {.index = 1},
                                    .bytes = record + MAP_RECORD_HEAD_BYTES,
                                    .size = size};
    uint64_t hash = map_record_hash((const uint8_t *)"k", 1, &value);
    map_record_encode(record, &value, hash);
    record[MAP_RECORD_HEAD_BYTES + size / 2] ^= 1;
    testing_damage(directory, "data", 0, (MDB_val){2, key}, &(MDB_val){MAP_RECORD_HEAD_BYTES + size, record});
    free(record);
}

static struct map *open_with_one_key(const char *directory, size_t size)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    uint8_t *bytes = calloc(1, size);
    testing_put(map, "k", 1, bytes, size, 0);
    free(bytes);
    testing_checkpoint(map);
    map_close(map);
    rot_value(directory, size);
    return testing_open_map(directory, TESTING_MAP_BYTES);
}

TEST_IN_DIRECTORY(pitfall_27_a_rotten_value_is_not_found_and_the_map_says_why)
{
    struct map *map = open_with_one_key(*state, 100);
    struct map_value value;
    assert_null(map_error(map));
    assert_false(map_get(map, 0, (const uint8_t *)"k", 1, &value));
    assert_non_null(map_error(map));
    assert_non_null(strstr(map_error(map), "wrong checksum"));
    assert_non_null(strstr(map_error(map), "put a new one, with an id of its own, in its place"));
    assert_non_null(strstr(map_error(map), *state));
    /* From then on nothing is written either. */
    struct storage_error error;
    testing_put_text(map, "other", "v", 0);
    assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_FAILED);
    map_close(map);
}

TEST_IN_DIRECTORY(rot_in_a_large_value_is_seen_when_it_is_read)
{
    struct map *map = open_with_one_key(*state, 100000);
    struct map_value value;
    assert_false(map_get(map, 0, (const uint8_t *)"k", 1, &value));
    assert_non_null(map_error(map));
    map_close(map);
}

TEST_IN_DIRECTORY(rot_in_a_small_value_is_seen_when_it_is_overwritten)
{
    /* Its hash would spoil the digest. */
    struct map *map = open_with_one_key(*state, 100);
    testing_put_text(map, "k", "new", 0);
    assert_non_null(map_error(map));
    map_close(map);
}

TEST_IN_DIRECTORY(a_long_key_whose_size_is_damaged_does_not_read_as_absent)
{
    static const uint8_t key[600];
    static uint8_t bytes[3000] = {0xFF, 0xFF}; /* the size of the key before the value */
    uint8_t record[MAP_RECORD_HEAD_BYTES + sizeof bytes], name[MAP_NAME_BYTES_MAX];
    const struct map_value damaged = {.type = MAP_VALUE_STRING, .bytes = bytes, .size = sizeof bytes};
    struct map_value value;
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_put(map, key, sizeof key, "v", 1, 0);
    testing_checkpoint(map);
    map_close(map);
    map_record_encode(record, &damaged, 1);
    testing_damage(*state, "data", 0, (MDB_val){map_name_make(name, key, sizeof key), name},
                   &(MDB_val){sizeof record, record});
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_false(map_look(map, 0, key, sizeof key, &value));
    assert_non_null(map_error(map));
    map_close(map);
}

static enum storage_status open_status(const char *directory, struct storage_error *error)
{
    struct map *map = NULL;
    const struct map_options options = {.directory = directory, .map_bytes = TESTING_MAP_BYTES};
    enum storage_status status = map_open(&options, &map, error);
    if (status == STORAGE_OK) {
        map_close(map);
    }
    return status;
}

static void make_map(const char *directory)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    testing_put_text(map, "a", "1", 100);
    testing_put_text(map, "b", "2", 200);
    testing_checkpoint(map);
    map_close(map);
}

TEST_IN_DIRECTORY(a_damaged_or_missing_meta_record_is_refused_at_start)
{
    struct storage_error error;
    char name[] = "meta";
    uint8_t garbage[100] = {1, 0, 0, 0, 84};
    make_map(*state);
    testing_damage(*state, "meta", 0, (MDB_val){4, name}, &(MDB_val){sizeof garbage, garbage});
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "meta"));
    testing_damage(*state, "meta", 0, (MDB_val){4, name}, NULL);
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
}

TEST_IN_DIRECTORY(a_lost_key_is_noticed_at_start)
{
    struct storage_error error;
    char key[] = {MAP_NAME_OF_SHORT_KEY, 'a'};
    make_map(*state);
    testing_damage(*state, "data", 0, (MDB_val){2, key}, NULL);
    assert_int_equal(open_status(*state, &error), STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, "holds 1 keys"));
}

TEST_IN_DIRECTORY(an_index_that_lost_a_key_stops_the_checkpoint_that_needs_it)
{
    make_map(*state);
    uint8_t time[8];
    struct storage_error error;
    storage_put_u64_big(time, 100);
    testing_damage(*state, "expiry", MDB_DUPSORT, (MDB_val){8, time}, NULL);
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_delete(map, "a");
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_CORRUPT);
    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_FAILED);
    map_close(map);
}

TEST_IN_DIRECTORY(an_index_that_names_a_wrong_expiry_stops_the_purge)
{
    make_map(*state);
    uint8_t time[8];
    char key[] = {MAP_NAME_OF_SHORT_KEY, 'a'};
    storage_put_u64_big(time, 50);
    testing_damage(*state, "expiry", MDB_DUPSORT, (MDB_val){8, time}, &(MDB_val){2, key});
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_int_equal(testing_purge(map, 60, 10), 0);
    assert_non_null(map_error(map));
    map_close(map);
}

TEST_IN_DIRECTORY(the_tables_hold_what_the_readme_says)
{
    make_map(*state);
    MDB_env *environment = NULL;
    MDB_txn *transaction = NULL;
    assert_int_equal(mdb_env_create(&environment), 0);
    assert_int_equal(mdb_env_set_maxdbs(environment, 8), 0);
    assert_int_equal(mdb_env_open(environment, *state, MDB_RDONLY, 0600), 0);
    assert_int_equal(mdb_txn_begin(environment, NULL, MDB_RDONLY, &transaction), 0);
    const struct {
        const char *name;
        size_t count;
    } tables[] = {{"data", 2}, {"expiry", 2}, {"scan", 2}, {"meta", 3}, {"nodes", 0}, {"dead", 0}};
    MDB_stat statistics;
    assert_int_equal(mdb_env_stat(environment, &statistics), 0);
    assert_int_equal(statistics.ms_entries, 3 * MAP_DATABASES + 3); /* there is no other table */
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        MDB_dbi table;
        assert_int_equal(mdb_dbi_open(transaction, tables[i].name, 0, &table), 0);
        assert_int_equal(mdb_stat(transaction, table, &statistics), 0);
        assert_int_equal(statistics.ms_entries, tables[i].count);
    }
    mdb_txn_abort(transaction);
    mdb_env_close(environment);
}

TEST_IN_DIRECTORY(pitfall_22_slots_of_killed_readers_are_cleared_by_checkpoints)
{
    /* Pitfall 22: else no page that is freed from then on is ever used again. */
    struct foreign_reader reader;
    foreign_reader_fork(&reader, *state);
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    foreign_reader_begin_and_die(&reader);
    testing_put_text(map, "k", "v", 0);
    testing_checkpoint(map);
    int dead = -1;
    assert_int_equal(mdb_reader_check(map->store->environment, &dead), 0);
    assert_int_equal(dead, 0);
    map_close(map);
}

/* A checkpoint of all keys copies all pages. It has those that the one before freed: each of the two uses the
 * pages that the other one does not. */
TEST_IN_DIRECTORY(a_file_has_twice_the_pages_of_what_is_in_it)
{
    enum { KEYS = 20000, ROUNDS = 8 };
    struct map *map = testing_open_map_with(*state, TESTING_MAP_BYTES, 32 * 1024 * 1024);
    char key[32];
    for (int round = 0; round < ROUNDS; round++) {
        if (round % 3 == 2) {
            testing_clear(map); /* leaves everything behind */
            testing_checkpoint(map);
        }
        for (int i = 0; i < KEYS; i++) {
            (void)snprintf(key, sizeof key, "key:%d", i);
            testing_put_text(map, key, "a value of fifty bytes, or a few less or even more", 0);
        }
        testing_checkpoint(map);
    }
    struct map_usage usage;
    map_get_usage(map, &usage);
    assert_in_range(usage.file_bytes, usage.used_bytes, usage.used_bytes / 10 * 21);
    map_close(map);
}

struct stretches {
    uint64_t count, pages, last;
};

static void add_stretch(void *context, uint64_t page, uint64_t count)
{
    struct stretches *stretches = context;
    assert_true(count > 0 && page + count < stretches->last); /* descending, and not side by side */
    stretches->count++;
    stretches->pages += count;
    stretches->last = page;
}

TEST_IN_DIRECTORY(the_pages_that_a_checkpoint_freed_come_in_stretches)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    char key[32];
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 20000; i++) {
            (void)snprintf(key, sizeof key, "key:%d", i);
            testing_put_text(map, key, "a value of fifty bytes, or a few less or even more", 0);
        }
        if (round == 0) {
            testing_checkpoint(map);
        }
    }
    const uint64_t leaves = map->store->parts[0].data_leaves;
    struct map_checkpoint *checkpoint = map_freeze(map);
    MDB_txn *transaction = NULL;
    struct storage_error error = {{0}};
    struct stretches stretches = {.last = UINT64_MAX};
    const struct map_store_changes changes = {.tables = checkpoint->tables,
                                              .databases = &checkpoint->databases,
                                              .rows = checkpoint->rows,
                                              .meta = &checkpoint->meta};
    assert_ok(map_store_write(map->store, &changes, &checkpoint->need, &error), error);
    assert_int_equal(mdb_txn_begin(map->store->environment, NULL, MDB_RDONLY, &transaction), 0);
    const size_t last = mdb_txn_id(transaction); /* the commit that changes nothing */
    assert_int_equal(free_pages_visit(transaction, last, add_stretch, &stretches), 0);
    assert_in_range(stretches.pages, 1, 10);
    stretches = (struct stretches){.last = UINT64_MAX};
    assert_int_equal(free_pages_visit(transaction, last - 1, add_stretch, &stretches), 0);
    mdb_txn_abort(transaction);
    assert_in_range(stretches.pages, leaves, 3 * leaves); /* and those of the other tables */
    assert_in_range(stretches.count, 1, leaves / 4);
    map_close(map);
}
