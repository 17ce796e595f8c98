/* storage_trees.h: trees for the tests of storage/. The map does not know what nodes hold, so these hold a
 * pattern. Of a root, only what the map reads is filled in. */
#ifndef STORAGE_TREES_H
#define STORAGE_TREES_H

#include "map_node_record.h"
#include "storage_bytes.h"
#include "storage_testing.h"

static inline void testing_write_root(uint8_t bytes[MAP_ROOT_BYTES], const struct map_root *root)
{
    memset(bytes, 0, MAP_ROOT_BYTES);
    storage_put_u64(bytes, root->tree.entry);
    storage_put_u32(bytes + 8, root->tree.number);
    bytes[12] = root->has_subtrees ? MAP_ROOT_HAS_SUBTREES : 0;
    storage_put_u64(bytes + 16, root->items_bytes);
    storage_put_u64(bytes + 32, root->nodes_sum);
}

/* A key with its tree, as the test knows it. */
struct testing_tree {
    unsigned database;
    const char *key;
    uint64_t expiry_ms;
    struct map_root root;
};

static inline void testing_fill_node(uint8_t *bytes, uint64_t number, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(number * 7 + size + i);
    }
}

/* These two belong in an entry or a draft. A size of 0 removes the node. */
static inline void testing_set_node(struct map *map, struct testing_tree *tree, uint64_t number, size_t size)
{
    struct map_root *root = &tree->root;
    struct map_node old;
    if (MAP_NODE_CALLS.get(map, tree->database, root->tree, number, &old)) {
        root->nodes_sum -= old.hash;
        root->items_bytes -= old.size;
    }
    if (size == 0) {
        MAP_NODE_CALLS.remove(map, tree->database, root->tree, number);
        return;
    }
    uint8_t *bytes = malloc(size);
    assert_non_null(bytes);
    testing_fill_node(bytes, number, size);
    root->nodes_sum += MAP_NODE_CALLS.put(map, tree->database, root->tree, number, bytes, size);
    root->items_bytes += size;
    free(bytes);
}

static inline void testing_put_root(struct map *map, const struct testing_tree *tree)
{
    uint8_t bytes[MAP_ROOT_BYTES];
    const struct map_value value = {.type = MAP_VALUE_SET,
                                    .has_nodes = true,
                                    .version = {.index = map_get_meta(map)->applied_index + 1},
                                    .expiry_ms = tree->expiry_ms,
                                    .bytes = bytes,
                                    .size = sizeof bytes};
    testing_write_root(bytes, &tree->root);
    map_put(map, tree->database, (const uint8_t *)tree->key, strlen(tree->key), &value);
}

/* Applies one entry that gives a key a new tree, with the nodes 1 to `count`. */
static inline struct testing_tree testing_put_tree(struct map *map, unsigned database, const char *key,
                                                   uint64_t count, size_t size)
{
    testing_begin(map);
    struct testing_tree tree = {.database = database, .key = key, .root.tree = MAP_NODE_CALLS.new_tree(map)};
    for (uint64_t number = 1; number <= count; number++) {
        testing_set_node(map, &tree, number, size);
    }
    testing_put_root(map, &tree);
    map_end_entry(map, 1);
    return tree;
}

/* Applies one entry that changes a node. */
static inline void testing_change_tree(struct map *map, struct testing_tree *tree, uint64_t number,
                                       size_t size)
{
    testing_begin(map);
    testing_set_node(map, tree, number, size);
    testing_put_root(map, tree);
    map_end_entry(map, 1);
}

static inline void testing_delete_tree(struct map *map, const struct testing_tree *tree)
{
    testing_begin(map);
    assert_true(map_delete(map, tree->database, (const uint8_t *)tree->key, strlen(tree->key)));
    map_end_entry(map, 1);
}

/* A size of 0: there is no such node. */
static inline void testing_assert_node(struct map *map, unsigned database, struct map_tree tree,
                                       uint64_t number, size_t size)
{
    struct map_node node;
    assert_int_equal(MAP_NODE_CALLS.get(map, database, tree, number, &node), size > 0);
    if (size > 0) {
        uint8_t *bytes = malloc(size);
        assert_non_null(bytes);
        testing_fill_node(bytes, number, size);
        assert_int_equal(node.size, size);
        assert_int_equal(memcmp(node.bytes, bytes, size), 0);
        free(bytes);
    }
}

static inline void testing_assert_tree(struct map *map, const struct testing_tree *tree, uint64_t count,
                                       size_t size)
{
    for (uint64_t number = 1; number <= count + 1; number++) {
        testing_assert_node(map, tree->database, tree->root.tree, number, number <= count ? size : 0);
    }
}

/* Within an entry: one step of a history that depends only on the entry's index. Trees of a few keys in two
 * databases begin, get and lose nodes, some larger than a page, and die in each way. */
static inline void testing_step_trees(struct map *map, uint64_t index)
{
    static const char *const keys[] = {"tree:a", "tree:b", "tree:c"};
    uint64_t random = index;
    const uint64_t way = testing_random_below(&random, 16);
    struct testing_tree tree = {.database = (unsigned)testing_random_below(&random, 2),
                                .key = keys[testing_random_below(&random, 3)],
                                .expiry_ms = index % 9 == 0 ? index + 5 : 0};
    const uint8_t *key = (const uint8_t *)tree.key;
    struct map_value value;
    const bool is_there = map_get(map, tree.database, key, strlen(tree.key), &value);
    if (is_there && way == 0) {
        assert_true(map_delete(map, tree.database, key, strlen(tree.key)));
        return;
    }
    if (is_there && way == 1) {
        assert_true(map_rename(map, tree.database, key, strlen(tree.key), (const uint8_t *)"renamed", 7,
                               (struct map_version){.index = index}));
        return;
    }
    if (is_there && way > 3) {
        tree.root = (struct map_root){{storage_get_u64(value.bytes), storage_get_u32(value.bytes + 8)},
                                      storage_get_u64(value.bytes + 16),
                                      storage_get_u64(value.bytes + 32),
                                      false};
    } else {
        tree.root.tree = MAP_NODE_CALLS.new_tree(map);
    }
    testing_set_node(map, &tree, 1, 40 + index % 50);
    for (int i = 0; i < 3; i++) {
        static const size_t sizes[] = {0, 0, 30, 100, 100, 500, 500, 5000};
        const uint64_t number = 2 + testing_random_below(&random, 6);
        testing_set_node(map, &tree, number, sizes[testing_random_below(&random, 8)]);
    }
    testing_put_root(map, &tree);
}

/* Writes checkpoints until no dead node is left on the disk, and returns how many. */
static inline int testing_sweep(struct map *map)
{
    int count = 0;
    for (; count == 0 || map_has_dead_nodes(map); count++) {
        assert_true(count < 100);
        testing_checkpoint(map);
        testing_assert_counts(map);
    }
    return count;
}

#endif
