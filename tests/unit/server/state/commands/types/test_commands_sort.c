/* test_commands_sort.c: SORT and SORT_RO. */
#include "reply_words.h"
#include "types_testing.h"
#include "unit_test.h"

#define NO_NUMBER "-ERR One or more scores can't be converted into double\r\n"

COMMANDS_TEST(numbers_and_bytes_are_sorted)
{
    expect(*state, "RPUSH l 10 9 1.0 -inf 1 +2e0", ":6\r\n");
    expect_words(*state, "SORT l", "-inf 1 1.0 +2e0 9 10");
    expect_words(*state, "SORT_RO l DESC LIMIT 2 3", "+2e0 1.0 1");
    expect_words(*state, "SORT l LIMIT -1 9223372036854775807 ALPHA", "+2e0 -inf 1 1.0 10 9");
    expect(*state, "SORT l LIMIT 6 1", "*0\r\n");
    expect(*state, "SORT none", "*0\r\n");
    expect(*state, "SADD s a B \"\\xc3\\xa4\" z", ":4\r\n");
    expect_words(*state, "SORT s ALPHA", "B a z \xc3\xa4");
    expect(*state, "SORT s", NO_NUMBER);
    expect(*state, "LSET l 0 nan", "+OK\r\n");
    expect(*state, "SORT l", NO_NUMBER);
    expect(*state, "LSET l 0 1e999", "+OK\r\n");
    expect(*state, "SORT l STORE s", NO_NUMBER);
    expect(*state, "SCARD s", ":4\r\n");
}

COMMANDS_TEST(patterns_name_keys_and_fields)
{
    struct commands_testing *testing = *state;
    expect(testing, "RPUSH l d c b a", ":4\r\n");
    expect(testing, "MSET w:a 2 w:b -1 w:c 2 w:a-> odd", "+OK\r\n");
    expect(testing, "HSET w:d f 7", ":1\r\n");
    expect_words(testing, "SORT l BY w:*", "b d a c");
    expect_words(testing, "SORT l BY w:* ALPHA", "d b c a");
    expect_words(testing, "SORT l BY w:* ALPHA DESC", "c a b d");
    expect_words(testing, "SORT l BY w:*->f DESC LIMIT 0 2 GET # GET w:* GET w:*->f GET w:a",
                 "d nil 7 nil c 2 nil nil");
    expect_words(testing, "SORT l ALPHA LIMIT 0 1 GET w:*->", "odd");
    expect(testing, "PEXPIRE w:b 1", ":1\r\n");
    testing->log_time_ms++;
    expect_words(testing, "SORT l BY none GET w:*", "nil 2 nil 2");
}

COMMANDS_TEST(a_pattern_without_a_star_keeps_the_order)
{
    expect(*state, "RPUSH l b c a", ":3\r\n");
    expect_words(*state, "SORT l BY none", "b c a");
    expect_words(*state, "SORT l BY none DESC LIMIT 1 5", "c b");
    expect(*state, "ZADD z 1 c 2 a 3 b", ":3\r\n");
    expect_words(*state, "SORT z BY none DESC", "b a c");
    expect_words(*state, "SORT z ALPHA", "a b c");
    expect(*state, "SADD s 10 9 -1", ":3\r\n");
    expect_words(*state, "SORT s BY none", "-1 9 10");
    expect(*state, "SORT s BY none STORE l", ":3\r\n");
    expect_words(*state, "LRANGE l 0 -1", "-1 10 9");
}

COMMANDS_TEST(a_result_replaces_its_key)
{
    expect(*state, "RPUSH l 2 1", ":2\r\n");
    expect(*state, "SET to old PX 100", "+OK\r\n");
    expect(*state, "SORT to", "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n");
    expect(*state, "SORT_RO l STORE to", "-ERR syntax error\r\n");
    expect(*state, "SORT l STORE other GET none GET # STORE to", ":4\r\n");
    expect(*state, "LRANGE to 0 1", "*2\r\n$0\r\n\r\n$1\r\n1\r\n");
    expect(*state, "PTTL to", ":-1\r\n");
    expect(*state, "SORT none STORE to", ":0\r\n");
    expect(*state, "DBSIZE", ":1\r\n");
    expect_words(*state, "COMMAND GETKEYS SORT l STORE a STORE b GET store LIMIT 0 1", "l b");
}

COMMANDS_TEST(trees_are_sorted_within_the_limits)
{
    static const char TOO_MANY[] = "-ERR the command would look at more than 1000000 elements";
    types_run_many(*state, "SADD", "s", "#", 0, 5000);
    expect(*state, "SORT s DESC STORE s", ":5000\r\n");
    expect_words(*state, "LRANGE s 4998 -1", "1 0");
    types_run_many(*state, "RPUSH", "s", "#", 0, 200000);
    assert_memory_equal(commands_run(*state, "SORT s BY w* STORE s"), TOO_MANY, strlen(TOO_MANY));
    expect_words(*state, "SORT s BY none DESC LIMIT 0 1 GET w* GET #", "nil 199999");
}
