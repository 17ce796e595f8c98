/* test_collections_forms.c: what collections look like: the order of small ones, how full nodes are, when a
 * tree is made anew, and the bytes of a fixed history.
 */
#include "collections_testing.h"

#include "storage_bytes.h"
#include "unit_test.h"

#include <math.h>
#include <string.h>

enum { MANY = 250000 };

struct place {
    struct map *map;
    struct tree_home home;
    struct collection it;
};

static void begin(struct place *place, enum collection_type type)
{
    place->map = testing_map_create();
    place->home = (struct tree_home){.calls = &TESTING_NODE_CALLS,
                                     .map = place->map,
                                     .database = 3,
                                     .hash_seed = 99,
                                     .sizes = COLLECTION_SIZES};
    collection_open(&place->it, &place->home, type, NULL);
}

static void end(struct place *place)
{
    collection_close(&place->it);
    testing_map_destroy(place->map);
}

/* `bytes` has room for `count` numbers of eight bytes, which are member and score. */
static struct item *make_items(size_t count, uint8_t (*bytes)[SCORE_BYTES], bool has_scores)
{
    struct item *items = calloc(count, sizeof *items);
    assert_non_null(items);
    for (size_t i = 0; i < count; i++) {
        storage_put_u64_big(bytes[i], i * 7 % count);
        items[i].a = (struct argument){bytes[i], SCORE_BYTES};
        items[i].b = (struct argument){bytes[i], has_scores ? SCORE_BYTES : 0};
    }
    return items;
}

TEST(a_small_set_keeps_the_order_in_which_members_came)
{
    const char *names[] = {"pear", "apple", "fig", "apple", "date"},
               *wanted[] = {"pear", "fig", "date", "kiwi"};
    struct place place;
    struct item items[5], item = {.a = {(const uint8_t *)"kiwi", 4}};
    struct collection_walk walk;
    begin(&place, COLLECTION_SET);
    for (size_t i = 0; i < 5; i++) {
        items[i] = (struct item){.a = {(const uint8_t *)names[i], strlen(names[i])}};
    }
    assert_int_equal(collection_put_many(&place.it, items, 5), 4);
    assert_true(collection_put(&place.it, &item));
    assert_true(collection_remove(&place.it, items[1].a));
    collection_walk_begin(&walk, &place.it, 0, false);
    for (size_t i = 0; i < 4; i++) {
        assert_true(collection_walk_next(&walk, &item));
        assert_memory_equal(item.a.bytes, wanted[i], item.a.size);
    }
    assert_false(collection_walk_next(&walk, &item));
    end(&place);
}

TEST(many_items_at_once_fill_their_nodes)
{
    static uint8_t bytes[MANY][SCORE_BYTES];
    const enum collection_type types[] = {COLLECTION_SET, COLLECTION_SORTED_SET, COLLECTION_LIST};
    for (size_t i = 0; i < 3; i++) {
        struct place place;
        struct item *items = make_items(MANY, bytes, types[i] == COLLECTION_SORTED_SET);
        begin(&place, types[i]);
        if (types[i] == COLLECTION_LIST) {
            collection_insert(&place.it, 0, items, MANY);
        } else {
            assert_int_equal(collection_put_many(&place.it, items, MANY), MANY);
        }
        assert_int_equal(collection_count(&place.it), MANY);
        testing_check_collection(&place.it);
        const uint64_t leaf_bytes = types[i] == COLLECTION_LIST ? 1900 : 512;
        const uint64_t orders = types[i] == COLLECTION_SORTED_SET ? 2 : 1;
        assert_true(testing_map_nodes(place.map) < orders * place.it.items.bytes / leaf_bytes * 12 / 10);
        free(items);
        end(&place);
    }
}

TEST(a_queue_fills_its_nodes)
{
    static uint8_t bytes[100];
    const struct item item = {.a = {bytes, sizeof bytes}};
    for (unsigned is_left = 0; is_left < 2; is_left++) {
        struct place place;
        begin(&place, COLLECTION_LIST);
        for (unsigned i = 0; i < 10000; i++) {
            collection_insert(&place.it, is_left == 1 ? 0 : i, &item, 1);
        }
        testing_check_collection(&place.it);
        assert_true(testing_map_nodes(place.map) < 10000 / 18 * 11 / 10);
        end(&place);
    }
}

