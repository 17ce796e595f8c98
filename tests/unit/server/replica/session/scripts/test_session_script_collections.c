/* test_session_script_collections.c: large collections in scripts, and in transactions that run as scripts
 * do. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>

/* A thousand times so many elements. */
static void fill(struct cluster *cluster, const char *name, const char *key, const char *words, int thousands)
{
    char line[256];
    (void)snprintf(line, sizeof line,
                   "EVAL \"for k = 0, %d do local t = {} for i = k * 1000, k * 1000 + 999 do for _, w in "
                   "ipairs({%s}) do t[#t + 1] = w end end redis.call('%s', '%s', unpack(t)) end return 1\" 0",
                   thousands - 1, words, name, key);
    cluster_tell_leader(cluster, line, ":1");
}

#define COPIES(count) "EVAL \"for i = 1, " #count " do redis.pcall('COPY', 'l', i) end return 1\" 0"

TEST(test_a_loop_of_copies_ends_before_it_takes_the_memory)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_tell_leader(cluster, "EVAL \"return redis.call('RPUSH', 'l', string.rep('x', 8000000))\" 0",
                        ":1");
    cluster_tell_leader(cluster, COPIES(100), "-ERR the request needs more than 256 MiB");
    cluster_send_lines(
        client, (const char *const[]){"MULTI", COPIES(20),
                                      "EVAL \"for i = 21, 40 do redis.pcall('COPY', 'l', i) end\" 0", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    cluster_send(client, "EXEC");
    cluster_expect_prefix(client, "-ERR the request needs more than 256 MiB");
    cluster_tell_leader(cluster, "DBSIZE", ":1");
    cluster_tell_leader(cluster, COPIES(2), ":1");
    cluster_tell_leader(cluster, "DBSIZE", ":3");
    cluster_destroy(cluster);
}

TEST(test_a_script_gets_an_unsorted_set_in_the_order_of_its_bytes)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    cluster_tell_leader(cluster, "SADD few 2 10 1", ":3");
    fill(cluster, "SADD", "many", "i", 1);
    cluster_tell_leader(cluster, "SORT few BY nosort LIMIT 1 1", "*1\r\n$1\r\n2\r\n");
    cluster_tell_leader(cluster,
                        "EVAL \"return table.concat(redis.call('SORT', 'few', 'BY', 'nosort'), ' ')\" 0",
                        "$6\r\n1 10 2\r\n");
    cluster_tell_leader(cluster,
                        "EVAL_RO \"return table.concat(redis.call('SORT_RO', 'many', 'BY', 'nosort', 'DESC', "
                        "'LIMIT', 9, 3), ' ')\" 0",
                        "$10\r\n990 99 989\r\n");
    cluster_destroy(cluster);
}

/* Each look at the clock takes a millisecond. */
static struct cluster_client *begin_slowly(struct cluster *cluster, const char *const *lines)
{
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    leader->clock_step_ns = 1000 * 1000;
    cluster_send_lines(client, lines);
    cluster_run(cluster, 50);
    return client;
}

TEST(test_others_go_on_while_one_command_of_a_script_takes_long)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    fill(cluster, "SADD", "s", "i", 2);
    struct cluster_client *client =
        begin_slowly(cluster, (const char *const[]){"EVAL \"return #redis.call('SPOP', 's', 900)\" 0", NULL});
    cluster_expect_nothing(client, 50);
    assert_string_equal(cluster_ask(client->node, "SCARD s"), ":2000\r\n");
    cluster_expect(client, ":900\r\n");
    assert_string_equal(cluster_ask(client->node, "SCARD s"), ":1100\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* The rest of the command, and what the script calls after it, must not reach the map. */
TEST(test_a_leader_may_be_replaced_in_the_middle_of_a_command_of_a_script)
{
    static const char *const CALLS[] = {
        "redis.pcall('MOVE', 'h', 1)",
        "redis.pcall('SPOP', 's', 900)",
        "for i = 1, 300 do redis.pcall('LMOVE', 'l', 'm', 'LEFT', 'LEFT') end",
    };
    struct cluster *cluster = cluster_create(3, 3);
    cluster->node_bytes = 64;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    char line[200];
    fill(cluster, "SADD", "s", "i", 2);
    fill(cluster, "HSET", "h", "i, i", 1);
    fill(cluster, "RPUSH", "l", "i", 2);
    cluster_tell_leader(cluster, "HEXPIRE h 1000 FIELDS 1 7", "*1\r\n:1");
    for (int i = 0; i < 3; i++) {
        (void)snprintf(line, sizeof line, "EVAL \"%s return redis.pcall('INCR', 'n')\" 0", CALLS[i]);
        struct cluster_client *client = begin_slowly(cluster, (const char *const[]){line, NULL});
        cluster_expect_nothing(client, 1);
        (void)snprintf(line, sizeof line, "RAFT TRANSFER %llu",
                       (unsigned long long)cluster_follower(cluster, 0)->id);
        cluster_tell_leader(cluster, line, "+OK");
        client->node->clock_step_ns = 0;
        (void)snprintf(line, sizeof line, ":%d\r\n", i + 1);
        cluster_expect(client, line);
    }
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SCARD s"), ":1100\r\n");
    assert_string_equal(cluster_ask(leader, "LLEN m"), ":300\r\n");
    assert_string_equal(cluster_ask(leader, "EXISTS h"), ":0\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Purges are busy with other keys, so the field is gone before it is removed. */
TEST(test_a_watched_hash_has_changed_when_a_field_expires)
{
    struct cluster *cluster = cluster_create_led(1, 4);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_tell_leader(
        cluster, "EVAL \"for i = 1, 20000 do redis.call('SET', i, i, 'PX', 90) end return 1\" 0", ":1");
    cluster_tell_leader(cluster, "HSET h a 1 b 2", ":2");
    cluster_tell_leader(cluster, "HPEXPIRE h 100 FIELDS 1 a", "*1\r\n:1");
    cluster_send_lines(client, (const char *const[]){"WATCH h", "MULTI", "SET k v", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n");
    cluster->now_ms += 200; /* without a turn */
    cluster_send(client, "EXEC");
    cluster_expect(client, "*-1\r\n");
    cluster_destroy(cluster);
}
