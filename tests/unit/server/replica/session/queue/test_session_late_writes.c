/* test_session_late_writes.c: writes of clients that have given up, or left a node that was out of touch. */
#include "client.h"
#include "gateway_frames.h"
#include "replica_cluster_gateway.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>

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

/* ---- clients that have waited ---- */

/* With the default election timeout. */
static struct cluster *create_led(uint32_t count, uint64_t seed)
{
    struct cluster *cluster = cluster_create(count, seed);
    cluster->defaults.election_timeout_ms = 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 200);
    return cluster;
}

static void hang_up(struct cluster_client *client)
{
    struct cluster *cluster = client->node->cluster;
    replica_set_time(client->node->replica, cluster->now_ms, cluster_wall_ms(cluster));
    replica_client_hang_up(client->node->replica, client->client);
    client->node->has_input = true;
}

static void with_followers(struct cluster *cluster, struct cluster_node *leader,
                           void (*act)(struct cluster_node *))
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        if (id != leader->id) {
            act(cluster_node(cluster, id));
        }
    }
}

TEST(a_leader_that_keeps_its_term_drops_the_script_of_a_client_that_has_waited)
{
    struct cluster *cluster = create_led(3, 11);
    struct cluster_node *leader = cluster_find_leader(cluster);
    const uint64_t term = cluster_status(leader).term;
    struct cluster_client *waits = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *hurries = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    with_followers(cluster, leader, cluster_pause);
    cluster_send(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), "SET ahead 1"); /* scripts wait for it */
    cluster_run(cluster, 550);
    cluster_send(waits, "EVAL \"return redis.call('incrby','n',10)\" 0");
    cluster_send(hurries, "EVAL \"return redis.call('incrby','n',1)\" 0");
    cluster_settle(cluster);
    hang_up(hurries);
    cluster_run(cluster, 100);
    hang_up(waits);
    with_followers(cluster, leader, cluster_resume);
    cluster_expect(waits, DOWN);
    cluster_expect(hurries, ":1\r\n");
    assert_int_equal(cluster_status(leader).term, term);
    cluster_destroy(cluster);
}

static uint64_t for_a_while(int file_descriptor)
{
    return is_closed(file_descriptor) ? 300 : 0;
}

TEST(a_leader_that_wakes_asks_the_socket_whether_its_client_has_waited)
{
    struct cluster *cluster = create_led(3, 12);
    struct cluster_client *client = send_and_leave(cluster_find_leader(cluster), "INCR n");
    client->node->replica->io.silence_before_end_ms = for_a_while;
    cluster_pause(client->node);
    cluster_run(cluster, cluster->defaults.election_timeout_ms * 2 / 3);
    cluster_resume(client->node);
    cluster_expect(client, DOWN);
    assert_ptr_equal(cluster_find_leader(cluster), client->node);
    cluster_destroy(cluster);
}

/* ---- clients of gateways ---- */

/* The gateway stays at its node, however long that is silent. */
static struct cluster_gateway *start_gateway(struct cluster_node *node)
{
    struct gateway_options options = cluster_gateway_options(node);
    options.node_timeout_ms = 9000;
    return cluster_start_gateway(node->cluster, options);
}

static struct cluster_client *connect_as(struct cluster_gateway *gateway, const char *name)
{
    char line[64];
    struct cluster_client *client = cluster_connect_to_gateway(gateway);
    (void)snprintf(line, sizeof line, "CLIENT SETNAME %s", name);
    cluster_send(client, line);
    cluster_expect(client, "+OK\r\n");
    return client;
}

/* In the gateway's name, for its newest lane. The application stays, and so sees what the node answers. */
static void send_hang_up(struct cluster_gateway *gateway, size_t body_bytes)
{
    struct cluster_client *link = gateway->attached->far;
    const struct replica_client *newest = TAILQ_LAST(&link->node->replica->sessions->clients, client_list);
    struct byte_buffer frame = {0}, request = {0};
    assert_true(client_is_lane(newest));
    frame_write(&frame, FRAME_HANG_UP, newest->lane.mark.lane, &(uint8_t){HANG_UP_HAS_GIVEN_UP}, body_bytes);
    reply_bulks(&(struct reply){&request, 2}, (struct argument[]){argument_of_buffer(&frame)}, 1);
    cluster_send_bytes(link, byte_buffer_front(&request), byte_buffer_size(&request));
    byte_buffer_deinit(&frame);
    byte_buffer_deinit(&request);
}

static void send_to_frozen_node(struct cluster_client *client, const char *line, uint64_t frozen_ms)
{
    cluster_pause(client->node);
    cluster_send(client, line);
    cluster_run(client->node->cluster, frozen_ms);
}

