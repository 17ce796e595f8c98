/* test_replica_statistics.c: what is counted, where, and how often. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

static void expect_line(struct cluster_node *node, const char *line)
{
    char whole[200];
    snprintf(whole, sizeof whole, "\r\n%s", line);
    const char *info = cluster_ask(node, "INFO all");
    if (strstr(info, whole) == NULL) {
        fail_msg("node %d does not say '%s': %s", (int)node->id, line, info);
    }
}

TEST(test_a_command_is_counted_once_by_the_node_that_answers_it)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    leader->clock_step_ns = 3000;
    for (int i = 0; i < 3; i++) {
        (void)cluster_ask(leader, "SET k v");
    }
    (void)cluster_ask(follower, "SET k v");
    cluster_run(cluster, 500);
    expect_line(leader, "cmdstat_set:calls=3,usec=9,usec_per_call=3.00,rejected_calls=0,failed_calls=0");
    expect_line(follower, "cmdstat_set:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0");
    expect_line(follower, "errorstat_MOVED:count=1");
    expect_line(leader, "latency_percentiles_usec_set:p50=3.071,");
    /* What is applied again after a start was answered long ago. */
    cluster_crash(leader);
    assert_true(cluster_start_node(leader));
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    assert_null(strstr(cluster_ask(leader, "INFO commandstats"), "cmdstat_set"));
    cluster_destroy(cluster);
}

/* Of calls at the same moment each sixteenth is timed; whatever may be slow, always. */
TEST(test_times_of_quick_successions_are_those_of_some)
{
    struct cluster *cluster = cluster_create_led(1, 9);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "SET k v");
    cluster_expect(client, "+OK\r\n");
    node->clock_step_ns = 2000;
    for (int i = 0; i < 40; i++) {
        cluster_send(client, "GET k");
        cluster_send(client, "EXISTS 1 2 3 4 5 6 7 8");
    }
    cluster_run(cluster, 100);
    uint64_t looks = node->clock_ns / 2000;
    const uint64_t requests_measured = 4; /* of 80: see server/replica/session/queue/answer_times.c */
    assert_int_equal(looks, 2 * (3 + 40) + 3 * requests_measured);
    expect_line(node, "cmdstat_get:calls=40,usec=66,usec_per_call=2.00,");
    expect_line(node, "cmdstat_exists:calls=40,usec=80,usec_per_call=2.00,");
    cluster_destroy(cluster);
}

/* At the node that was asked, and so is what a script calls. */
TEST(test_transactions_and_scripts_are_counted_once_in_a_cluster)
{
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
#define INCREMENT "EVAL \"redis.call('GET',KEYS[1]) return redis.call('INCR',KEYS[1])\" 1 k"
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET k 1", "GET k", "EXEC", INCREMENT, "MULTI",
                                                     "STRLEN k", INCREMENT, "EXEC",
                                                     "SCRIPT LOAD \"return 1\"", NULL});
    cluster_run(cluster, 1000);
    expect_line(follower, "cmdstat_multi:calls=2,");
    expect_line(follower, "cmdstat_exec:calls=2,");
    expect_line(follower, "cmdstat_set:calls=1,");
    expect_line(follower, "cmdstat_get:calls=3,");
    expect_line(follower, "cmdstat_incr:calls=2,");
    expect_line(follower, "cmdstat_strlen:calls=1,");
    expect_line(follower, "cmdstat_eval:calls=2,");
    expect_line(follower, "cmdstat_script|load:calls=1,");
    static const char *const ELSEWHERE[] = {"exec", "set", "strlen", "eval", "script", "get", "incr"};
    for (size_t i = 0; i < sizeof ELSEWHERE / sizeof *ELSEWHERE; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "cmdstat_%s", ELSEWHERE[i]);
        assert_null(strstr(cluster_ask(leader, "INFO commandstats"), name));
    }
    assert_null(strstr(cluster_ask(follower, "INFO commandstats"), "cmdstat_ping"));
    cluster_destroy(cluster);
}

