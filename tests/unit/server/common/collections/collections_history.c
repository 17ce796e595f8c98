/* collections_history.c: see collections_history.h. */
#include "collections_history.h"

#include "collections_testing.h"

#include "storage_bytes.h"

#include <stdio.h>
#include <string.h>

enum { MEMBERS = 700, ROUNDS = 2500, MANY_MAX = 300, LONG_PREFIX = 400, MEMBER_BYTES_MAX = 3000 };

struct model {
    bool is_there[MEMBERS];
    uint32_t values[MEMBERS];
    uint64_t count;
};

struct test {
    struct map *map;
    struct tree_home home;
    struct collection it;
    uint8_t *record;
    struct model model;
    uint64_t random;
};

/* ---- members and values ---- */

static uint8_t members[MEMBERS][MEMBER_BYTES_MAX];
static size_t member_sizes[MEMBERS];

/* Each begins with its number, or has it behind a long text that several have; one is empty. */
static void make_members(void)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        const size_t before = i % 20 == 3 ? LONG_PREFIX : 0;
        const size_t behind = i % 100 == 50 ? MEMBER_BYTES_MAX - 10 : i % 12;
        memset(members[i], 'x', MEMBER_BYTES_MAX);
        storage_put_u16(members[i] + before, (uint16_t)i);
        member_sizes[i] = i == 0 ? 0 : before + 2 + behind;
    }
}

static struct argument member_of(unsigned i)
{
    return (struct argument){members[i], member_sizes[i]};
}

static unsigned number_of(struct argument member)
{
    if (member.size == 0) {
        return 0;
    }
    const size_t before =
        member.size > LONG_PREFIX && member.bytes[0] == 'x' && member.bytes[1] == 'x' ? LONG_PREFIX : 0;
    const unsigned i = storage_get_u16(member.bytes + before);
    assert_true(i < MEMBERS && argument_compare(member, member_of(i)) == 0);
    return i;
}

static struct item make_item(const struct test *test, unsigned i, uint32_t value, uint8_t bytes[SCORE_BYTES])
{
    struct item item = {.a = member_of(i)};
    if (test->it.type == COLLECTION_SORTED_SET) {
        score_write(bytes, (double)value - 20);
        item.b = (struct argument){bytes, SCORE_BYTES};
    } else if (test->it.type == COLLECTION_HASH) {
        storage_put_u32(bytes, value);
        item.b = (struct argument){bytes, value % 5};
    }
    return item;
}

static void check_item(const struct test *test, const struct item *item, unsigned i)
{
    uint8_t bytes[SCORE_BYTES];
    const struct item wanted = make_item(test, i, test->model.values[i], bytes);
    assert_true(test->model.is_there[i]);
    assert_int_equal(argument_compare(item->a, wanted.a), 0);
    assert_int_equal(argument_compare(item->b, wanted.b), 0);
}

/* ---- the model ---- */

static bool model_put(struct model *model, unsigned i, uint32_t value)
{
    const bool is_new = !model->is_there[i];
    model->is_there[i] = true;
    model->values[i] = value;
    model->count += is_new;
    return is_new;
}

static bool model_remove(struct model *model, unsigned i)
{
    const bool was_there = model->is_there[i];
    model->is_there[i] = false;
    model->count -= was_there;
    return was_there;
}

static uint64_t model_rank(const struct model *model, unsigned of, uint32_t value)
{
    uint64_t rank = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        rank += model->is_there[i] &&
                (model->values[i] < value ||
                 (model->values[i] == value && argument_compare(member_of(i), member_of(of)) < 0));
    }
    return rank;
}

/* ---- changes ---- */

static uint32_t random_value(struct test *test)
{
    return (uint32_t)(testing_next(&test->random) % 40);
}

static void put_one(struct test *test)
{
    uint8_t bytes[SCORE_BYTES];
    const unsigned i = (unsigned)(testing_next(&test->random) % MEMBERS);
    const uint32_t value = random_value(test);
    const struct item item = make_item(test, i, value, bytes);
    assert_int_equal(collection_put(&test->it, &item), model_put(&test->model, i, value));
}

static void put_many(struct test *test)
{
    uint8_t bytes[MANY_MAX][SCORE_BYTES];
    struct item items[MANY_MAX];
    const size_t count = testing_next(&test->random) % MANY_MAX;
    uint64_t added = 0;
    for (size_t i = 0; i < count; i++) {
        const unsigned member = (unsigned)(testing_next(&test->random) % MEMBERS);
        const uint32_t value = random_value(test);
        items[i] = make_item(test, member, value, bytes[i]);
        added += model_put(&test->model, member, value);
    }
    assert_int_equal(collection_put_many(&test->it, items, count), added);
}

static void remove_one(struct test *test)
{
    const unsigned i = (unsigned)(testing_next(&test->random) % MEMBERS);
    assert_int_equal(collection_remove(&test->it, member_of(i)), model_remove(&test->model, i));
}

