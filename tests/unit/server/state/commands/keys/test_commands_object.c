/* test_commands_object.c */
#include "reply_words.h"
#include "types_testing.h"
#include "unit_test.h"

#define BYTES_64 "1234567890123456789012345678901234567890123456789012345678901234"

COMMANDS_TEST(encodings_are_those_that_redis_chooses)
{
    static const struct {
        const char *value;
        const char *encoding;
        const char *references;
    } CASES[] = {
        {"0", "$3\r\nint\r\n", ":2147483647\r\n"},
        {"9999", "$3\r\nint\r\n", ":2147483647\r\n"},
        {"10000", "$3\r\nint\r\n", ":1\r\n"},
        {"-1", "$3\r\nint\r\n", ":1\r\n"},
        {"9223372036854775808", "$6\r\nembstr\r\n", ":1\r\n"},
        {"\"\"", "$6\r\nembstr\r\n", ":1\r\n"},
        {"12345678901234567890123456789012345678901234", "$6\r\nembstr\r\n", ":1\r\n"},
        {"123456789012345678901234567890123456789012345", "$3\r\nraw\r\n", ":1\r\n"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char line[100] = "SET k ";
        expect(*state, strcat(line, CASES[i].value), "+OK\r\n");
        expect(*state, "OBJECT ENCODING k", CASES[i].encoding);
        expect(*state, "OBJECT REFCOUNT k", CASES[i].references);
    }
}

COMMANDS_TEST(what_is_not_counted_is_an_error)
{
    expect(*state, "OBJECT FREQ k", "$-1\r\n");
    expect(*state, "OBJECT IDLETIME k", "$-1\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "OBJECT IDLETIME k", "-ERR idle time not tracked: no key is evicted\r\n");
    assert_non_null(
        strstr(commands_run(*state, "OBJECT FREQ k"), "-ERR An LFU maxmemory policy is not selected"));
    expect(*state, "OBJECT ENCODING", "-ERR wrong number of arguments for 'object|encoding' command\r\n");
}

COMMANDS_TEST(collections_are_named_by_what_they_hold)
{
    types_run_many(*state, "HSET", "h", "f# v", 0, 512);
    types_run_many(*state, "SADD", "s", "#", 0, 512);
    expect_words(*state, "OBJECT ENCODING h", "listpack");
    expect_words(*state, "OBJECT ENCODING s", "intset");
    expect(*state, "HSET h more v", ":1\r\n");
    expect(*state, "SADD s -1", ":1\r\n");
    expect_words(*state, "OBJECT ENCODING h", "hashtable");
    expect_words(*state, "OBJECT ENCODING s", "hashtable");
    expect(*state, "SADD small 1 01", ":2\r\n");
    expect_words(*state, "OBJECT ENCODING small", "hashtable");
    types_run_many(*state, "HSET", "leaf", "f# v", 0, 200); /* of more than 1 KiB */
    expect(*state, "HSET leaf f9 " BYTES_64, ":0\r\n");
    expect_words(*state, "OBJECT ENCODING leaf", "listpack");
    expect(*state, "HSET leaf f9 x" BYTES_64, ":0\r\n");
    expect_words(*state, "OBJECT ENCODING leaf", "hashtable");
    types_run_many(*state, "ZADD", "z", "1 m#", 0, 128);
    expect_words(*state, "OBJECT ENCODING z", "listpack");
    expect(*state, "ZADD z 1 more", ":1\r\n");
    expect_words(*state, "OBJECT ENCODING z", "skiplist");
    expect(*state, "RPUSH l 1", ":1\r\n");
    expect_words(*state, "OBJECT ENCODING l", "quicklist");
    expect(*state, "OBJECT REFCOUNT l", ":1\r\n");
}

COMMANDS_TEST(memory_usage_counts_the_nodes)
{
    types_run_many(*state, "RPUSH", "l", BYTES_64, 0, 10);
    assert_in_range(strtol(reply_words(*state, "MEMORY USAGE l"), NULL, 10), 640, 800);
    types_run_many(*state, "RPUSH", "l", BYTES_64, 0, 9990);
    assert_in_range(strtol(reply_words(*state, "MEMORY USAGE l SAMPLES 0"), NULL, 10), 640000, 720000);
}
