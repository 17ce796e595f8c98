/* Unit tests of map_nodes.c and node_checkpoint.c: trees live with their keys, and dead ones go away. Random
 * histories are in test_storage_map_model.c. */
#include "backup_restore.h"
#include "backup_testing.h"
#include "map_internal.h"
#include "map_sizes.h"
#include "storage_hash.h"
#include "storage_snapshots.h"
#include "storage_trees.h"
#include "unit_test.h"

enum { SWEPT_NODES = 100000, MANY_NODES = 2 * SWEPT_NODES + 1000 }; /* node_checkpoint.c */

static uint64_t used_bytes(const struct map *map)
{
    struct map_usage usage;
    map_get_usage(map, &usage);
    return usage.used_bytes;
}

static uint64_t buffer_bytes(const struct map *map)
{
    struct map_usage usage;
    map_get_usage(map, &usage);
    return usage.buffer_bytes;
}

static void clear_database(struct map *map, unsigned database)
{
    testing_begin(map);
    map_clear(map, database);
    map_end_entry(map, 1);
}

TEST_IN_DIRECTORY(ids_are_of_the_entry_and_drafts_have_others)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    for (uint64_t index = 1; index <= 2; index++) {
        map_draft_on(map);
        const struct map_tree first = MAP_NODE_CALLS.new_tree(map), second = MAP_NODE_CALLS.new_tree(map);
        map_draft_off(map);
        map_draft_drop(map);
        assert_true(first.entry > INT64_MAX && !map_tree_is_same(first, second));
        testing_begin(map);
        assert_true(map_tree_is_same(MAP_NODE_CALLS.new_tree(map), (struct map_tree){index, 0}));
        assert_true(map_tree_is_same(MAP_NODE_CALLS.new_tree(map), (struct map_tree){index, 1}));
        map_end_entry(map, 1);
    }
    map_close(map);
}

enum { OVERWRITTEN_BYTES = 300 };

/* Node 1 is to be `wanted`, in which two bytes change. */
static void overwrite(struct map *map, struct testing_tree *tree, uint8_t *wanted, size_t at)
{
    const struct map_node_key key = map_node_make_key(0, tree->root.tree, 1);
    struct map_node node;
    wanted[at]++;
    wanted[at + 1]--;
    tree->root.nodes_sum += MAP_NODE_CALLS.overwrite(map, 0, tree->root.tree, 1, at, wanted + at, 2);
    testing_put_root(map, tree);
    assert_true(MAP_NODE_CALLS.get(map, 0, tree->root.tree, 1, &node) && node.size == OVERWRITTEN_BYTES);
    assert_memory_equal(node.bytes, wanted, node.size);
    if (!map_draft_is_on(map)) { /* a draft has no hashes */
        assert_int_equal(node.hash, map_node_hash(key.bytes, wanted, node.size));
        assert_int_equal(tree->root.nodes_sum, node.hash);
    }
}

TEST_IN_DIRECTORY(bytes_are_overwritten_in_the_newest_layer_only)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_tree tree = testing_put_tree(map, 0, "key", 1, OVERWRITTEN_BYTES), drafted = tree;
    uint8_t wanted[OVERWRITTEN_BYTES];
    struct map_node frozen;
    testing_fill_node(wanted, 1, sizeof wanted);
    map_draft_on(map);
    overwrite(map, &drafted, wanted, 5);
    map_draft_off(map);
    map_draft_drop(map);
    testing_assert_node(map, 0, tree.root.tree, 1, OVERWRITTEN_BYTES);
    testing_fill_node(wanted, 1, sizeof wanted);
    for (size_t at = 0; at + 2 <= sizeof wanted; at++) {
        if (at % 100 == 1) {
            testing_checkpoint(map);
        }
        testing_begin(map);
        overwrite(map, &tree, wanted, at);
        map_end_entry(map, 1);
    }
    assert_true(MAP_NODE_CALLS.get(map, 0, tree.root.tree, 1, &frozen));
    (void)map_freeze(map);
    testing_begin(map);
    overwrite(map, &tree, wanted, 0);
    map_end_entry(map, 1);
    assert_int_not_equal(frozen.bytes[0], wanted[0]);
    map_close(map);
}

