/* test_commands_expiry.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(expire_counts_from_log_time)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    expect(testing, "EXPIRE k 10", ":0\r\n");
    expect(testing, "SET k v", "+OK\r\n");
    expect(testing, "EXPIRE k 10", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000010000\r\n");
    expect(testing, "PEXPIRE k 1500", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000001500\r\n");
    expect(testing, "EXPIREAT k 1700000002", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000002000\r\n");
    expect(testing, "PEXPIREAT k 1700000003003", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000003003\r\n");
    expect(testing, "GET k", "$1\r\nv\r\n");
}

COMMANDS_TEST(seconds_are_rounded_to_the_nearest)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    expect(testing, "TTL k", ":-2\r\n");
    expect(testing, "PTTL k", ":-2\r\n");
    expect(testing, "EXPIRETIME k", ":-2\r\n");
    expect(testing, "SET k v", "+OK\r\n");
    expect(testing, "TTL k", ":-1\r\n");
    expect(testing, "PTTL k", ":-1\r\n");
    expect(testing, "PEXPIRETIME k", ":-1\r\n");
    expect(testing, "PEXPIRE k 1499", ":1\r\n");
    expect(testing, "TTL k", ":1\r\n");
    expect(testing, "PTTL k", ":1499\r\n");
    expect(testing, "EXPIRETIME k", ":1700000001\r\n");
    expect(testing, "PEXPIRE k 1500", ":1\r\n");
    expect(testing, "TTL k", ":2\r\n");
    expect(testing, "EXPIRETIME k", ":1700000002\r\n");
    testing->clock_ms = testing->log_time_ms + 1499; /* what is left is told by the reader's clock */
    expect(testing, "PTTL k", ":1\r\n");
    expect(testing, "TTL k", ":0\r\n");
    assert_false(testing->met_due_key);
}

COMMANDS_TEST(an_expiry_that_has_passed_removes_the_key_at_once)
{
    static const char *const LINES[] = {"EXPIRE k 0",
                                        "EXPIRE k -1",
                                        "PEXPIRE k 0",
                                        "EXPIREAT k 1",
                                        "PEXPIREAT k -5",
                                        "PEXPIREAT k 0",
                                        "EXPIRE k -9223372036854775"};
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        expect(*state, "SET k v", "+OK\r\n");
        expect(*state, LINES[i], ":1\r\n");
        expect(*state, "DBSIZE", ":0\r\n");
        expect(*state, LINES[i], ":0\r\n");
    }
}

COMMANDS_TEST(conditions_compare_the_times)
{
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "EXPIRE k 100 XX", ":0\r\n");
    expect(*state, "EXPIRE k 100 GT", ":0\r\n"); /* without an expiry it lives longest */
    expect(*state, "EXPIRE k 100 LT", ":1\r\n");
    expect(*state, "EXPIRE k 200 NX", ":0\r\n");
    expect(*state, "EXPIRE k 100 GT", ":0\r\n");
    expect(*state, "EXPIRE k 101 gt", ":1\r\n");
    expect(*state, "EXPIRE k 101 LT", ":0\r\n");
    expect(*state, "EXPIRE k 50 LT XX", ":1\r\n");
    expect(*state, "TTL k", ":50\r\n");
    expect(*state, "EXPIRE k 60 XX GT", ":1\r\n");
    expect(*state, "PERSIST k", ":1\r\n");
    expect(*state, "EXPIRE k 10 NX", ":1\r\n");
    expect(*state, "EXPIRE k -1 GT", ":0\r\n");
    expect(*state, "EXPIRE k -1 LT", ":1\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(wrong_words_and_times_are_refused)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k v", "+OK\r\n");
    for (int pass = 0; pass < 2; pass++) {
        testing->skip_validation = pass == 1;
        expect(testing, "EXPIRE k x", "-ERR value is not an integer or out of range\r\n");
        expect(testing, "EXPIRE k 1 foo", "-ERR Unsupported option foo\r\n");
        expect(testing, "EXPIRE k x foo", "-ERR Unsupported option foo\r\n");
        expect(testing, "EXPIRE k 1 NX XX",
               "-ERR NX and XX, GT or LT options at the same time are not compatible\r\n");
        expect(testing, "EXPIRE k 1 NX LT",
               "-ERR NX and XX, GT or LT options at the same time are not compatible\r\n");
        expect(testing, "EXPIRE k 1 GT LT", "-ERR GT and LT options at the same time are not compatible\r\n");
        expect(testing, "EXPIRE k 9223372036854776", "-ERR invalid expire time in 'expire' command\r\n");
        expect(testing, "EXPIRE k -9223372036854776", "-ERR invalid expire time in 'expire' command\r\n");
        expect(testing, "EXPIREAT k 9223372036854776", "-ERR invalid expire time in 'expireat' command\r\n");
        expect(testing, "PEXPIRE k 9223372036854775807", "-ERR invalid expire time in 'pexpire' command\r\n");
        expect(testing, "EXPIRE k 9223372036854775", "-ERR invalid expire time in 'expire' command\r\n");
    }
    expect(testing, "EXPIRE k", "-ERR wrong number of arguments for 'expire' command\r\n");
    expect(testing, "TTL k", ":-1\r\n");
    expect(testing, "PEXPIREAT k 9223372036854775807", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":9223372036854775807\r\n");
}

