/* test_storage_map_nodes_damage.c: nodes that are altered, old or missing, on the disk or in a stream, are
 * found; and changes of trees are not taken for damage (pitfall 27). */
#include "map_internal.h"
#include "map_scrub.h"
#include "map_stream.h"
#include "map_subtrees.h"
#include "storage_snapshots.h"
#include "storage_trees.h"
#include "unit_test.h"

#include <unistd.h>

enum {
    NODES = 5,
    MANY_NODES = 200,
    NODE_BYTES = 100,
    TREE_AT = 5, /* a high byte of the tree's id in a node's key */
    STREAMED_BYTES = 6 + MAP_NODE_KEY_BYTES + MAP_NODE_HEAD_BYTES + NODE_BYTES
};

static struct testing_tree make_map(const char *directory)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    (void)testing_put_tree(map, 2, "other", NODES, NODE_BYTES);
    const struct testing_tree tree = testing_put_tree(map, 2, "key", NODES, NODE_BYTES);
    testing_checkpoint(map);
    map_close(map);
    return tree;
}

/* ---- on the disk ---- */

enum harm { HARM_ALTERED, HARM_OTHER, HARM_MISSING };

static void harm_node(const char *directory, const struct testing_tree *tree, uint64_t number, enum harm harm)
{
    const struct map_node_key key = map_node_make_key(tree->database, tree->root.tree, number);
    uint8_t stored[MAP_NODE_HEAD_BYTES + 3];
    const struct map_node node = {(const uint8_t *)"old", 3,
                                  map_node_hash(key.bytes, (const uint8_t *)"old", 3)};
    map_node_encode(stored, &node);
    stored[sizeof stored - 1] ^= harm == HARM_ALTERED ? 1 : 0;
    testing_damage(directory, "nodes", 0, node_store_borrow(key.bytes),
                   harm == HARM_MISSING ? NULL : &(MDB_val){sizeof stored, stored});
}

/* The last node of a leaf seems to belong to a much later tree, or database. LMDB then looks for the nodes
 * of the second tree on that leaf, and they seem new. */
static void write_behind_altered_key(const char *directory, size_t altered_at, uint64_t changed_count)
{
    struct map *map = testing_open_map(directory, TESTING_MAP_BYTES);
    struct testing_tree first = testing_put_tree(map, 0, "first", MANY_NODES, NODE_BYTES),
                        second = testing_put_tree(map, 0, "second", MANY_NODES, NODE_BYTES);
    struct storage_error error;
    struct lmdb_cursor cursor;

    testing_checkpoint(map);
    assert_int_equal(lmdb_cursor_seek(&cursor, &map->store->reading.nodes, NULL, NULL), 0);
    while (!lmdb_cursor_ends_leaf(&cursor)) {
        assert_int_equal(lmdb_cursor_next(&cursor), 0);
    }
    const uint8_t *key = cursor.key.mv_data;
    const off_t at = key + altered_at - map->store->reading.nodes.file;

    testing_change_tree(map, &first, map_node_get_number(key) - 1, NODE_BYTES);
    for (uint64_t number = 1; number <= changed_count; number++) {
        testing_change_tree(map, &second, number, NODE_BYTES + 1);
    }
    assert_int_equal(pwrite(map->store->checks.cache.file, "\x01", 1, at), 1);
    assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_CORRUPT);
    map_close(map);
}

TEST_IN_DIRECTORY(an_altered_tree_in_a_key_does_not_make_a_checkpoint_undo_changes)
{
    write_behind_altered_key(*state, TREE_AT, MANY_NODES);
}

TEST_IN_DIRECTORY(nor_does_an_altered_database)
{
    write_behind_altered_key(*state, 0, MANY_NODES);
}

TEST_IN_DIRECTORY(a_single_node_does_not_go_to_the_leaf_of_an_altered_key)
{
    write_behind_altered_key(*state, TREE_AT, 1);
}

