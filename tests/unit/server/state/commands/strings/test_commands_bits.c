/* test_commands_bits.c: replies were taken from redis-server 7.0.15. */
#include "command_text.h"
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(setbit_grows_the_value_and_returns_the_old_bit)
{
    expect(*state, "SETBIT k 7 1", ":0\r\n");
    expect(*state, "GET k", "$1\r\n\x01\r\n");
    expect(*state, "SETBIT k 7 1", ":1\r\n");
    expect(*state, "SETBIT k 33 0", ":0\r\n");
    expect(*state, "STRLEN k", ":5\r\n");
    expect(*state, "GETBIT k 7", ":1\r\n");
    expect(*state, "GETBIT k 33", ":0\r\n");
    expect(*state, "GETBIT k 4294967295", ":0\r\n");
    expect(*state, "GETBIT none 0", ":0\r\n");
    expect(*state, "SETBIT zero 0 0", ":0\r\n");
    expect(*state, "STRLEN zero", ":1\r\n");
}

COMMANDS_TEST(setbit_keeps_the_expiry)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k v PX 5000", "+OK\r\n");
    expect(testing, "SETBIT k 100 1", ":0\r\n");
    expect(testing, "PTTL k", ":5000\r\n");
    testing->log_time_ms += 5000;
    expect(testing, "SETBIT k 0 1", ":0\r\n");
    expect(testing, "STRLEN k", ":1\r\n");
    expect(testing, "PTTL k", ":-1\r\n");
}

COMMANDS_TEST(a_bit_that_stays_changes_nothing)
{
    struct commands_testing *testing = *state;
    expect(testing, "SETBIT k 3 1", ":0\r\n");
    struct map_value before, after;
    assert_true(map_get(testing->map, 0, (const uint8_t *)"k", 1, &before));
    const uint64_t version = before.version.index;
    expect(testing, "SETBIT k 3 1", ":1\r\n");
    assert_true(map_get(testing->map, 0, (const uint8_t *)"k", 1, &after));
    assert_int_equal(after.version.index, version);
}

COMMANDS_TEST(wrong_offsets_and_bits_are_refused)
{
    struct commands_testing *testing = *state;
    for (int pass = 0; pass < 2; pass++) { /* before the log, and again when applied */
        testing->skip_validation = pass == 1;
        static const char *const OFFSETS[] = {
            "-1", "x", "1.5", "\"\"", "4294967296", "#1", "99999999999999999999"};
        for (size_t i = 0; i < sizeof OFFSETS / sizeof OFFSETS[0]; i++) {
            char line[64];
            snprintf(line, sizeof line, "SETBIT k %s 2", OFFSETS[i]);
            expect(testing, line, "-ERR bit offset is not an integer or out of range\r\n");
            snprintf(line, sizeof line, "GETBIT k %s", OFFSETS[i]);
            expect(testing, line, "-ERR bit offset is not an integer or out of range\r\n");
        }
        expect(testing, "SETBIT k 4294967295 2", "-ERR bit is not an integer or out of range\r\n");
        expect(testing, "SETBIT k 0 x", "-ERR bit is not an integer or out of range\r\n");
        /* Redis' limit is 512 MiB. */
        expect(testing, "SETBIT k 67108864 1",
               "-ERR value is too long: 8388609 bytes, at most 8388608 are possible"
               "\r\n");
        expect(testing, "SETBIT k 4294967295 0",
               "-ERR value is too long: 536870912 bytes, at most 8388608 are possible"
               "\r\n");
    }
    expect(testing, "DBSIZE", ":0\r\n");
    expect(testing, "SETBIT k 67108863 1", ":0\r\n");
    expect(testing, "STRLEN k", ":8388608\r\n");
    expect(testing, "BITPOS k 1", ":67108863\r\n");
}

COMMANDS_TEST(bitcount_counts_bytes_or_bits)
{
    expect(*state, "SET k foobar", "+OK\r\n");
    expect(*state, "BITCOUNT k", ":26\r\n");
    expect(*state, "BITCOUNT k 0 0", ":4\r\n");
    expect(*state, "BITCOUNT k 1 1", ":6\r\n");
    expect(*state, "BITCOUNT k 1 1 BYTE", ":6\r\n");
    expect(*state, "BITCOUNT k 5 30 bit", ":17\r\n");
    expect(*state, "BITCOUNT k -2 -1", ":7\r\n");
    expect(*state, "BITCOUNT k 5 1", ":0\r\n");
    expect(*state, "BITCOUNT k -100 100", ":26\r\n");
    expect(*state, "SET e \"\"", "+OK\r\n");
    expect(*state, "BITCOUNT e 0 -1 BIT", ":0\r\n");
}

