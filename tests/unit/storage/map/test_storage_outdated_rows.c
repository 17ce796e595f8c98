/* test_storage_outdated_rows.c: a renewed expiry leaves its old row for later. That saves pages, and changes
 * nothing else: a twin under older rules removes each row at once. */
#include "disk_faults.h"
#include "map_compaction.h"
#include "map_internal.h"
#include "map_scrub.h"
#include "storage_testing.h"
#include "unit_test.h"

enum { NAME_BYTES = 40 };

static struct map *open_map(const char *directory, const char *name, uint32_t rules_version)
{
    char *path = temp_directory_join(directory, name);
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);

    testing_begin(map);
    map_set_rules_version(map, rules_version);
    map_end_entry(map, 1);
    free(path);
    return map;
}

static void put(struct map *map, uint64_t number, uint64_t expiry_ms)
{
    char key[NAME_BYTES + 1];

    (void)snprintf(key, sizeof key, "%0*d", NAME_BYTES, (int)number);
    testing_put_text(map, key, "", expiry_ms);
}

static struct map *fill(struct map *map, uint64_t keys)
{
    for (uint64_t i = 0; i < keys; i++) {
        put(map, i, 1 + i);
    }
    testing_checkpoint(map);
    return map;
}

static uint64_t count_outdated(const struct map *map)
{
    return map->store->reading.outdated[0].records_count + map->store->reading.outdated[1].records_count;
}

/* ---- what it saves ---- */

static uint64_t count_new_leaves(const struct lmdb_tree *before, const struct lmdb_tree *after)
{
    uint64_t count = 0;

    for (size_t i = 0; i < after->pages_count; i++) {
        count += after->owners[i] - after->first_leaf < after->leaves_count &&
                 (i >= before->pages_count || before->owners[i] < LMDB_PAGE_FIRST_LEAF);
    }
    return count;
}

/* Leaves of both tables for 100 renewals, once rows are removed as fast as they come. */
static uint64_t count_written_leaves(struct map *map)
{
    enum { KEYS = 60000, RENEWALS = 200, ROUNDS = 100, FIRST_COUNTED = 50 };
    const struct map_store_reading *now = &fill(map, KEYS)->store->reading;
    uint64_t random = 1, expiry_ms = KEYS, leaves = 0;

    for (int round = 0; round < ROUNDS; round++) {
        struct page_owners *owners = page_owners_ref(now->owners);
        const struct lmdb_tree before = now->expiry[0];

        for (int i = 0; i < RENEWALS; i++) {
            put(map, testing_random_below(&random, KEYS), ++expiry_ms);
        }
        testing_checkpoint(map);
        if (round >= FIRST_COUNTED) {
            leaves +=
                count_new_leaves(&before, &now->expiry[0]) + count_new_leaves(&before, &now->outdated[0]);
        }
        assert_in_range(count_outdated(map), 0, KEYS / 14);
        page_owners_unref(owners);
    }
    map_close(map);
    return leaves * 100 / (ROUNDS - FIRST_COUNTED) / RENEWALS;
}

TEST_IN_DIRECTORY(scattered_renewals_share_their_pages)
{
    assert_in_range(count_written_leaves(open_map(*state, "old", OUTDATED_RULES_VERSION - 1)), 90, 110);
    assert_in_range(count_written_leaves(open_map(*state, "new", OUTDATED_RULES_VERSION)), 1, 35);
}

TEST_IN_DIRECTORY(rows_do_not_stay_if_they_are_dense_or_at_the_front)
{
    struct map *map = fill(open_map(*state, "map-1", OUTDATED_RULES_VERSION), 2000);

    for (uint64_t i = 0; i < 1000; i++) {
        put(map, i, 5000);
    }
    testing_checkpoint(map);
    assert_in_range(count_outdated(map), 0, 3);
    for (uint64_t i = 1000; i < 1010; i++) {
        put(map, i, 5000);
        testing_checkpoint(map);
        assert_int_equal(count_outdated(map), 1);
    }
    map_close(map);
}

TEST_IN_DIRECTORY(rows_of_one_expiry_can_be_scattered_too)
{
    struct map *map = fill(open_map(*state, "map-1", OUTDATED_RULES_VERSION), 5000);

    for (uint64_t i = 0; i < 5000; i++) {
        put(map, 5000 + i, 2500);
    }
    testing_checkpoint(map);
    for (uint64_t i = 0; i < 50; i++) {
        put(map, 5000 + i * 100, 9000);
    }
    testing_checkpoint(map);
    assert_int_equal(count_outdated(map), 50);
    for (uint64_t i = 1; i < 150; i++) {
        put(map, 5000 + i, 9000);
    }
    testing_checkpoint(map);
    assert_in_range(count_outdated(map), 50, 50 + 64);
    map_close(map);
}

