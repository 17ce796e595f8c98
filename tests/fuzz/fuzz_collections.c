/* fuzz_collections.c: any bytes as the record of a small collection, and as the nodes of a large one
 * (libFuzzer). They come from a disk.
 *
 * Whatever is done with it ends, and nobody reads beyond an end.
 */
#include "collection.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NODES = 16, WALK_MAX = 1000 };

/* Nodes 1 to 15; what is put at another place is lost. */
struct map {
    uint8_t *nodes[NODES];
    size_t sizes[NODES];
};

static struct map_tree new_tree(struct map *map)
{
    (void)map;
    return (struct map_tree){1, 1};
}

static bool get(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                struct map_node *node)
{
    (void)database;
    (void)tree;
    if (number >= NODES || map->nodes[number] == NULL) {
        return false;
    }
    *node = (struct map_node){map->nodes[number], map->sizes[number], number};
    return true;
}

static void remove_node(struct map *map, unsigned database, struct map_tree tree, uint64_t number)
{
    (void)database;
    (void)tree;
    if (number < NODES) {
        free(map->nodes[number]);
        map->nodes[number] = NULL;
    }
}

static uint64_t put(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                    const uint8_t *bytes, size_t size)
{
    if (number < NODES) {
        uint8_t *copy = malloc(size);
        if (copy == NULL) {
            abort();
        }
        memcpy(copy, bytes, size);
        remove_node(map, database, tree, number);
        map->nodes[number] = copy;
        map->sizes[number] = size;
    }
    return number;
}

static uint64_t overwrite(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                          size_t at, const uint8_t *bytes, size_t size)
{
    (void)database;
    (void)tree;
    memcpy(map->nodes[number] + at, bytes, size);
    return 0;
}

static const struct map_node_calls CALLS = {
    .new_tree = new_tree, .get = get, .put = put, .remove = remove_node, .overwrite = overwrite};

static void ignore(void *context, const struct item *item)
{
    *(size_t *)context += item->a.size;
}

static void use(struct collection *it)
{
    const uint8_t bytes[SCORE_BYTES] = {0x80, 1};
    const struct item item = {{bytes, 3}, {bytes, SCORE_BYTES}};
    struct collection_walk walk;
    struct item found;
    size_t visited = 0;
    uint64_t cursor = 0;
    collection_walk_begin(&walk, it, collection_count(it) - 1, true);
    for (unsigned i = 0; i < WALK_MAX && collection_walk_next(&walk, &found); i++) {
    }
    if (it->type == COLLECTION_LIST) {
        collection_insert(it, collection_count(it) / 2, &item, 1);
    } else {
        do {
            cursor = collection_scan(it, cursor, 10, ignore, &visited);
        } while (cursor != 0);
        (void)collection_put(it, &item);
        (void)collection_put_many(it, &item, 1);
        (void)collection_remove(it, item.a);
    }
    if (collection_count(it) > 1) {
        collection_remove_range(it, collection_count(it) / 2, 1);
    }
}

/* data: type, has it nodes; then the record, and the nodes: size (1), bytes */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct map map = {{NULL}, {0}};
    struct collection it;
    if (size < 2 + COLLECTION_ROOT_BYTES) {
        return 0;
    }
    const bool has_nodes = data[1] % 4 != 0;
    const struct tree_home home = {.calls = &CALLS, .map = &map, .sizes = {64, 64, 64, 64}};
    const struct collection_value value = {has_nodes, data + 2, has_nodes ? COLLECTION_ROOT_BYTES : size - 2};
    const uint8_t *at = data + 2 + COLLECTION_ROOT_BYTES, *const end = data + size;
    for (uint64_t i = 1; has_nodes && i < NODES && at < end; i++) {
        const size_t left = (size_t)(end - at) - 1, node_size = *at < left ? *at : left;
        if (node_size > 0) {
            (void)put(&map, 0, (struct map_tree){1, 1}, i, at + 1, node_size);
        }
        at += 1 + node_size;
    }
    collection_open(&it, &home, (enum collection_type)(COLLECTION_HASH + data[0] % 4), &value);
    use(&it);
    collection_close(&it);
    for (uint64_t i = 0; i < NODES; i++) {
        free(map.nodes[i]);
    }
    return 0;
}
