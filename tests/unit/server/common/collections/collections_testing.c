/* collections_testing.c: see collections_testing.h. */
#include "collections_testing.h"

#include "storage_hash.h"

#include <stdio.h>
#include <string.h>

enum { TREES_MAX = 64, NUMBERS_MAX = 1000000 };

const struct tree_sizes TESTING_TINY_SIZES = {
    .small_max = 64,
    .leaf_max = 64,
    .list_leaf_max = 64,
    .inner_max = 64,
};

struct node {
    uint8_t *bytes; /* NULL: there is none */
    size_t size;
};

struct nodes {
    uint32_t number; /* of the tree; 0: there is none */
    struct node *nodes;
    size_t count;
};

struct lent {
    struct lent *next;
    uint8_t bytes[];
};

struct map {
    struct nodes trees[TREES_MAX];
    uint32_t last_number;
    struct lent *lent;
};

/* ---- nodes in memory ---- */

static void take_back(struct map *map)
{
    while (map->lent != NULL) {
        struct lent *next = map->lent->next;
        free(map->lent);
        map->lent = next;
    }
}

static struct nodes *find_tree(const struct map *map, struct map_tree tree)
{
    const struct nodes *found = &map->trees[tree.number % TREES_MAX];
    return tree.entry == 7 && tree.number > 0 && found->number == tree.number
               ? (struct nodes *)(uintptr_t)found
               : NULL;
}

static void drop_tree(struct nodes *tree)
{
    for (size_t i = 0; i < tree->count; i++) {
        free(tree->nodes[i].bytes);
    }
    free(tree->nodes);
    *tree = (struct nodes){0};
}

static struct map_tree new_tree(struct map *map)
{
    const struct map_tree tree = {7, ++map->last_number};
    struct nodes *place = &map->trees[tree.number % TREES_MAX];
    drop_tree(place); /* long dead */
    place->number = tree.number;
    return tree;
}

static bool get(struct map *map, unsigned database, struct map_tree id, uint64_t number,
                struct map_node *node)
{
    const struct nodes *tree = find_tree(map, id);
    assert_int_equal(database, 3);
    if (tree == NULL || number >= tree->count || tree->nodes[number].bytes == NULL) {
        return false;
    }
    const struct node *found = &tree->nodes[number];
    struct lent *lent = malloc(sizeof *lent + found->size);
    assert_non_null(lent);
    memcpy(lent->bytes, found->bytes, found->size);
    lent->next = map->lent;
    map->lent = lent;
    *node =
        (struct map_node){lent->bytes, found->size, storage_hash_chain(number, found->bytes, found->size)};
    return true;
}

static uint64_t put(struct map *map, unsigned database, struct map_tree id, uint64_t number,
                    const uint8_t *bytes, size_t size)
{
    struct nodes *tree = find_tree(map, id);
    assert_true(database == 3 && tree != NULL && number > 0 && size > NODE_HEAD_BYTES);
    if (number >= NUMBERS_MAX) { /* a damaged root said so */
        return 0;
    }
    if (number >= tree->count) {
        const size_t count = 2 * number + 1;
        tree->nodes = realloc(tree->nodes, count * sizeof *tree->nodes);
        assert_non_null(tree->nodes);
        memset(tree->nodes + tree->count, 0, (count - tree->count) * sizeof *tree->nodes);
        tree->count = count;
    }
    uint8_t *copy = malloc(size);
    assert_non_null(copy);
    memcpy(copy, bytes, size);
    free(tree->nodes[number].bytes);
    tree->nodes[number] = (struct node){copy, size};
    take_back(map);
    return storage_hash_chain(number, copy, size);
}

static void remove_node(struct map *map, unsigned database, struct map_tree id, uint64_t number)
{
    struct nodes *tree = find_tree(map, id);
    assert_true(database == 3 && tree != NULL);
    if (number >= tree->count) {
        return;
    }
    free(tree->nodes[number].bytes);
    tree->nodes[number] = (struct node){0};
    take_back(map);
}

