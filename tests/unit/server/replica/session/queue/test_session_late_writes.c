/* test_session_late_writes.c: writes of clients that have left while their node was out of touch. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#define DOWN    "-" REPLICA_CLUSTERDOWN_ERROR "\r\n"
#define UNKNOWN "-" REPLICA_UNKNOWN_ERROR "\r\n"

enum { CLOSED_SOCKET = 77 };

static bool is_closed(int file_descriptor)
{
    return file_descriptor == CLOSED_SOCKET;
}

static bool always(void *context)
{
    (void)context;
    return true;
}

/* Only its socket knows. It still takes replies. */
static void half_close(struct cluster_client *client)
{
    client->node->replica->io.has_hung_up = is_closed;
    replica_client_info(client->client)->file_descriptor = CLOSED_SOCKET;
}

static struct cluster_client *send_and_leave(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, line);
    half_close(client);
    return client;
}

TEST(a_node_that_wakes_passes_on_only_the_writes_of_those_who_stayed)
{
    for (uint64_t kind = 0; kind < 4; kind++) {
        struct cluster *cluster = cluster_create_led(3, kind + 1);
        struct cluster_node *node = kind < 2 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        struct cluster_client *patient = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        struct cluster_client *gone[] = {
            send_and_leave(node, "SET k old"),
            send_and_leave(node, "EVAL \"redis.call('set','k','old')\" 0"),
            send_and_leave(node, "MULTI\r\nDEL k\r\nEXEC"),
        };
        cluster->clients_first = kind % 2 == 0;
        cluster_pause(node);
        cluster_send(patient, "INCR n");
        cluster_run(cluster, 2000);
        cluster_tell_leader(cluster, "SET k new", "+OK");
        cluster_resume(node);
        cluster_expect(patient, ":1\r\n");
        cluster_expect(gone[0], DOWN);
        cluster_expect(gone[1], DOWN);
        cluster_expect(gone[2], "+OK\r\n+QUEUED\r\n" DOWN);
        cluster_tell_leader(cluster, "GET k", "$3\r\nnew");

        cluster_send(patient, "INCR n");
        half_close(patient);
        cluster_expect(patient, ":2\r\n");
        cluster_expect(send_and_leave(node, "INCR n"), ":3\r\n");
        cluster_destroy(cluster);
    }
}

TEST(a_connection_may_be_accepted_when_the_node_is_back)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_pause(node);
    cluster_run(cluster, 700);
    node->replica->io.has_unaccepted = always;
    cluster_resume(node);
    cluster_run(cluster, 200);
    cluster_expect(send_and_leave(node, "INCR n\r\nGET n"), DOWN "$-1\r\n");
    cluster_destroy(cluster);
}

TEST(a_write_that_was_lost_on_its_way_is_not_sent_again)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *node = cluster_follower(cluster, 0);
    for (uint64_t away_ms = 700; away_ms < 7000; away_ms += 5000) { /* within its time, and beyond */
        cluster_isolate(cluster, node->id);
        struct cluster_client *client = send_and_leave(node, "SET k old");
        cluster_run(cluster, away_ms);
        cluster_tell_leader(cluster, "SET k new", "+OK");
        cluster_heal(cluster);
        cluster_expect_prefix(client, "-UNKNOWN");
        cluster_run(cluster, 1500);
        cluster_expect(send_and_leave(node, "SET k next GET"), "$3\r\nnew\r\n");
    }
    cluster_destroy(cluster);
}

TEST(a_read_is_not_tried_again_after_a_later_write_was_left_unknown)
{
    struct cluster *cluster = cluster_create(3, 10);
    cluster->defaults.log_tail_bytes = cluster->defaults.checkpoint_log_bytes = 10000;
    cluster->defaults.command_timeout_ms = 60000;
    cluster_start_all(cluster);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_assert_equal(cluster);
    cluster_cut(cluster, cluster_find_leader(cluster)->id, node->id);
    struct cluster_client *client = send_and_leave(node, "SET k before\r\nGET k\r\nSET k after");
    for (int i = 0; i < 5; i++) { /* it will need a snapshot, which leaves the read without its reply */
        cluster_write_values(cluster, "key", 20);
        cluster_run(cluster, 1000);
    }
    cluster_heal(cluster);
    cluster_expect(client, UNKNOWN DOWN UNKNOWN);
    cluster_tell_leader(cluster, "GET k", "$5\r\nafter");
    cluster_destroy(cluster);
}

TEST(a_leader_that_keeps_its_term_runs_all)
{
    for (uint32_t count = 1; count <= 3; count += 2) {
        struct cluster *cluster = cluster_create_led(count, 7);
        struct cluster_client *client = send_and_leave(cluster_find_leader(cluster), "INCR n");
        cluster_pause(client->node);
        cluster_run(cluster, cluster->defaults.election_timeout_ms * 2 / 3);
        cluster_resume(client->node);
        cluster_expect(client, ":1\r\n");
        cluster_destroy(cluster);
    }
}

TEST(a_handover_drops_nothing)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_run(cluster, 200);
    assert_true(replica_transfer_leadership(leader->replica, RAFT_NODE_NONE));
    cluster_expect(send_and_leave(leader, "INCR n"), ":1\r\n");
    cluster_destroy(cluster);
}

TEST(writes_wait_while_the_end_may_be_behind_a_long_pipeline)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *gone = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *tireless = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    node->replica->io.read_ahead = always;
    cluster_pause(node);
    cluster_send(gone, "INCR n");
    cluster_send(tireless, "INCR n");
    cluster_run(cluster, 700);
    cluster_resume(node);
    cluster_expect_nothing(gone, 700);
    half_close(gone);
    cluster_expect(gone, DOWN);
    cluster_expect(tireless, ":1\r\n");
    cluster_destroy(cluster);
}
