/* test_commands_sorted_sets.c: types/sorted_set_*.c. */
#include "reply_shape.h"
#include "types_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define WRONG_TYPE "-WRONGTYPE Operation against a key holding the wrong kind of value"

COMMANDS_TEST(options_decide_who_gets_a_score)
{
    expect_shape(*state, "ZADD z XX 1 a", ":0");
    expect_shape(*state, "EXISTS z", ":0");
    expect_shape(*state, "ZADD z 1 a 2 b", ":2");
    expect_shape(*state, "ZADD z NX CH 5 a 3 c", ":1");
    expect_shape(*state, "ZADD z GT CH 0 a 2.5 b 4 d", ":2");
    expect_shape(*state, "ZADD z LT XX CH 0.1 a 9 b 1 e", ":1");
    expect_shape(*state, "ZADD z INCR GT -1 a", "$-1");
    expect_shape(*state, "ZADD z INCR 0 a", "0.1");
    expect_shape(*state, "ZINCRBY z 0.2 a", "0.30000000000000004");
    expect_shape(*state, "ZINCRBY z inf d", "inf");
    expect_shape(*state, "ZINCRBY z -inf d", "-ERR resulting score is not a number (NaN)");
    expect_shape(*state, "ZADD z 7 a x b", "-ERR value is not a valid float");
    expect_shape(*state, "ZMSCORE z a b c d e", "*5 0.30000000000000004 2.5 3 inf $-1");
}

COMMANDS_TEST(a_member_that_is_named_again_is_there_by_then)
{
    expect_shape(*state, "ZADD plain CH 1 a 3 a 2 a 2 a 1 b", ":4");
    expect_shape(*state, "ZADD first NX 1 a 3 a 2 a 2 a 1 b", ":2");
    expect_shape(*state, "ZADD most GT CH 1 a 3 a 2 a 2 a 1 b", ":3");
    expect_shape(*state, "ZSCORE plain a", "2");
    expect_shape(*state, "ZSCORE first a", "1");
    expect_shape(*state, "ZSCORE most a", "3");
}

COMMANDS_TEST(what_changes_nothing_leaves_the_key_as_it_is)
{
    struct commands_testing *testing = *state;
    expect_shape(testing, "ZADD z 1 a", ":1");
    const uint64_t digest = map_digest(testing->map);
    expect_shape(testing, "ZADD z 1 a", ":0");
    expect_shape(testing, "ZINCRBY z 0 a", "1");
    expect_shape(testing, "ZPOPMIN z 0", "*0");
    expect_shape(testing, "ZREMRANGEBYSCORE z (1 5", ":0");
    expect_shape(testing, "ZREM z b", ":0");
    assert_true(map_digest(testing->map) == digest);
}

/* a to e between `count` members on each side: with many, the set is a tree. */
static void check_ranges_of_scores(struct commands_testing *testing, uint32_t count)
{
    char text[64];
    (void)types_run_many(testing, "ZADD", "z", "-# low#", 10, count);
    (void)types_run_many(testing, "ZADD", "z", "# high#", 10, count);
    expect_shape(testing, "ZADD z -1 a 0 b -0 c 0 d 1.5 e", ":5");
    expect_shape(testing, "ZRANGEBYSCORE z -1 0", "*4 a b c d");
    expect_shape(testing, "ZRANGE z (-1 (10 BYSCORE LIMIT 2 5 WITHSCORES", "*4 d 0 e 1.5");
    expect_shape(testing, "ZREVRANGEBYSCORE z 1.5 -1 LIMIT 1 2", "*2 d c");
    expect_shape(testing, "ZRANGEBYSCORE z -1 2 LIMIT -1 2", "*0");
    expect_shape(testing, "ZCOUNT z (-0 9", ":1");
    expect_shape(testing, "ZCOUNT z 1 -1", ":0");
    snprintf(text, sizeof text, "*2 :%u 1.5", count + 4);
    expect_shape(testing, "ZRANK z e WITHSCORE", text);
    expect_shape(testing, "ZREVRANK z x WITHSCORE", "*-1");
    snprintf(text, sizeof text, "ZREVRANGE z %u -%u", count, count + 4);
    expect_shape(testing, text, "*2 e d");
    expect_shape(testing, "ZRANGESTORE y z 0 -1 BYSCORE REV LIMIT 0 3", ":3");
    expect_shape(testing, "ZRANGE y 0 -1", "*3 b c d");
    (void)commands_run(testing, "ZREMRANGEBYSCORE z -inf (0");
    expect_shape(testing, "ZREMRANGEBYRANK z 0 1", ":2");
    expect_shape(testing, "ZPOPMIN z 2", "*4 d 0 e 1.5");
    expect_shape(testing, "ZSCORE z d", "$-1");
    snprintf(text, sizeof text, ":%u", count);
    expect_shape(testing, "ZREMRANGEBYSCORE z -inf +inf", text);
    expect_shape(testing, "ZRANGESTORE y z 0 -1", ":0");
    expect_shape(testing, "EXISTS y z", ":0");
}

