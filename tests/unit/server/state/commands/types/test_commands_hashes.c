/* test_commands_hashes.c: hashes, and what commands about keys do with collections. */
#include "types_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define WRONG_TYPE "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n"

COMMANDS_TEST(fields_are_set_read_and_removed)
{
    expect(*state, "HSET h b 1 a 22 b 3", ":2\r\n");
    expect(*state, "HMSET h c \"\"", "+OK\r\n");
    expect(*state, "HSETNX h c x", ":0\r\n");
    expect(*state, "HSET h a 1 b", "-ERR wrong number of arguments for 'hset' command\r\n");
    expect(*state, "HGETALL h", "*6\r\n$1\r\nb\r\n$1\r\n3\r\n$1\r\na\r\n$2\r\n22\r\n$1\r\nc\r\n$0\r\n\r\n");
    expect(*state, "HMGET h a x", "*2\r\n$2\r\n22\r\n$-1\r\n");
    expect(*state, "HSTRLEN h a", ":2\r\n");
    expect(*state, "HEXISTS h c", ":1\r\n");
    expect(*state, "TYPE h", "+hash\r\n");
    expect(*state, "HDEL h a x b a", ":2\r\n");
    expect(*state, "HKEYS h", "*1\r\n$1\r\nc\r\n");
    expect(*state, "HDEL h c", ":1\r\n");
    expect(*state, "EXISTS h", ":0\r\n");
    expect(*state, "HVALS h", "*0\r\n");
}

COMMANDS_TEST(fields_count)
{
    expect(*state, "HINCRBY h n 9223372036854775807", ":9223372036854775807\r\n");
    expect(*state, "HINCRBY h n 1", "-ERR increment or decrement would overflow\r\n");
    expect(*state, "HINCRBYFLOAT h f 10.5", "$4\r\n10.5\r\n");
    expect(*state, "HINCRBYFLOAT h f 0.1", "$4\r\n10.6\r\n");
    expect(*state, "HINCRBY h f 1", "-ERR hash value is not an integer\r\n");
    expect(*state, "HINCRBYFLOAT other f inf", "-ERR value is NaN or Infinity\r\n");
    expect(*state, "EXISTS other", ":0\r\n");
}

COMMANDS_TEST(types_do_not_mix)
{
    expect(*state, "SET s v", "+OK\r\n");
    expect(*state, "HSET h f v", ":1\r\n");
    expect(*state, "HSET s f v", WRONG_TYPE);
    expect(*state, "HMGET s f", WRONG_TYPE);
    expect(*state, "SADD h m", WRONG_TYPE);
    expect(*state, "APPEND h x", WRONG_TYPE);
    expect(*state, "MGET h", "*1\r\n$-1\r\n");
    expect(*state, "SET h v", "+OK\r\n");
    expect(*state, "GET h", "$1\r\nv\r\n");
}

COMMANDS_TEST(a_change_keeps_the_expiry_and_what_has_expired_is_empty)
{
    struct commands_testing *testing = *state;
    assert_string_equal(types_run_many(testing, "HSET", "h", "f# v#", 0, 1000), ":1000\r\n");
    expect(testing, "PEXPIRE h 100", ":1\r\n");
    expect(testing, "HSET h f7 new", ":0\r\n");
    expect(testing, "PTTL h", ":100\r\n");
    testing->log_time_ms += 100;
    expect(testing, "HSET h f7 v", ":1\r\n");
    expect(testing, "HLEN h", ":1\r\n");
    expect(testing, "PTTL h", ":-1\r\n");
}

COMMANDS_TEST(a_copy_has_a_tree_of_its_own)
{
    assert_string_equal(types_run_many(*state, "HSET", "h", "f# v#", 0, 10000), ":10000\r\n");
    expect(*state, "EXPIRE h 100", ":1\r\n");
    expect(*state, "COPY h copy", ":1\r\n");
    expect(*state, "RENAME h renamed", "+OK\r\n");
    expect(*state, "HSET renamed f5 new", ":0\r\n");
    expect(*state, "MOVE renamed 3", ":1\r\n");
    expect(*state, "HGET copy f5", "$2\r\nv5\r\n");
    expect(*state, "FLUSHDB", "+OK\r\n");
    expect(*state, "SELECT 3", "+OK\r\n");
    expect(*state, "HMGET renamed f5 f9999", "*2\r\n$3\r\nnew\r\n$5\r\nv9999\r\n");
    expect(*state, "TTL renamed", ":100\r\n");
}

COMMANDS_TEST(of_many_equal_fields_the_last_counts)
{
    assert_string_equal(types_run_many(*state, "HSET", "h", "same v# f# v", 0, 10000), ":10001\r\n");
    expect(*state, "HGET h same", "$5\r\nv9999\r\n");
    assert_string_equal(types_run_many(*state, "HDEL", "h", "f#", 0, 10000), ":10000\r\n");
    expect(*state, "HKEYS h", "*1\r\n$4\r\nsame\r\n");
}

COMMANDS_TEST(a_scan_finds_all_that_stays_with_cursors_that_fit_into_a_double)
{
    enum { FIELDS = 3000 };
    bool seen[FIELDS] = {false};
    char line[64];
    unsigned long long cursor = 0;
    uint32_t calls = 0;
    (void)types_run_many(*state, "HSET", "h", "f# v", 0, FIELDS);
    do {
        (void)snprintf(line, sizeof line, "HSCAN h %llu MATCH f* COUNT 50", cursor);
        const char *at = strchr(strchr(commands_run(*state, line), '$'), '\n');
        cursor = strtoull(at + 1, NULL, 10);
        assert_true(cursor < UINT64_C(1) << 53 && ++calls < FIELDS);
        for (; (at = strchr(at + 1, 'f')) != NULL;) {
            seen[strtoul(at + 1, NULL, 10)] = true;
        }
        (void)types_run_many(*state, "HSET", "h", "new# v", calls * 20, 20);
    } while (cursor != 0);
    assert_true(calls > 10);
    assert_null(memchr(seen, false, sizeof seen));
}

COMMANDS_TEST(a_reply_has_a_limit_in_bytes)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    struct commands_testing *testing = *state;
    uint8_t *value = calloc(1, MAP_VALUE_BYTES_MAX);
    const struct argument arguments[] = {{(const uint8_t *)"HSET", 4},
                                         {(const uint8_t *)"h", 1},
                                         {(const uint8_t *)"f", 1},
                                         {value, MAP_VALUE_BYTES_MAX}};
    assert_string_equal(commands_run_arguments(testing, arguments, 4), ":1\r\n");
    free(value);
    expect(testing, "HSTRLEN h f", ":8388608\r\n");
    assert_non_null(
        strstr(commands_run(testing, "HMGET h f f f f f f f f f"), "more than 64 MiB of elements"));
    assert_non_null(
        strstr(commands_run(testing, "HRANDFIELD h -9 WITHVALUES"), "more than 64 MiB of elements"));
}
