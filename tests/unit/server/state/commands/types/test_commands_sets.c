/* test_commands_sets.c: sets, random members, and the limits of commands for collections. */
#include "types_testing.h"
#include "unit_test.h"

COMMANDS_TEST(small_sets_keep_their_order_and_integers_are_sorted)
{
    expect(*state, "SADD s b a b", ":2\r\n");
    expect(*state, "SMEMBERS s", "*2\r\n$1\r\nb\r\n$1\r\na\r\n");
    expect(*state, "SMISMEMBER s a x", "*2\r\n:1\r\n:0\r\n");
    expect(*state, "SADD n 10 -2 9 -11", ":4\r\n");
    expect(*state, "SMEMBERS n", "*4\r\n$3\r\n-11\r\n$2\r\n-2\r\n$1\r\n9\r\n$2\r\n10\r\n");
}

COMMANDS_TEST(a_member_moves)
{
    expect(*state, "SADD s a b", ":2\r\n");
    expect(*state, "SET string v", "+OK\r\n");
    assert_non_null(strstr(commands_run(*state, "SMOVE s string a"), "-WRONGTYPE"));
    expect(*state, "SMOVE none string a", ":0\r\n");
    expect(*state, "SMOVE s s a", ":1\r\n");
    expect(*state, "SMOVE s t a", ":1\r\n");
    expect(*state, "SMOVE s t a", ":0\r\n");
    expect(*state, "SMOVE s t b", ":1\r\n");
    expect(*state, "EXISTS s", ":0\r\n");
    expect(*state, "SCARD t", ":2\r\n");
}

COMMANDS_TEST(sets_are_intersected_united_and_subtracted)
{
    (void)types_run_many(*state, "SADD", "a", "m#", 0, 6000);
    (void)types_run_many(*state, "SADD", "b", "m#", 5000, 3000);
    expect(*state, "SADD c m1 m5001 x", ":3\r\n");
    expect(*state, "SINTER a b c", "*1\r\n$5\r\nm5001\r\n");
    expect(*state, "SINTER a none", "*0\r\n");
    expect(*state, "SDIFF c none a", "*1\r\n$1\r\nx\r\n");
    expect(*state, "SINTERCARD 2 a b", ":1000\r\n");
    expect(*state, "SINTERCARD 2 a b LIMIT 700", ":700\r\n");
    expect(*state, "SINTERCARD 2 a b LIMIT 7000", ":1000\r\n");
    expect(*state, "EXPIRE c 100", ":1\r\n");
    expect(*state, "SUNIONSTORE c a b c", ":8001\r\n");
    expect(*state, "TTL c", ":-1\r\n");
    expect(*state, "SDIFFSTORE a a b", ":5000\r\n");
    expect(*state, "SINTERSTORE c a b", ":0\r\n");
    expect(*state, "EXISTS c", ":0\r\n");
}

static void count_members(const char *reply, uint32_t *counts)
{
    while ((reply = strchr(reply + 1, 'm')) != NULL) {
        counts[strtoul(reply + 1, NULL, 10)]++;
    }
}

COMMANDS_TEST(each_member_is_popped_once)
{
    uint32_t counts[2000] = {0};
    (void)types_run_many(*state, "SADD", "s", "m#", 0, 2000);
    expect(*state, "SPOP s 0", "*0\r\n");
    count_members(commands_run(*state, "SPOP s"), counts);
    count_members(commands_run(*state, "SPOP s 1500"), counts);
    expect(*state, "SCARD s", ":499\r\n");
    count_members(commands_run(*state, "SPOP s 500"), counts);
    for (size_t i = 0; i < 2000; i++) {
        assert_int_equal(counts[i], 1);
    }
    expect(*state, "SPOP s", "$-1\r\n");
}

/* Each is expected 1000 times; 200 more or less are six standard deviations. */
COMMANDS_TEST(reads_in_the_same_moment_draw_evenly)
{
    uint32_t counts[10] = {0};
    (void)types_run_many(*state, "SADD", "s", "m#", 0, 10);
    for (int i = 0; i < 2000; i++) {
        count_members(commands_run(*state, "SRANDMEMBER s"), counts);
        count_members(commands_run(*state, "SRANDMEMBER s 2"), counts);
        count_members(commands_run(*state, "SRANDMEMBER s -2"), counts);
    }
    for (size_t i = 0; i < 10; i++) {
        assert_in_range(counts[i], 800, 1200);
    }
}

static void expect_limit(struct commands_testing *testing, const char *line, const char *limit)
{
    const char *reply = commands_run(testing, line);
    assert_int_equal(reply[0], '-');
    assert_non_null(strstr(reply, limit));
}

COMMANDS_TEST(what_is_beyond_a_limit_is_refused_and_changes_nothing)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    struct commands_testing *testing = *state;
    assert_string_equal(types_run_many(testing, "SADD", "s", "#", 0, 500001), ":500001\r\n");
    const uint64_t digest = map_digest(testing->map);
    expect_limit(testing, "SUNION s s", "more than 1000000 elements");
    expect_limit(testing, "SINTERSTORE s s s", "more than 1000000 elements");
    expect_limit(testing, "SRANDMEMBER s -9223372036854775807", "more than 1000000 elements");
    expect_limit(testing, "SUNIONSTORE s s", "more than 500000 elements");
    expect_limit(testing, "COPY s t", "more than 500000 elements");
    expect_limit(testing, "MOVE s 1", "more than 500000 elements");
    expect_limit(testing, "SPOP s 250001", "more than 250000 elements");
    assert_int_equal(map_digest(testing->map), digest);
    expect(testing, "SINTERCARD 2 s s LIMIT 5", ":5\r\n");
    expect(testing, "RENAME s t", "+OK\r\n");
}