TEST_IN_DIRECTORY(without_room_no_row_is_left_but_an_old_one_can_count_again)
{
    struct map *map = fill(open_map(*state, "map-1", OUTDATED_RULES_VERSION), 2000);

    put(map, 1000, 5000);
    testing_checkpoint(map);
    map->store->space.reserve_bytes = TESTING_MAP_BYTES;
    put(map, 500, 5000);
    testing_checkpoint(map);
    assert_int_equal(count_outdated(map), 1);
    put(map, 1000, 1001);
    testing_checkpoint(map);
    assert_int_equal(count_outdated(map), 0);
    testing_assert_counts(map);
    map_close(map);
}

TEST_IN_DIRECTORY(rows_do_not_pile_up_at_the_front_without_room)
{
    struct map *map = fill(open_map(*state, "map-1", OUTDATED_RULES_VERSION), 2000);

    for (uint64_t i = 1; i <= 50; i++) {
        put(map, i * 16, 5000);
        testing_checkpoint(map);
    }
    assert_int_equal(count_outdated(map), 50);
    map->store->space.reserve_bytes = TESTING_MAP_BYTES;
    while (testing_purge(map, 1000, 20) > 0) {
        testing_checkpoint(map);
    }
    assert_int_equal(count_outdated(map), 0);
    map_close(map);
}

/* ---- beside a twin ---- */

/* One entry. A key has one of three times, so it often gets an earlier one back. Many keys share theirs. */
static void change(struct map *map, uint64_t random)
{
    const uint64_t index = testing_begin(map), way = testing_random_below(&random, 6000);
    const uint64_t number = testing_random_below(&random, 1200), choice = testing_random_below(&random, 3);
    const unsigned database = number % 7 == 0;
    char key[600];
    const size_t size =
        (size_t)snprintf(key, sizeof key, "%0*d", number < 30 ? 490 + (int)number : NAME_BYTES, (int)number);
    const uint64_t time_ms = 1 + choice * 1000 + (number % 2 == 0 ? 500 : number);
    const struct map_value value = {
        .type = MAP_VALUE_STRING,
        .version = {.index = index},
        .bytes = (const uint8_t *)key,
        .size = 1,
        .expiry_ms = way % 20 == 0 ? 0 : time_ms | (number % 5 == 0 ? MAP_EXPIRY_IS_WALL_CLOCK : 0)};

    if (way < 3) {
        map_clear(map, 1);
    } else if (way < 4) {
        map_swap_databases(map, 0, 1);
    } else if (way < 300) {
        (void)map_purge(map, 1600, 3, NULL, NULL);
    } else if (way < 600) {
        (void)map_delete(map, database, (const uint8_t *)key, size);
    } else {
        map_put(map, database, (const uint8_t *)key, size, &value);
    }
    map_end_entry(map, 1);
}

static void change_both(struct map *map, struct map *twin, uint64_t *random, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        uint64_t ours = 0, theirs = 0;
        const uint64_t entry = testing_random(random);

        change(map, entry);
        change(twin, entry);
        assert_int_equal(map_next_expiry(map, &ours), map_next_expiry(twin, &theirs));
        assert_int_equal(ours, theirs);
        assert_int_equal(map_digest(map), map_digest(twin));
        assert_int_equal(map_expiring_keys(map, 0), map_expiring_keys(twin, 0));
    }
}

/* NULL: it is over. */
static struct map_compaction *go_on_compacting(struct map_compaction *compaction)
{
    struct map_compaction_progress progress;
    struct storage_error error = {{0}};

    assert_ok(map_compaction_step(compaction, 5000, &progress, &error), error);
    if (!progress.is_whole) {
        return compaction;
    }
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
    assert_ok(map_compaction_end(compaction, &error), error);
    map_compaction_destroy(compaction);
    return NULL;
}

TEST_IN_DIRECTORY(purges_scrubs_compactions_and_restarts_pass_over_them)
{
    struct map *map = open_map(*state, "map-1", OUTDATED_RULES_VERSION),
               *twin = open_map(*state, "twin", OUTDATED_RULES_VERSION - 1);
    const char *seed = getenv("KVD_TEST_SEED");
    char *path = temp_directory_join(*state, "map-1");
    uint64_t random = seed != NULL ? strtoull(seed, NULL, 10) : 1, rounds_with_rows = 0;
    struct map_compaction *compaction = NULL;
    struct storage_error error = {{0}};
    struct map_scrub_slice slice;

    for (int round = 0; round < 500 || compaction != NULL; round++) {
        change_both(map, twin, &random, round % 100 == 0 ? 2000 : testing_random_below(&random, 40));
        testing_checkpoint(map);
        rounds_with_rows += count_outdated(map) > 10;
        assert_ok(map_scrub_run(map, 100000, &slice, &error), error);
        assert_false(slice.is_damaged);
        if (compaction != NULL || round % 150 == 50) {
            compaction = go_on_compacting(compaction != NULL ? compaction : map_compaction_create(map));
        } else if (round % 40 == 0) {
            map_close(map);
            map = testing_open_map(path, TESTING_MAP_BYTES);
            testing_checkpoint(twin);
            assert_int_equal(count_outdated(twin), 0);
        }
    }
    assert_true(rounds_with_rows > 100);
    map_close(map);
    map_close(twin);
    free(path);
}

