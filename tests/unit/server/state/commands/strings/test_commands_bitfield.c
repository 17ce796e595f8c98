/* test_commands_bitfield.c: replies were taken from redis-server 7.0.15. */
#include "command_text.h"
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(operations_are_carried_out_in_order)
{
    expect(*state, "BITFIELD k SET u8 0 255 GET u4 0 GET i4 0 INCRBY u8 0 10 get U8 0",
           "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 "
           "is.\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "BITFIELD k SET u8 0 255 GET u4 0 GET i4 0 INCRBY u8 0 10 get u8 0",
           "*5\r\n:0\r\n:15\r\n:-1\r\n:9\r\n:9\r\n");
    expect(*state, "BITFIELD k SET u8 #2 65 SET u8 #1 66", "*2\r\n:0\r\n:0\r\n");
    expect(*state, "GET k", "$3\r\n\tBA\r\n");
    expect(*state, "BITFIELD k", "*0\r\n");
    expect(*state, "BITFIELD none GET i64 100", "*1\r\n:0\r\n");
    expect(*state, "EXISTS none", ":0\r\n");
}

COMMANDS_TEST(overflow_is_as_asked_for_from_there_on)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k \"\\xff\\xff\"", "+OK\r\n");
    expect(testing,
           "BITFIELD k INCRBY u8 0 1 OVERFLOW SAT INCRBY u8 8 1 INCRBY i8 0 -200 OVERFLOW FAIL OVERFLOW fail "
           "INCRBY u8 8 1 SET u2 8 4 OVERFLOW WRAP INCRBY u8 8 1",
           "*6\r\n:0\r\n:255\r\n:-128\r\n$-1\r\n$-1\r\n:0\r\n");
    testing->client.protocol = 3;
    expect(testing, "BITFIELD k OVERFLOW FAIL INCRBY i1 0 -1", "*1\r\n_\r\n");
}

COMMANDS_TEST(a_value_grows_even_if_nothing_is_written)
{
    expect(*state, "BITFIELD k OVERFLOW FAIL INCRBY u2 30 9", "*1\r\n$-1\r\n");
    expect(*state, "STRLEN k", ":4\r\n");
}

static uint64_t version_of_k(const struct commands_testing *testing)
{
    struct map_value value;
    assert_true(map_look(testing->map, 0, (const uint8_t *)"k", 1, &value));
    return value.version.index;
}

COMMANDS_TEST(growing_alone_is_no_change_from_rules_11_on)
{
    struct commands_testing *testing = *state;
    commands_testing_use_rules(testing, 10);
    expect(testing, "SET k v PX 5000", "+OK\r\n");
    testing->events.classes = KEY_EVENTS_BY_KEY | KEY_EVENTS_STRING;
    expect(testing, "BITFIELD k OVERFLOW FAIL SET u2 30 9", "*1\r\n$-1\r\n");
    assert_string_equal(key_events_first(&testing->events).name, "setbit");
    key_events_drop_first(&testing->events);
    const uint64_t version = testing->index;
    assert_int_equal(version_of_k(testing), version);

    commands_testing_use_rules(testing, 11);
    expect(testing, "BITFIELD k OVERFLOW FAIL SET u2 60 9", "*1\r\n$-1\r\n");
    assert_int_equal(version_of_k(testing), version);
    assert_false(key_events_wait(&testing->events));

    testing->log_time_ms += 6000; /* the key that takes the place of an expired one is new */
    expect(testing, "BITFIELD k OVERFLOW FAIL SET u2 0 9", "*1\r\n$-1\r\n");
    assert_int_equal(version_of_k(testing), testing->index);
    expect(testing, "STRLEN k", ":1\r\n");
}

COMMANDS_TEST(the_expiry_stays)
{
    expect(*state, "SET k v PX 5000", "+OK\r\n");
    expect(*state, "BITFIELD k SET u8 8 1", "*1\r\n:0\r\n");
    expect(*state, "PTTL k", ":5000\r\n");
}

COMMANDS_TEST(wrong_words_are_refused_before_anything_is_done)
{
    struct commands_testing *testing = *state;
    static const struct {
        const char *words, *error;
    } cases[] = {
        {"foo", "syntax error"},
        {"GET u8", "syntax error"},
        {"SET u8 0", "syntax error"},
        {"INCRBY u8 0", "syntax error"},
        {"OVERFLOW", "syntax error"},
        {"OVERFLOW foo", "Invalid OVERFLOW type specified"},
        {"GET u8 -1", "bit offset is not an integer or out of range"},
        {"GET u8 4294967296", "bit offset is not an integer or out of range"},
        {"GET u8 #536870912", "bit offset is not an integer or out of range"},
        {"GET u8 #", "bit offset is not an integer or out of range"},
        {"SET u8 0 x", "value is not an integer or out of range"},
        {"SET u8 67108857 1", "value is too long: 8388609 bytes, at most 8388608 are possible"},
        {"SET u63 4294967295 1", "value is too long: 536870920 bytes, at most 8388608 are possible"},
    };
    for (int pass = 0; pass < 2; pass++) { /* before the log, and again when applied */
        testing->skip_validation = pass == 1;
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            char line[128], error[200];
            snprintf(line, sizeof line, "BITFIELD k SET u8 0 1 %s", cases[i].words);
            snprintf(error, sizeof error, "-ERR %s\r\n", cases[i].error);
            expect(testing, line, error);
        }
        expect(testing, "DBSIZE", ":0\r\n");
    }
}

COMMANDS_TEST(all_types_are_checked)
{
    static const char *const WRONG[] = {"u64", "i65", "u0",  "i0",  "i",  "\"\"",
                                        "8",   "x8",  "u-1", "u08", "u8x"};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        char line[64];
        snprintf(line, sizeof line, "BITFIELD_RO k GET %s x", WRONG[i]);
        expect(*state, line,
               "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but "
               "i64 is.\r\n");
    }
    expect(*state, "BITFIELD k SET i64 1 -9223372036854775808 GET u63 1 GET i64 1",
           "*3\r\n:0\r\n:4611686018427387904\r\n:-9223372036854775808\r\n");
}

COMMANDS_TEST(the_last_bit_of_the_largest_value_can_be_written)
{
    expect(*state, "BITFIELD k SET u8 67108856 255", "*1\r\n:0\r\n");
    expect(*state, "STRLEN k", ":8388608\r\n");
    expect(*state, "BITFIELD k GET u8 67108860", "*1\r\n:240\r\n");
}

COMMANDS_TEST(bitfield_ro_only_reads)
{
    expect(*state, "SET k a", "+OK\r\n");
    expect(*state, "BITFIELD_RO k GET u8 0 GET u8 4", "*2\r\n:97\r\n:16\r\n");
    expect(*state, "BITFIELD_RO k GET u8 0 SET u8 0 1",
           "-ERR BITFIELD_RO only supports the GET subcommand\r\n");
    expect(*state, "BITFIELD_RO k OVERFLOW SAT GET u8 0", "*1\r\n:97\r\n");
    expect(*state, "BITFIELD_RO k", "*0\r\n");
    expect(*state, "GET k", "$1\r\na\r\n");
}
