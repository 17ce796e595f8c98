/* test_session_silence.c: who wants no answers gets none, and those that come are of the right commands. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

TEST(test_nothing_is_answered_between_off_and_on)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"SET a 1", "client reply OFF", "INCR a", "GET a", "PING",
                                                     "INFO", "nonsense", "SET a", "CLIENT REPLY SKIP",
                                                     "INCR a", "Client Reply On", "GET a", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n$1\r\n3\r\n");
    cluster_destroy(cluster);
}

TEST(test_skip_is_about_the_next_command_only)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client,
                       (const char *const[]){"CLIENT REPLY SKIP", "INCR a", "INCR a", "CLIENT REPLY SKIP",
                                             "nonsense", "GET a", "CLIENT REPLY SKIP", "CLIENT REPLY SKIP",
                                             "PING", "GET a", "CLIENT REPLY bad", NULL});
    cluster_expect(client, ":2\r\n$1\r\n2\r\n$1\r\n2\r\n-ERR syntax error\r\n");
    cluster_destroy(cluster);
}

TEST(test_answers_that_are_awaited_one_by_one_are_left_out_too)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    static const char *const silent[] = {"CLIENT REPLY OFF", "SET a 1",          "GET a", "PING",
                                         "FLUSHALL",         "CLIENT REPLY SKIP"};
    for (size_t i = 0; i < sizeof silent / sizeof silent[0]; i++) {
        cluster_send(client, silent[i]);
        cluster_expect_nothing(client, 1000);
    }
    cluster_send(client, "RESET");
    cluster_expect(client, "+RESET\r\n");
    cluster_send(client, "DBSIZE");
    cluster_expect(client, ":0\r\n");
    cluster_destroy(cluster);
}

/* What is refused is not done: the answers go on as they were. */
TEST(test_a_transaction_that_is_given_up_changes_nothing_about_answers)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_lines(client, (const char *const[]){"MULTI", "CLIENT REPLY OFF", "DISCARD", "PING", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+OK\r\n+PONG\r\n");
    cluster_send_lines(client, (const char *const[]){"CLIENT REPLY OFF", "MULTI", "INCR a", "EXEC",
                                                     "CLIENT REPLY ON", "EXISTS a", NULL});
    cluster_expect(client, "+OK\r\n:1\r\n");
    cluster_destroy(cluster);
}
