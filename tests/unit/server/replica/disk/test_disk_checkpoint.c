/* test_disk_checkpoint.c: checkpoints that are due because dead trees are on the disk. */
#include "map_internal.h"
#include "replica_cluster.h"
#include "storage_trees.h"
#include "unit_test.h"

enum { IDLE_MS = 1000, NODES = 250000 }; /* three checkpoints remove them */

/* A node with a large tree on its disk. The tree is added to the last entry, past the commands. */
static struct cluster_node *start_with_tree(void)
{
    struct cluster *cluster = cluster_create(1, 1);
    cluster->data_map_bytes = (size_t)512 << 20;
    cluster->defaults.checkpoint_idle_ms = IDLE_MS;
    cluster->may_differ = true;
    cluster_start_all(cluster);
    struct cluster_node *node = cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET key value", "+OK");
    struct map *map = replica_map(node->replica);
    assert_false(map_is_clean(map));
    map->meta.applied_index--;
    (void)testing_put_tree(map, 0, "tree", NODES, 8);
    cluster_run(cluster, (uint64_t)3 * IDLE_MS);
    assert_int_equal(map_stored_nodes(map), NODES);
    cluster_tell_leader(cluster, "DEL tree", ":1");
    return node;
}

static bool is_sweeping(struct cluster *cluster, void *context)
{
    const struct cluster_node *node = context;
    (void)cluster;
    return map_has_dead_nodes(replica_map(node->replica));
}

static uint64_t checkpoints_of(struct cluster_node *node)
{
    const char *found = strstr(cluster_ask(node, "INFO everything"), "checkpoints_total:");
    assert_non_null(found);
    return strtoull(found + strlen("checkpoints_total:"), NULL, 10);
}

TEST(an_idle_node_removes_a_dead_tree_and_then_rests)
{
    struct cluster_node *node = start_with_tree();
    const uint64_t before = checkpoints_of(node);
    cluster_run(node->cluster, IDLE_MS + IDLE_MS / 2);
    assert_int_equal(map_stored_nodes(replica_map(node->replica)), 0);
    cluster_run(node->cluster, (uint64_t)3 * IDLE_MS);
    assert_int_equal(checkpoints_of(node), before + 3);
    cluster_destroy(node->cluster);
}

TEST(a_node_goes_on_with_it_after_a_restart_and_while_clients_write)
{
    struct cluster_node *node = start_with_tree();
    struct cluster *cluster = node->cluster;
    cluster_hold_reports(node, DISK_QUEUE_MAP, true);
    for (int i = 0; i < 100 && !is_sweeping(cluster, node); i++) {
        cluster_run(cluster, IDLE_MS / 10);
        (void)cluster_report_job(node, DISK_QUEUE_MAP);
    }
    cluster_crash(node);
    cluster_hold_reports(node, DISK_QUEUE_MAP, false);
    assert_true(cluster_start_node(node));
    assert_true(is_sweeping(cluster, node));
    (void)cluster_await_leader(cluster);
    for (int i = 0; i < 30; i++) {
        cluster_tell_leader(cluster, "SET key value", "+OK");
        cluster_run(cluster, IDLE_MS / 10);
    }
    assert_int_equal(map_stored_nodes(replica_map(node->replica)), 0);
    cluster_destroy(cluster);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