static void run_failing_scripts(struct cluster *cluster, struct cluster_node *node)
{
    static const char *const REQUESTS[] = {
        "AUTH app secret",
        "EVAL \"redis.call('SET','k','v') redis.call('GET','k') redis.call('GET','k2') return 1\" 0",
        "EVAL \"redis.pcall('XGROUP','CREATECONSUMER','k2','g','c') redis.pcall('GET')\" 0",
        "EVAL \"return redis.call('LPUSH','k','x')\" 0",
        "EVAL \"for i=1,3 do redis.pcall('GET','other') end redis.pcall('INCR','k')\" 0",
        NULL};
    (void)cluster_ask(cluster_find_leader(cluster), "ACL SETUSER app on >secret ~k* +@all -incr");
    cluster_run(cluster, 500);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    for (size_t i = 0; REQUESTS[i] != NULL; i++) {
        cluster_send(client, REQUESTS[i]);
        cluster_run(cluster, 300);
    }
}

TEST(test_a_follower_counts_and_logs_the_calls_of_scripts_as_the_leader_does)
{
    for (int is_follower = 0; is_follower <= 1; is_follower++) {
        struct cluster *cluster = cluster_create_led(3, 13);
        struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
        struct cluster_node *node = is_follower ? follower : leader, *other = is_follower ? leader : follower;
        run_failing_scripts(cluster, node);
        expect_line(node, "cmdstat_get:calls=2,usec=0,usec_per_call=0.00,rejected_calls=4,failed_calls=0");
        expect_line(node, "cmdstat_lpush:calls=1,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=1");
        expect_line(node, "cmdstat_eval:calls=4,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=1");
        expect_line(node, "cmdstat_xgroup|createconsumer:calls=1,");
        expect_line(node, "errorstat_WRONGTYPE:count=1\r");
        expect_line(node, "total_error_replies:7\r");
        expect_line(node, "keyspace_hits:1\r");
        expect_line(node, "keyspace_misses:1\r");
        expect_line(node, "acl_access_denied_key:3\r");
        expect_line(node, "acl_access_denied_cmd:1\r");
        const char *log = cluster_ask(node, "ACL LOG");
        assert_non_null(strstr(log, ":3\r\n$6\r\nreason\r\n$3\r\nkey\r\n$7\r\ncontext\r\n$3\r\nlua\r\n"));
        assert_non_null(strstr(log, "$4\r\nincr\r\n$8\r\nusername\r\n$3\r\napp\r\n"));
        expect_line(other, "total_error_replies:0\r");
        assert_null(strstr(cluster_ask(other, "ACL LOG"), "lua"));
        cluster_destroy(cluster);
    }
}

TEST(test_a_follower_logs_the_denials_of_a_script_that_is_stopped)
{
    struct cluster *cluster = cluster_create_led(3, 14);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    (void)cluster_ask(leader, "ACL SETUSER app on >secret ~k* +@all");
    cluster_run(cluster, 500);
    leader->clock_step_ns = 1000 * 1000;
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "AUTH app secret");
    cluster_expect(client, "+OK\r\n");
    cluster_send(client, "EVAL \"redis.pcall('GET','other') while true do end\" 0");
    cluster_expect_prefix(client, "-ERR Script ran for too long");
    expect_line(follower, "acl_access_denied_key:1\r");
    cluster_destroy(cluster);
}

TEST(test_errors_are_counted_by_their_code_and_command)
{
    struct cluster *cluster = cluster_create_led(1, 2);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)cluster_ask(node, "SET k v");
    (void)cluster_ask(node, "INCR k");
    (void)cluster_ask(node, "INCR");
    (void)cluster_ask(node, "NOSUCH");
    (void)cluster_ask(node, "HELLO 9");
    expect_line(node, "cmdstat_incr:calls=1,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=1");
    expect_line(node, "errorstat_ERR:count=3");
    expect_line(node, "errorstat_NOPROTO:count=1");
    expect_line(node, "total_error_replies:4");
    cluster_destroy(cluster);
}

TEST(test_looks_at_keys_are_hits_and_misses)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)cluster_ask(node, "MSET a 1 b 2");
    (void)cluster_ask(node, "INCR a"); /* not to answer it */
    (void)cluster_ask(node, "MGET a b c");
    (void)cluster_ask(node, "GETDEL a");
    (void)cluster_ask(node, "EXISTS a b");
    expect_line(node, "keyspace_hits:4");
    expect_line(node, "keyspace_misses:2");
    cluster_destroy(cluster);
}