static uint64_t overwrite(struct map *map, unsigned database, struct map_tree id, uint64_t number, size_t at,
                          const uint8_t *bytes, size_t size)
{
    struct nodes *tree = find_tree(map, id);
    assert_true(database == 3 && tree != NULL && number < tree->count);
    struct node *node = &tree->nodes[number];
    assert_true(node->bytes != NULL && at + size <= node->size);
    const uint64_t before = storage_hash_chain(number, node->bytes, node->size);
    memcpy(node->bytes + at, bytes, size);
    take_back(map);
    return storage_hash_chain(number, node->bytes, node->size) - before;
}

const struct map_node_calls TESTING_NODE_CALLS = {
    .new_tree = new_tree, .get = get, .put = put, .remove = remove_node, .overwrite = overwrite};

struct map *testing_map_create(void)
{
    struct map *map = calloc(1, sizeof *map);
    assert_non_null(map);
    return map;
}

void testing_map_destroy(struct map *map)
{
    take_back(map);
    for (size_t i = 0; i < TREES_MAX; i++) {
        drop_tree(&map->trees[i]);
    }
    free(map);
}

static uint64_t count_nodes(const struct nodes *tree)
{
    uint64_t count = 0;
    for (size_t i = 0; i < tree->count; i++) {
        count += tree->nodes[i].bytes != NULL;
    }
    return count;
}

uint64_t testing_map_nodes(const struct map *map)
{
    uint64_t count = 0;
    for (size_t i = 0; i < TREES_MAX; i++) {
        count += count_nodes(&map->trees[i]);
    }
    return count;
}

uint64_t testing_map_tree_nodes(const struct map *map, struct map_tree tree)
{
    return count_nodes(find_tree(map, tree));
}

void testing_map_keep_only(struct map *map, struct map_tree tree)
{
    for (size_t i = 0; i < TREES_MAX; i++) {
        if (map->trees[i].number != tree.number) {
            drop_tree(&map->trees[i]);
        }
    }
}

uint8_t *testing_map_node(struct map *map, uint64_t n, size_t *size)
{
    for (size_t i = 0; i < TREES_MAX; i++) {
        const struct nodes *tree = &map->trees[i];
        for (size_t j = 0; j < tree->count; j++) {
            if (tree->nodes[j].bytes != NULL && n-- == 0) {
                *size = tree->nodes[j].size;
                return tree->nodes[j].bytes;
            }
        }
    }
    return NULL;
}

/* ---- the check ---- */

struct seen {
    struct collection *it;
    struct tree *tree;
    uint64_t nodes, hash_sum, bytes;
};

static void check_between(struct argument key, struct argument least, struct argument bound)
{
    assert_true(argument_compare(key, least) >= 0);
    assert_true(bound.bytes == NULL || argument_compare(key, bound) < 0);
}

static void check_leaf(struct seen *seen, const struct map_node *node, struct argument least,
                       struct argument bound)
{
    const uint8_t *const end = node->bytes + node->size;
    struct node_item read = {.end = node->bytes + NODE_HEAD_BYTES};
    struct argument last = {0};
    for (uint32_t i = 0; i < node_entries(node->bytes); i++) {
        uint8_t hash[TREE_HASH_BYTES];
        assert_true(node_read_item(read.end, end, &read));
        if (seen->tree->order != TREE_BY_POSITION) {
            check_between(tree_key(seen->tree, read.item.a, hash), least, bound);
        }
        assert_true(seen->tree->order != TREE_BY_BYTES || i == 0 || argument_compare(last, read.item.a) < 0);
        last = read.item.a;
    }
    assert_ptr_equal(read.end, end);
    seen->bytes += node->size - NODE_HEAD_BYTES;
}

/* Items with the same hash stay together, even in a node that is too large. */
static bool has_equal_keys(const struct seen *seen, const struct map_node *leaf)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    struct node_item left = {.end = leaf->bytes + NODE_HEAD_BYTES}, right;
    uint8_t hashes[2][TREE_HASH_BYTES];
    while (seen->tree->order == TREE_BY_HASH && node_read_item(left.end, end, &left)) {
        const struct argument key = tree_key(seen->tree, left.item.a, hashes[0]);
        right.end = left.end;
        while (node_read_item(right.end, end, &right)) {
            if (argument_compare(key, tree_key(seen->tree, right.item.a, hashes[1])) == 0) {
                return true;
            }
        }
    }
    return false;
}

