/* test_commands_hyperloglog.c: replies were taken from redis-server 7.0.15. */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define NO_HYPERLOGLOG "-WRONGTYPE Key is not a valid HyperLogLog string value.\r\n"
#define DAMAGED        "-INVALIDOBJ Corrupted HLL object detected\r\n"

COMMANDS_TEST(pfadd_says_whether_the_estimate_may_have_changed)
{
    expect(*state, "PFADD h", ":1\r\n");
    expect(*state, "PFADD h", ":0\r\n");
    expect(*state, "PFCOUNT h", ":0\r\n");
    expect(*state, "PFADD h a b c", ":1\r\n");
    expect(*state, "PFADD h a b c", ":0\r\n");
    expect(*state, "PFADD h \"\"", ":1\r\n");
    expect(*state, "PFCOUNT h", ":4\r\n");
    expect(*state, "PFCOUNT none", ":0\r\n");
    expect(*state, "TYPE h", "+string\r\n");
}

COMMANDS_TEST(pfadd_keeps_the_expiry)
{
    struct commands_testing *testing = *state;
    expect(testing, "PFADD h a", ":1\r\n");
    expect(testing, "PEXPIRE h 5000", ":1\r\n");
    expect(testing, "PFADD h b", ":1\r\n");
    expect(testing, "PFMERGE h", "+OK\r\n");
    expect(testing, "PTTL h", ":5000\r\n");
    testing->log_time_ms += 5000;
    expect(testing, "PFADD h c", ":1\r\n");
    expect(testing, "PFCOUNT h", ":1\r\n");
    expect(testing, "PTTL h", ":-1\r\n");
}

COMMANDS_TEST(a_count_changes_no_value)
{
    struct commands_testing *testing = *state;
    expect(testing, "PFADD h a b c", ":1\r\n");
    const uint64_t digest = map_get_meta(testing->map)->digest;
    expect(testing, "PFCOUNT h", ":3\r\n");
    expect(testing, "PFCOUNT h h", ":3\r\n");
    assert_true(map_get_meta(testing->map)->digest == digest);
}

COMMANDS_TEST(the_estimate_of_a_redis_holds_until_the_next_change)
{
    expect(*state, "SET h \"HYLL\\x01\\x00\\x00\\x00\\x07\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x7f\\xff\"",
           "+OK\r\n");
    expect(*state, "PFCOUNT h", ":7\r\n");
    expect(*state, "PFCOUNT h none", ":0\r\n"); /* of several it is made anew */
    expect(*state, "PFADD h a", ":1\r\n");
    expect(*state, "PFCOUNT h", ":1\r\n");
}

COMMANDS_TEST(unions_are_counted_and_stored)
{
    expect(*state, "PFADD a 1 2 3", ":1\r\n");
    expect(*state, "PFADD b 3 4", ":1\r\n");
    expect(*state, "PFCOUNT a b none", ":4\r\n");
    expect(*state, "PFMERGE to a b none", "+OK\r\n");
    expect(*state, "PFCOUNT to", ":4\r\n");
    expect(*state, "PFMERGE a b", "+OK\r\n"); /* the target counts */
    expect(*state, "PFCOUNT a", ":4\r\n");
    expect(*state, "PFMERGE empty", "+OK\r\n");
    expect(*state, "PFCOUNT empty", ":0\r\n");
    expect(*state, "EXISTS empty", ":1\r\n");
}

COMMANDS_TEST(a_union_is_dense_if_one_part_is)
{
    expect(*state, "PFADD a 1 2 3", ":1\r\n");
    expect(*state, "PFADD b 3 4", ":1\r\n");
    expect(*state, "PFMERGE to a b", "+OK\r\n");
    expect(*state, "PFDEBUG ENCODING to", "+sparse\r\n");
    expect(*state, "PFDEBUG TODENSE b", ":1\r\n");
    expect(*state, "PFDEBUG TODENSE b", ":0\r\n");
    expect(*state, "PFMERGE to a b", "+OK\r\n");
    expect(*state, "PFDEBUG encoding to", "+dense\r\n");
    expect(*state, "STRLEN to", ":12304\r\n");
    expect(*state, "PFCOUNT to", ":4\r\n");
}

COMMANDS_TEST(other_values_are_refused)
{
    expect(*state, "SET k bar", "+OK\r\n");
    expect(*state, "PFADD h a", ":1\r\n");
    static const char *const LINES[] = {"PFADD k a",       "PFADD k",           "PFCOUNT k",
                                        "PFCOUNT h k",     "PFMERGE h k",       "PFMERGE k h",
                                        "PFMERGE new h k", "PFDEBUG ENCODING k"};
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++)
        expect(*state, LINES[i], NO_HYPERLOGLOG);
    expect(*state, "GET k", "$3\r\nbar\r\n");
    expect(*state, "EXISTS new", ":0\r\n");
}

COMMANDS_TEST(damaged_values_are_refused)
{
    expect(*state, "PFADD h a b c", ":1\r\n");
    expect(*state, "APPEND h hello", ":32\r\n");
    expect(*state, "PFCOUNT h", DAMAGED);
    expect(*state, "PFCOUNT h none", DAMAGED);
    expect(*state, "PFMERGE to h", DAMAGED);
    expect(*state, "PFMERGE h", DAMAGED);
    expect(*state, "PFADD h x", DAMAGED);
    expect(*state, "STRLEN h", ":32\r\n");
}

COMMANDS_TEST(a_million_names_of_large_values_are_refused)
{
    enum { NAMES = 6000 };
    struct commands_testing *testing = *state;
    struct argument *arguments = calloc(NAMES, sizeof *arguments);
    assert_non_null(arguments);
    expect(testing, "PFADD h", ":1\r\n");
    expect(testing, "PFDEBUG TODENSE h", ":1\r\n");
    for (size_t i = 0; i < NAMES; i++)
        arguments[i] = (struct argument){(const uint8_t *)"h", 1};
    arguments[0] = (struct argument){(const uint8_t *)"PFCOUNT", 7};
    assert_string_equal(commands_run_arguments(testing, arguments, 5455), ":0\r\n");
    assert_string_equal(commands_run_arguments(testing, arguments, 5456),
                        "-ERR values are too long: at most 67108864 bytes together are possible\r\n");
    arguments[0] = (struct argument){(const uint8_t *)"PFMERGE", 7};
    assert_string_equal(commands_run_arguments(testing, arguments, 5456),
                        "-ERR values are too long: at most 67108864 bytes together are possible\r\n");
    free(arguments);
}

COMMANDS_TEST(registers_are_shown)
{
    struct commands_testing *testing = *state;
    expect(testing, "PFADD h a", ":1\r\n");
    const char *reply = commands_run(testing, "PFDEBUG GETREG h");
    assert_memory_equal(reply, "*16384\r\n", 8);
    assert_int_equal(byte_buffer_size(&testing->out), 8 + 16384 * 4);
    expect(testing, "PFDEBUG GETREG none", "-ERR The specified key does not exist\r\n");
    expect(testing, "PFDEBUG foo h", "-ERR Unknown PFDEBUG subcommand 'foo'\r\n");
}

COMMANDS_TEST(the_self_test_passes)
{
    expect(*state, "PFSELFTEST", "+OK\r\n");
}