/* One pass. `error` also gets damage that does not end it. */
static enum storage_status scrub(struct map *map, uint64_t work_bytes, struct storage_error *error)
{
    struct map_scrub_slice slice = {0};
    enum storage_status status = STORAGE_OK;
    for (int i = 0; status == STORAGE_OK && !slice.is_pass_over; i++) {
        assert_true(i < 1000);
        status = map_scrub_run(map, work_bytes, &slice, error);
        *error = slice.is_damaged ? slice.damage : *error;
    }
    return status;
}

static void assert_no_snapshot(struct map *map, const char *text)
{
    static uint8_t chunk[MAP_CHUNK_BYTES_MAX];
    struct storage_error error = {{0}};
    struct map_snapshot *snapshot = NULL;
    enum storage_status status = map_snapshot_open(map, &snapshot, &error);
    for (size_t size = 1; size > 0 && status == STORAGE_OK;) {
        status = map_snapshot_read(snapshot, chunk, sizeof chunk, &size, &error);
    }
    map_snapshot_close(snapshot);
    assert_int_equal(status, STORAGE_CORRUPT);
    assert_non_null(strstr(error.text, text));
}

TEST_IN_DIRECTORY(an_altered_node_is_reported_and_never_served)
{
    const struct testing_tree tree = make_map(*state);
    struct storage_error error = {{0}};
    struct map_node node;
    harm_node(*state, &tree, 3, HARM_ALTERED);
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_int_equal(scrub(map, 1, &error), STORAGE_OK);
    assert_non_null(strstr(error.text, "has a damaged node"));
    assert_no_snapshot(map, "damaged node");
    assert_non_null(map_check_trees(map));
    testing_assert_node(map, 2, tree.root.tree, 2, NODE_BYTES);
    assert_null(map_error(map));
    assert_false(MAP_NODE_CALLS.get(map, 2, tree.root.tree, 3, &node));
    assert_non_null(strstr(map_error(map), "node of a collection is damaged"));
    map_close(map);
}

TEST_IN_DIRECTORY(a_node_that_is_missing_old_or_too_many_stops_the_scrub_and_snapshots)
{
    const struct {
        uint64_t number;
        enum harm harm;
    } cases[] = {{1, HARM_MISSING}, {NODES, HARM_MISSING}, {3, HARM_OTHER}, {NODES + 1, HARM_OTHER}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char *path = temp_directory_join(*state, (const char[]){(char)('a' + i), '\0'});
        const struct testing_tree tree = make_map(path);
        struct storage_error error = {{0}};
        harm_node(path, &tree, cases[i].number, cases[i].harm);
        struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
        assert_int_equal(scrub(map, i % 2 == 0 ? 1 : 1000000, &error), STORAGE_CORRUPT);
        assert_non_null(strstr(error.text, "the nodes of a collection are not those"));
        assert_no_snapshot(map, "nodes of collections are missing or too many");
        assert_string_equal(map_check_trees(map), "a root has not the sum of the hashes of its nodes");
        map_close(map);
        free(path);
    }
}

TEST_IN_DIRECTORY(nodes_without_a_key_stop_snapshots)
{
    struct testing_tree tree = make_map(*state);
    tree.root.tree.number++;
    harm_node(*state, &tree, 1, HARM_OTHER);
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_no_snapshot(map, "nodes of collections are missing or too many");
    assert_string_equal(map_check_trees(map), "nodes belong to no key, and are not dead");
    map_close(map);
}

TEST_IN_DIRECTORY(an_altered_row_of_dead_trees_removes_no_node)
{
    const struct testing_tree tree = make_map(*state);
    struct map_node_key key = map_node_make_key(tree.database, tree.root.tree, 0);
    struct storage_error error = {{0}};
    uint8_t value[20] = {0};
    memcpy(value, key.bytes + 1, 12);
    testing_damage(*state, "dead", 0, (MDB_val){MAP_TREE_KEY_BYTES, key.bytes},
                   &(MDB_val){sizeof value, value});
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_CORRUPT);
    map_close(map);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    testing_assert_tree(map, &tree, NODES, NODE_BYTES);
    map_close(map);
}

