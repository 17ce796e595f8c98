/* test_session_pause.c: CLIENT PAUSE holds what it is for, as long as it is for, and nothing else. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

enum { LONG_MS = 20000 }; /* more than any command waits for a leader */

TEST(all_wait_until_the_time_is_over)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    assert_string_equal(cluster_ask(node, "CLIENT PAUSE 20000"), "+OK\r\n");
    cluster_send_lines(client,
                       (const char *const[]){"PING", "SET k v", "GET k", "MULTI", "INCR n", "EXEC", NULL});
    cluster_expect_nothing(client, LONG_MS - 100);
    cluster_expect(client, "+PONG\r\n+OK\r\n$1\r\nv\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
    cluster_destroy(cluster);
}

TEST(only_writes_wait)
{
    struct cluster *cluster = cluster_create_led(1, 2);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *writer = cluster_connect(node, 0), *script = cluster_connect(node, 0),
                          *transaction = cluster_connect(node, 0);
    assert_string_equal(cluster_ask(node, "SET k v"), "+OK\r\n");
    assert_string_equal(cluster_ask(node, "CLIENT PAUSE 20000 WRITE"), "+OK\r\n");
    cluster_send(writer, "SET k w");
    cluster_send(script, "EVAL \"return 1\" 0");
    cluster_send(transaction, "MULTI");
    cluster_send(transaction, "DEL k");
    cluster_expect(transaction, "+OK\r\n+QUEUED\r\n");
    cluster_send(transaction, "EXEC");
    cluster_expect_nothing(transaction, 5000);
    assert_string_equal(cluster_received(writer), "");
    assert_string_equal(cluster_received(script), "");
    assert_non_null(strstr(cluster_ask(node, "INFO clients"), "\r\nblocked_clients:3\r\n"));
    assert_string_equal(cluster_ask(node, "GET k"), "$1\r\nv\r\n");
    assert_string_equal(cluster_ask(node, "EVAL_RO \"return 1\" 0"), ":1\r\n");
    assert_string_equal(cluster_ask(node, "COMMAND COUNT NO"),
                        "-ERR wrong number of arguments for 'command|count' command\r\n");
    assert_string_equal(cluster_ask(node, "CLIENT UNPAUSE"), "+OK\r\n");
    cluster_expect(writer, "+OK\r\n");
    cluster_expect(script, ":1\r\n");
    cluster_expect(transaction, "*1\r\n:1\r\n");
    assert_non_null(strstr(cluster_ask(node, "INFO clients"), "\r\nblocked_clients:0\r\n"));
    cluster_destroy(cluster);
}

TEST(a_second_pause_makes_the_first_no_weaker)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0),
                          *administrator = cluster_connect(node, CLUSTER_ADMIN_LISTENER);
    assert_string_equal(cluster_ask(node, "CLIENT PAUSE 10000 ALL"), "+OK\r\n");
    cluster_send(administrator, "CLIENT PAUSE 100 WRITE");
    cluster_expect(administrator, "+OK\r\n");
    cluster_send(client, "PING");
    cluster_expect_nothing(client, 9000);
    cluster_send(administrator, "SET k v"); /* it is not paused */
    cluster_expect(administrator, "+OK\r\n");
    cluster_send(administrator, "CLIENT UNPAUSE");
    cluster_expect(administrator, "+OK\r\n");
    cluster_expect(client, "+PONG\r\n");
    cluster_destroy(cluster);
}

/* On the leader: its own clients wait, and those of the others do not. On a follower: its plain clients wait,
 * and the others are sent on. */
TEST(it_is_about_the_clients_of_one_node)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *here = cluster_connect(leader, 0),
                          *there = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    assert_string_equal(cluster_ask(leader, "CLIENT PAUSE 20000 WRITE"), "+OK\r\n");
    cluster_send(here, "SET k v");
    cluster_send(there, "SET k w");
    cluster_send(there, "EVAL \"return redis.call('get', KEYS[1])\" 1 k");
    cluster_expect(there, "+OK\r\n$1\r\nw\r\n");
    cluster_expect_nothing(here, 100);
    assert_string_equal(cluster_ask(follower, "CLIENT PAUSE 20000 WRITE"), "+OK\r\n");
    cluster_send(there, "SET k x");
    assert_memory_equal(cluster_ask(follower, "SET k y"), "-MOVED ", 7);
    cluster_expect_nothing(there, 5000);
    assert_string_equal(cluster_ask(follower, "CLIENT UNPAUSE"), "+OK\r\n");
    cluster_expect(there, "+OK\r\n");
    cluster_destroy(cluster);
}

/* The wait for the end of the pause is not one for a leader. */
TEST(commands_have_all_their_time_after_it)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    assert_string_equal(cluster_ask(follower, "CLIENT PAUSE 20000"), "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"PING", "INCR n", "INCR n", NULL});
    cluster_run(cluster, LONG_MS - 500);
    cluster_crash(leader); /* there is none when the pause ends */
    cluster_expect(client, "+PONG\r\n:1\r\n:2\r\n");
    cluster_destroy(cluster);
}

TEST(who_goes_meanwhile_is_forgotten)
{
    struct cluster *cluster = cluster_create_led(1, 6);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    assert_string_equal(cluster_ask(node, "CLIENT PAUSE 20000 WRITE"), "+OK\r\n");
    cluster_send(client, "SET k v");
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_ask(node, "INFO clients"), "\r\nblocked_clients:1\r\n"));
    cluster_disconnect(client);
    assert_non_null(strstr(cluster_ask(node, "INFO clients"), "\r\nblocked_clients:0\r\n"));
    assert_string_equal(cluster_ask(node, "CLIENT UNPAUSE"), "+OK\r\n");
    assert_string_equal(cluster_ask(node, "GET k"), "$-1\r\n");
    cluster_destroy(cluster);
}

TEST(a_paused_leader_removes_no_keys_that_are_due)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET k v PX 1000"), "+OK\r\n");
    assert_string_equal(cluster_ask(leader, "CLIENT PAUSE 5000 WRITE"), "+OK\r\n");
    cluster_run(cluster, 2000);
    assert_string_equal(cluster_ask(leader, "GET k"), "$-1\r\n");
    assert_string_equal(cluster_ask(leader, "DBSIZE"), ":1\r\n");
    assert_non_null(strstr(cluster_ask(leader, "INFO stats"), "\r\nexpired_keys:0\r\n"));
    cluster_run(cluster, 4000);
    assert_non_null(strstr(cluster_ask(leader, "INFO stats"), "\r\nexpired_keys:1\r\n"));
    cluster_destroy(cluster);
}

TEST(reads_see_the_writes_that_were_on_their_way)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *writer = cluster_connect(leader, 0), *reader = cluster_connect(leader, 0);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, true);
    }
    cluster_send(writer, "SET k v");
    cluster_expect_nothing(writer, 20);
    assert_string_equal(cluster_ask(leader, "CLIENT PAUSE 20000 WRITE"), "+OK\r\n");
    cluster_send(reader, "GET k");
    cluster_expect_nothing(reader, 200);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, false);
    }
    cluster_expect(reader, "$1\r\nv\r\n");
    cluster_destroy(cluster);
}

TEST(a_pause_must_end_before_the_clock_does)
{
    struct cluster *cluster = cluster_create_led(1, 9);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "CLIENT PAUSE 9223372036854775807"),
                        "-ERR timeout is out of range\r\n");
    cluster_destroy(cluster);
}
