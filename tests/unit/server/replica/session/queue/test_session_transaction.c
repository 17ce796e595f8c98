/* test_session_transaction.c: MULTI, EXEC, DISCARD, WATCH. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ABORTED "-EXECABORT Transaction discarded because of previous errors.\r\n"

TEST(test_all_commands_are_carried_out_together)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"SET a 1", "multi", "INCRBY a 100", "PING", "GET a",
                                                     "Exec", "INCR a", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
                           "*3\r\n:101\r\n+PONG\r\n$3\r\n101\r\n:102\r\n");
    cluster_send(client, "EXEC");
    cluster_expect(client, "-ERR EXEC without MULTI\r\n");
    cluster_destroy(cluster);
}

TEST(test_nothing_is_carried_out_after_a_command_that_was_refused)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "SET a", "EXEC", "EXISTS a", NULL});
    cluster_expect(client,
                   "+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'set' command\r\n" ABORTED ":0\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "DISCARD", "EXISTS a", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+OK\r\n:0\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_wrong_subcommand_is_refused_when_it_comes)
{
    struct cluster *cluster = cluster_create_led(3, 21);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "SCRIPT LAOD x", "EXEC", "MULTI",
                                                     "INCR a", "OBJECT ENCODING", "EXEC", "EXISTS a", NULL});
    cluster_expect(
        client, "+OK\r\n+QUEUED\r\n-ERR unknown subcommand 'LAOD'. Try SCRIPT HELP.\r\n" ABORTED
                "+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'object|encoding' command\r\n" ABORTED
                ":0\r\n");
    cluster_destroy(cluster);
}

#define WRONG_EXEC                                                                                           \
    "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command\r\n"

TEST(test_an_exec_that_is_refused_ends_the_transaction)
{
    struct cluster *cluster = cluster_create_led(3, 22);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "EXEC x", "EXISTS a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n" WRONG_EXEC ":0\r\n-ERR EXEC without MULTI\r\n");
    cluster_send(client, "WATCH a");
    cluster_expect(client, "+OK\r\n");
    assert_string_equal(cluster_ask(leader, "SET a 1"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"EXEC x", "MULTI", "INCR a", "EXEC", NULL});
    cluster_expect(client, WRONG_EXEC "+OK\r\n+QUEUED\r\n*1\r\n:2\r\n");
    cluster_destroy(cluster);
}

/* It comes while the one before it is on its way. */
TEST(test_an_exec_that_is_refused_takes_no_watched_keys_from_others)
{
    struct cluster *cluster = cluster_create_led(3, 23);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send(client, "WATCH a");
    cluster_expect(client, "+OK\r\n");
    assert_string_equal(cluster_ask(leader, "SET a 1"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "EXEC", "EXEC x", "GET a", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*-1\r\n" WRONG_EXEC "$1\r\n1\r\n");
    cluster_destroy(cluster);
}

/* The second one is sent to the leader while the first one waits for its read index. */
TEST(test_an_exec_that_is_answered_early_leaves_the_watched_keys_of_an_earlier_one)
{
    struct cluster *cluster = cluster_create_led(3, 24);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), 0);
    cluster_send_lines(client, (const char *const[]){"READONLY", "WATCH a", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n");
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    cluster_send_lines(
        client, (const char *const[]){"MULTI", "GET a", "EXEC", "WATCH b", "MULTI", "SET b 1", "EXEC", NULL});
    cluster_expect_prefix(client, "+OK\r\n+QUEUED\r\n*-1\r\n");
    cluster_destroy(cluster);
}

TEST(test_reset_and_quit_end_what_multi_began)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send_lines(client,
                       (const char *const[]){"MULTI", "RESET", "INCR a", "MULTI", "QUIT", "INCR a", NULL});
    cluster_expect(client, "+OK\r\n+RESET\r\n:1\r\n+OK\r\n+OK\r\n");
    assert_true(client->ended_by_node);
    assert_string_equal(cluster_ask(leader, "INCR a"), ":2\r\n");
    cluster_destroy(cluster);
}

TEST(test_exec_does_nothing_when_a_watched_key_has_changed)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send_lines(client, (const char *const[]){"SET a 1", "WATCH a b", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n");
    assert_string_equal(cluster_ask(leader, "SET b 1"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET a 2", "EXEC", "GET a", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*-1\r\n$1\r\n1\r\n");
    /* Sent at once; and EXEC forgets what was watched. */
    cluster_send_lines(
        client, (const char *const[]){"WATCH a", "MULTI", "SET a 2", "EXEC", "MULTI", "GET a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n$1\r\n2\r\n");
    cluster_destroy(cluster);
}

/* A client may watch a key again and again without EXEC or UNWATCH. */
TEST(test_a_key_that_is_watched_again_takes_no_more_room)
{
    struct cluster *cluster = cluster_create_led(1, 18);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    for (int i = 0; i < 5000; i++) {
        cluster_send(client, "WATCH a b a");
        cluster_expect(client, "+OK\r\n");
    }
    assert_string_equal(cluster_ask(leader, "SET a 1"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"WATCH a", "MULTI", "SET a 2", "EXEC", "GET a", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n$1\r\n1\r\n");
    for (int i = 0; i < 16384;
         i++) { /* of 512 bytes, with what is kept beside them and, once, of the database */
        char line[600];
        (void)snprintf(line, sizeof line, "WATCH %0*d", i == 0 ? 480 : 496, i);
        cluster_run(cluster, i % 100 == 0);
        cluster_send(client, line);
        cluster_expect(client, "+OK\r\n");
    }
    cluster_send(client, "WATCH a");
    cluster_expect(client, "-ERR too many keys are watched: 8 MiB of them are possible\r\n");
    struct cluster_client *other = cluster_connect(leader, 0);
    replica_options(leader->replica)->pending_bytes_max = 4096;
    char large[1200];
    (void)snprintf(large, sizeof large, "WATCH %01100d", 0);
    cluster_send(other, large);
    cluster_expect_prefix(other, "-ERR too much waits for EXEC on this node");
    cluster_send_lines(other, (const char *const[]){"WATCH b", "MULTI", "INCR b", "EXEC", NULL});
    cluster_expect(other, "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"); /* a small one has its share */
    (void)snprintf(large, sizeof large, "ECHO %01100d", 0);
    cluster_send_lines(other, (const char *const[]){"MULTI", large, "EXEC", "PING", NULL});
    cluster_expect(other, "+OK\r\n-ERR too much waits for EXEC on this node: the transaction is refused\r\n"
                          "-EXECABORT Transaction discarded because of previous errors.\r\n+PONG\r\n");
    (void)snprintf(large, sizeof large, "WATCH %01100d", 0);
    cluster_send(client, "UNWATCH");
    cluster_expect(client, "+OK\r\n");
    cluster_send(other, large);
    cluster_expect(other, "+OK\r\n");
    cluster_destroy(cluster);
}

/* Sent at once, so that the first transaction waits while WATCH comes. */
TEST(test_a_watch_behind_a_transaction_counts_for_the_next_one_only)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send_lines(client, (const char *const[]){"EXISTS a", "MULTI", "INCR a", "EXEC", "WATCH k",
                                                     "MULTI", "INCR a", "EXEC", NULL});
    cluster_expect(client, ":0\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n");
    assert_string_equal(cluster_ask(leader, "SET k 1"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*1\r\n:3\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_transaction_without_a_leader_is_refused_as_a_whole)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    cluster_isolate(cluster, follower->id);
    cluster_run(cluster, 1000);
    struct cluster_client *client = cluster_connect(follower, 0);
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET a 2", "EXEC", "PING", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n-CLUSTERDOWN The cluster is down\r\n+PONG\r\n");
    cluster_destroy(cluster);
}

/* A script that changes what the commands behind it see, and sees what those before it did. */
TEST(test_scripts_within_a_transaction_run_in_their_place)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (int i = 0; i < 2; i++) {
        struct cluster_client *client = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client, (const char *const[]){
                                       "CLIENT SETNAME me", "SET a 1", "MULTI", "INCR a",
                                       "EVAL \"redis.call('INCR', 'a') return redis.call('GET', 'a')\" 0",
                                       "INCR a", "CLIENT GETNAME", "EVAL \"return redis.call('GET', 'a')\" 0",
                                       "EVAL \"return {err = 'no'}\" 0", "EXEC", "GET a", NULL});
        cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
                               "+QUEUED\r\n*6\r\n:2\r\n$1\r\n3\r\n:4\r\n$2\r\nme\r\n$1\r\n4\r\n"
                               "-no\r\n$1\r\n4\r\n");
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Nothing of a transaction happens if one of its scripts has to be stopped. */
TEST(test_a_script_without_end_undoes_its_transaction)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *nodes[] = {leader, cluster_follower(cluster, 0)};
    leader->clock_step_ns = 1000 * 1000;
    for (int i = 0; i < 2; i++) {
        struct cluster_client *client = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client, (const char *const[]){"MULTI", "INCR a", "EVAL \"while true do end\" 0",
                                                         "INCR a", "EXEC", "EXISTS a", NULL});
        cluster_expect(client,
                       "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
                       "-ERR The transaction ran for too long and was stopped. Nothing of it was carried "
                       "out. Let it do less at a time, or raise script-timeout.\r\n:0\r\n");
    }
    cluster_destroy(cluster);
}

static void exec_must_answer(struct cluster_client *client, const char *answer)
{
    char expected[64];
    (void)snprintf(expected, sizeof expected, "+OK\r\n+QUEUED\r\n%s", answer);
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET b 1", "EXEC", NULL});
    cluster_expect(client, expected);
}

/* On the leader and elsewhere, and whether checkpoints end meanwhile or not. */
TEST(test_a_watched_key_that_came_and_went_counts_as_changed)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *nodes[] = {leader, cluster_follower(cluster, 0)};
    const char *const changes[][3] = {
        {"SET a 1", "DEL a", "*-1\r\n"},
        {"SET a 1", "RENAME a other", "*-1\r\n"},
        {"SET a 1", "FLUSHALL", "*-1\r\n"},
        {"SET a 1 PX 1", "PING", "*-1\r\n"},
        {"EVAL \"redis.call('SET', 'a', 1) redis.call('FLUSHALL')\" 0", "PING", "*-1\r\n"},
        {"EVAL \"redis.call('FLUSHALL') redis.call('SET', 'a', 1) redis.call('FLUSHALL')\" 0", "PING",
         "*-1\r\n"},
        {"EVAL \"redis.call('FLUSHALL') redis.call('SET', 'a', 1)\" 0", "FLUSHALL", "*-1\r\n"},
        {"DEL a", "FLUSHALL", "*1\r\n+OK\r\n"},
        {"SET other 1", "DEL other", "*1\r\n+OK\r\n"},
    };
    for (size_t i = 0; i < 4 * sizeof changes / sizeof changes[0]; i++) {
        const char *const *change = changes[i / 4];
        struct cluster_client *client = cluster_connect(nodes[i % 2], CLUSTER_PLAIN_LISTENER);
        cluster_send(client, "WATCH a");
        cluster_expect(client, "+OK\r\n");
        (void)cluster_ask(leader, change[0]);
        cluster_run(cluster, i / 2 % 2 == 0 ? 10 : 100 * 1000); /* until a checkpoint is due by age */
        (void)cluster_ask(leader, change[1]);
        exec_must_answer(client, change[2]);
        exec_must_answer(client, "*1\r\n+OK\r\n"); /* EXEC forgets what was watched */
        cluster_disconnect(client);
    }
    cluster_destroy(cluster);
}

TEST(test_many_commands_for_small_values_are_one_transaction)
{
    struct cluster *cluster = cluster_create_led(1, 10);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client, (const char *const[]){"CLIENT REPLY OFF", "MULTI", NULL});
    for (int i = 0; i < 40 * 1000; i++) {
        cluster_send(client, "INCR a");
    }
    cluster_send_lines(client, (const char *const[]){"EXEC", "CLIENT REPLY ON", "GET a", NULL});
    cluster_expect(client, "+OK\r\n$5\r\n40000\r\n");
    cluster_destroy(cluster);
}

