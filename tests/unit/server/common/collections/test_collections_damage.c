/* test_collections_damage.c: nodes and records with wrong bytes, or none. Whatever is done with such a
 * collection ends, and reads nothing beyond a node.
 */
#include "collections_testing.h"
#include "pieces.h"
#include "unit_test.h"

#include <string.h>

enum { ITEMS = 300, DAMAGES = 3000 };

static const enum collection_type TYPES[] = {COLLECTION_HASH, COLLECTION_LIST, COLLECTION_SET,
                                             COLLECTION_SORTED_SET};

static struct item make_item(enum collection_type type, unsigned i, uint8_t bytes[16])
{
    memset(bytes, 0, 16);
    bytes[0] = (uint8_t)i;
    bytes[1] = (uint8_t)(i >> 8);
    score_write(bytes + 8, i % 50);
    const size_t b_size = type == COLLECTION_HASH || type == COLLECTION_SORTED_SET ? SCORE_BYTES : 0;
    return (struct item){{bytes, 2 + i % 6}, {bytes + 8, b_size}};
}

static void fill(struct collection *it, unsigned count)
{
    uint8_t bytes[16];
    for (unsigned i = 0; i < count; i++) {
        const struct item item = make_item(it->type, i, bytes);
        if (it->type == COLLECTION_LIST) {
            collection_insert(it, i / 2, &item, 1);
        } else {
            (void)collection_put(it, &item);
        }
    }
}

static void ignore(void *context, const struct item *item)
{
    *(size_t *)context += item->a.size;
}

static void use_members(struct collection *it, uint64_t *random)
{
    uint8_t bytes[8][16];
    struct item items[8], found;
    size_t size = 0;
    uint64_t cursor = 0;
    for (unsigned i = 0; i < 8; i++) {
        items[i] = make_item(it->type, (unsigned)(testing_next(random) % (2 * ITEMS)), bytes[i]);
        (void)collection_find(it, items[i].a, &found);
        (void)collection_put(it, &items[i]);
        (void)collection_remove(it, items[(i + 3) % 8 < i ? (i + 3) % 8 : 0].a);
    }
    do {
        cursor = collection_scan(it, cursor, 10, ignore, &size);
    } while (cursor != 0);
    (void)collection_put_many(it, items, 8);
    if (it->type == COLLECTION_SORTED_SET) {
        (void)collection_rank(it, &items[0]);
    }
}

static void use_positions(struct collection *it, uint64_t *random)
{
    struct collection_walk walk;
    struct item item;
    uint8_t bytes[16];
    for (unsigned backwards = 0; backwards < 2; backwards++) {
        const uint64_t count = collection_count(it);
        collection_walk_begin(&walk, it, backwards == 1 ? count - 1 : 0, backwards == 1);
        for (unsigned i = 0; i < 2 * ITEMS && collection_walk_next(&walk, &item); i++) {
        }
    }
    const uint64_t count = collection_count(it);
    const uint64_t position = count == 0 ? 0 : testing_next(random) % count;
    if (it->type == COLLECTION_LIST && count > 0) {
        item = make_item(it->type, 7, bytes);
        collection_replace(it, position, &item);
        collection_insert(it, position, &item, 1);
    }
    if (position < collection_count(it)) {
        collection_remove_range(it, position, 1);
    }
}

/* Damages a node, or the record if there is no such node. */
static void damage(struct map *map, uint8_t *record, size_t record_size, uint64_t *random)
{
    size_t size = record_size;
    uint8_t *bytes = testing_map_node(map, testing_next(random) % (testing_map_nodes(map) + 1), &size);
    bytes = bytes == NULL ? record : bytes;
    const size_t at = testing_next(random) % (testing_next(random) % 2 == 0 ? size : 8);
    bytes[at < size ? at : 0] = (uint8_t)testing_next(random);
}