TEST_IN_DIRECTORY(a_tree_dies_in_constant_time_and_is_swept_in_steps_also_after_a_restart)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const struct testing_tree before = testing_put_tree(map, 0, "before", 10, 500);
    testing_checkpoint(map);
    const uint64_t used = used_bytes(map);
    const struct testing_tree large = testing_put_tree(map, 0, "large", MANY_NODES, 8);
    const struct testing_tree after = testing_put_tree(map, 0, "after", 10, 500);
    testing_checkpoint(map);
    assert_true(used_bytes(map) > used + (uint64_t)MANY_NODES * 40);
    const uint64_t work = map_work_bytes(map), lookups = map->store->lookups_total;
    testing_delete_tree(map, &large);
    assert_in_range(map_work_bytes(map) - work, 1, 1000);
    assert_int_equal(map->store->lookups_total - lookups, 1);
    assert_in_range(buffer_bytes(map), 1, 40000);
    testing_checkpoint(map);
    assert_true(map_has_dead_nodes(map) && map_is_clean(map));
    assert_in_range(map_stored_nodes(map), MANY_NODES - SWEPT_NODES, MANY_NODES - SWEPT_NODES + 20);
    map_close(map);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_true(map_has_dead_nodes(map));
    assert_int_equal(testing_sweep(map), 2);
    assert_int_equal(map_stored_nodes(map), 20);
    assert_in_range(used_bytes(map), used, used + 200000);
    testing_assert_tree(map, &before, 10, 500);
    testing_assert_tree(map, &after, 10, 500);
    map_close(map);
}

TEST_IN_DIRECTORY(many_dead_trees_are_swept_in_steps)
{
    enum { TREES = 9000 };
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    char key[16];
    for (int i = 0; i < TREES; i++) {
        (void)snprintf(key, sizeof key, "%d", i);
        (void)testing_put_tree(map, 0, key, 2, 100);
    }
    testing_checkpoint(map);
    for (int i = 0; i < TREES; i += 3) {
        (void)snprintf(key, sizeof key, "%d", i);
        assert_true(testing_delete(map, key));
    }
    assert_int_equal(testing_sweep(map), 1); /* it keeps up with those that die */
    assert_int_equal(map_stored_nodes(map), TREES / 3 * 4);
    for (int i = 1; i < TREES; i += 3) {
        (void)snprintf(key, sizeof key, "%d", i);
        assert_true(testing_delete(map, key));
    }
    assert_true(map_thaw(map, map_freeze(map))); /* as if there had been no room */
    testing_checkpoint(map);
    assert_int_equal(map_stored_nodes(map), TREES / 3 * 4 - 2);
    assert_in_range(testing_sweep(map), 2, 12);
    assert_int_equal(map_stored_nodes(map), TREES / 3 * 2);
    map_close(map);
}

TEST_IN_DIRECTORY(a_tree_that_dies_in_memory_or_gets_no_key_is_never_written)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    (void)testing_put_tree(map, 0, "replaced", 1000, 500);
    testing_put_text(map, "replaced", "text", 0);
    testing_begin(map);
    struct testing_tree lost = {.root.tree = MAP_NODE_CALLS.new_tree(map)};
    testing_set_node(map, &lost, 1, 100000);
    map_drop_tree(map, 0, MAP_NODE_CALLS.new_tree(map));
    map_end_entry(map, 1);
    struct map_usage before, after;
    map_get_usage(map, &before);
    assert_int_equal(testing_sweep(map), 1);
    map_get_usage(map, &after);
    assert_int_equal(map_stored_nodes(map), 0);
    assert_in_range(after.file_bytes - before.file_bytes, 0, 90000);
    map_close(map);
}

TEST_IN_DIRECTORY(a_key_may_get_its_root_before_the_nodes_and_again_after_it_was_removed)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_begin(map);
    struct testing_tree tree = {.key = "key", .root.tree = MAP_NODE_CALLS.new_tree(map)};
    testing_put_root(map, &tree);
    testing_set_node(map, &tree, 1, 100);
    testing_put_root(map, &tree);
    map_end_entry(map, 1);
    testing_sweep(map);
    testing_begin(map);
    assert_true(map_delete(map, 0, (const uint8_t *)"key", 3));
    testing_assert_tree(map, &tree, 1, 100);
    testing_put_root(map, &tree);
    map_end_entry(map, 1);
    testing_sweep(map);
    testing_assert_tree(map, &tree, 1, 100);
    map_close(map);
}

