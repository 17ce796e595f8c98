/* test_storage_compaction.c: a map that is compacted while it changes stays what its twin is; its file
 * shrinks; and a disk that fails costs only the copy. Power cuts are in test_storage_power_cut.c. */
#include "map_compaction.h"
#include "map_scrub.h"
#include "map_view.h"
#include "storage_nodes.h"
#include "storage_syscalls.h"
#include "unit_test.h"

#include <sys/statvfs.h>

static bool step(struct map_compaction *compaction, uint64_t bytes)
{
    struct map_compaction_progress progress;
    struct storage_error error = {{0}};
    assert_ok(map_compaction_step(compaction, bytes, &progress, &error), error);
    return progress.is_whole;
}

static void end(struct map_compaction *compaction)
{
    struct storage_error error = {{0}};
    assert_ok(map_compaction_end(compaction, &error), error);
    map_compaction_destroy(compaction);
}

static struct map_compaction *copy_all(struct map *map)
{
    struct map_compaction *compaction = map_compaction_create(map);
    for (int i = 0; !step(compaction, 100000); i++) {
        assert_true(i < 1000);
    }
    return compaction;
}

static void finish(struct map_compaction *compaction)
{
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_SWITCHED);
    end(compaction);
}

static struct map_usage usage_of(const struct map *map)
{
    struct map_usage usage;
    map_get_usage(map, &usage);
    return usage;
}

/* The scrub compares the indexes with the keys. */
static void assert_sound(struct map *map)
{
    struct map_scrub_slice slice = {0};
    struct storage_error error = {{0}};
    while (!slice.is_pass_over) {
        assert_ok(map_scrub_run(map, 1 << 20, &slice, &error), error);
        assert_false(slice.is_damaged);
    }
    testing_assert_counts(map);
    assert_ok(map_check_place(map, &error), error);
}

/* ---- beside a twin ---- */

/* One entry, which depends only on `random`. Many keys have the same expiry. */
static void change(struct map *map, uint64_t random)
{
    static const size_t sizes[] = {1, 20, 20, 300, 300, 2100, 9000};
    static const uint8_t bytes[9000];
    const uint64_t index = testing_begin(map), way = testing_random_below(&random, 400);
    const unsigned database = (unsigned)testing_random_below(&random, 3);
    char key[700];
    const size_t key_size = (size_t)snprintf(key, sizeof key, "%0*d", way % 20 == 0 ? 600 : 1,
                                             (int)testing_random_below(&random, 200));
    if (way == 0) {
        map_clear(map, database);
    } else if (way == 1) {
        map_swap_databases(map, database, 2);
    } else if (way < 5) {
        map_append_row(map, MAP_ROW_SCRIPTS, (const uint8_t *)key, key_size);
    } else if (way < 10) {
        (void)map_purge(map, 1000, 3, NULL, NULL);
    } else if (way < 100) {
        testing_step_trees(map, random);
    } else if (way < 170) {
        (void)map_delete(map, database, (const uint8_t *)key, key_size);
    } else {
        const struct map_value value = {.type = MAP_VALUE_STRING,
                                        .version = {.index = index},
                                        .expiry_ms = 1000 * testing_random_below(&random, 3),
                                        .bytes = bytes,
                                        .size = sizes[testing_random_below(&random, 7)]};
        map_put(map, database, (const uint8_t *)key, key_size, &value);
    }
    map_end_entry(map, 1);
}

struct twins {
    struct map *map, *twin;
    uint64_t random;
};

static void change_both(struct twins *twins, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        const uint64_t random = testing_random(&twins->random) % 1000000;
        change(twins->map, random);
        change(twins->twin, random);
    }
}

static void assert_equal(const struct twins *twins)
{
    testing_checkpoint(twins->map);
    testing_checkpoint(twins->twin);
    struct testing_chunks *ours = testing_take_snapshot(twins->map, 50000);
    struct testing_chunks *theirs = testing_take_snapshot(twins->twin, 50000);
    assert_int_equal(ours->size, theirs->size);
    assert_int_equal(memcmp(ours->bytes, theirs->bytes, ours->size), 0);
    assert_int_equal(usage_of(twins->map).stored_bytes, usage_of(twins->twin).stored_bytes);
    assert_sound(twins->map);
    testing_chunks_free(ours);
    testing_chunks_free(theirs);
}

/* The switch comes with changes in both write buffers. */
static void compact_under_load(struct twins *twins, uint64_t step_bytes)
{
    struct storage_error error = {{0}};
    struct map_compaction *compaction = map_compaction_create(twins->map);
    for (int whole_steps = 0, i = 0; whole_steps < 2; i++) {
        whole_steps += step(compaction, 1 + testing_random_below(&twins->random, step_bytes)) ? 1 : 0;
        change_both(twins, testing_random_below(&twins->random, 40));
        testing_checkpoint(twins->map);
        assert_true(i < 10000);
    }
    change_both(twins, 20);
    struct map_checkpoint *frozen = map_freeze(twins->map);
    change_both(twins, 20);
    finish(compaction);
    change_both(twins, 20);
    assert_ok(map_checkpoint_write(frozen, &error), error);
    map_checkpoint_finish(twins->map, frozen);
}

