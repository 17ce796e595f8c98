/* test_streams.c: random changes of a stream in tiny nodes, beside a plain model. A sanitizer finds names
 * that are used after a change. */
#include "collections_testing.h"
#include "stream_groups.h"
#include "stream_tokens.h"
#include "unit_test.h"

enum { IDS = 70, GROUPS = 2, OWNERS = 4, NOW_MS = 1000, STEPS = 3000 };

struct testing {
    struct tree_home home;
    struct collection items;
    struct stream stream;
    uint64_t random;
};

static int setup(void **state)
{
    struct testing *testing = *state = calloc(1, sizeof *testing);
    assert_non_null(testing);
    testing->home = (struct tree_home){.calls = &TESTING_NODE_CALLS,
                                       .map = testing_map_create(),
                                       .database = 3,
                                       .sizes = TESTING_TINY_SIZES};
    collection_open(&testing->items, &testing->home, COLLECTION_STREAM, NULL);
    stream_open(&testing->stream, &testing->items);
    stream_save_head(&testing->stream);
    return 0;
}

static int teardown(void **state)
{
    struct testing *testing = *state;
    assert_false(collection_is_damaged(&testing->items));
    testing_check_collection(&testing->items);
    stream_close(&testing->stream);
    collection_close(&testing->items);
    testing_map_destroy(testing->home.map);
    free(testing);
    return 0;
}

/* They ascend, and have numbers of every size. */
static struct stream_id id_of(uint64_t i)
{
    return (struct stream_id){UINT64_MAX >> (63 - i / 2 * 63 / (IDS / 2 - 1)), i % 2 * UINT64_MAX};
}

#define CASE(name) TEST_WITH(name, setup, teardown)

CASE(entries_are_counted_between_any_ids)
{
    struct stream *stream = &((struct testing *)*state)->stream;
    for (uint64_t i = 0; i < IDS; i++) {
        stream_append(stream, &(struct stream_entry){id_of(i), argument_of_text("\1\1fv")});
    }
    for (uint64_t i = 0; i < IDS; i++) {
        assert_true(stream_id_is(stream_id_at(stream, i), id_of(i)));
        assert_int_equal(stream_entries_behind(stream, id_of(i)).count, IDS - 1 - i);
        for (uint64_t j = 0; j < IDS; j++) {
            assert_int_equal(stream_entries_between(stream, id_of(i), id_of(j)).count, j < i ? 0 : j - i + 1);
        }
    }
}

/* In the model, those without deliveries are not there. */
static void check_pendings(struct stream *stream, const struct stream_group *group,
                           const struct stream_pending *model, uint64_t owner)
{
    const struct stream_range owned = stream_pendings(stream, group, owner);
    uint64_t count = 0, idle_count = 0;
    struct stream_pending found;
    for (const struct stream_pending *one = model; one < model + IDS; one++) {
        idle_count += one->deliveries_count > 0 && one->delivered_ms <= NOW_MS / 2;
        if (one->deliveries_count > 0 && (owner == STREAM_ANY_OWNER || one->owner == owner)) {
            assert_true(stream_pending_at(stream, owner, owned.first + count++, &found));
            assert_memory_equal(&found, one, sizeof found);
        }
    }
    assert_int_equal(owned.count, count);
    assert_int_equal(stream_idle_pendings(stream, group, NOW_MS / 2, NOW_MS).count, idle_count);
}

CASE(pending_entries_are_found_by_id_owner_and_time)
{
    struct testing *testing = *state;
    struct stream_pending model[GROUPS][IDS] = {0};
    for (uint64_t step = 1; step <= STEPS; step++) {
        const uint64_t i = testing_next(&testing->random) % IDS,
                       owner = testing_next(&testing->random) % OWNERS;
        const struct stream_group group = {.number = 255 + step % GROUPS};
        struct stream_pending *pending = &model[step % GROUPS][i];
        if (step % 3 == 0) {
            assert_int_equal(stream_remove_pending(&testing->stream, &group, id_of(i)),
                             pending->deliveries_count > 0);
            pending->deliveries_count = 0;
        } else {
            *pending = (struct stream_pending){id_of(i), owner,
                                               owner > STREAM_RETURNED ? 1 + step * 7 % NOW_MS : 0, step};
            stream_put_pending(&testing->stream, &group, pending);
        }
        check_pendings(&testing->stream, &group, model[step % GROUPS],
                       step % 5 == 0 ? STREAM_ANY_OWNER : owner);
    }
}

CASE(tokens_of_producers_that_have_left_do_not_pile_up)
{
    struct stream *stream = &((struct testing *)*state)->stream;
    stream->head.token_seconds = 1;
    stream->head.tokens_max = 2;
    for (uint64_t i = 1; i <= 300; i++) {
        const uint64_t producer = i / 3, now_ms = i * 100;
        struct stream_token token = {
            {(const uint8_t *)&producer, sizeof producer}, {(const uint8_t *)&i, sizeof i}, {i, 0}, now_ms};
        stream_add_token(stream, &token, now_ms);
        assert_true(stream_find_token(stream, &token, now_ms + 999) && token.id.ms == i);
        assert_in_range(stream_producers(stream).count, 1, 4);
        assert_in_range(stream_token_items(stream).count, 4, 4 + 3 * 8);
    }
}