/* A write finds out what it replaces without a look at the record, if it can. */
TEST_IN_DIRECTORY(what_is_remembered_of_a_key_never_hides_its_tree)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_put_text(map, "a", "text", 0);
    testing_put_text(map, "b", "text", 0);
    (void)testing_put_tree(map, 0, "b", 3, 100);
    (void)testing_put_tree(map, 0, "c", 3, 100);
    testing_begin(map);
    assert_true(map_put_expiry(map, 0, (const uint8_t *)"b", 1, (struct map_version){5, 0}, 1000));
    map_end_entry(map, 1);
    testing_checkpoint(map);
    assert_int_equal(testing_purge(map, 1000, 10), 1);
    testing_sweep(map);
    assert_int_equal(map_stored_nodes(map), 3);
    map_close(map);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_put_text(map, "a", "its neighbours are remembered", 0);
    testing_put_text(map, "c", "text", 0);
    testing_sweep(map);
    assert_int_equal(map_stored_nodes(map), 0);
    map_close(map);
}

TEST_IN_DIRECTORY(a_cleared_database_loses_its_trees_and_no_other_does)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const struct testing_tree before = testing_put_tree(map, 6, "key", 10, 500);
    (void)testing_put_tree(map, 7, "large", MANY_NODES, 8);
    const struct testing_tree small = testing_put_tree(map, 7, "small", 10, 8);
    (void)testing_put_tree(map, 255, "key", 10, 8);
    testing_checkpoint(map);
    clear_database(map, 7);
    testing_assert_node(map, 7, small.root.tree, 1, 0);
    clear_database(map, 255);
    (void)testing_put_tree(map, 7, "second", 20, 8);
    testing_checkpoint(map);
    assert_true(map_has_dead_nodes(map));
    testing_assert_counts(map);
    clear_database(map, 7); /* while the first are still there */
    const struct testing_tree third = testing_put_tree(map, 7, "third", 30, 8);
    testing_sweep(map);
    assert_int_equal(map_stored_nodes(map), 40);
    testing_assert_tree(map, &before, 10, 500);
    testing_assert_tree(map, &third, 30, 8);
    map_close(map);
}

TEST_IN_DIRECTORY(when_all_trees_are_cleared_they_go_at_once)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    (void)testing_put_tree(map, 0, "large", MANY_NODES, 8);
    (void)testing_put_tree(map, 9, "small", 10, 8);
    testing_checkpoint(map);
    testing_begin(map);
    map_clear_all(map);
    map_end_entry(map, 1);
    const struct testing_tree tree = testing_put_tree(map, 0, "new", 5, 100);
    assert_int_equal(testing_sweep(map), 1);
    assert_int_equal(map_stored_nodes(map), 5);
    testing_assert_tree(map, &tree, 5, 100);
    map_close(map);
}

TEST_IN_DIRECTORY(renaming_touches_no_node_and_sizes_are_those_of_the_items)
{
    static uint8_t to[2000];
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const struct testing_tree tree = testing_put_tree(map, 0, "from", 1000, 500);
    testing_checkpoint(map);
    const struct map_version version = {.index = testing_begin(map)};
    assert_true(map_rename(map, 0, (const uint8_t *)"from", 4, to, sizeof to, version));
    assert_false(map_rename(map, 0, (const uint8_t *)"from", 4, to, sizeof to, version));
    map_end_entry(map, 1);
    assert_in_range(buffer_bytes(map), 1, 40000);
    testing_sweep(map);
    testing_assert_tree(map, &tree, 1000, 500);
    map_close(map);
}

TEST_IN_DIRECTORY(bytes_stay_where_they_are_while_other_nodes_change)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_tree tree = testing_put_tree(map, 0, "key", 1, 300);
    struct map_node node;
    uint8_t expected[300];
    testing_fill_node(expected, 1, sizeof expected);
    testing_begin(map);
    assert_true(MAP_NODE_CALLS.get(map, 0, tree.root.tree, 1, &node));
    for (uint64_t number = 2; number < 5000; number++) {
        testing_set_node(map, &tree, number, 300);
        testing_set_node(map, &tree, number / 2 + 1, number % 2 * 900);
    }
    assert_true(map_delete(map, 0, (const uint8_t *)"key", 3));
    assert_memory_equal(node.bytes, expected, sizeof expected);
    map_end_entry(map, 1);
    map_close(map);
}

