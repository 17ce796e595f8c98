/* test_turn.c: the turn, and shutting down. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- waiting ------------------------------------------------------------------------------------- */

/* Nothing else wakes the node: no time passes. */
TEST(test_what_a_script_writes_leaves_at_once)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    const uint64_t since_ms = cluster->now_ms;
    cluster_send(client, "SET n 1");
    cluster_settle(cluster);
    cluster_send(client, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n");
    cluster_settle(cluster);
    assert_string_equal(cluster_received(client), "+OK\r\n:2\r\n");
    assert_int_equal(cluster->now_ms, since_ms);
    cluster_destroy(cluster);
}

/* ---- stopping ------------------------------------------------------------------------------------ */

static void assert_stopped_well(const struct cluster_node *node)
{
    assert_true(node->stopped);
    assert_int_equal(node->stop_code, REPLICA_EXIT_OK);
}

static void begin_shutdown(struct cluster_node *node)
{
    replica_set_time(node->replica, node->cluster->now_ms, cluster_wall_ms(node->cluster));
    replica_begin_shutdown(node->replica);
    replica_begin_shutdown(node->replica); /* a second signal changes nothing */
    node->has_input = true;
}

TEST(test_a_leader_that_is_asked_to_stop_hands_over_first)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    for (int i = 0; i < 20; i++) {
        cluster_send(client, "INCR n");
    }
    cluster_settle(cluster);
    begin_shutdown(old);
    for (int i = 0; i < 20; i++) {
        cluster_send(client, "INCR n");
        cluster_send(client, "DBSIZE");
        cluster_send(client, "GET n");
    }
    uint64_t since_ms = cluster->now_ms;
    while (old->running && cluster->now_ms < since_ms + 3000) {
        cluster_run(cluster, 1);
    }
    assert_stopped_well(old);
    assert_in_range(cluster->now_ms - since_ms, 0, 290); /* less than an election timeout */
    /* What was in flight got its results, the rest was sent to the new leader: an answer for everything. */
    const char *at = cluster_received(client);
    int results = 0;
    int replies = 0;
    for (; *at != '\0'; at = strchr(at, '\n') + 1) {
        replies += *at == ':' || *at == '-' ? 1 : 0;
        results += *at == ':' ? 1 : 0;
        assert_true(*at == ':' || strncmp(at, "-MOVED", 6) == 0);
    }
    assert_int_equal(replies, 80);
    assert_true(results >= 20);
    assert_string_equal(cluster_ask(cluster_await_leader(cluster), "GET n"), "$2\r\n20\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_what_waits_to_be_proposed_at_the_stop_is_not_forgotten)
{
    struct cluster *cluster = cluster_create(3, 2);
    cluster->defaults.entries_in_flight_max = 1;
    cluster->delay_ms_min = cluster->delay_ms_max = 5;
    cluster_start_all(cluster);
    struct cluster_node *old = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    for (int i = 0; i < 10; i++) {
        cluster_send(client, "INCR n");
        cluster_settle(cluster);
    }
    begin_shutdown(old);
    uint64_t since_ms = cluster->now_ms;
    while (old->running && cluster->now_ms < since_ms + 8000) {
        cluster_run(cluster, 1);
    }
    assert_stopped_well(old);
    assert_in_range(cluster->now_ms - since_ms, 0, 300);
    const char *received = cluster_received(client);
    assert_int_equal(strncmp(received, ":1\r\n", 4), 0);
    int lines = 0;
    for (const char *at = received; (at = strchr(at, '\n')) != NULL; at++) {
        lines++;
    }
    assert_int_equal(lines, 10);
    cluster_destroy(cluster);
}

TEST(test_a_follower_and_a_lone_node_stop_when_all_is_answered)
{
    for (uint32_t nodes = 1; nodes <= 3; nodes += 2) {
        struct cluster *cluster = cluster_create_led(nodes, 3);
        struct cluster_node *node = nodes == 1 ? cluster_node(cluster, 1) : cluster_follower(cluster, 0);
        struct cluster_client *client = cluster_connect(node, 0);
        cluster_hold_disk(node, DISK_QUEUE_LOG, true);
        cluster_send(client, "SET k v");
        cluster_send(client, "PING");
        cluster_settle(cluster);
        begin_shutdown(node);
        cluster_run(cluster, 20);
        if (nodes == 1) {
            assert_true(node->running); /* the write is with the disk */
        }
        cluster_hold_disk(node, DISK_QUEUE_LOG, false);
        cluster_run(cluster, nodes == 1 ? 50 : 300);
        assert_stopped_well(node);
        const char *received = cluster_received(client);
        assert_non_null(strstr(received, "+PONG\r\n"));
        assert_int_equal(strncmp(received, nodes == 1 ? "+OK\r\n" : "-MOVED ", 5), 0);
        cluster_destroy(cluster);
    }
}

/* Or a client's command would lie unread in the socket when the process ends, and the client could not know
 * its fate. */
TEST(test_a_node_that_stops_still_tells_clients_for_a_moment_where_the_leader_is)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    begin_shutdown(leader);
    cluster_run(cluster, 100);
    assert_true(leader->running && !leader->stopped);
    assert_ptr_not_equal(cluster_find_leader(cluster), leader);
    cluster_send(client, "SET k v");
    cluster_run(cluster, 20);
    assert_int_equal(strncmp(cluster_received(client), "-MOVED ", 7), 0);
    cluster_run(cluster, 300);
    assert_stopped_well(leader);
    cluster_destroy(cluster);
}