TEST_IN_DIRECTORY(a_map_that_is_compacted_while_it_changes_stays_equal_to_its_twin)
{
    const char *seed = getenv("KVD_TEST_SEED");
    char *path = temp_directory_join(*state, "map-1"), *other = temp_directory_join(*state, "twin");
    struct twins twins = {testing_open_map(path, TESTING_MAP_BYTES),
                          testing_open_map(other, TESTING_MAP_BYTES),
                          seed != NULL ? strtoull(seed, NULL, 10) : 1};
    change_both(&twins, 600);
    for (int round = 0; round < 6; round++) {
        compact_under_load(&twins, round % 3 == 0 ? 3000 : 30000);
        assert_equal(&twins);
        if (round % 2 == 1) {
            map_close(twins.map);
            twins.map = testing_open_map(path, TESTING_MAP_BYTES);
            assert_equal(&twins);
        }
    }
    (void)testing_sweep(twins.map);
    (void)testing_sweep(twins.twin);
    assert_int_equal(map_stored_nodes(twins.map), map_stored_nodes(twins.twin));
    map_close(twins.map);
    map_close(twins.twin);
    free(path);
    free(other);
}

/* Each step takes one record. Then that one, its neighbours, or all of its expiry go or come. */
TEST_IN_DIRECTORY(the_record_at_the_front_may_go)
{
    enum { KEYS = 12 };
    char *path = temp_directory_join(*state, "map-1");
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    uint64_t random = 5;
    for (int round = 0; round < 6; round++) {
        struct map_compaction *compaction = map_compaction_create(map);
        do {
            for (int i = 0; i < KEYS; i++) {
                const char key[] = {(char)('a' + i), '\0'};
                const uint64_t way = testing_random_below(&random, 8);
                if (way == 0) {
                    (void)testing_delete(map, key);
                } else if (way < 5) {
                    testing_put_text(map, key, "value", way == 1 ? 255 : 256 + way / 4);
                }
            }
            testing_checkpoint(map);
        } while (!step(compaction, 1));
        finish(compaction);
        assert_sound(map);
    }
    map_close(map);
    free(path);
}

/* ---- the file ---- */

static uint64_t size_of_file(const char *node)
{
    struct stat information;
    char *path = temp_directory_join(node, "map-1/data.mdb");
    assert_int_equal(stat(path, &information), 0);
    free(path);
    return (uint64_t)information.st_size;
}

TEST_IN_DIRECTORY(pages_are_filled_and_dead_trees_are_left_out)
{
    enum { KEYS = 40000 };
    struct node_stores stores;
    node_open(*state, &stores);
    const struct testing_tree tree =
        testing_put_tree(stores.map, 0, "tree", 120000, 8); /* more than one sweep takes */
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < KEYS; i++) {
            char key[16];
            (void)snprintf(key, sizeof key, "key:%d", i);
            if (pass == 0) {
                testing_put(stores.map, key, strlen(key), (uint8_t[200]){0}, 200, 0);
            } else if (i % 10 != 0) {
                assert_true(testing_delete(stores.map, key));
            }
        }
        testing_checkpoint(stores.map);
    }
    testing_delete_tree(stores.map, &tree);
    testing_checkpoint(stores.map);
    assert_true(map_has_dead_nodes(stores.map));
    const uint64_t old_size = size_of_file(*state);
    finish(copy_all(stores.map));
    const struct map_usage usage = usage_of(stores.map);
    assert_int_equal(map_stored_nodes(stores.map), 0);
    assert_true(usage.file_bytes < usage.stored_bytes * 3 / 2);
    assert_true(size_of_file(*state) < old_size / 4);
    assert_int_equal(node_count_maps(*state), 1);
    assert_sound(stores.map);
    node_close(&stores);
}

TEST_IN_DIRECTORY(a_view_keeps_the_map_from_switching)
{
    struct node_stores stores;
    node_prepare(*state);
    node_open(*state, &stores);
    struct map_compaction *compaction = map_compaction_create(stores.map);
    assert_false(step(compaction, 1));
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_NOT_WHOLE);
    assert_true(step(compaction, 1000000));
    struct map_view *view = map_view_open(stores.map);
    assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_IS_READ);
    map_view_close(view);
    finish(compaction);
    assert_sound(stores.map);
    node_close(&stores);
}