TEST_IN_DIRECTORY(nodes_count_for_memory_work_replay_and_room)
{
    struct map *map = testing_open_map_with(*state, TESTING_MAP_BYTES, (size_t)12 * 1024 * 1024);
    struct map_room room;
    (void)testing_put_tree(map, 0, "key", 30000, 500);
    assert_true(buffer_bytes(map) > UINT64_C(30000) * 500 && map_work_bytes(map) > UINT64_C(30000) * 60);
    assert_true(map_is_freeze_due(map));
    assert_true(map_replay_part(map) >= PACED_SYNC_WHOLE / 50);
    map_get_room_wanted(map, &room);
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_false(map_thaw(map, checkpoint));
    struct storage_error error = {{0}};
    assert_ok(map_checkpoint_write(checkpoint, &error), error);
    map_checkpoint_finish(map, checkpoint);
    assert_true(room.pages * map->store->page_bytes > used_bytes(map));
    int steps = 0;
    for (; map_has_retired_memory(map); steps++) {
        map_free_retired_memory(map);
    }
    assert_in_range(steps, 3, 10);
    map_close(map);
}

TEST_IN_DIRECTORY(a_tree_that_grows_before_another_one_fills_its_pages)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_tree first = testing_put_tree(map, 0, "first", 1, 200);
    const struct testing_tree second = testing_put_tree(map, 0, "second", 3, 200);
    testing_checkpoint(map);
    for (uint64_t number = 2; number <= 5000; number++) {
        testing_change_tree(map, &first, number, 200);
    }
    testing_sweep(map);
    assert_in_range(map->store->nodes.leaves * map->store->page_bytes, 5000 * 200, 5000 * 300);
    testing_assert_tree(map, &second, 3, 200);
    for (uint64_t number = 5001; number <= 5100; number++) {
        testing_change_tree(map, &first, number, 200);
    }
    testing_delete_tree(map, &second); /* its nodes are found, although they are in the way */
    testing_sweep(map);
    assert_int_equal(map_stored_nodes(map), 5100);
    map_close(map);
}

TEST_IN_DIRECTORY(a_dead_tree_has_its_form)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    (void)testing_put_tree(map, 0, "lives", 1, 8);
    (void)testing_put_tree(map, 5, "cleared", MANY_NODES, 1);
    testing_checkpoint(map);
    clear_database(map, 5);
    testing_checkpoint(map);
    uint8_t first[MAP_TREE_KEY_BYTES] = {5}, expected[20] = {[7] = 2};
    MDB_val key = {sizeof first, first}, value;
    storage_put_u64(expected + 12,
                    storage_hash_chain(storage_hash_chain(0, first, sizeof first), expected, 12));
    assert_int_equal(mdb_get(map->store->reading.transaction, map->store->nodes.dead, &key, &value), 0);
    assert_int_equal(value.mv_size, sizeof expected);
    assert_memory_equal(value.mv_data, expected, sizeof expected);
    map_close(map);
}

/* ---- snapshots and backups ---- */

static size_t bytes_of_kind(const struct testing_chunks *chunks, enum map_chunk_kind kind)
{
    size_t sum = 0, size = 0;
    for (size_t i = 0; i < chunks->count; i++) {
        sum += map_chunk_get_kind(testing_chunk(chunks, i, &size)) == kind ? size - MAP_CHUNK_HEAD_BYTES : 0;
    }
    return sum;
}

/* Three trees that live, with 10 nodes of 500 bytes each, between dead ones that are still on the disk. */
static struct map *make_live_and_dead(const char *directory, struct testing_tree live[3])
{
    char *path = temp_directory_join(directory, "source");
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    const struct testing_tree first = testing_put_tree(map, 0, "dead", 5, 8);
    live[0] = testing_put_tree(map, 0, "live", 10, 500);
    const struct testing_tree second = testing_put_tree(map, 0, "dead too", 5, 8);
    (void)testing_put_tree(map, 3, "cleared", 5, 8);
    live[1] = testing_put_tree(map, 255, "live", 10, 500);
    const struct testing_tree last = testing_put_tree(map, 255, "dead", 5, 8);
    const struct testing_tree third = testing_put_tree(map, 0, "dead as well", 5, 8);
    testing_checkpoint(map);
    testing_delete_tree(map, &first);
    testing_delete_tree(map, &second);
    testing_delete_tree(map, &third);
    testing_delete_tree(map, &last);
    clear_database(map, 3);
    live[2] = testing_put_tree(map, 3, "live", 10, 500);
    assert_true(map_thaw(map, map_freeze(map))); /* so the next sweep is the smallest */
    testing_checkpoint(map);
    assert_int_equal(map_stored_nodes(map), 30 + 4 * 5);
    free(path);
    return map;
}