static uint64_t check_node(struct seen *seen, uint64_t number, unsigned level, struct argument least,
                           struct argument bound)
{
    const struct tree_sizes *sizes = &seen->it->nodes.home->sizes;
    const uint32_t max = level > 0                               ? sizes->inner_max
                         : number == 0                           ? sizes->small_max
                         : seen->tree->order == TREE_BY_POSITION ? sizes->list_leaf_max
                                                                 : sizes->leaf_max;
    struct map_node node;
    uint64_t items = 0;
    assert_true(tree_nodes_get(&seen->it->nodes, number, level, &node));
    const uint32_t entries = node_entries(node.bytes);
    seen->nodes += number > 0;
    seen->hash_sum += node.hash;
    assert_true(node.size <= max || entries < (level > 0 ? 4 : 2) ||
                (level == 0 && has_equal_keys(seen, &node)));
    if (level == 0) {
        check_leaf(seen, &node, least, bound);
        return entries;
    }
    const uint8_t *const end = node.bytes + node.size;
    struct node_child child = {.end = end}, next = child;
    assert_int_equal(node_child_place(&node, 0), NODE_HEAD_BYTES);
    assert_true(node_read_child(node.bytes + NODE_HEAD_BYTES, end, &child));
    for (uint32_t i = 0; i < entries; i++, child = next) {
        const bool is_last = i + 1 == entries;
        assert_true(is_last ? child.end == end : node_read_child(child.end, end, &next));
        assert_true(is_last || node.bytes + node_child_place(&node, i + 1) == child.end);
        const uint64_t below = check_node(seen, child.number, level - 1, i == 0 ? least : child.least,
                                          is_last ? bound : next.least);
        assert_int_equal(below, child.items);
        items += below;
    }
    return items;
}

static void check_tree(struct seen *seen, struct tree *tree)
{
    struct map_node top;
    const struct argument none = {0};
    seen->tree = tree;
    seen->bytes = 0;
    assert_int_equal(check_node(seen, tree->top, tree->levels - 1, none, none), tree->count);
    assert_true(tree == &seen->it->members || seen->bytes == tree->bytes);
    if (tree->levels > 1) {
        assert_true(tree_nodes_get(tree->nodes, tree->top, tree->levels - 1, &top));
        assert_true(node_entries(top.bytes) > 1);
    }
}

void testing_check_collection(struct collection *it)
{
    struct seen seen = {.it = it};
    assert_false(collection_is_damaged(it));
    check_tree(&seen, &it->items);
    if (it->members.levels > 0) {
        check_tree(&seen, &it->members);
        assert_int_equal(it->members.count, it->items.count);
    }
    assert_int_equal(it->members.levels > 0, it->type == COLLECTION_SORTED_SET && it->nodes.has_id);
    assert_int_equal(seen.hash_sum, it->nodes.hash_sum);
    if (it->nodes.has_id) {
        assert_int_equal(seen.nodes, testing_map_tree_nodes(it->nodes.home->map, it->nodes.id));
    }
}

uint64_t testing_collection_hash(struct collection *it)
{
    const struct collection_value value = collection_value(it);
    return storage_hash_chain(value.has_nodes, value.bytes, value.size);
}

void testing_reopen(struct collection *it, uint8_t **record)
{
    const struct tree_home *home = it->nodes.home;
    const enum collection_type type = it->type;
    struct collection_value value = collection_value(it);
    uint8_t *copy = malloc(value.size + 1);
    assert_non_null(copy);
    if (value.size > 0) {
        memcpy(copy, value.bytes, value.size);
    }
    value.bytes = copy;
    collection_close(it);
    free(*record);
    *record = copy;
    collection_open(it, home, type, value.size > 0 ? &value : NULL);
}