COMMANDS_TEST(bitcount_looks_at_its_arguments_as_late_as_redis)
{
    expect(*state, "BITCOUNT k x y z", ":0\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "BITCOUNT k 1", "-ERR syntax error\r\n");
    expect(*state, "BITCOUNT k 1 x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "BITCOUNT k 0 1 hello", "-ERR syntax error\r\n");
    expect(*state, "BITCOUNT k -1 -2 hello", ":0\r\n");
    expect(*state, "BITCOUNT k 0 1 BIT 3", "-ERR syntax error\r\n");
}

COMMANDS_TEST(bitpos_finds_the_first_bit)
{
    expect(*state, "SET k \"\\xff\\xf0\\x00\"", "+OK\r\n");
    expect(*state, "BITPOS k 0", ":12\r\n");
    expect(*state, "BITPOS k 1", ":0\r\n");
    expect(*state, "BITPOS k 1 2", ":-1\r\n");
    expect(*state, "BITPOS k 0 0 0", ":-1\r\n");
    expect(*state, "BITPOS k 1 7 15 BIT", ":7\r\n");
    expect(*state, "BITPOS k 0 -24 -17 BIT", ":-1\r\n");
    expect(*state, "BITPOS k 0 5 1", ":-1\r\n");
}

COMMANDS_TEST(zeros_follow_a_value_unless_the_end_was_given)
{
    expect(*state, "SET k \"\\xff\\xff\"", "+OK\r\n");
    expect(*state, "BITPOS k 0", ":16\r\n");
    expect(*state, "BITPOS k 0 1", ":16\r\n");
    expect(*state, "BITPOS k 0 2", ":-1\r\n");
    expect(*state, "BITPOS k 0 0 -1", ":-1\r\n");
    expect(*state, "BITPOS none 0", ":0\r\n");
    expect(*state, "BITPOS none 1", ":-1\r\n");
}

COMMANDS_TEST(bitpos_refuses_what_redis_refuses)
{
    expect(*state, "BITPOS k 2", "-ERR The bit argument must be 1 or 0.\r\n");
    expect(*state, "BITPOS k x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "BITPOS k 0 x", ":0\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "BITPOS k 0 x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "BITPOS k 0 0 x hello", "-ERR syntax error\r\n");
    expect(*state, "BITPOS k 0 0 x BIT", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "BITPOS k 0 0 1 BIT 1", "-ERR syntax error\r\n");
}

COMMANDS_TEST(bitop_pads_with_zeros)
{
    expect(*state, "SET a \"\\xf0\\xff\\x0f\"", "+OK\r\n");
    expect(*state, "SET b \"\\x3c\"", "+OK\r\n");
    expect(*state, "BITOP OR to a b", ":3\r\n");
    expect(*state, "GET to", "$3\r\n\xfc\xff\x0f\r\n");
    expect(*state, "BITOP xor to b a", ":3\r\n");
    expect(*state, "GET to", "$3\r\n\xcc\xff\x0f\r\n");
    expect(*state, "BITOP NOT to a", ":3\r\n");
    expect(*state, "BITCOUNT to 0 0", ":4\r\n");
    expect(*state, "BITOP AND to b a a", ":3\r\n");
    expect(*state, "BITCOUNT to", ":2\r\n");
    expect(*state, "BITOP AND to a none", ":3\r\n");
    expect(*state, "BITCOUNT to", ":0\r\n");
    expect(*state, "BITOP AND a a b", ":3\r\n"); /* the target is a source */
    expect(*state, "BITCOUNT a", ":2\r\n");
}

COMMANDS_TEST(bitop_of_nothing_removes_the_target)
{
    expect(*state, "SET to v EX 100", "+OK\r\n");
    expect(*state, "SET a w", "+OK\r\n");
    expect(*state, "BITOP OR to a", ":1\r\n");
    expect(*state, "TTL to", ":-1\r\n");
    expect(*state, "BITOP OR to none other", ":0\r\n");
    expect(*state, "EXISTS to", ":0\r\n");
    expect(*state, "BITOP NOT none to", ":0\r\n");
    expect(*state, "DBSIZE", ":1\r\n");
}

COMMANDS_TEST(bitop_refuses_what_redis_refuses)
{
    struct commands_testing *testing = *state;
    for (int pass = 0; pass < 2; pass++) {
        testing->skip_validation = pass == 1;
        expect(testing, "BITOP foo to a", "-ERR syntax error\r\n");
        expect(testing, "BITOP NOT to a b", "-ERR BITOP NOT must be called with a single source key.\r\n");
        expect(testing, "BITOP NOT to", "-ERR wrong number of arguments for 'bitop' command\r\n");
    }
}

COMMANDS_TEST(bitop_reads_a_limited_number_of_bytes)
{
    expect(*state, "SETBIT k 67108863 1", ":0\r\n");
    expect(*state, "BITOP AND to k k k k k k k k", ":8388608\r\n");
    expect(*state, "SET to v", "+OK\r\n");
    expect(*state, "BITOP AND to k k k k k k k k k",
           "-ERR values are too long: at most 67108864 bytes together are possible\r\n");
    expect(*state, "GET to", "$1\r\nv\r\n");
}