/* Of a thousand members, whose scores are in `bytes`. */
static struct item *begin_sorted_set(struct place *place, uint8_t bytes[1000][SCORE_BYTES])
{
    struct item *items = make_items(1000, bytes, true);
    begin(place, COLLECTION_SORTED_SET);
    (void)collection_put_many(&place->it, items, 1000);
    return items;
}

TEST(an_item_that_is_there_changes_nothing)
{
    uint8_t bytes[1000][SCORE_BYTES];
    struct place place;
    struct item *items = begin_sorted_set(&place, bytes);
    const uint64_t hash = testing_collection_hash(&place.it);
    for (size_t i = 0; i < 1000; i++) {
        assert_false(collection_put(&place.it, &items[i]));
    }
    assert_int_equal(testing_collection_hash(&place.it), hash);
    free(items);
    end(&place);
}

/* Also in a leaf that is so small that it would join its neighbour: SADD does not store the root then. */
TEST(many_items_that_are_there_change_nothing)
{
    enum { COUNT = 1000, STAYING = 10 };
    uint8_t bytes[COUNT][SCORE_BYTES];
    struct place place;
    struct item *items = make_items(COUNT, bytes, false);
    begin(&place, COLLECTION_SET);
    assert_int_equal(collection_put_many(&place.it, items, COUNT), COUNT);
    while (collection_count(&place.it) > STAYING) {
        struct collection_walk walk;
        struct item first;
        uint8_t member[SCORE_BYTES];
        collection_remove_range(&place.it, STAYING, 1);
        collection_walk_begin(&walk, &place.it, 0, false);
        assert_true(collection_walk_next(&walk, &first));
        first = (struct item){.a = {memcpy(member, first.a.bytes, sizeof member), sizeof member}};
        const uint64_t hash = testing_collection_hash(&place.it);
        assert_int_equal(collection_put_many(&place.it, &first, 1), 0);
        assert_int_equal(testing_collection_hash(&place.it), hash);
    }
    free(items);
    end(&place);
}

TEST(a_tree_is_made_anew_if_less_stays_than_goes)
{
    uint8_t bytes[1000][SCORE_BYTES];
    struct place place;
    struct item *items = begin_sorted_set(&place, bytes);
    const struct map_tree id = place.it.nodes.id;
    collection_remove_range(&place.it, 0, 400);
    assert_int_equal(place.it.nodes.id.number, id.number);
    collection_remove_range(&place.it, 0, 301);
    assert_true(place.it.nodes.has_id && place.it.nodes.id.number != id.number);
    collection_remove_range(&place.it, 9, 290);
    assert_false(place.it.nodes.has_id);
    assert_int_equal(collection_count(&place.it), 9);
    free(items);
    end(&place);
}

TEST(scores_sort_as_bytes)
{
    const double scores[] = {-INFINITY, -1e300, -2, -1, -1e-300, 0, 1e-300, 1, 2, 1e300, INFINITY};
    uint8_t last[SCORE_BYTES], bytes[SCORE_BYTES];
    for (size_t i = 0; i < sizeof scores / sizeof *scores; i++) {
        score_write(bytes, scores[i]);
        assert_true(score_read(bytes) == scores[i]);
        assert_true(i == 0 || memcmp(last, bytes, SCORE_BYTES) < 0);
        memcpy(last, bytes, SCORE_BYTES);
    }
    score_write(last, 0.0);
    score_write(bytes, -0.0);
    assert_memory_equal(last, bytes, SCORE_BYTES);
}

