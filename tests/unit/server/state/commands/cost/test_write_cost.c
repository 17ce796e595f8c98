/* test_write_cost.c: what a write is guessed to cost, from its row, its arguments and its keys. */
#include "command_codec.h"
#include "commands_testing.h"
#include "map_sizes.h"
#include "transaction_walk.h"
#include "unit_test.h"
#include "write_cost.h"

#include <stdio.h>

enum { WORDS_MAX = 8, MEMBERS = 5000, MEGABYTE = 1 << 20 };

static const struct write_budget BUDGET = {.bytes_max = MEGABYTE, .may_dry_run = true};

static struct write_cost guess(struct commands_testing *testing, const char *line,
                               const struct write_budget *budget)
{
    struct argument words[WORDS_MAX];
    uint32_t count = 0;
    for (const char *at = line; *at != '\0'; at += strspn(at, " ")) {
        words[count] = (struct argument){(const uint8_t *)at, strcspn(at, " ")};
        at += words[count++].size;
    }
    const struct command_call call = {command_find(words[0].bytes, words[0].size), words, count, 0};
    return write_cost_guess(testing->map, &call, budget);
}

/* `large` has about 500 kB of members, `small` one member. */
static void fill(struct commands_testing *testing)
{
    for (int i = 0; i < MEMBERS; i++) {
        char line[160];
        (void)snprintf(line, sizeof line, "ZADD large %d %0100d", i, i);
        expect(testing, line, ":1\r\n");
    }
    expect(testing, "ZADD small 1 m", ":1\r\n");
}

COMMANDS_TEST(a_plain_write_costs_next_to_nothing)
{
    const struct write_cost cost = guess(*state, "SET k v", &BUDGET);
    assert_int_equal(cost.work + cost.reply + cost.copied + cost.largest + cost.copies_count, 0);
    assert_in_range(cost.memory, 1, 1000);
    assert_false(cost.moves_much);
}

COMMANDS_TEST(a_union_works_on_all_sources_and_an_intersection_on_the_smallest)
{
    fill(*state);
    assert_in_range(guess(*state, "ZUNIONSTORE to 2 large small", NULL).work, MEMBERS * 100, MEGABYTE);
    assert_in_range(guess(*state, "ZINTERSTORE to 2 large small", NULL).work, 1, 1000);
    assert_in_range(guess(*state, "ZINTERSTORE to 2 large large", NULL).work, 2 * MEMBERS * 100,
                    2 * MEGABYTE);
}

COMMANDS_TEST(a_dry_run_tells_a_small_removal_from_a_large_one)
{
    fill(*state);
    assert_true(guess(*state, "ZREMRANGEBYRANK large 0 9", &BUDGET).memory < MEGABYTE);
    assert_true(guess(*state, "ZREMRANGEBYRANK large 0 2000", &BUDGET).memory > MEGABYTE);
    assert_true(
        guess(*state, "ZREMRANGEBYRANK large 0 9", &(struct write_budget){.bytes_max = MEGABYTE}).memory >
        MEGABYTE);
    expect((struct commands_testing *)*state, "ZCARD large", ":5000\r\n");
}

COMMANDS_TEST(a_copy_counts_in_every_part)
{
    fill(*state);
    const struct write_cost cost = guess(*state, "COPY large to", &BUDGET);
    assert_true(cost.work >= MEMBERS * 100 && cost.copied >= MEMBERS * 100 && cost.largest >= MEMBERS * 100);
    assert_true(cost.memory > MEGABYTE && cost.moves_much);
    assert_int_equal(cost.copies_count, 1);
}

COMMANDS_TEST(each_key_is_looked_up_once)
{
    struct commands_testing *testing = *state;
    uint32_t left = 0;
    map_renew_guesses(testing->map);
    (void)guess(testing, "ZUNIONSTORE to 2 a b", &BUDGET);
    while (map_take_guess(testing->map)) {
        left++;
    }
    assert_int_equal(MAP_GUESSES_MAX - left, 3);
}

/* No guess is left, so the keys count as if only the disk had them. */
COMMANDS_TEST(a_cold_key_is_taken_for_a_large_one)
{
    struct commands_testing *testing = *state;
    const struct write_cost warm = guess(testing, "SUNIONSTORE to a", NULL);
    while (map_take_guess(testing->map)) {
    }
    const struct write_cost cold = guess(testing, "SUNIONSTORE to a", NULL);
    assert_true(warm.work < 1000 && warm.copied == 0);
    assert_true(cold.work > 10000 && cold.copied > 100000);
}

COMMANDS_TEST(paths_inside_filters_count)
{
    enum { DIGITS = 6000 };
    static const char *const SLOW[] = {"JSON.DEL d $[?(@..*..*..*.x)]", "JSON.DEL d $[?@<$[*]]",
                                       "JSON.DEL d $[?@.*<@.*]", "JSON.SET d $[?@.a||@[?1==@..*..*..x]] 1"};
    static const char *const USUAL[] = {"JSON.DEL d $.a[1]", "JSON.DEL d $..a",
                                        "JSON.NUMINCRBY d $.a[?@.b==1&&@.c].n 1"};
    struct commands_testing *testing = *state;
    assert_true(guess(testing, SLOW[0], &(struct write_budget){.bytes_max = MEGABYTE, .pending_bytes = 200})
                    .may_fail_late);
    assert_false(guess(testing, SLOW[0], &BUDGET).may_fail_late);
    char line[DIGITS + 32];
    (void)snprintf(line, sizeof line, "JSON.SET d $ 0.%0*d", DIGITS, 0);
    expect(testing, line, "+OK\r\n");
    for (size_t i = 0; i < sizeof SLOW / sizeof *SLOW; i++) {
        const struct write_cost cost = guess(testing, SLOW[i], &BUDGET);
        assert_true(cost.may_fail_late && cost.work > MEGABYTE);
    }
    for (size_t i = 0; i < sizeof USUAL / sizeof *USUAL; i++) {
        assert_false(guess(testing, USUAL[i], &BUDGET).may_fail_late);
    }
}

static bool tries_appends(struct commands_testing *testing, uint32_t count)
{
    const struct argument words[] = {argument_of_text("d"), argument_of_text("$.list"),
                                     argument_of_text("1234567890123456789012345678901234567890")};
    const size_t size = command_codec_size(words, 3);
    struct byte_buffer encoded = {0};
    for (uint32_t i = 0; i < count; i++) {
        command_codec_write(byte_buffer_reserve(&encoded, size),
                            command_find((const uint8_t *)"json.arrappend", 14)->opcode, words, 3);
        byte_buffer_commit(&encoded, size);
    }
    const struct command *command = command_by_opcode(COMMAND_OPCODE_TRANSACTION);
    struct argument *arguments =
        transaction_arguments(command, (struct argument){0}, byte_buffer_front(&encoded), count);
    const struct write_cost cost = write_cost_guess(
        testing->map, &(struct command_call){command, arguments, count + TRANSACTION_FIRST_COMMAND, 0},
        &(struct write_budget){.bytes_max = 1000 * MEGABYTE});
    free(arguments);
    byte_buffer_deinit(&encoded);
    return cost.may_fail_late;
}

COMMANDS_TEST(a_transaction_is_tried_if_it_may_scan_much_of_what_it_adds)
{
    commands_testing_use_rules(*state, COMMAND_RULES_VERSION_OF_NEWER_JSON - 1);
    assert_false(tries_appends(*state, 5000));
    commands_testing_use_rules(*state, COMMAND_RULES_VERSION_OF_NEWER_JSON);
    assert_true(tries_appends(*state, 5000));
    assert_false(tries_appends(*state, 500));
}
