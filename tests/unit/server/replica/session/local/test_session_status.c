/* test_session_status.c: what whole replicas say about their health and their load. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool says(struct cluster_node *node, const char *line, const char *part)
{
    return strstr(cluster_ask(node, line), part) != NULL;
}

TEST(all_nodes_know_of_an_entry_that_waits_until_it_is_applied)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_await_leader(cluster),
                        *followers[] = {cluster_follower(cluster, 0), cluster_follower(cluster, 1)};

    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_send(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), "BLPOP q 0");
    cluster_run(cluster, 8000);
    cluster_hold_disk(followers[0], DISK_QUEUE_LOG, true);
    cluster_hold_disk(followers[1], DISK_QUEUE_LOG, true);
    cluster_send(cluster_connect(leader, 0), "SET k w");
    cluster_run(cluster, 4000);
    assert_false(says(leader, "RAFT STATUS", "stalled_ms"));
    cluster_run(cluster, 3000);
    assert_true(says(leader, "RAFT STATUS", "stalled_ms") && says(followers[0], "RAFT STATUS", "stalled_ms"));
    cluster_hold_disk(followers[0], DISK_QUEUE_LOG, false);
    cluster_hold_disk(followers[1], DISK_QUEUE_LOG, false);
    cluster_run(cluster, 3000);
    assert_false(says(leader, "RAFT STATUS", "stalled_ms"));
    cluster_destroy(cluster);
}

TEST(the_status_as_a_read_needs_a_majority_and_writes_nothing)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_await_leader(cluster);

    cluster_run(cluster, 2000);
    const uint64_t index = cluster_last_index(leader);
    assert_true(says(leader, "RAFT STATUS READ", "role:leader"));
    assert_int_equal(cluster_last_index(leader), index);
    cluster_isolate(cluster, leader->id);
    assert_true(says(leader, "RAFT STATUS", "role:leader"));
    assert_int_equal(cluster_ask(leader, "RAFT STATUS READ")[0], '-');
    cluster_destroy(cluster);
}

TEST(a_failover_is_a_cause_for_ten_seconds)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *node = cluster_follower(cluster, 0);

    cluster_run(cluster, 2000);
    cluster_crash(cluster_await_leader(cluster));
    cluster_run(cluster, 5000);
    assert_true(says(node, "RAFT TOP", "A failover has just held up writes"));
    cluster_run(cluster, 10000);
    assert_false(says(node, "RAFT TOP", "failover"));
    cluster_destroy(cluster);
}

TEST(samples_find_a_key_with_a_third_of_the_calls)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_await_leader(cluster), 0);
    static const char ROW[] = "\"name\":\"hot\",\"database\":0,\"calls\":";

    for (int i = 0; i < 30000; i++) {
        char line[32];

        (void)snprintf(line, sizeof line, "GET key:%d", i);
        cluster_send(client, i % 3 == 0 ? "GET hot" : line);
        if (i % 300 == 0) {
            cluster_run(cluster, 100);
        }
    }
    cluster_send_set(client, "large", 1 << 20);
    for (int i = 0; i < 30; i++) {
        cluster_send(client, "TTL large");
    }
    cluster_run(cluster, 2000);
    const char *row = strstr(cluster_ask(cluster_follower(cluster, 0), "RAFT TOP"), ROW);
    assert_non_null(row);
    assert_in_range(strtoull(row + strlen(ROW), NULL, 10), 9000, 11000);
    assert_true(says(client->node, "RAFT TOP", "\"name\":\"large\""));
    assert_true(says(cluster_follower(cluster, 1), "HOTKEYS GET", "$3\r\nhot\r\n"));
    cluster_destroy(cluster);
}

TEST(a_password_that_may_be_old_sees_no_names)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *node = cluster_follower(cluster, 0);

    cluster_tell_leader(cluster, "ACL SETUSER bob on >pw ~* +@all", "+OK");
    cluster_tell_leader(cluster, "SET secret v", "+OK");
    cluster_run(cluster, 2000);
    for (int is_cut_off = 0; is_cut_off <= 1; is_cut_off++) {
        struct cluster_client *bob = cluster_connect(node, 0);

        cluster_send_lines(bob, (const char *const[]){"AUTH bob pw", "RAFT TOP", NULL});
        cluster_run(cluster, 1000);
        assert_non_null(strstr(cluster_received(bob), "by_calls"));
        assert_int_equal(strstr(cluster_received(bob), "secret") == NULL, is_cut_off);
        cluster_isolate(cluster, node->id);
    }
    cluster_destroy(cluster);
}