TEST(test_keys_that_expire_are_counted_by_the_leader)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    (void)cluster_ask(leader, "SET a 1 PX 100");
    (void)cluster_ask(leader, "SET b 1 PX 100");
    (void)cluster_ask(leader, "SET c 1 PX 100000");
    expect_line(leader, "db0:keys=3,expires=3,avg_ttl=0");
    cluster_run(cluster, 2000);
    expect_line(leader, "expired_keys:2");
    expect_line(leader, "db0:keys=1,expires=1,avg_ttl=0");
    expect_line(cluster_follower(cluster, 0), "expired_keys:0");
    /* A standalone port is one server. */
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "INFO stats");
    cluster_run(cluster, 10);
    assert_non_null(strstr(cluster_received(client), "\r\nexpired_keys:2\r\n"));
    cluster_destroy(cluster);
}

TEST(test_a_slow_command_is_remembered_with_its_client)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "CLIENT SETNAME me");
    cluster_expect(client, "+OK\r\n");
    node->clock_step_ns = 10000000;
    char line[400] = "DEL ";
    memset(line + 4, 'k', 130);
    for (int i = 0; i < 40; i++) {
        strcat(line, " k");
    }
    cluster_send(client, line);
    cluster_send(client, "EXISTS k"); /* its reply may wait behind the other */
    cluster_expect(client, ":0\r\n:0\r\n");
    node->clock_step_ns = 0;
    const char *slow = cluster_ask(node, "SLOWLOG GET");
    assert_memory_equal(slow, "*2\r\n*6\r\n:1\r\n", 12);
    assert_non_null(strstr(slow, "\r\n:10000\r\n*2\r\n$6\r\nEXISTS\r\n$1\r\nk\r\n"));
    const char *first = strstr(slow, "*32\r\n$3\r\nDEL\r\n$146\r\nkkkk");
    assert_non_null(first);
    assert_non_null(strstr(first, "kk... (2 more bytes)\r\n$1\r\nk\r\n"));
    assert_non_null(strstr(first, "\r\n$23\r\n... (11 more arguments)\r\n"));
    assert_non_null(strstr(first, "\r\n$2\r\nme\r\n"));
    assert_string_equal(cluster_ask(node, "SLOWLOG RESET"), "+OK\r\n");
    assert_string_equal(cluster_ask(node, "SLOWLOG LEN"), ":0\r\n");
    assert_memory_equal(cluster_ask(node, "LATENCY LATEST"), "*1\r\n", 4);
    assert_string_equal(cluster_ask(node, "LATENCY RESET"), ":1\r\n");
    assert_string_equal(cluster_ask(node, "LATENCY LATEST"), "*0\r\n");
    cluster_destroy(cluster);
}

/* Also those of which only some are timed otherwise. */
TEST(test_the_slow_log_has_all_that_take_as_long_as_is_set)
{
    struct cluster *cluster = cluster_create_led(1, 10);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    struct replica_options *options = replica_options(node->replica);
    options->slow_command_us = 0;
    options->slow_commands_max = 50;
    for (int i = 0; i < 40; i++) {
        cluster_send(client, "GET k");
    }
    cluster_run(cluster, 100);
    assert_string_equal(cluster_ask(node, "SLOWLOG LEN"), ":40\r\n");
    options->slow_commands_max = 10; /* counts from the next one on */
    assert_memory_equal(cluster_ask(node, "SLOWLOG GET 1"), "*1\r\n*6\r\n:40\r\n", 13);
    assert_memory_equal(cluster_ask(node, "SLOWLOG GET 50"), "*10\r\n*6\r\n:41\r\n", 14);
    options->slow_command_us = UINT64_MAX;
    assert_string_equal(cluster_ask(node, "SLOWLOG RESET"), "+OK\r\n");
    assert_string_equal(cluster_ask(node, "SLOWLOG LEN"), ":0\r\n");
    options->slow_command_us = options->slow_commands_max = 0;
    (void)cluster_ask(node, "GET k");
    assert_string_equal(cluster_ask(node, "SLOWLOG LEN"), ":0\r\n");
    cluster_destroy(cluster);
}

TEST(test_latency_has_all_that_take_as_long_as_is_set)
{
    struct cluster *cluster = cluster_create_led(1, 12);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    replica_options(node->replica)->latency_event_us = 2000;
    for (uint64_t step_ms = 1; step_ms <= 2; step_ms++) {
        assert_string_equal(cluster_ask(node, "LATENCY HISTORY command"), "*0\r\n");
        node->clock_step_ns = step_ms * 1000000;
        for (int i = 0; i < 40; i++) {
            cluster_send(client, "GET k");
        }
        cluster_run(cluster, 100);
        node->clock_step_ns = 0;
    }
    assert_memory_equal(cluster_ask(node, "LATENCY HISTORY command"), "*40\r\n", 5);
    cluster_destroy(cluster);
}