static void check_ranges_of_members(struct commands_testing *testing, uint32_t count)
{
    (void)types_run_many(testing, "ZADD", "z", "7 A# 7 x#", 0, count);
    expect_shape(testing, "ZADD z 7 a 7 b 7 bb 7 c", ":4");
    for (int pass = 0; pass < 2; pass++) {
        expect_shape(testing, "ZRANGEBYLEX z [a (c", "*3 a b bb");
        expect_shape(testing, "ZRANGE z [c (b BYLEX REV", "*2 c bb");
        expect_shape(testing, "ZREVRANGEBYLEX z (d - LIMIT 1 2", "*2 bb b");
        expect_shape(testing, "ZLEXCOUNT z + -", ":0");
        (void)commands_run(testing, "ZADD z 8 zz"); /* the scores differ from here on */
    }
    expect_shape(testing, "ZREMRANGEBYLEX z (a [bb", ":2");
    expect_shape(testing, "DEL z", ":1");
}

COMMANDS_TEST(ranges_are_the_same_in_both_forms)
{
    check_ranges_of_scores(*state, 2);
    check_ranges_of_scores(*state, 5000);
    check_ranges_of_members(*state, 2);
    check_ranges_of_members(*state, 5000);
}

COMMANDS_TEST(pairs_are_nested_in_resp3)
{
    struct commands_testing *testing = *state;
    expect_shape(testing, "ZADD z 1 a 2 b 3 c 4 d 5 e", ":5");
    expect_shape(testing, "ZMPOP 2 none z MAX", "*2 z *1 *2 e 5");
    expect_shape(testing, "ZMPOP 1 none MIN", "*-1");
    testing->client.protocol = 3;
    expect_shape(testing, "ZRANGE z 0 0 WITHSCORES", "*1 *2 a ,1");
    expect_shape(testing, "ZPOPMAX z", "*2 d ,4");
    expect_shape(testing, "ZPOPMAX z 1", "*1 *2 c ,3");
    expect_shape(testing, "ZRANDMEMBER z 5 WITHSCORES", "*2 *2 a ,1 *2 b ,2");
    expect_shape(testing, "ZSCAN z 0", "*2 0 *4 a 1 b 2");
    expect_shape(testing, "ZMPOP 1 z MIN COUNT 9", "*2 z *2 *2 a ,1 *2 b ,2");
    expect_shape(testing, "ZPOPMIN z", "*0");
}

COMMANDS_TEST(sets_and_sorted_sets_are_combined)
{
    expect_shape(*state, "ZADD a 1 x 2 y inf z", ":3");
    expect_shape(*state, "ZADD b 10 y -inf z", ":2");
    expect_shape(*state, "SADD s x y w", ":3");
    expect_shape(*state, "ZUNION 3 a b none WITHSCORES", "*6 z 0 x 1 y 12");
    expect_shape(*state, "ZUNION 2 a s WEIGHTS 0 3 AGGREGATE MIN WITHSCORES", "*8 x 0 y 0 z 0 w 3");
    expect_shape(*state, "ZINTER 3 a b s WEIGHTS 1 1 20 AGGREGATE MAX WITHSCORES", "*2 y 20");
    expect_shape(*state, "ZINTER 2 a none", "*0");
    expect_shape(*state, "ZINTER 4 a none b nothing", "*0");
    expect_shape(*state, "ZUNION 4 none a nothing b WEIGHTS 9 1 9 1 WITHSCORES", "*6 z 0 x 1 y 12");
    expect_shape(*state, "ZDIFF 3 s none b WITHSCORES", "*4 w 1 x 1");
    expect_shape(*state, "ZDIFFSTORE s 2 a s", ":1");
    expect_shape(*state, "ZRANGE s 0 -1 WITHSCORES", "*2 z inf");
}