static void damage_one(enum collection_type type, unsigned count, uint64_t *random)
{
    struct map *map = testing_map_create();
    const struct tree_home home = {.calls = &TESTING_NODE_CALLS,
                                   .map = map,
                                   .database = 3,
                                   .hash_seed = 99,
                                   .sizes = TESTING_TINY_SIZES};
    struct collection it;
    uint8_t *record = NULL;
    collection_open(&it, &home, type, NULL);
    fill(&it, count);
    testing_reopen(&it, &record);
    struct collection_value value = collection_value(&it);
    uint8_t *copy = malloc(value.size);
    assert_non_null(copy);
    memcpy(copy, value.bytes, value.size);
    value.bytes = copy;
    collection_close(&it);
    damage(map, copy, value.size, random);
    collection_open(&it, &home, type, &value);
    /* A root may tell of more items than there are. Ranges are then refused by whoever reads the count. */
    if (type != COLLECTION_LIST) {
        use_members(&it, random);
    }
    use_positions(&it, random);
    collection_close(&it);
    free(copy);
    free(record);
    testing_map_destroy(map);
}

TEST(damage_ends_in_an_error)
{
    uint64_t random = 1;
    for (unsigned i = 0; i < DAMAGES; i++) {
        damage_one(TYPES[i % 4], i % 3 == 0 ? 5 : ITEMS / (1 + i % 7), &random);
    }
}

TEST(a_missing_node_is_damage)
{
    uint8_t bytes[16];
    struct item found;
    struct map *map = testing_map_create();
    const struct tree_home home = {.calls = &TESTING_NODE_CALLS,
                                   .map = map,
                                   .database = 3,
                                   .hash_seed = 99,
                                   .sizes = TESTING_TINY_SIZES};
    struct collection it;
    collection_open(&it, &home, COLLECTION_SET, NULL);
    fill(&it, ITEMS);
    TESTING_NODE_CALLS.remove(map, 3, it.nodes.id, it.items.top);
    assert_false(collection_is_damaged(&it));
    assert_false(collection_find(&it, make_item(it.type, 1, bytes).a, &found));
    assert_true(collection_is_damaged(&it));
    collection_close(&it);
    testing_map_destroy(map);
}

TEST(a_record_that_is_cut_off_is_damage)
{
    const struct tree_home home = {
        .calls = &TESTING_NODE_CALLS, .map = NULL, .database = 3, .hash_seed = 99, .sizes = COLLECTION_SIZES};
    const uint8_t bytes[COLLECTION_ROOT_BYTES] = {0};
    for (size_t size = 0; size <= sizeof bytes; size++) {
        for (unsigned has_nodes = 0; has_nodes < 2; has_nodes++) {
            struct collection it;
            const struct collection_value value = {has_nodes == 1, bytes, size};
            collection_open(&it, &home, COLLECTION_HASH, &value);
            assert_true(collection_is_damaged(&it));
            collection_close(&it);
        }
    }
}

static void note_loss(struct map *map)
{
    (void)map;
    function_called();
}

TEST(a_list_tells_a_lost_piece_from_zeros)
{
    struct map_node_calls calls = TESTING_NODE_CALLS;
    calls.report_loss = note_loss;
    const struct tree_home home = {
        .calls = &calls, .map = testing_map_create(), .database = 3, .piece_bytes = 16};
    struct pieces pieces = pieces_create(&home);
    uint8_t root[PIECES_ROOT_BYTES];
    pieces_write_root(&pieces, root);
    memset(root + 40, 0xff, 8); /* an upload's id */
    assert_false(pieces_read_root(&home, root).has_list);
    pieces.has_list = true;
    pieces.size = 100000;
    for (uint64_t at = 5; at < pieces.size; at += 10000) {
        pieces_set_bits(&pieces, &(uint64_t){8 * at + 2}, 1);
    }
    pieces_write_root(&pieces, root);
    pieces = pieces_read_root(&home, root);
    for (uint64_t at = 5; at < pieces.size; at += 10000) {
        assert_int_equal(pieces_get_byte(&pieces, at), 4);
        calls.remove(home.map, 3, pieces.tree, 2 + at / 16 + at / 16 / 2048);
        assert_int_equal(pieces_get_byte(&pieces, at + 16), 0);
        expect_function_call(note_loss);
        (void)pieces_get_byte(&pieces, at);
    }
    testing_map_keep_only(home.map, (struct map_tree){0}); /* the list is lost too */
    expect_function_call(note_loss);
    (void)pieces_get_byte(&pieces, 5);
    testing_map_destroy(home.map);
}