TEST(test_a_node_without_a_majority_stops_all_the_same)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_isolate(cluster, leader->id);
    cluster_send(client, "SET k v");
    cluster_settle(cluster);
    begin_shutdown(leader);
    cluster_run(cluster, 5500);
    assert_stopped_well(leader);
    /* Before the cluster is formed. */
    struct cluster *forming = cluster_create(3, 5);
    struct cluster_node *node = cluster_node(forming, 1);
    assert_true(cluster_start_node(node));
    cluster_run(forming, 100);
    client = cluster_connect(node, 0);
    cluster_send(client, "SET k v");
    cluster_settle(forming);
    begin_shutdown(node);
    cluster_run(forming, 1500);
    assert_stopped_well(node);
    assert_string_equal(cluster_received(client), "-CLUSTERDOWN The cluster is down\r\n");
    cluster_destroy(forming);
    cluster_destroy(cluster);
}

TEST(test_all_nodes_may_be_stopped_at_once)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    for (int i = 0; i < 5; i++) {
        (void)cluster_ask(cluster_find_leader(cluster), "INCR n");
    }
    uint64_t term = raft_get_term(replica_raft(cluster_find_leader(cluster)->replica));
    for (uint64_t id = 1; id <= 3; id++) {
        begin_shutdown(cluster_node(cluster, id));
    }
    cluster_run(cluster, 6000);
    for (uint64_t id = 1; id <= 3; id++) {
        assert_stopped_well(cluster_node(cluster, id));
    }
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    /* Leadership must not go round and round among nodes that stop. */
    assert_in_range(raft_get_term(replica_raft(leader->replica)), term, term + 8);
    assert_string_equal(cluster_ask(leader, "GET n"), "$1\r\n5\r\n");
    cluster_destroy(cluster);
}

static bool is_elected(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_status(node).role == RAFT_LEADER;
}

/* The new leader dies, and the old one is elected again. It does not serve clients, and one waits. */
TEST(test_leadership_that_comes_back_to_a_node_that_stops_is_handed_over_again)
{
    struct cluster *cluster = cluster_create_led(2, 1);
    struct cluster_node *old = cluster_find_leader(cluster), *other = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(old, CLUSTER_PLAIN_LISTENER);
    begin_shutdown(old);
    cluster_run(cluster, 50);
    assert_ptr_equal(cluster_find_leader(cluster), other);
    const uint64_t term = cluster_status(other).term;
    cluster_crash(other);
    cluster_send(client, "INCR n");
    cluster_run(cluster, 50);
    assert_true(cluster_start_node(other));
    cluster_run_until(cluster, is_elected, old, 5000);
    assert_true(cluster_status(old).term > term);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_received(client), ":1\r\n");
    assert_stopped_well(old);
    cluster_destroy(cluster);
}

/* The follower that should take over does not answer: leadership is kept, and the node tries again until its
 * time is over. */
TEST(test_writes_during_a_hand_over_that_takes_long_are_parked_and_not_lost)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    for (uint64_t id = 1; id <= 3; id++) {
        if (id != old->id) {
            cluster_link(cluster, old->id, id)->held = true;
        }
    }
    begin_shutdown(old);
    cluster_settle(cluster);
    cluster_send(client, "INCR n");
    cluster_send(client, "DBSIZE"); /* a read without a key must not be asked for again and again meanwhile */
    cluster_expect_nothing(client, 100);
    assert_int_equal(cluster_status(old).role, RAFT_LEADER);
    cluster_heal(cluster);
    cluster_run(cluster, 500);
    assert_stopped_well(old);
    assert_int_equal(strncmp(cluster_received(client), "-MOVED", 6), 0);
    assert_string_equal(cluster_ask(cluster_await_leader(cluster), "GET n"), "$-1\r\n");
    cluster_destroy(cluster);
}

/* ---- time ---------------------------------------------------------------------------------------- */

TEST(test_a_quiet_cluster_takes_few_turns)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    (void)cluster_ask(cluster_find_leader(cluster), "SET k v PX 100");
    cluster_run(cluster, 10000);
    uint64_t last = cluster_status(cluster_find_leader(cluster)).last.index;
    uint64_t term = cluster_status(cluster_find_leader(cluster)).term;
    uint64_t instants = 0;
    for (uint64_t end_ms = cluster->now_ms + 10000; cluster->now_ms < end_ms;) {
        uint64_t deadline_ms = UINT64_MAX;
        cluster_settle(cluster);
        for (uint64_t id = 1; id <= 3; id++) {
            uint64_t of_node_ms = replica_deadline_ms(cluster_node(cluster, id)->replica);
            assert_true(of_node_ms > cluster->now_ms);
            assert_false(replica_is_busy(cluster_node(cluster, id)->replica));
            deadline_ms = of_node_ms < deadline_ms ? of_node_ms : deadline_ms;
        }
        cluster_run(cluster, 1);
        instants += deadline_ms <= cluster->now_ms ? 1 : 0;
    }
    assert_in_range(instants, 190, 1000); /* heartbeats: every 50 ms */
    assert_int_equal(cluster_status(cluster_find_leader(cluster)).last.index, last);
    assert_int_equal(cluster_status(cluster_find_leader(cluster)).term, term);
    cluster_destroy(cluster);
}