COMMANDS_TEST(sums_begin_with_the_smallest_input)
{
    expect_shape(*state, "ZADD a 0.1 x 0 p 0 q", ":3");
    expect_shape(*state, "ZADD b 0.2 x 0 p", ":2");
    expect_shape(*state, "ZADD c 0.3 x", ":1");
    expect_shape(*state, "ZINTER 3 a b c WITHSCORES", "*2 x 0.6");
    expect_shape(*state, "ZUNION 3 a b c WITHSCORES", "*6 p 0 q 0 x 0.6");
}

COMMANDS_TEST(large_sets_are_combined_within_limits)
{
    assert_string_equal(types_run_many(*state, "ZADD", "a", "# m#", 0, 60000), ":60000\r\n");
    assert_string_equal(types_run_many(*state, "ZADD", "b", "1 m#", 58000, 3000), ":3000\r\n");
    expect_shape(*state, "ZINTERCARD 2 a b", ":2000");
    expect_shape(*state, "ZINTERCARD 2 a b LIMIT 1500", ":1500");
    expect_shape(*state, "ZINTERCARD 2 a b LIMIT 2500", ":2000");
    expect_shape(*state, "ZUNIONSTORE b 2 a b", ":61000");
    expect_shape(*state, "ZRANGE b -1 -1 WITHSCORES", "*2 m59999 60000");
    assert_non_null(strstr(commands_run(*state, "ZUNIONSTORE b 17 a a a a a a a a a a a a a a a a a"),
                           "look at more than 1000000"));
    expect_shape(*state, "ZCARD b", ":61000");
}

COMMANDS_TEST(errors_come_in_the_order_of_redis)
{
    expect_shape(*state, "SET s v", "+OK");
    expect_shape(*state, "ZADD s NX XX 1", "-ERR syntax error");
    expect_shape(*state, "ZADD s NX XX x a", "-ERR XX and NX options at the same time are not compatible");
    expect_shape(*state, "ZADD s NX GT x a",
                 "-ERR GT, LT, and/or NX options at the same time are not compatible");
    expect_shape(*state, "ZADD s INCR x a 1 b", "-ERR INCR option supports a single increment-element pair");
    expect_shape(*state, "ZADD s 1 a", WRONG_TYPE);
    expect_shape(*state, "ZRANGE s x y REV REV", "-ERR syntax error");
    expect_shape(*state, "ZRANGE s x y LIMIT 0 1",
                 "-ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    expect_shape(*state, "ZCOUNT s x 1", "-ERR min or max is not a float");
    expect_shape(*state, "ZLEXCOUNT s a +", "-ERR min or max not valid string range item");
    expect_shape(*state, "ZPOPMIN s 0", WRONG_TYPE);
    expect_shape(*state, "ZMPOP 2 s MIN", "-ERR syntax error");
    expect_shape(*state, "ZMPOP 1 s MIN COUNT 0 x", "-ERR count should be greater than 0");
    expect_shape(*state, "ZUNION 0 s", "-ERR at least 1 input key is needed for 'zunion' command");
    expect_shape(*state, "ZUNION 1 s x", WRONG_TYPE);
    expect_shape(*state, "ZUNION 1 none WEIGHTS x", "-ERR weight value is not a float");
    expect_shape(*state, "ZDIFF 1 none WEIGHTS 1", "-ERR syntax error");
    expect_shape(*state, "ZRANK s a WITHSCORE x", "-ERR wrong number of arguments for 'zrank' command");
}

COMMANDS_TEST(command_tells_the_destination_and_the_inputs)
{
    expect_shape(*state, "COMMAND GETKEYSANDFLAGS zunionstore d 1 a WEIGHTS 2",
                 "*2 *2 d *2 +OW +update *2 a *2 +RO +access");
    expect_shape(*state, "COMMAND GETKEYS zunionstore d 2 a", "-ERR Invalid arguments specified for command");
    assert_non_null(strstr(reply_shape(*state, "COMMAND INFO zunionstore"), "+movablekeys :1 :1 :1"));
    assert_non_null(
        strstr(reply_shape(*state, "COMMAND DOCS zunion"), "token WEIGHTS flags *2 +optional +multiple *"));
}
