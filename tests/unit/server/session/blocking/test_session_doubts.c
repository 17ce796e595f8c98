/* test_session_doubts.c: `pops-in-doubt put-back` at a node that lives, and cannot tell of its replies. */
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define POPPED(item) "*2\r\n$1\r\nq\r\n$1\r\n" item "\r\n"

/* Its log is cut soon. */
static struct cluster *create_insured(uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.puts_doubts_back = true;
    cluster->defaults.command_timeout_ms = 3000;
    cluster->defaults.log_tail_bytes = 20 * 1000;
    cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "RPUSH q a b c d", ":4");
    return cluster;
}

static void pop(struct cluster_client *client, const char *reply)
{
    cluster_send(client, "BLPOP q 0");
    cluster_expect(client, reply);
}

/* Its node gets nothing but a snapshot of the time of this pop. */
static void pop_unseen(struct cluster *cluster, struct cluster_client *client)
{
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_cut(cluster, leader->id, client->node->id);
    cluster_send(client, "BLPOP q 0");
    cluster_run(cluster, 50);
    const uint64_t index = cluster_last_index(leader);
    for (int i = 0; cluster_status(leader).first_index <= index + 1; i++) {
        assert_true(i < 100);
        cluster_write_values(cluster, "more", 40);
        cluster_run(cluster, 20);
    }
    cluster_heal(cluster);
    cluster_expect_prefix(client, "-UNKNOWN");
    assert_true(cluster_has_event(client->node, "snapshot-installed"));
}

static void an_item_comes_back_whose_pop_a_snapshot_has_hidden(void **state)
{
    (void)state;
    struct cluster *cluster = create_insured(1);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    pop(client, POPPED("a"));
    cluster_run(cluster, 100);
    pop_unseen(cluster, client);
    pop(client, POPPED("c"));
    for (int i = 1; i <= 4; i++) { /* only that item, and only once, whoever leads */
        cluster_run(cluster, 3 * cluster->defaults.command_timeout_ms);
        cluster_tell_leader(cluster, "LRANGE q 0 -1", "*2\r\n$1\r\nb\r\n$1\r\nd\r\n");
        char line[32];
        (void)snprintf(line, sizeof line, "RAFT TRANSFER %d", i % 3 + 1);
        (void)cluster_ask(cluster_await_leader(cluster), line);
    }
    cluster_destroy(cluster);
}

static bool is_removed(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_has_event(node, "removed index=");
}

/* The cluster fails a test in which a node asks for turn after turn. */
static void a_removed_node_that_cannot_settle_ends_quietly(void **state)
{
    (void)state;
    struct cluster *cluster = create_insured(2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    char line[32];
    (void)snprintf(line, sizeof line, "RAFT REMOVE %d", (int)leader->id);
    cluster_tell_leader(cluster, line, "+OK");
    pop(client, POPPED("a"));
    cluster_run_until(cluster, is_removed, leader, 1000);
    cluster_isolate(cluster, leader->id);
    cluster_run_until(cluster, cluster_has_stopped, leader, 10000);
    assert_int_equal(leader->stop_code, REPLICA_EXIT_REFUSED);
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_item_comes_back_whose_pop_a_snapshot_has_hidden),
        cmocka_unit_test(a_removed_node_that_cannot_settle_ends_quietly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