/* ---- damage ---- */

enum { DAMAGED_KEYS = 600, PURGES = 60 };

struct scene {
    char *sound, *copy, *file;
    uint64_t digests[PURGES]; /* 0: not known yet */
};

static bool try_checkpoint(struct map *map)
{
    struct map_checkpoint *checkpoint = map_freeze(map);
    struct storage_error error;

    if (map_checkpoint_write(checkpoint, &error) != STORAGE_OK) {
        return false;
    }
    map_checkpoint_finish(map, checkpoint);
    return true;
}

static enum fault_outcome purge_all(struct scene *scene, struct map *map)
{
    for (int i = 0; i < PURGES; i++) {
        (void)testing_purge(map, UINT32_MAX, DAMAGED_KEYS / PURGES);
        if (map_error(map) != NULL) {
            return FAULT_FOUND;
        }
        if (scene->digests[i] != 0 && scene->digests[i] != map_digest(map)) {
            return FAULT_WRONG;
        }
        scene->digests[i] = map_digest(map);
        if (i % 25 == 10 && !try_checkpoint(map)) {
            return FAULT_FOUND;
        }
    }
    return FAULT_HARMLESS;
}

static enum fault_outcome look(void *context, uint64_t seed)
{
    struct scene *scene = context;

    disk_faults_copy(scene->sound, scene->copy);
    struct map *map = testing_open_map(scene->copy, TESTING_MAP_BYTES);

    disk_faults_damage(scene->file, &seed);
    return purge_all(scene, map);
}

TEST_IN_DIRECTORY(no_damage_changes_which_keys_are_purged)
{
    struct scene scene = {temp_directory_join(*state, "map-1"),
                          temp_directory_join(*state, "copy"),
                          temp_directory_join(*state, "copy/data.mdb"),
                          {0}};
    struct map *map = fill(open_map(*state, "map-1", OUTDATED_RULES_VERSION), DAMAGED_KEYS);

    for (uint64_t i = 1; i <= 60; i++) {
        put(map, i * 67 % DAMAGED_KEYS, 1000 + i);
        if (i % 6 == 0) {
            testing_checkpoint(map);
        }
    }
    assert_true(count_outdated(map) > 30);
    map_close(map);
    disk_faults_copy(scene.sound, scene.copy);
    map = testing_open_map(scene.copy, TESTING_MAP_BYTES);
    assert_int_equal(purge_all(&scene, map), FAULT_HARMLESS);
    map_close(map);
    disk_faults_try_all(look, &scene, disk_faults_count(100));
    free(scene.sound);
    free(scene.copy);
    free(scene.file);
}

/* A flipped bit can turn the name of an outdated row into that of its neighbour. */
TEST_IN_DIRECTORY(a_record_with_a_wrong_checksum_hides_no_row)
{
    struct map *map = open_map(*state, "map-1", OUTDATED_RULES_VERSION);
    char *path = temp_directory_join(*state, "map-1");
    uint8_t room[MAP_NAME_BYTES_MAX];

    testing_put_text(map, "b", "", 5);
    testing_put_text(map, "c", "", 5);
    testing_checkpoint(map);
    testing_put_text(map, "c", "", 0);
    testing_checkpoint(map);
    const MDB_val key =
        outdated_rows_make_key(room, map->store->outdated[0].run,
                               (struct expiry_row){5, map_store_borrow((const uint8_t *)"kc", 2)});
    uint64_t checksum = outdated_rows_checksum(key);

    map_close(map);
    testing_damage(path, "outdated", 0, key, NULL);
    room[key.mv_size - 1] ^= 1;
    testing_damage(path, "outdated", 0, key, &(MDB_val){sizeof checksum, &checksum});
    map = testing_open_map(path, TESTING_MAP_BYTES);
    assert_int_equal(outdated_rows_find(&map->store->reading.outdated[0],
                                        (struct expiry_row){5, {2, room + OUTDATED_HEAD_BYTES}}),
                     OUTDATED_RUNS);
    (void)testing_purge(map, 5, 2);
    assert_non_null(map_error(map));
    map_close(map);
    free(path);
}