TEST(test_a_slow_transaction_tells_how_long_it_is)
{
    struct cluster *cluster = cluster_create_led(1, 11);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    replica_options(node->replica)->slow_command_us = 0;
    cluster_send(client, "MULTI");
    cluster_send(client, "SET k v");
    cluster_send(client, "CONFIG SET requirepass secret");
    cluster_send(client, "EXEC");
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_ask(node, "SLOWLOG GET"), "*2\r\n$4\r\nEXEC\r\n$12\r\n(2 commands)\r\n"));
    cluster_destroy(cluster);
}

TEST(test_resetstat_counts_anew)
{
    struct cluster *cluster = cluster_create_led(1, 6);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)cluster_ask(node, "SET k v");
    (void)cluster_ask(node, "GET k");
    (void)cluster_ask(node, "NOSUCH");
    assert_string_equal(cluster_ask(node, "CONFIG RESETSTAT"), "+OK\r\n");
    const char *info = cluster_ask(node, "INFO all");
    assert_null(strstr(info, "cmdstat_set"));
    assert_null(strstr(info, "errorstat_ERR"));
    assert_non_null(strstr(info, "\r\nkeyspace_hits:0\r\n"));
    assert_non_null(strstr(info, "\r\ntotal_commands_processed:1\r\n"));
    assert_non_null(strstr(info, "\r\ntotal_connections_received:0\r\n"));
    expect_line(node, "cmdstat_config|resetstat:calls=1,");
    cluster_destroy(cluster);
}

TEST(test_the_rate_is_that_of_the_last_second_and_a_half)
{
    struct cluster *cluster = cluster_create_led(1, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    for (int i = 0; i < 200; i++) {
        cluster_send(client, "PING");
        cluster_run(cluster, 10);
    }
    expect_line(node, "instantaneous_ops_per_sec:100");
    cluster_run(cluster, 5000);
    expect_line(node, "instantaneous_ops_per_sec:0");
    cluster_destroy(cluster);
}

TEST(test_a_client_that_is_killed_gets_nothing_more)
{
    struct cluster *cluster = cluster_create_led(1, 8);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *killer = cluster_connect(node, 0);
    client->takes_output = false;
    cluster_send(client, "ECHO hello");
    cluster_run(cluster, 10);
    cluster_send(client, "SET k v"); /* on its way when it is killed */
    char line[64];
    snprintf(line, sizeof line, "CLIENT KILL ID %llu",
             (unsigned long long)replica_client_info(client->client)->id);
    cluster_send(killer, line);
    cluster_expect(killer, ":1\r\n");
    client->takes_output = true;
    cluster_run(cluster, 100);
    assert_true(client->ended_by_node);
    assert_int_equal(byte_buffer_size(&client->received), 0);
    cluster_send(killer, "CLIENT KILL TYPE normal SKIPME no");
    cluster_expect(killer, ":1\r\n");
    cluster_run(cluster, 100);
    assert_true(killer->ended_by_node);
    cluster_destroy(cluster);
}

TEST(test_a_blocked_command_counts_as_run_however_it_ends)
{
    struct cluster *cluster = cluster_create_led(1, 20);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *worker = cluster_connect(node, 0);
    char line[64];
    replica_options(node->replica)->slow_command_us = 0;
    replica_options(node->replica)->slow_commands_max = 8;
    cluster_send(worker, "BLPOP jobs 0");
    cluster_run(cluster, 100);
    assert_string_equal(cluster_ask(node, "RPUSH jobs a"), ":1\r\n");
    cluster_expect(worker, "*2\r\n$4\r\njobs\r\n$1\r\na\r\n");
    assert_non_null(
        strstr(cluster_ask(node, "SLOWLOG GET 1"), "*3\r\n$5\r\nBLPOP\r\n$4\r\njobs\r\n$1\r\n0\r\n"));
    cluster_send(worker, "CLIENT ID");
    cluster_send(worker, "BLPOP jobs 0");
    cluster_run(cluster, 100);
    const char *id = cluster_received(worker) + 1;
    snprintf(line, sizeof line, "CLIENT UNBLOCK %.*s ERROR", (int)strcspn(id, "\r"), id);
    assert_string_equal(cluster_ask(node, line), ":1\r\n");
    cluster_run(cluster, 100);
    expect_line(node, "cmdstat_blpop:calls=2,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=1");
    expect_line(node, "errorstat_UNBLOCKED:count=1");
    cluster_destroy(cluster);
}
