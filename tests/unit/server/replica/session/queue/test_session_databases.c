/* test_session_databases.c: a command runs on the database that is selected when it begins, wherever it
 * runs. */
#include "command.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct exchange {
    const char *lines[12]; /* sent at once */
    const char *replies;
};

/* Each begins with key `k` of databases 0 to 2 being "0" to "2", on the leader and on a follower. */
static void expect_exchanges(const struct exchange *exchanges, size_t count)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *nodes[] = {leader, cluster_follower(cluster, 0)};
    for (size_t i = 0; i < 2 * count; i++) {
        struct cluster_client *client = cluster_connect(nodes[i % 2], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client, (const char *const[]){"FLUSHALL", "SET k 0", "SELECT 1", "SET k 1",
                                                         "SELECT 2", "SET k 2", "SELECT 0", NULL});
        cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n");
        cluster_send_lines(client, exchanges[i / 2].lines);
        cluster_expect(client, exchanges[i / 2].replies);
        cluster_disconnect(client);
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

#define EXPECT_EXCHANGES(exchanges) expect_exchanges(exchanges, sizeof(exchanges) / sizeof(exchanges)[0])

TEST(test_requests_in_a_queue_follow_the_select_in_front_of_them)
{
    static const struct exchange EXCHANGES[] = {
        {{"APPEND k a", "GET k", "SELECT 1", "APPEND k b", "GET k", "SELECT 2", "GET k"},
         ":2\r\n$2\r\n0a\r\n+OK\r\n:2\r\n$2\r\n1b\r\n+OK\r\n$1\r\n2\r\n"},
        {{"SELECT 1", "RESET", "GET k"}, "+OK\r\n+RESET\r\n$1\r\n0\r\n"},
        {{"SELECT 1", "SELECT 256", "SELECT x", "GET k"},
         "+OK\r\n-ERR DB index is out of range\r\n-ERR value is not an integer or out of "
         "range\r\n$1\r\n1\r\n"},
        {{"SELECT 1", "FLUSHDB", "DBSIZE", "SELECT 0", "DBSIZE", "FLUSHALL", "SELECT 2", "DBSIZE"},
         "+OK\r\n+OK\r\n:0\r\n+OK\r\n:1\r\n+OK\r\n+OK\r\n:0\r\n"},
        {{"SELECT 1", "ONCE token 60 INCR k", "ONCE token 60 INCR k", "SELECT 2", "ONCE token 60 INCR k"},
         "+OK\r\n:2\r\n:2\r\n+OK\r\n:3\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

TEST(test_select_inside_a_transaction_counts_for_what_is_behind_it)
{
    static const struct exchange EXCHANGES[] = {
        {{"SELECT 1", "MULTI", "INCR k", "SELECT 2", "INCR k", "EXEC", "INCR k"},
         "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n:2\r\n+OK\r\n:3\r\n:4\r\n"},
        {{"MULTI", "GET k", "SELECT 2", "GET k", "EXEC", "GET k"},
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n$1\r\n0\r\n+OK\r\n$1\r\n2\r\n$1\r\n2\r\n"},
        {{"MULTI", "SELECT 2", "DISCARD", "GET k"}, "+OK\r\n+QUEUED\r\n+OK\r\n$1\r\n0\r\n"},
        {{"MULTI", "SELECT 2", "GET", "EXEC", "GET k"},
         "+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'get' command\r\n"
         "-EXECABORT Transaction discarded because of previous errors.\r\n$1\r\n0\r\n"},
        {{"MULTI", "SELECT 256", "INCR k", "EXEC", "GET k"},
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n-ERR DB index is out of range\r\n:1\r\n$1\r\n1\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

static const char DELETES_ELSEWHERE[] =
    "EVAL \"redis.call('INCR', KEYS[1]) redis.call('SELECT', 2) redis.call('DEL', KEYS[1]) "
    "redis.call('SELECT', 0) redis.call('DEL', KEYS[1]) return 7\" 1 k";

TEST(test_the_select_of_a_script_ends_with_it)
{
    static const struct exchange EXCHANGES[] = {
        {{"EVAL \"redis.call('SELECT', 2) return redis.call('INCR', KEYS[1])\" 1 k", "INCR k"},
         ":3\r\n:1\r\n"},
        {{"SELECT 1", DELETES_ELSEWHERE, "GET k", "SELECT 2", "DBSIZE", "SELECT 0", "DBSIZE"},
         "+OK\r\n:7\r\n$1\r\n2\r\n+OK\r\n:0\r\n+OK\r\n:0\r\n"},
        {{"MULTI", "SELECT 1", "EVAL \"redis.call('SELECT', 2) return redis.call('INCR', KEYS[1])\" 1 k",
          "INCR k", "EXEC", "INCR k"},
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n:3\r\n:2\r\n:3\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

TEST(test_a_watched_key_stays_in_its_database)
{
    static const struct exchange EXCHANGES[] = {
        {{"WATCH k", "SELECT 1", "SET k x", "MULTI", "INCR n", "EXEC"},
         "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"},
        {{"WATCH k", "SET k x", "SELECT 1", "MULTI", "INCR n", "EXEC"},
         "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n"},
        {{"WATCH n", "SELECT 1", "WATCH n", "SET n x", "SELECT 0", "MULTI", "GET k", "EXEC"},
         "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n"},
        /* Both keys have the version of one EXEC. */
        {{"MULTI", "SET k x", "SELECT 1", "SET k y", "EXEC", "WATCH k", "SWAPDB 0 1", "MULTI", "GET k",
          "EXEC"},
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n"
         "*-1\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

TEST(test_keys_travel_between_databases)
{
    static const struct exchange EXCHANGES[] = {
        {{"SET a x EX 100", "MOVE a 1", "EXISTS a", "SELECT 1", "GET a", "TTL a", "MOVE a 0", "MOVE k 0"},
         "+OK\r\n:1\r\n:0\r\n+OK\r\n$1\r\nx\r\n:100\r\n:1\r\n:0\r\n"},
        {{"COPY k k DB 1", "COPY k k DB 1 REPLACE", "SELECT 1", "GET k", "COPY k k DB 1"},
         ":0\r\n:1\r\n+OK\r\n$1\r\n0\r\n-ERR source and destination objects are the same\r\n"},
        {{"SWAPDB 0 2", "GET k", "SELECT 2", "GET k", "SWAPDB 2 2", "GET k"},
         "+OK\r\n$1\r\n2\r\n+OK\r\n$1\r\n0\r\n+OK\r\n$1\r\n0\r\n"},
        {{"MULTI", "SWAPDB 0 2", "GET k", "SELECT 2", "INCR k", "EXEC"},
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*4\r\n+OK\r\n$1\r\n2\r\n+OK\r\n:1\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

/* It has met a key that is due by the clock and not by log time, and there is no room on the way to the
 * leader. */
TEST(test_a_transaction_that_runs_again_begins_where_it_did)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *other = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(
        client, (const char *const[]){"SET k 0", "SELECT 2", "SET k 2", "SET e v PX 50", "SELECT 0", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n");
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, true);
    }
    cluster_run(cluster, 80);
    cluster_send_set(other, "large", 5 << 20);
    cluster_settle(cluster);
    cluster_send_lines(
        client, (const char *const[]){"MULTI", "GET k", "SELECT 2", "EXISTS e", "EXEC", "GET k", NULL});
    cluster_run(cluster, 50);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, false);
    }
    cluster_expect(client,
                   "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n$1\r\n0\r\n+OK\r\n:0\r\n$1\r\n2\r\n");
    cluster_destroy(cluster);
}

/* What was on its way when the leader vanished is sent again. */
TEST(test_commands_that_come_back_keep_their_database)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = cluster_create_led(3, seed);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
        cluster_send(client, "SELECT 1");
        cluster_expect(client, "+OK\r\n");
        for (int i = 0; i < 20; i++) {
            cluster_send_lines(client,
                               (const char *const[]){"INCR k", "GET k", "MULTI", "INCR k", "EXEC",
                                                     "EVAL \"return redis.call('INCR', 'k')\" 0", NULL});
            cluster_run(cluster, 1);
            if (i == 10) {
                cluster_crash(leader);
            }
        }
        cluster_run(cluster, 10 * 1000);
        struct cluster_node *next = cluster_await_leader(cluster);
        assert_string_equal(cluster_ask(next, "DBSIZE"), ":0\r\n");
        cluster_forget_received(client);
        cluster_send(client, "GET k");
        cluster_expect(client, "$2\r\n60\r\n");
        cluster_destroy(cluster);
    }
}

/* The script and the EXEC share an entry, so the SWAPDB is only in the draft when the keys are compared. */
TEST(test_a_pipeline_with_select_shares_entries_and_survives_their_loss)
{
    enum { PAIRS = 50 };
    for (int is_lost = 0; is_lost <= 1; is_lost++) {
        struct cluster *cluster = cluster_create_led(3, 21);
        struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
        struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        assert_string_equal(cluster_ask(leader, "SET first write"), "+OK\r\n"); /* it brings the rules */
        cluster_run(cluster, 500);
        const uint64_t before = map_get_meta(node->replica->map)->applied_index;
        cluster_link(cluster, node->id, leader->id)->held = is_lost;
        for (int i = 0; i < PAIRS; i++) {
            cluster_send_lines(
                client, (const char *const[]){"INCRBY k 1", "SELECT 1", "INCRBY k 1000", "SELECT 0", NULL});
        }
        cluster_send(client, "SELECT 2");
        cluster_run(cluster, 10);
        if (is_lost) {
            cluster_crash(leader);
        }
        cluster_run(cluster, 3000);
        cluster_forget_received(client);
        cluster_send_lines(client,
                           (const char *const[]){"GET k", "SELECT 1", "GET k", "SELECT 0", "GET k", NULL});
        cluster_expect(client, "$-1\r\n+OK\r\n$5\r\n50000\r\n+OK\r\n$2\r\n50\r\n");
        assert_in_range(map_get_meta(node->replica->map)->applied_index - before, 1, PAIRS / 5);
        cluster_destroy(cluster);
    }
}

TEST(test_a_watched_key_changes_with_the_swap_of_a_script_just_before)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *clients[] = {cluster_connect(leader, CLUSTER_PLAIN_LISTENER),
                                        cluster_connect(leader, CLUSTER_PLAIN_LISTENER)};
    int aborted = 0;
    for (int i = 0; i < 2; i++) { /* either may be read first */
        struct cluster_client *watcher = clients[i], *swapper = clients[1 - i];
        cluster_send_lines(watcher, (const char *const[]){"MULTI", "SELECT 1", "SET k 10", "SELECT 0",
                                                          "SET k 0", "EXEC", "WATCH k", NULL});
        cluster_run(cluster, 100);
        cluster_forget_received(watcher);
        cluster_send(swapper, "EVAL \"return redis.call('SWAPDB', 0, 1)\" 0");
        cluster_send_lines(watcher, (const char *const[]){"MULTI", "INCR k", "EXEC", NULL});
        cluster_run(cluster, 100);
        assert_null(strstr(cluster_received(watcher), ":11"));
        aborted += strstr(cluster_received(watcher), "*-1") != NULL;
        cluster_forget_received(swapper);
    }
    assert_true(aborted > 0);
    cluster_destroy(cluster);
}

/* ---- while not all members know databases -------------------------------------------------------- */

#define FLUSHES "EVAL \"redis.call('FLUSHDB')\" 0"

/* A new cluster has not written anything, so its rules are not in force yet. */
TEST(test_a_new_cluster_has_databases_at_once)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = cluster_create(3, seed);
        cluster_start_all(cluster);
        struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client, (const char *const[]){"SELECT 255", "SET a 1", "DBSIZE", NULL});
        cluster_expect(client, "+OK\r\n+OK\r\n:1\r\n");
        cluster_destroy(cluster);
    }
}

TEST(test_a_blocking_command_follows_the_select_in_front_of_it)
{
    static const struct exchange EXCHANGES[] = {
        {{"RPUSH q a", "SELECT 1", "RPUSH q b", "BLPOP q 0", "BLPOP q 0.01"},
         ":1\r\n+OK\r\n:1\r\n*2\r\n$1\r\nq\r\n$1\r\nb\r\n*-1\r\n"},
        {{"RPUSH q a", "SELECT 1", "RPUSH q b", "ONCE t 9 BLPOP q 0", "EXISTS t"},
         ":1\r\n+OK\r\n:1\r\n*2\r\n$1\r\nq\r\n$1\r\nb\r\n:1\r\n"},
    };
    EXPECT_EXCHANGES(EXCHANGES);
}

TEST(test_an_item_goes_back_into_its_database)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *goes = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(goes, (const char *const[]){"SELECT 3", "RPUSH q x", NULL});
    cluster_expect(goes, "+OK\r\n:1\r\n");
    cluster_hold_links_to(cluster, node->id);
    cluster_send(goes, "BLPOP q 0");
    cluster_run(cluster, 20);
    cluster_disconnect(goes);
    cluster_heal(cluster);
    cluster_run(cluster, 200);
    struct cluster_client *looks = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(looks, (const char *const[]){"LLEN q", "SELECT 3", "LLEN q", NULL});
    cluster_expect(looks, ":0\r\n+OK\r\n:1\r\n");
    cluster_destroy(cluster);
}
