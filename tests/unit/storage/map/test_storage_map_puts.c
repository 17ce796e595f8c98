/* test_storage_map_puts.c: who watches keys learns exactly whether they were put since, whatever was removed,
 * cleared and written to the disk meanwhile.
 */
#include "storage_testing.h"
#include "unit_test.h"

enum { KEYS_COUNT = 12, ENTRIES_COUNT = 3000, CHANGES_MAX = 6 };

/* One for each key. */
struct watch {
    uint64_t moment;
    bool has_noticed;
    bool was_put; /* in truth */
};

struct watches {
    const struct map *map;
    struct watch list[KEYS_COUNT];
};

static void look(void *context, uint64_t moment)
{
    struct watches *watches = context;
    for (int i = 0; i < KEYS_COUNT; i++) {
        const uint8_t key = (uint8_t)i;
        struct watch *watch = &watches->list[i];
        watch->has_noticed = watch->has_noticed || map_was_put_since(watches->map, 0, &key, 1, watch->moment);
        watch->moment = moment > watch->moment ? moment : watch->moment;
    }
}

static void change(struct map *map, struct watches *watches, uint64_t index, uint64_t *random)
{
    const uint8_t key = (uint8_t)testing_random_below(random, KEYS_COUNT);
    const struct map_value value = {
        .type = MAP_VALUE_STRING, .version = {.index = index}, .bytes = &key, .size = 1};
    const uint64_t kind = testing_random_below(random, 10);
    if (kind == 0) {
        map_clear(map, (unsigned)testing_random_below(random, 2)); /* the watched database, or another */
    } else if (kind < 6) {
        (void)map_delete(map, 0, &key, 1);
    } else {
        map_put(map, 0, &key, 1, &value);
        watches->list[key].was_put = true;
    }
}

static void maybe_write(struct map *map, struct map_checkpoint **checkpoint, uint64_t *random)
{
    struct storage_error error = {{0}};
    const uint64_t kind = testing_random_below(random, 12);
    if (kind > 2) {
        return;
    }
    if (!map_has_frozen(map)) {
        *checkpoint = map_freeze(map);
    } else if (kind == 0) {
        assert_true(map_thaw(map, *checkpoint));
    } else {
        assert_ok(map_checkpoint_write(*checkpoint, &error), error);
        map_checkpoint_finish(map, *checkpoint);
    }
}

static void play(void **state, map_forgetting *tell)
{
    char *path = temp_directory_join(*state, "map");
    struct map *map = testing_open_map(path, TESTING_MAP_BYTES);
    struct watches watches = {.map = map};
    struct map_checkpoint *checkpoint = NULL;
    uint64_t random = 1;
    for (int i = 0; i < KEYS_COUNT; i++) {
        watches.list[i].moment = map_moment(map);
    }
    map_tell_before_forgetting(map, tell, &watches);
    for (uint64_t index = 1; index <= ENTRIES_COUNT; index++) {
        map_begin_entry(map, index, 1, index);
        for (uint64_t i = testing_random_below(&random, CHANGES_MAX); i > 0; i--) {
            change(map, &watches, index, &random);
        }
        map_end_entry(map, 1);
        maybe_write(map, &checkpoint, &random);
        for (int i = 0; i < KEYS_COUNT; i++) {
            const uint8_t key = (uint8_t)i;
            struct watch *watch = &watches.list[i];
            const bool has_noticed = watch->has_noticed || map_was_put_since(map, 0, &key, 1, watch->moment);
            assert_int_equal(has_noticed, watch->was_put);
            if (testing_random_below(&random, 4) == 0) {
                *watch = (struct watch){.moment = map_moment(map)};
            }
        }
    }
    if (map_has_frozen(map)) {
        assert_true(map_thaw(map, checkpoint));
    }
    map_close(map);
    free(path);
}

TEST_IN_DIRECTORY(a_put_is_noticed_and_nothing_else)
{
    play(state, look);
}

TEST_IN_DIRECTORY(the_same_holds_for_a_client_of_another_node)
{
    play(state, NULL);
}

TEST_IN_DIRECTORY(a_put_is_not_denied_after_many_others_or_a_restart)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    const uint64_t moment = map_moment(map);
    testing_put_text(map, "k", "", 0);
    testing_clear(map);
    for (int i = 0; i < 10000; i++) {
        assert_true(map_was_put_since(map, 0, (const uint8_t *)"k", 1, moment));
        testing_put_text(map, "other", "", 0);
    }
    testing_checkpoint(map);
    map_close(map);
    map = testing_open_map(*state, TESTING_MAP_BYTES);
    assert_true(map_was_put_since(map, 0, (const uint8_t *)"k", 1, moment));
    map_close(map);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
