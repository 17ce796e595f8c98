/* test_session_large_writes.c: request-memory, for reads, writes, transactions and scripts. */
#include "apply.h"
#include "map_sizes.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define TOO_MUCH "-ERR the request needs more than 2 MiB of memory (request-memory)"

/* `l` and `z` have 3 MB each, the strings b1 to b3 one. */
static struct cluster *make(uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.checkpoint_idle_ms = 50;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster,
                        "EVAL \"for first = 0, 14500, 500 do local l, z = {}, {} "
                        "for i = 1, 500 do l[i] = string.format('%099d', first + i):rep(2) "
                        "z[2 * i - 1], z[2 * i] = first + i, l[i] end "
                        "redis.call('RPUSH', 'l', unpack(l)) redis.call('ZADD', 'z', unpack(z)) end "
                        "for i = 1, 3 do redis.call('SET', 'b' .. i, ('x'):rep(1e6)) end return 1\" 0",
                        ":1");
    cluster_run(cluster, 500);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_options(cluster_node(cluster, id)->replica)->request_bytes_max = 2 << 20;
    }
    return cluster;
}

/* At the leader and at a follower. The last reply must begin so. */
static void expect_everywhere(struct cluster *cluster, const char *lines, const char *begin)
{
    for (int i = 0; i < 2; i++) {
        struct cluster_node *node = i == 0 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        cluster_send(client, lines);
        cluster_run(cluster, 500);
        const char *reply = cluster_received(client);
        while (strncmp(reply, "+OK\r\n", 5) == 0 || strncmp(reply, "+QUEUED\r\n", 9) == 0) {
            reply = strchr(reply, '\n') + 1;
        }
        if (strncmp(reply, begin, strlen(begin)) != 0) {
            fail_msg("%.200s: %.200s", lines, reply);
        }
    }
}

