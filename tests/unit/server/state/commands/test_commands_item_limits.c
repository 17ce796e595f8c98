/* test_commands_item_limits.c: lookups take time, also those that find nothing. */
#include "map_internal.h"
#include "map_pace.h"
#include "types_testing.h"
#include "unit_test.h"

#include <stdio.h>

static void expect_refusal(const char *reply, const char *words)
{
    assert_int_equal(reply[0], '-');
    assert_non_null(strstr(reply, words));
}

COMMANDS_TEST(test_a_read_names_a_limited_number_of_elements)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    static const char *const NAMES[] = {"HMGET", "SMISMEMBER", "ZMSCORE", "GEOPOS"};
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0]; i++) {
        assert_int_equal(types_run_many(*state, NAMES[i], "k", "x", 0, 250000)[0], '*');
        expect_refusal(types_run_many(*state, NAMES[i], "k", "x", 0, 250001), "more than 1000000 elements");
    }
}

/* A set of one member of 8 MiB: every lookup comes to its leaf. */
static void add_large_member(struct commands_testing *testing, const char *key)
{
    uint8_t *member = calloc(MAP_VALUE_BYTES_MAX, 1);
    const struct argument arguments[] = {
        {(const uint8_t *)"SADD", 4}, {(const uint8_t *)key, strlen(key)}, {member, MAP_VALUE_BYTES_MAX}};
    assert_string_equal(commands_run_arguments(testing, arguments, 3), ":1\r\n");
    free(member);
}

COMMANDS_TEST(test_lookups_beside_large_elements_are_limited)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    add_large_member(*state, "large");
    assert_int_equal(types_run_many(*state, "SMISMEMBER", "large", "#", 0, 100)[0], '*');
    expect_refusal(types_run_many(*state, "SMISMEMBER", "large", "#", 0, 200), "1 GiB");
    assert_string_equal(types_run_many(*state, "SADD", "many", "#", 0, 200), ":200\r\n");
    expect_refusal(commands_run(*state, "SDIFFSTORE to many large"), "1 GiB");
    expect_refusal(commands_run(*state, "ZDIFF 2 many large"), "1 GiB");
    expect(*state, "EXISTS to", ":0\r\n");
}

static void write_checkpoint(struct map *map)
{
    struct storage_error error = {{0}};
    struct map_checkpoint *checkpoint = map_freeze(map);
    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
    map_checkpoint_finish(map, checkpoint);
}

/* A write cannot be refused half way. Its work says how many bytes were checked. */
COMMANDS_TEST(test_a_write_checks_a_large_node_on_the_disk_once)
{
    struct commands_testing *testing = *state;
    add_large_member(testing, "large");
    write_checkpoint(testing->map);
    for (int i = 0; i < 2; i++) { /* the next command checks it again */
        const uint64_t before = map_work_bytes(testing->map);
        assert_string_equal(types_run_many(testing, "SREM", "large", "#", 0, 100), ":0\r\n");
        assert_in_range(map_work_bytes(testing->map) - before, MAP_VALUE_BYTES_MAX, 2 * MAP_VALUE_BYTES_MAX);
    }
}

COMMANDS_TEST(test_many_lookups_share_the_nodes_that_they_read_from_the_disk)
{
    enum { COUNT = 100000 }; /* in more leaves than the map remembers */
    struct commands_testing *testing = *state;
    char wanted[32];
    assert_string_equal(types_run_many(testing, "HSET", "h", "field:# #", 0, COUNT), ":100000\r\n");
    write_checkpoint(testing->map);
    const uint64_t before = testing->map->store->lookups_total;
    const char *reply = strchr(types_run_many(testing, "HMGET", "h", "field:#", 0, COUNT + 1), '\n');
    assert_in_range(testing->map->store->lookups_total - before, 1, COUNT / 10);
    for (int i = 0; i < COUNT; i++) {
        const size_t size = (size_t)snprintf(wanted, sizeof wanted, "\n%d\r\n", i);
        reply = strchr(reply + 1, '\n');
        assert_memory_equal(reply, wanted, size);
        reply += size - 1;
    }
    assert_string_equal(reply, "\n$-1\r\n");
}

static bool count_pause(void *count)
{
    ++*(uint32_t *)count;
    return false;
}

COMMANDS_TEST(test_a_range_of_large_elements_is_removed_with_pauses_and_within_a_limit)
{
    enum { COUNT = 80 }; /* more than 64 MiB stay, so nothing is made anew */
    struct commands_testing *testing = *state;
    uint8_t *element = calloc(MAP_VALUE_BYTES_MAX, 1);
    const struct argument key = {(const uint8_t *)"l", 1};
    const struct argument push[] = {{(const uint8_t *)"RPUSH", 5}, key, {element, MAP_VALUE_BYTES_MAX}};
    for (int i = 0; i < COUNT; i++) {
        assert_int_equal(commands_run_arguments(testing, push, 3)[0], ':');
    }
    free(element);
    expect_refusal(commands_run(testing, "LTRIM l 65 -1"), "512 MiB");
    expect_refusal(commands_run(testing, "LTRIM l 33 46"), "512 MiB");
    expect(testing, "LLEN l", ":80\r\n");
    const struct argument trim[] = {{0}, key, {(const uint8_t *)"30", 2}, {(const uint8_t *)"-1", 2}};
    uint32_t pauses = 0;
    struct map_task task = {.is_turn_over = count_pause, .context = &pauses};
    (void)map_set_task(testing->map, &task);
    map_begin_entry(testing->map, ++testing->index, map_get_meta(testing->map)->applied_term, 0);
    command_run(&(struct command_context){.command = command_find((const uint8_t *)"ltrim", 5),
                                          .arguments = trim,
                                          .arguments_count = 4,
                                          .reply = &(struct reply){.protocol = 2},
                                          .map = testing->map});
    (void)map_set_task(testing->map, NULL);
    map_end_entry(testing->map, 1);
    assert_true(pauses > 50); /* it measures them, and removes them */
    expect(testing, "LLEN l", ":50\r\n");
}

/* A node pauses when the map's work says so. A small collection is not read from the map again. */
COMMANDS_TEST(test_a_write_that_finds_nothing_counts_its_work_and_pauses)
{
    enum { FIELDS = 1000 };
    struct commands_testing *testing = *state;
    struct argument arguments[4 + FIELDS] = {
        {0}, {(const uint8_t *)"h", 1}, {(const uint8_t *)"FIELDS", 6}, {(const uint8_t *)"1000", 4}};
    for (size_t i = 0; i < FIELDS; i++) {
        arguments[4 + i] = arguments[1];
    }
    assert_string_equal(types_run_many(testing, "HSET", "h", "# #", 0, 200), ":200\r\n");
    uint32_t pauses = 0;
    struct map_task task = {.is_turn_over = count_pause, .context = &pauses};
    (void)map_set_task(testing->map, &task);
    const uint64_t work_before = map_work_bytes(testing->map);
    command_run(&(struct command_context){.command = command_find((const uint8_t *)"hpersist", 8),
                                          .arguments = arguments,
                                          .arguments_count = 4 + FIELDS,
                                          .reply = &(struct reply){.protocol = 2},
                                          .map = testing->map});
    (void)map_set_task(testing->map, NULL);
    assert_true(pauses >= FIELDS);
    assert_true(map_work_bytes(testing->map) - work_before > FIELDS * 1000);
}