COMMANDS_TEST(persist_takes_the_expiry_away)
{
    struct commands_testing *testing = *state;
    expect(testing, "PERSIST k", ":0\r\n");
    expect(testing, "SET k v PX 100", "+OK\r\n");
    expect(testing, "PERSIST k", ":1\r\n");
    expect(testing, "PERSIST k", ":0\r\n");
    expect(testing, "TTL k", ":-1\r\n");
    expect(testing, "PEXPIRE k 100", ":1\r\n");
    testing->log_time_ms += 100;
    expect(testing, "PERSIST k", ":0\r\n");
    expect(testing, "EXPIRE k 10", ":0\r\n");
    expect(testing, "GET k", "$-1\r\n");
}

/* Log time goes on as before. */
static void set_clock(struct commands_testing *testing, int64_t offset_ms)
{
    uint8_t bytes[8];
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)((uint64_t)offset_ms >> (8 * i));
    }
    const struct argument arguments[] = {{(const uint8_t *)"kvd.clock", 9}, {bytes, sizeof bytes}};
    struct reply reply = {NULL, 2};
    struct command_context context = {
        .command = command_by_opcode(COMMAND_OPCODE_CLOCK),
        .arguments = arguments,
        .arguments_count = 2,
        .reply = &reply,
        .map = testing->map,
        .log_time_ms = testing->log_time_ms,
        .clock_ms = testing->log_time_ms,
    };
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_rules_version(testing->map, COMMAND_RULES_VERSION_OF_DURATIONS);
    command_run(&context);
    map_end_entry(testing->map, 1);
}

COMMANDS_TEST(durations_take_as_long_as_they_say_when_the_clock_is_set)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    set_clock(testing, 0);
    expect(testing, "SET k v EX 10", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000010000\r\n");
    set_clock(testing, -3600000);
    expect(testing, "PTTL k", ":10000\r\n");
    expect(testing, "PEXPIRETIME k", ":1699996410000\r\n");
    set_clock(testing, 3600000);
    expect(testing, "PTTL k", ":10000\r\n");
    expect(testing, "PEXPIRETIME k", ":1700003610000\r\n");
    testing->log_time_ms += 10000;
    expect(testing, "GET k", "$-1\r\n");
}

COMMANDS_TEST(moments_follow_the_clock)
{
    static const char *const LINES[] = {"SET k v EXAT 1700000010", "SET k v PXAT 1700000010000",
                                        "EXPIREAT k 1700000010",   "PEXPIREAT k 1700000010000",
                                        "GETEX k EXAT 1700000010", "GETEX k PXAT 1700000010000"};
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        set_clock(testing, 0);
        expect(testing, "SET k v", "+OK\r\n");
        (void)commands_run(testing, LINES[i]);
        expect(testing, "PTTL k", ":10000\r\n");
        set_clock(testing, -3600000);
        expect(testing, "PTTL k", ":3610000\r\n");
        expect(testing, "SET k v2 KEEPTTL", "+OK\r\n");
        expect(testing, "PEXPIRETIME k", ":1700000010000\r\n");
        set_clock(testing, 9999);
        expect(testing, "PTTL k", ":1\r\n");
        set_clock(testing, 10000);
        expect(testing, "GET k", "$-1\r\n");
    }
}

COMMANDS_TEST(what_was_gone_stays_gone_when_the_clock_is_set_back)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    set_clock(testing, 0);
    char line[64];
    for (int i = 0; i < COMMAND_PURGE_KEYS_MAX + 10; i++) {
        snprintf(line, sizeof line, "SET key%d v PXAT 1700000000010", i);
        expect(testing, line, "+OK\r\n");
    }
    testing->log_time_ms += 10;
    expect(testing, "GET key0", "$-1\r\n");
    set_clock(testing, -3600000); /* there are too many */
    expect(testing, "DBSIZE", ":10\r\n");
    snprintf(line, sizeof line, "GET key%d", COMMAND_PURGE_KEYS_MAX + 9);
    expect(testing, line, "$-1\r\n");
    assert_int_equal(map_get_meta(testing->map)->clock_offset_ms, 0);
    set_clock(testing, -3600000);
    expect(testing, "DBSIZE", ":0\r\n");
    assert_int_equal(map_get_meta(testing->map)->clock_offset_ms, -3600000);
}

COMMANDS_TEST(a_moment_that_the_clock_has_passed_removes_the_key_at_once)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    set_clock(testing, -3600000);
    expect(testing, "SET k v EXAT 1699999999", "+OK\r\n"); /* in an hour */
    expect(testing, "GET k", "$1\r\nv\r\n");
    expect(testing, "EXPIREAT k 1699996400", ":1\r\n");
    expect(testing, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(conditions_compare_a_duration_with_a_moment)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    set_clock(testing, 3600000);
    expect(testing, "SET k v EX 100", "+OK\r\n");
    expect(testing, "EXPIREAT k 1700003700 GT", ":0\r\n"); /* the same time */
    expect(testing, "EXPIREAT k 1700003700 LT", ":0\r\n");
    expect(testing, "EXPIREAT k 1700003701 GT", ":1\r\n");
    expect(testing, "EXPIRE k 101 GT", ":0\r\n");
    expect(testing, "EXPIRE k 100 LT", ":1\r\n");
    expect(testing, "PERSIST k", ":1\r\n");
    expect(testing, "PEXPIREAT k 9223372036854775807 NX", ":1\r\n");
    expect(testing, "PEXPIRETIME k", ":9223372036854775807\r\n");
    set_clock(testing, -3600000);
    expect(testing, "PTTL k", ":9223370336858375807\r\n");
    expect(testing, "PEXPIREAT k 9223372036854775806 LT", ":1\r\n");
    expect(testing, "EXPIRE k 10 LT", ":1\r\n");
}