TEST(a_node_that_wakes_reads_on_to_the_frame_that_gives_a_write_up)
{
    static const char *const REQUESTS[][2] = {
        {"INCR n\r\nGET n\r\nINCR n", DOWN "$-1\r\n" DOWN},
        {"EVAL \"redis.call('incr','n')\" 0", DOWN},
        {"MULTI\r\nINCR n\r\nEXEC", "+OK\r\n+QUEUED\r\n" DOWN},
        {"PUBLISH news old", DOWN},
    };
    for (uint32_t kind = 0; kind < 3; kind++) { /* alone, at the leader, at a follower */
        struct cluster *cluster = create_led(kind == 0 ? 1 : 3, 13);
        struct cluster_node *node = kind < 2 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        struct cluster_gateway *gateway = start_gateway(node);
        const struct cluster_wire *wire = gateway->attached;
        struct cluster_client *patient = connect_as(gateway, "patient");
        for (size_t i = 0; i < sizeof REQUESTS / sizeof *REQUESTS; i++) {
            struct cluster_client *gone = connect_as(gateway, "gone");
            send_to_frozen_node(gone, REQUESTS[i][0], 100);
            cluster_send(patient, "SET stays 1");
            cluster_run(cluster, 200);
            node->replica->io.read_ahead = i % 2 == 0 ? always : NULL; /* a backlog of other frames */
            cluster_resume(node);
            cluster_run(cluster, i % 2 == 0 ? 500 : 5);
            send_hang_up(gateway, 1);
            node->replica->io.read_ahead = NULL;
            cluster_expect(gone, REQUESTS[i][1]);
            cluster_expect(patient, "+OK\r\n");
        }
        assert_ptr_equal(gateway->attached, wire);
        cluster_tell_leader(cluster, "EXISTS n", ":0");
        cluster_destroy(cluster);
    }
}

TEST(a_client_of_a_gateway_that_has_only_left_has_not_given_up)
{
    struct cluster *cluster = create_led(3, 14);
    struct cluster_gateway *gateway = start_gateway(cluster_find_leader(cluster));
    struct cluster_client *client = connect_as(gateway, "hurries");
    send_to_frozen_node(client, "INCR n", 300);
    send_hang_up(gateway, 0);
    cluster_resume(client->node);
    cluster_expect(client, ":1\r\n");
    cluster_destroy(cluster);
}

TEST(a_write_that_waits_for_its_entry_is_taken_back)
{
    struct cluster *cluster = create_led(3, 15);
    struct cluster_gateway *gateway = start_gateway(cluster_find_leader(cluster));
    struct cluster_client *client = connect_as(gateway, "gone");
    send_to_frozen_node(client, "INCR n", 20); /* so both frames are read in one turn */
    send_hang_up(gateway, 1);
    cluster_resume(client->node);
    cluster_expect(client, DOWN);
    cluster_tell_leader(cluster, "EXISTS n", ":0");
    cluster_destroy(cluster);
}

TEST(a_node_that_wakes_begins_no_write_of_a_gateway_that_has_closed)
{
    for (uint32_t count = 1; count <= 3; count += 2) {
        struct cluster *cluster = create_led(count, 16);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_gateway *gateway = start_gateway(leader);
        struct cluster_wire *wire = gateway->attached;
        send_to_frozen_node(connect_as(gateway, "gone"), "INCR n", 300);
        half_close(wire->far);
        cluster_resume(leader);
        cluster_run(cluster, 300);
        assert_ptr_equal(cluster_find_leader(cluster), leader);
        cluster_tell_leader(cluster, "EXISTS n", ":0");
        cluster_destroy(cluster);
    }
}

TEST(a_gateway_is_served_by_a_node_that_freezes_again_and_again)
{
    struct cluster *cluster = create_led(1, 17);
    struct cluster_client *client = connect_as(start_gateway(cluster_find_leader(cluster)), "patient");
    cluster_send(client, "INCR n");
    for (int turn = 0; turn < 8; turn++) {
        cluster_pause(client->node);
        cluster_run(cluster, 300);
        cluster_resume(client->node);
        cluster_settle(cluster);
    }
    assert_string_equal(cluster_received(client), ":1\r\n");
    cluster_destroy(cluster);
}

TEST(a_lost_write_of_a_gateway_that_has_closed_is_not_sent_again)
{
    struct cluster *cluster = create_led(3, 18);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_gateway *gateway = start_gateway(node);
    struct cluster_client *client = connect_as(gateway, "gone");
    cluster_cut(cluster, node->id, cluster_find_leader(cluster)->id);
    cluster_send(client, "INCR n\r\nGET n\r\nINCR n");
    cluster_run(cluster, 100);
    gateway->attached->holds_requests = true; /* so the gateway attaches nowhere else for now */
    cluster_disconnect(gateway->attached->far);
    cluster_run(cluster, 10);
    cluster_heal(cluster);
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "EXISTS n", ":0");
    gateway->attached->is_cut = true; /* its client has stayed, and loses nothing */
    cluster_expect(client, ":1\r\n$1\r\n1\r\n:2\r\n");
    cluster_destroy(cluster);
}