TEST(test_what_takes_too_much_is_refused_and_changes_nothing)
{
    static const char *const REQUESTS[] = {
        "MGET b1 b2 b3",
        "ZUNION 1 z",
        "SORT l ALPHA",

        "COPY l c",
        "ZRANGESTORE c z 0 -1",
        "ZREMRANGEBYRANK z 0 8000",
        "LPOP l 15000",
        "SORT l ALPHA STORE c",
        "BLMPOP 1 1 l LEFT COUNT 15000",
        "ONCE token 10 COPY l c",

        "MULTI\r\nBITOP NOT a b1\r\nCOPY a c\r\nCOPY a d\r\nEXEC",
        "MULTI\r\nRENAME l a\r\nCOPY a c\r\nEXEC",
        "MULTI\r\nSWAPDB 0 1\r\nSELECT 1\r\nCOPY l c\r\nEXEC",
        "MULTI\r\nONCE token 10\r\nSET a 1\r\nLRANGE l 0 -1\r\nEXEC",
        "EVAL \"for i = 1, 3 do redis.pcall('COPY', 'b1', i) end return 1\" 0",
        "EVAL \"redis.call('SET', 'a', 1) redis.pcall('LRANGE', 'l', 0, -1) return 1\" 0",
    };
    struct cluster *cluster = make(1);
    const uint64_t digest = map_digest(replica_map(cluster_find_leader(cluster)->replica));
    for (size_t i = 0; i < sizeof REQUESTS / sizeof REQUESTS[0]; i++) {
        expect_everywhere(cluster, REQUESTS[i], TOO_MUCH);
        assert_int_equal(map_digest(replica_map(cluster_find_leader(cluster)->replica)), digest);
    }
    expect_everywhere(cluster, "LRANGE l 0 -1", "*15000"); /* it leaves in parts */
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Its entries share their field, so its payload is small. */
TEST(test_a_large_stream_is_read_and_trimmed_but_not_copied)
{
    struct cluster *cluster = make(9);
    for (int i = 0; i < 6; i++) {
        cluster_tell_leader(
            cluster,
            "EVAL \"for i = 1, 2500 do redis.call('XADD', 's', '1-*', ('f'):rep(200), 1) end return 1\" 0",
            ":1");
    }
    cluster_tell_leader(cluster, "XGROUP CREATE s g 0", "+OK");
    expect_everywhere(cluster, "COPY s c", TOO_MUCH);
    expect_everywhere(cluster, "XRANGE s - +", "*15000");
    expect_everywhere(cluster, "EVAL \"return #redis.call('XRANGE', 's', '-', '+')\" 0", TOO_MUCH);
    expect_everywhere(cluster, "EVAL \"return #redis.call('DUMP', 's')\" 0", ":");
    expect_everywhere(cluster, "EVAL \"return redis.call('RESTORE', 'c', 0, redis.call('DUMP', 's'))\" 0",
                      TOO_MUCH);
    expect_everywhere(cluster, "XREAD STREAMS s 0", "*1");
    expect_everywhere(cluster, "XREAD COUNT 1000 STREAMS s 0", "*1");
    expect_everywhere(cluster, "MULTI\r\nXREADGROUP GROUP g c NOACK STREAMS s >\r\nEXEC",
                      TOO_MUCH ". Nothing");
    expect_everywhere(cluster, "MULTI\r\nXREADGROUP GROUP g c COUNT 9 STREAMS s >\r\nEXEC", "*1\r\n*1");
    expect_everywhere(cluster, "XREADGROUP GROUP g c STREAMS s >", "*");
    expect_everywhere(cluster, "MULTI\r\nXAUTOCLAIM s g d 0 - COUNT 15000\r\nEXEC", TOO_MUCH ". Nothing");
    expect_everywhere(cluster, "XADD s MAXLEN 14900 * f v", "$");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_copies_of_what_a_transaction_has_just_written_count)
{
    static const char *const WRITES[] = {"SET", "APPEND", "GETSET", "RPUSH"};
    struct cluster *cluster = make(21);
    for (size_t i = 0; i < 7; i++) { /* a list has no bits */
        char lines[32 * 1024];
        int at = sprintf(lines, "MULTI\r\n%s a %020000d\r\n", WRITES[i / 2], 0);
        for (int copy = 0; copy < 200; copy++) {
            at += i % 2 == 0 ? sprintf(lines + at, "COPY a c%d\r\n", copy)
                             : sprintf(lines + at, "BITOP NOT c%d a\r\n", copy);
        }
        (void)sprintf(lines + at, "EXEC");
        expect_everywhere(cluster, lines, TOO_MUCH);
    }
    cluster_destroy(cluster);
}

TEST(test_transactions_whose_short_commands_make_large_values_are_refused)
{
    static const char *const FORMATS[] = {"PFMERGE h%d dense", "LMOVE fat m%d LEFT LEFT"};
    struct cluster *cluster = make(7);
    struct byte_buffer lines = {0};
    char line[64];
    cluster_tell_leader(cluster, "EVAL \"for i = 1, 5000 do redis.call('PFADD', 'dense', i) end return 1\" 0",
                        ":1");
    for (int i = 0; i < 4; i++) {
        cluster_tell_leader(
            cluster, "EVAL \"for i = 1, 9 do redis.call('RPUSH', 'fat', ('x'):rep(1e5)) end return 1\" 0",
            ":1");
    }
    for (size_t i = 0; i < sizeof FORMATS / sizeof FORMATS[0]; i++) {
        byte_buffer_append(&lines, "MULTI\r\n", 7);
        for (int n = 0; n < 1000; n++) {
            const int at = (int)strcspn(FORMATS[i], "%");
            const int size =
                snprintf(line, sizeof line, "%.*s%d%s\r\n", at, FORMATS[i], n, FORMATS[i] + at + 2);
            byte_buffer_append(&lines, line, (size_t)size);
        }
        byte_buffer_append(&lines, "EXEC", sizeof "EXEC");
        expect_everywhere(cluster, (const char *)byte_buffer_front(&lines), TOO_MUCH);
        byte_buffer_deinit(&lines);
    }
    cluster_destroy(cluster);
}

/* `count` times `line` between two texts. */
static void expect_of_repeated(struct cluster *cluster, const char *const texts[3], int count,
                               const char *begin)
{
    struct byte_buffer lines = {0};
    byte_buffer_append(&lines, texts[0], strlen(texts[0]));
    for (int n = 0; n < count; n++) {
        byte_buffer_append(&lines, texts[1], strlen(texts[1]));
    }
    byte_buffer_append(&lines, texts[2], strlen(texts[2]) + 1);
    expect_everywhere(cluster, (const char *)byte_buffer_front(&lines), begin);
    byte_buffer_deinit(&lines);
}

/* `fat-list`, `fat-zset` and `fat-hash` get so many elements of 200 kB. */
static void add_fat_items(struct cluster *cluster, int count)
{
    char line[256];
    for (int i = 0; i < count; i++) {
        (void)snprintf(
            line, sizeof line,
            "EVAL \"local m = ARGV[1] .. ('x'):rep(2e5) redis.call('RPUSH', 'fat-list', m) "
            "redis.call('ZADD', 'fat-zset', 1, m) return redis.call('HSET', 'fat-hash', ARGV[1], m)\" 0 %d",
            i);
        cluster_tell_leader(cluster, line, ":1");
    }
}

TEST(test_short_commands_that_come_to_large_elements_are_refused)
{
    static const char *const REQUESTS[][3] = {
        {"MULTI\r\n", "ZPOPMIN fat-zset\r\n", "EXEC"},
        {"MULTI\r\nONCE token 10\r\n", "LPOP fat-list\r\n", "EXEC"},
        {"MULTI\r\nONCE token 10\r\nSET a 1\r\nHMGET one", " f", "\r\nEXEC"},
        {"MULTI\r\nONCE token 10\r\nSET a 1\r\nHRANDFIELD one -20 WITHVALUES", "", "\r\nEXEC"},
    };
    struct cluster *cluster = make(12);
    add_fat_items(cluster, 20);
    cluster_tell_leader(cluster, "EVAL \"return redis.call('HSET', 'one', 'f', ('x'):rep(2e5))\" 0", ":1");
    for (size_t i = 0; i < sizeof REQUESTS / sizeof REQUESTS[0]; i++) {
        expect_of_repeated(cluster, REQUESTS[i], 20, TOO_MUCH);
    }
    expect_everywhere(cluster, "MULTI\r\nLPOP fat-list\r\nEXEC", "*1\r\n$200001\r\n");
    expect_everywhere(cluster, "BLPOP fat-list 1", "*2\r\n$8\r\nfat-list");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_pipeline_that_moves_large_elements_takes_many_entries)
{
    struct cluster *cluster = make(13);
    add_fat_items(cluster, 20);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    const uint64_t before = cluster_last_index(client->node);
    for (int i = 0; i < 20; i++) {
        cluster_send(client, "RPOPLPUSH fat-list other");
    }
    cluster_run(cluster, 500);
    assert_true(cluster_last_index(client->node) >= before + 10);
    cluster_destroy(cluster);
}

TEST(test_large_elements_do_not_slow_down_writes_that_take_none)
{
    struct cluster *cluster = make(14);
    add_fat_items(cluster, 20);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    const uint64_t before = cluster_last_index(client->node);
    for (int i = 0; i < 10; i++) {
        cluster_send(client, "HINCRBY fat-hash n 1\r\nMULTI\r\nLPOP l\r\nRPOP l\r\nEXEC");
    }
    cluster_run(cluster, 500);
    assert_non_null(strstr(cluster_received(client), ":10\r\n"));
    assert_int_equal(cluster_last_index(client->node), before + 1);
    cluster_destroy(cluster);
}

TEST(test_few_commands_that_make_large_values_are_applied_in_parts)
{
    struct cluster *cluster = make(15);
    replica_options(cluster_find_leader(cluster)->replica)->request_bytes_max = 256 << 20;
    const struct application *application = cluster_follower(cluster, 0)->replica->application;
    const uint64_t before = application->task.map.pauses_count;
    cluster_tell_leader(
        cluster,
        "EVAL \"for i = 1, 60 do redis.call('BITOP', 'NOT', 'a', 'b1') redis.call('DEL', 'a') "
        "end return 1\" 0",
        ":1");
    cluster_assert_equal(cluster);
    assert_true(application->task.map.pauses_count >= before + 5);
    cluster_destroy(cluster);
}

TEST(test_a_write_that_only_looks_large_gets_its_own_reply)
{
    struct cluster *cluster = make(2);
    expect_everywhere(cluster, "LREM l 0 none", ":0\r\n");
    expect_everywhere(cluster, "ZRANGESTORE c z 0 1499", ":1500\r\n");
    expect_everywhere(cluster, "ZRANGESTORE c z 0 x", "-ERR value is not an integer");
    expect_everywhere(cluster, "MULTI\r\nLREM l 0 none\r\nLLEN l\r\nEXEC", "*2\r\n:0\r\n:15000\r\n");
    expect_everywhere(cluster, "BLMPOP 1 1 l LEFT COUNT 100", "*2\r\n$1\r\nl\r\n*100\r\n");
    expect_everywhere(cluster, "SELECT 1\r\nSET a 1\r\nSELECT 0\r\nLREM l 0 none\r\nLLEN l\r\nEXISTS a",
                      ":0\r\n:14800\r\n:0\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_large_write_outside_a_transaction_ignores_watched_keys)
{
    struct cluster *cluster = make(8);
    expect_everywhere(cluster, "WATCH w\r\nSET w 1\r\nLREM l 0 none\r\nMULTI\r\nSET a 1\r\nEXEC",
                      ":0\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
    expect_everywhere(cluster, "WATCH w\r\nLREM l 0 none\r\nMULTI\r\nSET a 1\r\nEXEC",
                      ":0\r\n+OK\r\n+QUEUED\r\n*1\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_large_write_outside_a_transaction_is_not_counted_as_exec)
{
    struct cluster *cluster = make(9);
    expect_everywhere(cluster, "LREM l 0 none", ":0\r\n");
    const char *counts = cluster_ask(cluster_find_leader(cluster), "INFO commandstats");
    assert_non_null(strstr(counts, "cmdstat_lrem:calls=1,"));
    assert_null(strstr(counts, "cmdstat_exec"));
    cluster_destroy(cluster);
}

TEST(test_script_kill_does_not_end_a_large_write)
{
    struct cluster *cluster = make(11);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *writer = cluster_connect(leader, 0), *killer = cluster_connect(leader, 0);
    cluster_send(writer, "MULTI");
    for (int i = 0; i < 200; i++) {
        cluster_send(writer, "PFADD h x");
    }
    cluster_run(cluster, 100);
    leader->clock_step_ns = 1000 * 1000;
    cluster_send(writer, "EXEC");
    for (int i = 0; i < 20; i++) {
        cluster_send(killer, "SCRIPT KILL");
        cluster_run(cluster, 1);
    }
    cluster_run(cluster, 500);
    assert_null(strstr(cluster_received(killer), "+OK"));
    assert_non_null(strstr(cluster_received(writer), "*200\r\n:1\r\n"));
    cluster_destroy(cluster);
}

TEST(test_commands_that_need_no_keys_have_the_limit_too)
{
    static const char *const REQUESTS[][3] = {
        {"COMMAND INFO", " acl", TOO_MUCH},
        {"COMMAND DOCS", " acl", TOO_MUCH},
        {"SUBSCRIBE", " ab", "-ERR too many subscriptions for this node's memory (request-memory)"},
    };
    struct cluster *cluster = make(10);
    for (size_t i = 0; i < sizeof REQUESTS / sizeof REQUESTS[0]; i++) {
        struct byte_buffer line = {0};
        byte_buffer_append(&line, REQUESTS[i][0], strlen(REQUESTS[i][0]));
        for (int n = 0; n < (i == 2 ? 17000 : 2000); n++) {
            byte_buffer_append(&line, REQUESTS[i][1], strlen(REQUESTS[i][1]));
        }
        byte_buffer_append(&line, "", 1);
        expect_everywhere(cluster, (const char *)byte_buffer_front(&line), REQUESTS[i][2]);
        byte_buffer_deinit(&line);
    }
    cluster_destroy(cluster);
}

TEST(test_small_changes_of_large_keys_share_an_entry)
{
    struct cluster *cluster = make(3);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    const uint64_t before = cluster_last_index(client->node);
    cluster_send(client, "LTRIM l 1 -1\r\nZREMRANGEBYSCORE z 0 5\r\nLTRIM l 1 -1\r\nZREMRANGEBYSCORE z 0 10");
    cluster_expect(client, "+OK\r\n:5\r\n+OK\r\n:5\r\n");
    assert_int_equal(cluster_last_index(client->node), before + 1);
    cluster_destroy(cluster);
}

TEST(test_a_write_is_judged_by_what_its_pipeline_has_moved)
{
    struct cluster *cluster = make(4);
    expect_everywhere(cluster, "RENAME l a\r\nCOPY a c\r\nRENAME a l", TOO_MUCH);
    cluster_destroy(cluster);
}

TEST(test_a_read_in_a_transaction_fails_alone)
{
    struct cluster *cluster = make(5);
    expect_everywhere(cluster, "MULTI\r\nSET a 1\r\nLRANGE l 0 -1\r\nEXEC",
                      "*2\r\n+OK\r\n" TOO_MUCH " for this reply\r\n");
    expect_everywhere(cluster, "MULTI\r\nSET a 1\r\nGET b1\r\nGET b2\r\nGET b3\r\nEXEC",
                      "*4\r\n+OK\r\n$1000000");
    expect_everywhere(cluster, "EVAL \"return #string.rep('x', 3e6)\" 0", "-ERR Error running script");
    assert_non_null(
        strstr(cluster_ask(cluster_find_leader(cluster), "EVAL \"return #string.rep('x', 3e6)\" 0"),
               "its values may take 2 MiB (request-memory)"));
    cluster_destroy(cluster);
}

TEST(test_a_draft_is_freed_when_its_entry_has_left)
{
    struct cluster *cluster = make(6);
    cluster_tell_leader(cluster, "EVAL \"return redis.call('APPEND', 'b1', 'x')\" 0", ":1000001");
    assert_int_equal(map_draft_bytes(replica_map(cluster_find_leader(cluster)->replica)), 0);
    cluster_destroy(cluster);
}