/* All members of a cluster must make the same nodes. Other hashes need a new rules version. */
TEST(a_history_always_makes_the_same_bytes)
{
    const enum collection_type types[] = {COLLECTION_HASH, COLLECTION_LIST, COLLECTION_SET,
                                          COLLECTION_SORTED_SET};
    const uint64_t wanted[] = {UINT64_C(0xf2f7b97b51e1a68a), UINT64_C(0x4ed3bd6d9c196a64),
                               UINT64_C(0xde5c1ee722da4cdf), UINT64_C(0x50fabd2fac8c5d03)};
    uint8_t bytes[3000][SCORE_BYTES];
    struct item *items = make_items(3000, bytes, true);
    for (size_t i = 0; i < 4; i++) {
        struct place place;
        begin(&place, types[i]);
        for (size_t j = 0; j < 3000; j++) {
            struct item item = {.a = items[j].a};
            if (types[i] == COLLECTION_HASH || types[i] == COLLECTION_SORTED_SET) {
                item.b = items[j / 3].b;
            }
            if (types[i] == COLLECTION_LIST) {
                collection_insert(&place.it, j * j % (j + 1), &item, 1);
            } else {
                (void)collection_put(&place.it, &item);
            }
            if (j % 3 == 2) {
                collection_remove_range(&place.it, j * 5 % (collection_count(&place.it) - 1), 1);
            }
        }
        testing_check_collection(&place.it);
        assert_int_equal(testing_collection_hash(&place.it), wanted[i]);
        end(&place);
    }
    free(items);
}

static uint64_t bytes_put;

static uint64_t put_counted(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                            const uint8_t *bytes, size_t size)
{
    bytes_put += size;
    return TESTING_NODE_CALLS.put(map, database, tree, number, bytes, size);
}

/* Otherwise one command of small fields would copy a whole hash of large values into memory. */
TEST(a_large_item_is_not_written_again_for_a_new_neighbour)
{
    enum { LARGE = 50, SMALL = 200, VALUE_BYTES = 100000 };
    static uint8_t value[VALUE_BYTES], names[LARGE + SMALL][SCORE_BYTES];
    struct item *items = make_items(LARGE + SMALL, names, false), found;
    for (size_t i = 0; i < LARGE + SMALL; i++) {
        storage_put_u64_big(names[i], i);
        items[i].b = (struct argument){value, i < LARGE ? VALUE_BYTES : 1};
    }
    struct map_node_calls calls = TESTING_NODE_CALLS;
    struct place place;
    begin(&place, COLLECTION_HASH);
    assert_int_equal(collection_put_many(&place.it, items, LARGE), LARGE);
    calls.put = put_counted;
    place.home.calls = &calls;
    for (size_t i = LARGE; i < LARGE + 10; i++) {
        assert_true(collection_put(&place.it, &items[i]));
    }
    assert_int_equal(collection_put_many(&place.it, items + LARGE + 10, SMALL - 10), SMALL - 10);
    assert_in_range(bytes_put, 1, 2 * VALUE_BYTES);
    for (size_t i = 0; i < LARGE + SMALL; i++) {
        assert_true(collection_find(&place.it, items[i].a, &found) && found.b.size == items[i].b.size);
    }
    end(&place);
    free(items);
}

/* 10,000 members make three levels. */
TEST(a_new_score_writes_leaves_only)
{
    enum { COUNT = 10000, CHANGES = 1000 };
    static uint8_t bytes[COUNT][SCORE_BYTES];
    struct item *items = make_items(COUNT, bytes, true);
    struct map_node_calls calls = TESTING_NODE_CALLS;
    struct place place;
    begin(&place, COLLECTION_SORTED_SET);
    for (size_t i = 0; i < COUNT; i++) {
        assert_true(collection_put(&place.it, &items[i]));
    }
    assert_int_equal(place.it.items.levels, 3);
    calls.put = put_counted;
    place.home.calls = &calls;
    bytes_put = 0;
    for (size_t i = 0; i < CHANGES; i++) {
        assert_false(collection_put(&place.it, &(struct item){items[i].a, items[COUNT - 1 - i].b}));
    }
    assert_in_range(bytes_put, CHANGES, 2 * CHANGES * COLLECTION_SIZES.leaf_max);
    testing_check_collection(&place.it);
    end(&place);
    free(items);
}