TEST(test_exec_carries_out_nothing_if_any_command_was_refused)
{
    static const char *const refused[][3] = {
        {"PING", "CLUSTER INFO",
         "+PONG\r\n+OK\r\n+QUEUED\r\n-ERR This instance has cluster support disabled"},
        {"SELECT 256", "SELECT",
         "-ERR DB index is out of range\r\n+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'select' "
         "command"},
    };
    struct cluster *cluster = cluster_create_led(1, 12);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    for (int i = 0; i < 2; i++) {
        char expected[512];
        (void)snprintf(expected, sizeof expected,
                       "%s\r\n-EXECABORT Transaction discarded because of previous errors.\r\n:0\r\n",
                       refused[i][2]);
        cluster_send_lines(client, (const char *const[]){refused[i][0], "MULTI", "INCR a", refused[i][1],
                                                         "EXEC", "EXISTS a", NULL});
        cluster_expect(client, expected);
    }
    cluster_destroy(cluster);
}

/* Few keys with a pattern that is much work stand for many keys. */
TEST(test_a_transaction_searches_no_longer_than_one_command_may)
{
    char line[600], b[508];
    struct cluster *cluster = cluster_create_led(1, 14);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    memset(b, 'b', sizeof b);
    cluster_send(client, "CLIENT REPLY OFF");
    for (int i = 0; i < 800; i++) {
        (void)snprintf(line, sizeof line, "SET %.*s%03x 1", 507, b, i);
        cluster_send(client, line);
    }
    cluster_send_lines(client, (const char *const[]){"CLIENT REPLY ON", "MULTI", NULL});
    (void)snprintf(line, sizeof line, "KEYS b*%.*sx", 250, b);
    for (int i = 0; i < 3; i++) {
        cluster_send(client, line);
    }
    cluster_send_lines(client, (const char *const[]){"INCR a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*4\r\n*0\r\n*0\r\n"
                           "-ERR the transaction has taken too long before this command\r\n:1\r\n");
    cluster_destroy(cluster);
}

/* Alone and behind a write, which every node carries out. */
TEST(test_a_transaction_tells_of_its_node_for_a_short_time_only)
{
    struct cluster *cluster = cluster_create_led(3, 19);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (int i = 0; i < 4; i++) {
        nodes[i % 2]->clock_step_ns = 35 * 1000 * 1000; /* each command takes three steps */
        struct cluster_client *client = cluster_connect(nodes[i % 2], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client,
                           (const char *const[]){"MULTI", i < 2 ? "EXISTS a" : "SET a 1", "COMMAND COUNT",
                                                 "CONFIG GET x", "CONFIG GET x", "STRLEN a", "EXEC", NULL});
        cluster_run(cluster, 200);
        assert_non_null(strstr(cluster_received(client),
                               "\r\n*0\r\n-ERR the transaction has taken too long before this command\r\n:"));
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* The EXEC has arrived before the keys are watched. */
TEST(test_what_was_absent_all_the_time_has_not_changed)
{
    struct cluster *cluster = cluster_create_led(1, 9);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client,
                       (const char *const[]){"FLUSHALL", "WATCH a", "FLUSHALL", "MULTI", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n+OK\r\n*0\r\n");
    cluster_destroy(cluster);
}

/* The node that was asked does not know of the change when it sends the EXEC. */
TEST(test_a_change_ahead_of_the_transaction_counts)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "WATCH a");
    cluster_expect(client, "+OK\r\n");
    cluster_hold_links_to(cluster, follower->id);
    assert_string_equal(cluster_ask(leader, "SET a 1"), "+OK\r\n");
    assert_string_equal(cluster_ask(leader, "DEL a"), ":1\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET a 2", "EXEC", NULL});
    cluster_run(cluster, 50);
    cluster_heal(cluster);
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*-1\r\n");
    cluster_destroy(cluster);
}

/* The node that was asked does not know yet that the leader has no room. */
TEST(test_a_transaction_that_only_the_leader_refuses_is_answered)
{
    struct cluster *cluster = cluster_create_led(3, 15);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "WATCH b");
    cluster_expect(client, "+OK\r\n");
    cluster_hold_links_to(cluster, follower->id);
    assert_string_equal(cluster_ask(leader, "SETBIT a 67108863 1"), ":0\r\n");
    replica_options(leader->replica)->data_bytes_max = 1;
    cluster_send_lines(client, (const char *const[]){"MULTI", "SETBIT a 7 1", "EXEC", NULL});
    cluster_run(cluster, 50);
    cluster_heal(cluster);
    cluster_run(cluster, 200);
    assert_non_null(strstr(cluster_received(client), "OOM command not allowed"));
    cluster_destroy(cluster);
}