TEST_IN_DIRECTORY(the_copy_goes_when_it_is_given_up_or_at_the_next_start)
{
    struct node_stores stores;
    node_prepare(*state);
    node_open(*state, &stores);
    end(copy_all(stores.map));
    assert_int_equal(node_count_maps(*state), 1);
    node_apply_to(stores.map, 30);
    map_compaction_destroy(copy_all(stores.map));
    node_close(&stores);
    assert_int_equal(node_count_maps(*state), 2);
    node_open(*state, &stores);
    assert_int_equal(node_count_maps(*state), 1);
    assert_int_equal(map_durable_index(stores.map), 30);
    node_close(&stores);
}

/* ---- failures ---- */

TEST_IN_DIRECTORY(no_copy_begins_that_would_take_the_room_of_the_node)
{
    struct statvfs disk;
    struct map *map = NULL;
    struct map_compaction_progress progress;
    struct storage_error error = {{0}};
    char *path = temp_directory_join(*state, "map-1");
    assert_int_equal(statvfs(*state, &disk), 0);
    const struct map_options options = {.directory = path,
                                        .map_bytes = 4 << 20,
                                        .buffer_bytes_max = 1 << 20,
                                        .reserve_bytes = (uint64_t)disk.f_blocks * disk.f_frsize};
    assert_ok(map_open(&options, &map, &error), error);
    struct map_compaction *compaction = map_compaction_create(map);
    assert_int_equal(map_compaction_step(compaction, 1000, &progress, &error), STORAGE_FULL);
    assert_non_null(strstr(error.text, "too little room for a copy"));
    assert_int_equal(node_count_maps(*state), 1);
    end(compaction);
    map_close(map);
    free(path);
}

TEST_IN_DIRECTORY(a_file_that_was_deleted_is_not_replaced)
{
    static const char *const names[] = {"map-1.new/data.mdb", "map-1/data.mdb"};
    struct node_stores stores;
    struct map_compaction_progress progress;
    struct storage_error error = {{0}};
    node_prepare(*state);
    node_open(*state, &stores);
    for (size_t i = 0; i < 2; i++) {
        struct map_compaction *compaction = copy_all(stores.map);
        char *path = temp_directory_join(*state, names[i]);
        assert_int_equal(unlink(path), 0);
        assert_int_equal(map_compaction_step(compaction, 1000, &progress, &error), STORAGE_FAILED);
        assert_int_equal(map_compaction_switch(compaction), MAP_COMPACTION_NOT_WHOLE);
        end(compaction);
        free(path);
    }
    testing_assert_counts(stores.map);
    node_close(&stores);
}

enum outcome { COMPACTED, GIVEN_UP, STOPPED, OUTCOMES };

/* *written: the last entry of which a checkpoint has succeeded. */
static enum outcome try_compaction(struct map *map, uint64_t *written)
{
    struct map_compaction *compaction = map_compaction_create(map);
    struct map_compaction_progress progress = {0};
    struct storage_error error;
    enum outcome outcome = COMPACTED;
    while (outcome == COMPACTED && !progress.is_whole) {
        outcome =
            map_compaction_step(compaction, 4000, &progress, &error) == STORAGE_OK ? COMPACTED : GIVEN_UP;
        node_apply_next(map);
        struct map_checkpoint *checkpoint = map_freeze(map);
        if (map_checkpoint_write(checkpoint, &error) == STORAGE_OK) {
            map_checkpoint_finish(map, checkpoint);
            *written = map_durable_index(map);
        } else {
            assert_null(strstr(error.text, MAP_COPY_SUFFIX));
            outcome = STOPPED;
        }
    }
    if (outcome == COMPACTED && map_compaction_switch(compaction) != MAP_COMPACTION_SWITCHED) {
        outcome = GIVEN_UP;
    }
    if (map_compaction_end(compaction, &error) != STORAGE_OK) {
        assert_int_equal(outcome, COMPACTED);
        assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_FAILED);
        outcome = STOPPED;
    }
    map_compaction_destroy(compaction);
    return outcome;
}

TEST_IN_DIRECTORY(each_system_call_fails_once)
{
    int counts[OUTCOMES] = {0};
    bool has_failed = true;
    for (int k = 0; has_failed; k++) {
        char *path = temp_directory_join(*state, "node");
        struct node_stores stores;
        uint64_t written = NODE_OLD_APPLIED;
        node_prepare(path);
        node_open(path, &stores);
        syscalls_arm(SYSCALLS_FAIL, k % 2 == 0 ? EIO : ENOSPC, k);
        const enum outcome outcome = try_compaction(stores.map, &written);
        has_failed = syscalls_disarm();
        counts[outcome]++;
        if (outcome != STOPPED) {
            node_apply_to(stores.map, ++written);
        }
        node_close(&stores);
        node_open(path, &stores);
        assert_in_range(map_durable_index(stores.map), written, written + 1);
        assert_int_equal(node_count_maps(path), 1);
        testing_assert_counts(stores.map);
        node_close(&stores);
        temp_directory_remove(path);
        assert_true(k < 1000);
    }
    assert_true(counts[COMPACTED] > 0 && counts[GIVEN_UP] > 10 && counts[STOPPED] > 3);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