static void assert_copy(const char *path, const struct map *source, const struct testing_tree live[3])
{
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    assert_int_equal(map_digest(map), map_digest(source));
    assert_int_equal(map_stored_nodes(map), 30);
    assert_false(map_has_dead_nodes(map));
    testing_assert_counts(map);
    for (size_t i = 0; i < 3; i++) {
        testing_assert_tree(map, &live[i], 10, 500);
    }
    map_close(map);
}

TEST_IN_DIRECTORY(a_snapshot_has_the_trees_that_live_and_no_others)
{
    struct testing_tree live[3];
    struct map *map = make_live_and_dead(*state, live);
    char *path = temp_directory_join(*state, "copy");
    const size_t capacities[] = {MAP_CHUNK_HEAD_BYTES + MAP_CHUNK_END_BYTES, 1000, MAP_CHUNK_BYTES_MAX};
    for (size_t i = 0; i < sizeof capacities / sizeof capacities[0]; i++) {
        struct testing_chunks *chunks = testing_take_snapshot(map, capacities[i]);
        assert_int_equal(bytes_of_kind(chunks, MAP_CHUNK_NODES), 30 * (6 + 21 + 8 + 500));
        testing_load(chunks, path, 0);
        testing_chunks_free(chunks);
        assert_copy(path, map, live);
    }
    free(path);
    map_close(map);
}

TEST_IN_DIRECTORY(a_backup_with_trees_is_verified_and_restored)
{
    static const struct log_identity identity = {.node_id = 9,
                                                 .disk_id = 77,
                                                 .formation = LOG_FORMATION_FORMED,
                                                 .cluster_id = {3, 4},
                                                 .members_count = 1,
                                                 .members = {{9, 77}}};
    struct testing_tree live[3];
    struct storage_error error = {{0}};
    struct backup_summary summary;
    struct map *map = make_live_and_dead(*state, live);
    char *file = temp_directory_join(*state, "backup"), *data = temp_directory_join(*state, "data");
    char *restored = temp_directory_join(data, "map-2");
    assert_ok(testing_write_backup(map, &(struct backup_head){.node_id = 1}, file, &error), error);
    assert_ok(backup_file_verify(file, NULL, NULL, &summary, &error), error);
    assert_int_equal(summary.key_count, 3);
    const struct backup_restore restore = {.file = file,
                                           .data = data,
                                           .identity = &identity,
                                           .membership = (const uint8_t *)"",
                                           .log_map_bytes = TESTING_MAP_BYTES,
                                           .map_bytes = TESTING_MAP_BYTES};
    assert_ok(backup_restore(&restore, &summary, &error), error);
    assert_copy(restored, map, live);
    free(restored);
    free(data);
    free(file);
    map_close(map);
}

TEST_IN_DIRECTORY(a_node_may_hold_the_largest_field_and_value)
{
    const size_t size = (size_t)2 * MAP_VALUE_BYTES_MAX + 100;
    char *source = temp_directory_join(*state, "source"), *copy = temp_directory_join(*state, "copy");
    struct map *map = testing_open_map(source, TESTING_MAP_BYTES);
    const struct testing_tree tree = testing_put_tree(map, 0, "key", 1, size);
    testing_checkpoint(map);
    struct testing_chunks *chunks = testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX);
    map_close(map);
    testing_load(chunks, copy, 0);
    testing_chunks_free(chunks);
    map = testing_open_map(copy, TESTING_MAP_BYTES);
    testing_assert_tree(map, &tree, 1, size);
    testing_delete_tree(map, &tree);
    testing_sweep(map);
    assert_in_range(used_bytes(map), 1, 1000000);
    map_close(map);
    free(source);
    free(copy);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
