/* test_members_promises.c: a disk that has less than it had confirmed is found out (pitfall 28), and no
 * other; and so are two processes with one disk. */
#include "peers.h"
#include "replica_cluster.h"
#include "replica_cluster_members.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void copy_directory(const char *from, const char *to)
{
    char command[1000];
    (void)snprintf(command, sizeof command, "cp -a --sparse=always '%s' '%s'", from, to);
    assert_int_equal(system(command), 0);
}

/* Of a node that is down. */
static void take_copy(const struct cluster_node *node, char copy[400])
{
    (void)snprintf(copy, 400, "%s-copy", node->directory);
    copy_directory(node->directory, copy);
}

static void put_back(struct cluster_node *node, const char *copy)
{
    cluster_wipe(node);
    assert_int_equal(rename(copy, node->directory), 0);
}

/* A follower that was down for a moment, when its disk was copied. */
static struct cluster_node *copy_a_follower(struct cluster *cluster, char copy[400])
{
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_write_some(cluster, "early", 5);
    cluster_run(cluster, 200);
    cluster_crash(node);
    take_copy(node, copy);
    assert_true(cluster_start_node(node));
    cluster_run(cluster, 1000);
    return node;
}

TEST(test_pitfall_28_one_with_an_older_copy_of_its_disk_is_refused)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    char copy[400];
    struct cluster_node *node = copy_a_follower(cluster, copy);
    cluster_write_some(cluster, "late", 5);
    cluster_run(cluster, 2000);
    cluster_crash(node);
    put_back(node, copy);
    assert_true(cluster_start_node(node));
    cluster_await_refused(cluster, node, "came with an older copy of its data");
    assert_non_null(strstr(node->stop_reason, "kvcli replace"));
    char line[40];
    (void)snprintf(line, sizeof line, "\nforgetful:%llu\n", (unsigned long long)node->id);
    assert_non_null(strstr(cluster_ask(cluster_await_leader(cluster), "RAFT STATUS"), line));
    cluster_destroy(cluster);
}

/* From before the log told it who the members are: it asks to be added, and is told that it was. */
TEST(test_pitfall_28_one_that_has_forgotten_that_it_joined_is_refused)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 10);
    struct cluster_node *node = cluster_node(cluster, 4);
    char copy[400];
    cluster_start_joining(cluster, 4, 1);
    while (replica_raft(node->replica) == NULL) {
        cluster_run(cluster, 1);
    }
    assert_int_equal(cluster_status(node).last.index, 0);
    cluster_crash(node);
    take_copy(node, copy);
    assert_true(cluster_start_node(node));
    cluster_await_members(cluster, "1,2,3,4", NULL);
    cluster_write_some(cluster, "late", 5);
    cluster_run(cluster, 2000);
    cluster_crash(node);
    put_back(node, copy);
    assert_true(cluster_start_node(node));
    cluster_await_refused(cluster, node, "came with an older copy of its data");
    cluster_destroy(cluster);
}

/* From before it knew that the cluster is formed: it has no voters whose refusals it could count. */
TEST(test_pitfall_28_one_that_has_forgotten_the_formation_is_refused)
{
    struct cluster *cluster = cluster_create(3, 11);
    struct cluster_node *node = cluster_node(cluster, 2);
    char copy[400];
    cluster_start_all(cluster);
    cluster_hold_disk(cluster_node(cluster, 3), DISK_QUEUE_LOG, true);
    cluster_run(cluster, 1000);
    assert_null(replica_raft(node->replica));
    cluster_crash(node);
    take_copy(node, copy);
    assert_true(cluster_start_node(node));
    cluster_hold_disk(cluster_node(cluster, 3), DISK_QUEUE_LOG, false);
    (void)cluster_await_leader(cluster);
    cluster_write_some(cluster, "late", 5);
    cluster_run(cluster, 2000);
    cluster_crash(node);
    put_back(node, copy);
    assert_true(cluster_start_node(node));
    cluster_await_refused(cluster, node, "came with an older copy of its data");
    cluster_destroy(cluster);
}

/* Of the last moment only the leader knows, by what the node had acknowledged. */
TEST(test_pitfall_28_one_whose_disk_lost_its_last_writes_is_refused)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    char copy[400];
    struct cluster_node *node = copy_a_follower(cluster, copy);
    cluster_run(cluster, 1000);
    cluster_write_some(cluster, "late", 1);
    cluster_run(cluster, 20);
    cluster_crash(node);
    put_back(node, copy);
    assert_true(cluster_start_node(node));
    cluster_await_refused(cluster, node, "its disk lost writes");
    cluster_destroy(cluster);
}

TEST(test_pitfall_28_what_others_have_confirmed_survives_a_restart)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    char copy[400];
    struct cluster_node *node = copy_a_follower(cluster, copy);
    cluster_write_some(cluster, "late", 5);
    cluster_run(cluster, 2 * 60 * 1000); /* it is stored now and then */
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    put_back(node, copy);
    cluster_start_all(cluster);
    cluster_await_refused(cluster, node, "came with an older copy of its data");
    (void)cluster_await_leader(cluster);
    cluster_destroy(cluster);
}

static bool have_all_stopped(struct cluster *cluster, void *context)
{
    (void)context;
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        if (!cluster->nodes[i].stopped) {
            return false;
        }
    }
    return true;
}

