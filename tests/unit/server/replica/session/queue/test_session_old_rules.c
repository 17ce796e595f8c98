/* test_session_old_rules.c: rules that are older than the last release rise before a client is served. */
#include "command_versions.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

enum { OLD = COMMAND_RULES_VERSION_SERVED - 1, SERVED = COMMAND_RULES_VERSION_SERVED };

static struct cluster *create_old(uint32_t nodes_count, uint32_t rules)
{
    struct cluster *cluster = cluster_create_with_rules(nodes_count, 7, rules);
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    cluster_assert_equal(cluster);
    cluster->defaults.rules_version_max = 0; /* for the nodes that start from now on */
    return cluster;
}

static void restart(struct cluster_node *node)
{
    cluster_crash(node);
    assert_true(cluster_start_node(node));
}

TEST(old_data_rises_unasked_and_no_further_even_if_a_member_is_away)
{
    for (uint32_t rules = 3; rules <= OLD; rules++) {
        struct cluster *cluster = create_old(3, rules);
        cluster_crash(cluster_node(cluster, 3));
        restart(cluster_node(cluster, 1));
        restart(cluster_node(cluster, 2));
        struct cluster_node *leader = cluster_await_leader(cluster);
        cluster_run(cluster, 1000);
        assert_int_equal(cluster_meta(leader)->rules_version, SERVED);
        assert_true(cluster_start_node(cluster_node(cluster, 3)));
        cluster_run(cluster, 1000);
        cluster_tell_leader(cluster, "INCR a", ":2");
        cluster_assert_equal(cluster);
        assert_int_equal(cluster_meta(cluster_node(cluster, 3))->rules_version, SERVED);
        cluster_destroy(cluster);
    }
}

TEST(the_way_back_stays_open_although_all_members_know_newer_rules)
{
    struct cluster *cluster = create_old(3, OLD);
    for (uint64_t id = 1; id <= 3; id++) {
        restart(cluster_node(cluster, id));
    }
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 3000);
    cluster_tell_leader(cluster, "INCR a", ":2");
    assert_int_equal(cluster_meta(cluster_find_leader(cluster))->rules_version, SERVED);
    cluster_destroy(cluster);
}

/* Under version 8, the DEL could take the item before the worker got it. */
TEST(the_first_requests_wait_for_the_rise)
{
    struct cluster *cluster = create_old(1, OLD);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_run(cluster, 20000); /* a checkpoint */
    restart(node);
    struct cluster_client *worker = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *pusher = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(worker, "BLPOP q 0");
    cluster_run(cluster, 2000);
    cluster_send_lines(pusher, (const char *const[]){"RPUSH q x", "DEL q", NULL});
    cluster_expect(worker, "*2\r\n$1\r\nq\r\n$1\r\nx\r\n");
    cluster_destroy(cluster);
}

/* The map is empty when the script comes. The log then brings the old rules, and the script runs before they
 * rise. */
TEST(a_script_that_overtakes_the_rise_pops_what_its_entry_pops)
{
    struct cluster *cluster = cluster_create_with_rules(1, 8, OLD);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_tell_leader(cluster, "EVAL \"for i = 1000, 1199 do redis.call('SADD', 's', i) end return 1\" 0",
                        ":1");
    cluster->defaults.rules_version_max = 0;
    restart(node);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "EVAL \"return redis.call('SET', 'popped', redis.call('SPOP', 's'))\" 0");
    cluster_expect(client, "+OK\r\n");
    cluster_tell_leader(cluster,
                        "EVAL \"return redis.call('SISMEMBER', 's', redis.call('GET', 'popped'))\" 0", ":0");
    cluster_destroy(cluster);
}

TEST(a_follower_that_cannot_have_them_raised_says_so_and_leaves_the_leader_alone)
{
    struct cluster *cluster = create_old(3, OLD);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    const uint64_t term = cluster_status(leader).term;
    restart(follower);
    cluster_run(cluster, 8000);
    assert_true(cluster_has_event(follower, "rules-too-old"));
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "PING");
    cluster_expect(client, "+PONG\r\n");
    cluster_send(client, "BLPOP q 0");
    cluster_expect_nothing(client, 100);
    cluster_tell_leader(cluster, "INCR a", ":2");
    cluster_assert_equal(cluster);
    assert_int_equal(cluster_status(leader).term, term);
    assert_int_equal(cluster_meta(follower)->rules_version, OLD);
    cluster_destroy(cluster);
}