/* The second EXEC is refused at once, before the first one is carried out. */
TEST(test_an_exec_that_is_refused_does_not_unwatch_for_the_one_before)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->room = CLUSTER_DISK_LOW;
    }
    for (int i = 0; i < 5; i++) { /* until the disks were looked at */
        cluster_tell_leader(cluster, "DEL b", ":0");
        cluster_run(cluster, 500);
    }
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send(client, "WATCH a");
    cluster_expect(client, "+OK\r\n");
    assert_string_equal(cluster_ask(leader, "DEL a"), ":1\r\n");
    cluster_send_lines(
        client, (const char *const[]){"DEL b", "MULTI", "GET a", "EXEC", "MULTI", "SET b 1", "EXEC", NULL});
    cluster_expect_prefix(client, ":0\r\n+OK\r\n+QUEUED\r\n*-1\r\n+OK\r\n+QUEUED\r\n-OOM ");
    cluster_destroy(cluster);
}

TEST(a_deposed_leader_watches_no_old_version)
{
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    cluster_isolate(cluster, old->id);
    for (uint64_t id = old->id % 3 + 1; id != old->id; id = id % 3 + 1) {
        cluster_reset_link(cluster, id, old->id); /* so the others elect before it gives up */
    }
    cluster_tell_leader(cluster, "SET k 2", "+OK");
    assert_int_equal(cluster_status(old).role, RAFT_LEADER);
    cluster_send(client, "WATCH k\r\nMULTI\r\nINCR k\r\nEXEC");
    cluster_run(cluster, 5);
    cluster_heal(cluster);
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:3\r\n");
    cluster_destroy(cluster);
}