TEST(test_pitfall_28_what_others_have_confirmed_is_stored_at_the_end)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    char copy[400];
    struct cluster_node *node = copy_a_follower(cluster, copy);
    cluster_write_some(cluster, "late", 5);
    cluster_run(cluster, 2000);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_begin_shutdown(cluster_node(cluster, id)->replica);
    }
    cluster_run_until(cluster, have_all_stopped, NULL, 10000);
    cluster_run(cluster, 10);
    put_back(node, copy);
    cluster_start_all(cluster);
    cluster_await_refused(cluster, node, "came with an older copy of its data");
    cluster_destroy(cluster);
}

/* After a start a node knows of less that it is committed, and what the disk was about to write is lost. */
TEST(test_a_node_that_was_killed_at_any_moment_is_welcome)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    cluster->disk_ms_max = 10;
    for (int i = 0; i < 60; i++) {
        struct cluster_node *leader = cluster_await_leader(cluster);
        struct cluster_node *node = i % 3 == 0 ? leader : cluster_follower(cluster, (uint32_t)i % 2);
        struct cluster_client *client = cluster_connect(leader, 0);
        for (int k = 0; k < 20; k++) {
            cluster_send(client, "INCR n");
            cluster_run(cluster, cluster_random_below(cluster, 3));
        }
        cluster_disconnect(client);
        cluster_crash(node);
        cluster_run(cluster, cluster_random_below(cluster, 2000));
        assert_true(cluster_start_node(node));
        cluster_run(cluster, 1000);
        for (uint64_t id = 1; id <= 3; id++) {
            assert_false(cluster_node(cluster, id)->stopped);
        }
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* ---- hellos, one by one -------------------------------------------------------------------------- */

static struct bus_hello hello_of(const struct cluster_node *node, const struct cluster_node *to)
{
    struct bus_hello hello;
    replica_fill_hello(node->replica, to->id, &hello);
    return hello;
}

static bool is_welcome(const struct cluster_node *judge, const struct bus_hello *hello,
                       enum bus_refusal expected)
{
    struct bus_message refused;
    bool welcome = replica_check_hello(judge->replica, hello, &refused);
    if (!welcome) {
        assert_int_equal(refused.refused.code, expected);
    }
    return welcome;
}

TEST(test_pitfall_28_a_vote_or_an_entry_less_is_found_out)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *node = cluster_follower(cluster, 0), *judge = cluster_follower(cluster, 1);
    cluster_write_some(cluster, "k", 5);
    cluster_run(cluster, 3000);
    struct bus_hello hello = hello_of(node, judge);
    hello.process_id++; /* as after a restart */
    cluster_crash(node);
    assert_true(is_welcome(judge, &hello, 0));
    hello.state.term--;
    assert_false(is_welcome(judge, &hello, BUS_REFUSAL_REMOVED));
    hello.state.term++;
    hello.state.index--;
    assert_false(is_welcome(judge, &hello, BUS_REFUSAL_REMOVED));
    hello.process_id = 0; /* an older kvd does not say what it has */
    assert_true(is_welcome(judge, &hello, 0));
    cluster_destroy(cluster);
}

/* The answer to a hello may be overtaken by what the same process says by the other connection. */
TEST(test_a_hello_that_comes_late_is_no_sign_of_loss)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    struct bus_hello hello = hello_of(node, leader);
    cluster_write_some(cluster, "k", 5);
    cluster_run(cluster, 3000);
    assert_true(hello.state.index < hello_of(node, leader).state.index);
    assert_true(is_welcome(leader, &hello, 0));
    cluster_destroy(cluster);
}

/* A stalled link delivers it when the next process has connected, and has confirmed more. */
TEST(test_the_late_hello_of_an_ended_process_does_not_blame_the_next)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    struct bus_hello late = hello_of(node, leader);
    late.process_id++;
    cluster_write_some(cluster, "k", 5);
    cluster_run(cluster, 3000);
    const struct bus_hello next = hello_of(node, leader);
    replica_on_peer_unreachable(leader->replica, node->id);
    replica_on_peer_hello(leader->replica, node->id, &next);
    assert_false(is_welcome(leader, &late, BUS_REFUSAL_REMOVED));
    assert_false(peers_find(leader->replica, node->id)->has_forgotten);
    cluster_destroy(cluster);
}

TEST(test_of_two_processes_with_one_disk_the_second_is_refused)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_follower(cluster, 0), *judge = cluster_follower(cluster, 1);
    cluster_run(cluster, 3000);
    struct bus_hello twin = hello_of(node, judge);
    twin.process_id++;
    assert_false(is_welcome(judge, &twin, BUS_REFUSAL_ADDRESS)); /* perhaps the first one has just ended */
    cluster_run(cluster, 4000);
    assert_false(is_welcome(judge, &twin, BUS_REFUSAL_DISK)); /* it has not */
    cluster_destroy(cluster);
}

/* As after a power cut: no connection was closed. */
TEST(test_a_process_whose_end_was_not_noticed_does_not_keep_out_the_next)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *node = cluster_follower(cluster, 0), *judge = cluster_follower(cluster, 1);
    cluster_run(cluster, 3000);
    struct bus_hello next = hello_of(node, judge);
    next.process_id++;
    cluster_pause(node);
    cluster_run(cluster, 100);
    assert_false(is_welcome(judge, &next, BUS_REFUSAL_ADDRESS));
    cluster_run(cluster, 3000);
    assert_true(is_welcome(judge, &next, 0));
    cluster_destroy(cluster);
}
