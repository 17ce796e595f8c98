/* test_session_role_ports.c: a role port closes its connections when its node's role changes, and takes
 * writes only at the leader. */
#include "sentinel_cluster.h"
#include "unit_test.h"

#define READONLY "-READONLY You can't write against a read only replica.\r\n"

static struct cluster_client *connect_and_send(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = cluster_connect(node, PLAIN);
    replica_client_info(client->client)->expects_role = true;
    cluster_send(client, line);
    cluster_settle(node->cluster);
    return client;
}

static void expect_end(struct cluster_client *client, const char *replies)
{
    assert_true(client->ended_by_node);
    assert_string_equal(cluster_received(client), replies);
}

TEST(a_handover_answers_what_has_begun_and_runs_nothing_else)
{
    struct cluster *cluster = sentinel_cluster(3, 1, sentinel_listen);
    struct cluster_node *old = cluster_find_leader(cluster), *next = cluster_follower(cluster, 0);
    struct cluster_client *unchanged = connect_and_send(cluster_follower(cluster, 1), "PING");
    struct cluster_client *standalone = cluster_connect(old, PLAIN), *idle = connect_and_send(next, "PING");
    struct cluster_client *subscriber = connect_and_send(old, "SUBSCRIBE news");
    struct cluster_client *worker = connect_and_send(old, "BLPOP jobs 0\r\nINCR n");
    cluster_run(cluster, 100);
    cluster->delay_ms_min = cluster->delay_ms_max = 5;
    struct cluster_client *writer = connect_and_send(old, "INCR n");
    assert_true(replica_transfer_leadership(old->replica, next->id));
    cluster_send(writer, "INCR n\r\nPING");
    cluster_run(cluster, 300);
    expect_end(writer, ":1\r\n");
    expect_end(idle, "+PONG\r\n");
    expect_end(worker, "");
    assert_true(subscriber->ended_by_node);
    assert_false(unchanged->ended_by_node);
    cluster_send(standalone, "INCR n\r\nRPUSH jobs a\r\nLLEN jobs");
    cluster_expect(standalone, ":2\r\n:1\r\n:1\r\n");
    cluster_expect(connect_and_send(old, "INCR n"), READONLY);
    cluster_expect(connect_and_send(next, "INCR n"), ":3\r\n");
    cluster_destroy(cluster);
}

TEST(a_deposed_leader_forwards_nothing_of_an_open_connection)
{
    for (uint64_t seed = 0; seed < 2; seed++) {
        struct cluster *cluster = sentinel_cluster(3, seed + 2, sentinel_listen);
        struct cluster_client *client = connect_and_send(cluster_find_leader(cluster), "PING");
        cluster->clients_first = seed == 0;
        cluster_pause(client->node);
        cluster_send(client, "SET k old\r\nGET k\r\nDEL k");
        cluster_tell_leader(cluster, "SET k new", "+OK");
        cluster_resume(client->node);
        cluster_run(cluster, 500);
        expect_end(client, "+PONG\r\n");
        cluster_tell_leader(cluster, "GET k", "$3\r\nnew");
        cluster_destroy(cluster);
    }
}

/* At any moment of the handover: the script is on its way, at the old leader, or back at its own node. */
TEST(a_script_of_a_follower_writes_nothing_when_that_node_takes_over)
{
    for (uint64_t ms = 0; ms < 30; ms += 2) {
        struct cluster *cluster = sentinel_cluster(3, ms + 1, sentinel_listen);
        struct cluster_node *old = cluster_find_leader(cluster), *next = cluster_follower(cluster, 0);
        struct cluster_client *client = connect_and_send(next, "PING");
        cluster->delay_ms_min = cluster->delay_ms_max = 5;
        assert_true(replica_transfer_leadership(old->replica, next->id));
        cluster_run(cluster, ms);
        if (!client->ended_by_node) {
            cluster_send(client, "EVAL \"return redis.call('incr', 'n')\" 0\r\nINCR n");
        }
        cluster_run(cluster, 500);
        assert_true(client->ended_by_node);
        cluster_tell_leader(cluster, "EXISTS n", ":0");
        cluster_destroy(cluster);
    }
}

TEST(who_was_sent_to_a_follower_between_two_leaders_is_sent_away_and_gets_no_error)
{
    for (uint64_t seed = 1; seed < 4; seed++) {
        struct cluster *cluster = sentinel_cluster(3, seed, sentinel_listen);
        struct cluster_node *old = cluster_find_leader(cluster);
        struct cluster_node *nodes[] = {cluster_follower(cluster, 0), cluster_follower(cluster, 1)};
        struct cluster_client *writers[2], *scripts[2], *readers[2];
        cluster->delay_ms_min = cluster->delay_ms_max = 20;
        cluster_crash(old);
        cluster_run(cluster, 25);
        for (uint32_t i = 0; i < 2; i++) {
            struct cluster_client *asking = cluster_connect(nodes[i], SENTINEL);
            cluster_send(asking, "SENTINEL get-master-addr-by-name shop");
            assert_non_null(strstr(sentinel_take(asking), sentinel_text("in%u ", (unsigned)nodes[i]->id)));
            writers[i] = connect_and_send(nodes[i], "INCR n\r\nINCR n");
            scripts[i] = connect_and_send(nodes[i], "EVAL \"return redis.call('incr', 'n')\" 0");
            readers[i] = connect_and_send(nodes[i], "EXISTS n");
        }
        cluster_run(cluster, 1500);
        for (uint32_t i = 0; i < 2; i++) {
            expect_end(writers[i], "");
            expect_end(scripts[i], "");
            if (nodes[i] != cluster_find_leader(cluster)) {
                cluster_expect(readers[i], ":0\r\n");
                assert_false(readers[i]->ended_by_node);
                cluster_expect(connect_and_send(nodes[i], "INCR n"), READONLY);
            }
        }
        cluster_tell_leader(cluster, "EXISTS n", ":0");
        cluster_destroy(cluster);
    }
}