TEST_IN_DIRECTORY(a_collection_that_cannot_be_read_breaks_the_map)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct storage_error error = {{0}};
    map_report_damage(map, 3, (const uint8_t *)"key", 3);
    assert_non_null(strstr(map_error(map), "in database 3 has a collection that cannot be read"));
    assert_int_equal(map_checkpoint_write(map_freeze(map), &error), STORAGE_FAILED);
    map_close(map);
}

static void change_at_random(struct map *map, struct testing_tree trees[3], uint64_t *random)
{
    static const char *const keys[] = {"a", "b", "c"};
    const uint64_t choice = testing_random_below(random, 300);
    const size_t which = testing_random_below(random, 3);
    if (choice == 0) {
        testing_clear(map);
        for (size_t i = 0; i < 3; i++) {
            trees[i] = testing_put_tree(map, 0, keys[i], 12, 50);
        }
    } else if (choice < 4) {
        trees[which] = testing_put_tree(map, 0, keys[which], 12, 50);
    } else {
        testing_change_tree(map, &trees[which], 1 + testing_random_below(random, 14), choice % 3 * choice);
    }
}

TEST_IN_DIRECTORY(changes_between_slices_are_not_taken_for_damage)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_tree trees[3] = {testing_put_tree(map, 0, "a", 12, 50),
                                    testing_put_tree(map, 0, "b", 12, 50),
                                    testing_put_tree(map, 0, "c", 12, 50)};
    uint64_t random = 1;
    int passes = 0, slices_in_trees = 0;
    for (int i = 0; i < 1000; i++) {
        struct storage_error error = {{0}};
        struct map_scrub_slice slice;
        for (int j = 0; j < 4; j++) {
            change_at_random(map, trees, &random);
        }
        testing_checkpoint(map);
        assert_ok(map_scrub_run(map, 1 + testing_random_below(&random, 1500), &slice, &error), error);
        assert_false(slice.is_damaged);
        assert_in_range(slice.work_bytes, 0, 3000);
        passes += slice.is_pass_over;
        slices_in_trees += map->store->scrub.is_in_tree;
    }
    assert_true(passes > 20 && slices_in_trees > 300);
    map_close(map);
}

/* ---- in a stream ---- */

struct piece {
    enum map_chunk_kind kind;
    const uint8_t *bytes;
    size_t size;
};

/* The chunks of make_map()'s snapshot. */
enum { PIECE_META, PIECE_DATABASES, PIECE_RECORDS, PIECE_NODES, PIECE_END, PIECES };

/* Gives a stream these in place of its records and nodes, with sound checksums of the chunks. */
static void assert_stream(const struct piece original[PIECES], const struct piece *middle, size_t count,
                          const char *refusal)
{
    static uint8_t chunk[MAP_CHUNK_BYTES_MAX];
    struct map_stream *stream = map_stream_create(NULL, NULL);
    struct map_chunk_chain chain = {0};
    struct storage_error error = {{0}};
    enum storage_status status = STORAGE_OK;
    for (size_t i = 0; i < count + 3 && status == STORAGE_OK; i++) {
        const struct piece *piece = i < 2           ? &original[i]
                                    : i < count + 2 ? &middle[i - 2]
                                                    : &original[PIECE_END];
        memcpy(chunk + MAP_CHUNK_HEAD_BYTES, piece->bytes, piece->size);
        map_chunk_seal(&chain, chunk, piece->kind, piece->size);
        status = map_stream_add(stream, chunk, MAP_CHUNK_HEAD_BYTES + piece->size, &error);
    }
    assert_int_equal(status, refusal == NULL ? STORAGE_OK : STORAGE_CORRUPT);
    assert_int_equal(map_stream_is_complete(stream), refusal == NULL);
    if (refusal != NULL && strstr(error.text, refusal) == NULL) {
        fail_msg("%s", error.text);
    }
    map_stream_destroy(stream);
}