static void remove_range(struct test *test)
{
    struct collection_walk walk;
    struct item item;
    const uint64_t count = test->model.count, first = testing_next(&test->random) % (count + 1);
    const uint64_t most = testing_next(&test->random) % 4 == 0 ? count - first : (count - first) / 10;
    const uint64_t removed = testing_next(&test->random) % (most + 1);
    collection_walk_begin(&walk, &test->it, first, false);
    for (uint64_t i = 0; i < removed; i++) {
        assert_true(collection_walk_next(&walk, &item));
        assert_true(model_remove(&test->model, number_of(item.a)));
    }
    collection_remove_range(&test->it, first, removed);
}

/* ---- reads ---- */

static void check_finds(struct test *test)
{
    struct item item;
    for (unsigned i = 0; i < MEMBERS; i++) {
        const bool is_there = collection_find(&test->it, member_of(i), &item);
        assert_int_equal(is_there, test->model.is_there[i]);
        if (is_there) {
            check_item(test, &item, i);
        }
    }
}

/* Forwards and backwards, all are there once, and a sorted set has each in its place. */
static void check_walks(struct test *test, bool backwards)
{
    bool seen[MEMBERS] = {false};
    struct collection_walk walk;
    struct item item;
    uint64_t position = backwards ? test->model.count - 1 : 0, visited = 0;
    collection_walk_begin(&walk, &test->it, position, backwards);
    while (collection_walk_next(&walk, &item)) {
        const unsigned i = number_of(item.a);
        assert_false(seen[i]);
        seen[i] = true;
        check_item(test, &item, i);
        if (test->it.type == COLLECTION_SORTED_SET && visited % 16 == 0) {
            assert_int_equal(model_rank(&test->model, i, test->model.values[i]), position);
        }
        visited++;
        position += backwards ? UINT64_MAX : 1;
    }
    assert_int_equal(visited, test->model.count);
}

static void check_ranks(struct test *test)
{
    uint8_t bytes[SCORE_BYTES];
    for (unsigned i = 0; i < 10; i++) {
        const unsigned member = (unsigned)(testing_next(&test->random) % MEMBERS);
        const uint32_t value = random_value(test);
        const struct item item = make_item(test, member, value, bytes);
        assert_int_equal(collection_rank(&test->it, &item), model_rank(&test->model, member, value));
    }
}

static void check_all(struct test *test)
{
    testing_check_collection(&test->it);
    assert_int_equal(collection_count(&test->it), test->model.count);
    check_finds(test);
    check_walks(test, false);
    check_walks(test, true);
    if (test->it.type == COLLECTION_SORTED_SET) {
        check_ranks(test);
    }
}

/* ---- scans while items come and go ---- */

struct scan {
    bool seen[MEMBERS];
    uint64_t visited;
};

static void note_visit(void *context, const struct item *item)
{
    struct scan *scan = context;
    scan->seen[number_of(item->a)] = true;
    scan->visited++;
}

static void check_scan(struct test *test)
{
    struct scan scan = {{false}, 0};
    bool stays[MEMBERS];
    uint64_t cursor = 0;
    memcpy(stays, test->model.is_there, sizeof stays);
    do {
        const uint64_t before = scan.visited;
        cursor = collection_scan(&test->it, cursor, 10, note_visit, &scan);
        assert_true(cursor == 0 || scan.visited >= before + 10);
        put_one(test);
        remove_one(test);
        for (unsigned i = 0; i < MEMBERS; i++) {
            stays[i] = stays[i] && test->model.is_there[i];
        }
    } while (cursor != 0);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(scan.seen[i] || !stays[i]);
    }
}

/* ---- histories ---- */

static void change(struct test *test, bool grows)
{
    const uint64_t choice = testing_next(&test->random) % 100;
    if (choice < 2) {
        put_many(test);
    } else if (choice < 4) {
        remove_range(test);
    } else if ((choice < 70) == grows) {
        put_one(test);
    } else {
        remove_one(test);
    }
}

static void run_one(enum collection_type type, const struct tree_sizes *sizes, uint64_t seed)
{
    struct test *test = calloc(1, sizeof *test);
    assert_non_null(test);
    test->map = testing_map_create();
    test->home = (struct tree_home){
        .calls = &TESTING_NODE_CALLS, .map = test->map, .database = 3, .hash_seed = 99, .sizes = *sizes};
    test->random = seed;
    collection_open(&test->it, &test->home, type, NULL);
    for (unsigned i = 0; i < ROUNDS; i++) {
        change(test, i % 1000 < 600);
        if (i % 10 == 0) {
            testing_reopen(&test->it, &test->record);
            testing_check_collection(&test->it);
        }
        if (i % 100 == 0) {
            check_all(test);
            check_scan(test);
        }
    }
    collection_remove_range(&test->it, 0, collection_count(&test->it));
    assert_int_equal(collection_value(&test->it).size, 0);
    collection_close(&test->it);
    testing_map_destroy(test->map);
    free(test->record);
    free(test);
}

void testing_run_history(enum collection_type type, const struct tree_sizes *sizes, uint64_t seed)
{
    make_members();
    run_one(type, sizes, seed);
}
