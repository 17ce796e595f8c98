/* test_members_join.c: a node whose joining is undone, or over, before it knows that it is a member. */
#include "replica_cluster_members.h"
#include "unit_test.h"

/* Node 4 joins. Only it and the leader have the entry that says so. */
static void join_without_a_majority(struct cluster *cluster, const struct cluster_node *leader)
{
    for (uint32_t i = 0; i < 2; i++) {
        cluster_hold_disk(cluster_follower(cluster, i), DISK_QUEUE_LOG, true);
    }
    cluster_start_joining(cluster, 4, leader->id);
    cluster_run_until(cluster, cluster_knows_it_is_a_learner, cluster_node(cluster, 4), 3000);
    assert_false(cluster_status(leader).membership_committed);
}

/* Nobody refuses it, for it knows a newer membership. The new leader sends it the log, as RAFT ADD said. */
TEST(an_announced_node_asks_again_when_its_joining_is_undone)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 6);
    struct cluster_node *old = cluster_await_leader(cluster);
    struct cluster_node *node = cluster_node(cluster, 4);
    cluster_tell_leader(cluster, "RAFT ADD 4 node4:17000", "+OK");
    cluster_run(cluster, 500);
    cluster_isolate(cluster, old->id % 3 + 1);
    cluster_isolate(cluster, (old->id + 1) % 3 + 1);
    cluster_start_joining(cluster, 4, old->id);
    cluster_run_until(cluster, cluster_knows_it_is_a_learner, node, 3000);
    cluster_run(cluster, 1200); /* it asks once more, and hears that it was added */
    assert_false(cluster_status(old).membership_committed);
    cluster_crash(old);
    cluster_heal(cluster);
    cluster_run(cluster, 1000);
    assert_true(cluster_start_node(old));
    cluster_await_members(cluster, "1,2,3,4", NULL);
    cluster_destroy(cluster);
}

TEST(a_node_that_reads_of_its_adding_and_its_removal_at_once_leaves)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 7);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *node = cluster_node(cluster, 4);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    join_without_a_majority(cluster, leader);
    cluster_run(cluster, 100);
    cluster_pause(node);
    for (uint32_t i = 0; i < 2; i++) {
        cluster_hold_disk(cluster_follower(cluster, i), DISK_QUEUE_LOG, false);
    }
    cluster_run(cluster, 100);
    cluster_remove(cluster, node);
    cluster_run(cluster, 200);
    cluster_resume(node);
    cluster_run(cluster, 200);
    assert_true(cluster_has_event(node, "removed"));
    cluster_destroy(cluster);
}