static struct piece part_of(struct piece piece, size_t from, size_t to)
{
    return (struct piece){piece.kind, piece.bytes + from, to - from};
}

TEST_IN_DIRECTORY(a_stream_whose_nodes_are_not_those_of_its_roots_is_refused)
{
    (void)make_map(*state);
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_chunks *chunks = testing_take_snapshot(map, MAP_CHUNK_BYTES_MAX);
    struct piece all[PIECES];
    size_t size = 0;
    assert_int_equal(chunks->count, PIECES);
    for (size_t i = 0; i < PIECES; i++) {
        const uint8_t *chunk = testing_chunk(chunks, i, &size);
        all[i] = (struct piece){map_chunk_get_kind(chunk), chunk + MAP_CHUNK_HEAD_BYTES,
                                size - MAP_CHUNK_HEAD_BYTES};
    }
    const struct piece records = all[PIECE_RECORDS], nodes = all[PIECE_NODES];
    const struct piece first = part_of(nodes, 0, STREAMED_BYTES),
                       rest = part_of(nodes, STREAMED_BYTES, nodes.size);
    assert_stream(all, (struct piece[]){records, first, rest}, 3, NULL);
    assert_stream(all, &records, 1, "missing, or too many");
    assert_stream(all, (struct piece[]){records, rest}, 2, "missing, or too many");
    assert_stream(all, (struct piece[]){records, rest, first}, 3, "out of order");
    assert_stream(all, (struct piece[]){records, first, nodes}, 3, "out of order");
    assert_stream(all, (struct piece[]){nodes, records}, 2, "does not belong there");
    assert_stream(all, (struct piece[]){part_of(records, 0, 9), nodes}, 2, "in the middle of a record");
    assert_stream(all, (struct piece[]){records, part_of(nodes, 0, nodes.size - 1)}, 2,
                  "in the middle of a record");
    uint8_t *last = testing_chunk(chunks, PIECE_NODES, &size);
    last += size - STREAMED_BYTES;
    for (size_t i = 0; i < STREAMED_BYTES; i++) {
        last[i] ^= 4;
        assert_stream(all, (struct piece[]){records, nodes}, 2, "of the snapshot");
        last[i] ^= 4;
    }
    testing_chunks_free(chunks);
    map_close(map);
}

TEST_IN_DIRECTORY(subtrees_are_scrubbed_and_die_with_their_owner)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct testing_tree owner = testing_put_tree(map, 0, "key", NODES, NODE_BYTES), subtree;
    struct storage_error error = {{0}};
    uint8_t list[2 * MAP_SUBTREE_BYTES];
    testing_begin(map);
    for (size_t i = 0; i < 2; i++) {
        subtree = (struct testing_tree){.root.tree = MAP_NODE_CALLS.new_tree(map)};
        testing_set_node(map, &subtree, 1, NODE_BYTES);
        map_subtree_write(list + i * MAP_SUBTREE_BYTES,
                          &(struct map_subtree){subtree.root.tree, subtree.root.nodes_sum, 1 + i});
        owner.root.nodes_sum += subtree.root.nodes_sum;
    }
    owner.root.nodes_sum += MAP_NODE_CALLS.put(map, 0, owner.root.tree, MAP_SUBTREES_NODE, list, sizeof list);
    owner.root.has_subtrees = true;
    testing_put_root(map, &owner);
    map_end_entry(map, 1);
    testing_checkpoint(map);
    assert_null(map_check_trees(map));
    assert_int_equal(scrub(map, 1, &error), STORAGE_OK);
    map_close(map);
    harm_node(*state, &subtree, 1, HARM_OTHER);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_int_equal(scrub(map, 1, &error), STORAGE_CORRUPT);
    testing_delete_tree(map, &owner);
    (void)testing_sweep(map);
    assert_int_equal(map_stored_nodes(map), 0);
    map_close(map);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
