/* test_entries_skips.c: the log decides which commands are skipped, and never the setting of one node. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "skips.h"
#include "unit_test.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SKIPPED "-" SKIPS_ERROR "\r\n"

/* `rule` names an INCR in the next entry. */
static struct cluster *create(char rule[SKIP_RULE_BYTES_MAX])
{
    struct cluster *cluster = cluster_create_led(3, 1);

    cluster_tell_leader(cluster, "SET n 10", "+OK");
    cluster_run(cluster, 2000);
    (void)snprintf(rule, SKIP_RULE_BYTES_MAX, "%" PRIu64 ".0:incr",
                   cluster_last_index(cluster_find_leader(cluster)) + 1);
    return cluster;
}

/* As if it had been started with it. */
static void set_rule(struct cluster_node *node, const char *rule)
{
    node->replica->options.skipped_commands = rule;
}

TEST(a_command_and_its_like_are_skipped_until_a_start_without_the_rule)
{
    char rule[SKIP_RULE_BYTES_MAX];
    struct cluster *cluster = create(rule);
    struct cluster_node *leader = cluster_find_leader(cluster);

    set_rule(leader, rule);
    set_rule(cluster_follower(cluster, 0), rule);
    set_rule(cluster_follower(cluster, 1), rule);
    cluster_tell_leader(cluster, "INCR n", SKIPPED);
    cluster_tell_leader(cluster, "INCR other", SKIPPED);
    cluster_tell_leader(cluster, "EVAL \"return redis.call('INCR', 'n')\" 0", SKIPPED);
    cluster_tell_leader(cluster, "DECR n", ":9\r\n");
    cluster_assert_equal(cluster);

    cluster_run(cluster, 1000);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    assert_true(cluster_has_event(cluster_follower(cluster, 0), "skipping-ended"));
    cluster_tell_leader(cluster, "INCR n", ":10\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(a_follower_with_a_rule_of_its_own_waits_and_skips_nothing)
{
    char rule[SKIP_RULE_BYTES_MAX];
    struct cluster *cluster = create(rule);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    const uint64_t applied = cluster_meta(follower)->applied_index;

    set_rule(follower, rule);
    cluster_tell_leader(cluster, "INCR n", ":11\r\n");
    cluster_run(cluster, 6000);
    assert_int_equal(cluster_meta(follower)->applied_index, applied);
    assert_true(cluster_has_event(follower, "another member has applied this entry"));
    set_rule(follower, NULL);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(a_node_that_has_run_a_skipped_command_stops_and_names_the_rule)
{
    char rule[SKIP_RULE_BYTES_MAX];
    struct cluster *cluster = create(rule);
    struct cluster_node *absent = cluster_follower(cluster, 0);

    set_rule(cluster_find_leader(cluster), rule);
    set_rule(cluster_follower(cluster, 1), rule);
    cluster_crash(absent);
    cluster_tell_leader(cluster, "INCR n", SKIPPED);
    cluster->may_differ = true;
    assert_true(cluster_start_node(absent));
    cluster_run_until(cluster, cluster_has_stopped, absent, 5000);
    assert_int_equal(absent->stop_code, REPLICA_EXIT_CORRUPT);
    assert_non_null(strstr(absent->stop_reason, rule));
    cluster_destroy(cluster);
}
