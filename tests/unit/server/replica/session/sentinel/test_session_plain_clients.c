/* test_session_plain_clients.c: a node that is cut off sends its plain clients to others, and nobody else. */
#include "plain_clients.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

#define DOWN "-CLUSTERDOWN The cluster is down\r\n"

enum { TIME_MS = 6000 }; /* more than 4 s and the election timeouts after which the leader counts as lost */

static struct cluster_node *cut_off(struct cluster *cluster)
{
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_isolate(cluster, node->id);
    return node;
}

TEST(test_plain_clients_are_sent_away)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *nodes[] = {cluster_follower(cluster, 0), cluster_find_leader(cluster)};
    for (int i = 0; i < 2; i++) { /* a former leader, too */
        struct cluster_client *idle = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        struct cluster_client *knowing = cluster_connect(nodes[i], 0);
        struct cluster_client *administrator = cluster_connect(nodes[i], CLUSTER_ADMIN_LISTENER);
        cluster_send(idle, "GET a");
        cluster_expect(idle, "$-1\r\n");
        cluster_isolate(cluster, nodes[i]->id);
        cluster_run(cluster, 3000);
        assert_true(plain_clients_are_taken(nodes[i]->replica));
        assert_non_null(idle->client);
        cluster_run(cluster, TIME_MS - 3000);
        assert_false(plain_clients_are_taken(nodes[i]->replica));
        assert_null(idle->client);
        assert_true(idle->ended_by_node);
        cluster_send(knowing, "PING");
        cluster_expect(knowing, "+PONG\r\n");
        cluster_send(administrator, "GET a");
        cluster_expect(administrator, DOWN);
        cluster_send(administrator, "PING");
        cluster_expect(administrator, "+PONG\r\n");
        cluster_heal(cluster);
        cluster_run(cluster, 2000);
        assert_true(plain_clients_are_taken(nodes[i]->replica));
        struct cluster_client *next = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        cluster_run(cluster, TIME_MS);
        cluster_send(next, "GET a");
        cluster_expect(next, "$-1\r\n");
    }
    cluster_destroy(cluster);
}

TEST(test_what_they_asked_is_answered_first)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *node = cut_off(cluster);
    cluster_run(cluster, 4500);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    while (plain_clients_are_taken(node->replica)) {
        cluster_forget_received(client);
        cluster_send_lines(client, (const char *const[]){"SET a 1", "PING", NULL});
        cluster_run(cluster, 100);
    }
    assert_non_null(client->client); /* it waits for its answers */
    cluster_run(cluster, TIME_MS);
    assert_null(client->client);
    const char *received = cluster_received(client);
    assert_true(strlen(received) >= strlen(DOWN "+PONG\r\n"));
    assert_string_equal(received + strlen(received) - strlen(DOWN "+PONG\r\n"), DOWN "+PONG\r\n");
    cluster_destroy(cluster);
}

/* Some were on their way in when the door was closed. */
TEST(test_who_comes_later_is_sent_away_too)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *node = cut_off(cluster);
    cluster_run(cluster, TIME_MS);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_run(cluster, 1500);
    assert_null(client->client);
    cluster_destroy(cluster);
}

/* Celery's worker ends for good at -CLUSTERDOWN and -UNKNOWN. */
TEST(test_an_outage_can_close_connections_instead_of_giving_errors)
{
    static const char *const requests[][4] = {
        {"GET a", NULL}, {"INCR a", "PING", NULL}, {"BRPOP jobs 1", NULL}, {"EVAL \"return 1\" 0", NULL}};
    enum { COUNT = sizeof requests / sizeof *requests };
    struct cluster *cluster = cluster_create_led(3, 5);
    for (uint64_t round = 0; round < 4; round++) {
        struct cluster_node *node =
            round % 2 == 0 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        struct cluster_client *clients[COUNT], *administrator = cluster_connect(node, CLUSTER_ADMIN_LISTENER);
        replica_options(node->replica)->outage_closes = true;
        struct cluster_client *wrong = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        cluster_send(wrong, "GET");
        cluster_expect_prefix(wrong, "-ERR wrong number");
        cluster_isolate(cluster, node->id);
        cluster_run(cluster, round / 2 * 2000); /* they are sent to the leader, or none is known any more */
        for (size_t i = 0; i < COUNT; i++) {
            clients[i] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
            cluster_send_lines(clients[i], requests[i]);
        }
        cluster_send(administrator, "GET a");
        cluster_expect(administrator, DOWN);
        cluster_run(cluster, TIME_MS);
        for (size_t i = 0; i < COUNT; i++) {
            assert_string_equal(cluster_received(clients[i]), "");
            assert_null(clients[i]->client);
        }
        cluster_heal(cluster);
        cluster_run(cluster, 3000);
    }
    cluster_destroy(cluster);
}

TEST(test_clients_stay_through_a_failover)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_crash(cluster_find_leader(cluster));
    cluster_send(client, "SET a 1");
    cluster_expect(client, "+OK\r\n");
    cluster_run(cluster, TIME_MS);
    cluster_send(client, "GET a");
    cluster_expect(client, "$1\r\n1\r\n");
    cluster_destroy(cluster);
}
