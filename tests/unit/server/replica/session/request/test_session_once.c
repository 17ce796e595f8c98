/* test_session_once.c: ONCE, as clients send it. What it does to the map: test_commands_once.c. */
#include "key_slot.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

#define ABORTED "-EXECABORT Transaction discarded because of previous errors.\r\n"

TEST(test_a_command_and_a_transaction_are_carried_out_once)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"ONCE t 60 INCR a", "ONCE t 60 INCR a", "INCR a",
                                                     "once t 60 incr a", NULL});
    cluster_expect(client, ":1\r\n:1\r\n:2\r\n:1\r\n");
    for (int i = 0; i < 2; i++) {
        cluster_send_lines(client,
                           (const char *const[]){"MULTI", "ONCE u 60", "INCR a", "GET a", "EXEC", NULL});
        cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n:3\r\n$1\r\n3\r\n");
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_what_it_cannot_cover_is_refused)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    static const char *const REFUSED[][2] = {
        {"ONCE t x", "+OK\r\n-ERR value is not an integer or out of range\r\n" ABORTED},
        {"ONCE t 60 INCR a",
         "+OK\r\n-ERR ONCE stands right behind MULTI, without a command, and covers the whole "
         "transaction\r\n" ABORTED},
    };
    for (size_t i = 0; i < 2; i++) {
        cluster_send_lines(client, (const char *const[]){"MULTI", REFUSED[i][0], "EXEC", NULL});
        cluster_expect(client, REFUSED[i][1]);
    }
    static const char *const DIFFERENT[] = {"PING", "SCAN 0", "KEYS *", "RANDOMKEY", "INFO"};
    for (size_t i = 0; i < sizeof DIFFERENT / sizeof DIFFERENT[0]; i++) {
        cluster_send_lines(client, (const char *const[]){"MULTI", "ONCE t 60", DIFFERENT[i], "EXEC", NULL});
        cluster_expect(client, "+OK\r\n+QUEUED\r\n-ERR ONCE cannot keep the answer of this command: it may "
                               "differ between nodes\r\n" ABORTED);
    }
    cluster_send_lines(client,
                       (const char *const[]){"MULTI", "INCR a", "ONCE t 60", "EXEC", "EXISTS a t", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n-ERR ONCE stands right behind MULTI, without a command, and "
                           "covers the whole transaction\r\n" ABORTED ":0\r\n");
    cluster_destroy(cluster);
}

TEST(test_another_node_answers_the_same_after_a_failover)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "ONCE t 60 INCR a");
    cluster_expect(client, ":1\r\n");
    cluster_crash(leader);
    client = cluster_connect(cluster_follower(cluster, 1), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "ONCE t 60 INCR a");
    cluster_expect(client, ":1\r\n");
    cluster_send(client, "GET a");
    cluster_expect(client, "$1\r\n1\r\n");
    cluster_destroy(cluster);
}

#define COUNT               "redis.call('INCR', KEYS[1]);"
#define COUNT_AND_SAY_FALSE ("EVAL \"" COUNT " return false\" 1 a")

TEST(test_scripts_run_once)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    struct cluster_client *other = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    struct cluster_client *clients[] = {client, client, other};
    static const char *const LINES[][2] = {
        {"ONCE t 60 EVAL \"return redis.call('INCR', KEYS[1])\" 1 a", ":1\r\n"},
        {"ONCE u 60 EVAL \"" COUNT " return false\" 1 a", "$-1\r\n"},
        {"ONCE v 60 EVAL \"" COUNT " return {1, 'x', {double = 0.5}}\" 1 a",
         "*3\r\n:1\r\n$1\r\nx\r\n$3\r\n0.5\r\n"},
        {"ONCE w 60 EVAL \"" COUNT " return {err = 'ERR late'}\" 1 a", "-ERR late\r\n"},
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        for (size_t c = 0; c < 3; c++) {
            cluster_send(clients[c], LINES[i][0]);
            cluster_expect(clients[c], LINES[i][1]);
        }
    }
    cluster_send(client, "GET a");
    cluster_expect(client, "$1\r\n4\r\n");
    /* It failed and changed nothing. */
    cluster_send(client, "ONCE x 60 EVAL \"return redis.call('INCR', KEYS[1]) + nil\" 0");
    cluster_expect_prefix(client, "-ERR");
    cluster_send(client, "EXISTS x");
    cluster_expect(client, ":0\r\n");
    for (int i = 0; i < 2; i++) {
        cluster_send_lines(client, (const char *const[]){"MULTI", "ONCE y 60", "INCR a", COUNT_AND_SAY_FALSE,
                                                         "GET a", "EXEC", NULL});
        cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
                               "*4\r\n+OK\r\n:5\r\n$-1\r\n$1\r\n6\r\n");
    }
    cluster_send(client, "HELLO 3");
    cluster_expect_prefix(client, "%");
    cluster_send(client, LINES[2][0]);
    cluster_expect(client, "*3\r\n:1\r\n$1\r\nx\r\n,0.5\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_follower_redirects_by_the_token)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), 0);
    char moved[32];
    (void)snprintf(moved, sizeof moved, "-MOVED %u ", key_slot((const uint8_t *)"token", 5));
    cluster_send(client, "ONCE token 60 INCR a");
    cluster_expect_prefix(client, moved);
    cluster_destroy(cluster);
}
