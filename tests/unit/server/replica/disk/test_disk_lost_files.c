/* test_disk_lost_files.c: a leader whose files are gone hands over, but only to a node that has its own. */
#include "lost_files.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>

static void move_directory(const struct cluster_node *node, bool back)
{
    char moved[512];
    (void)snprintf(moved, sizeof moved, "%s-moved", node->directory);
    assert_int_equal(back ? rename(moved, node->directory) : rename(node->directory, moved), 0);
}

static bool has_noticed(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_has_event(node, "files-lost");
}

TEST(test_a_leader_that_alone_has_lost_its_files_hands_over)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    move_directory(leader, false);
    cluster_run(cluster, 12000);
    assert_true(cluster_has_event(leader, "handing-over reason=files-lost"));
    assert_ptr_not_equal(cluster_await_leader(cluster), leader);
    move_directory(leader, true);
    cluster_destroy(cluster);
}

TEST(test_a_leader_stays_if_the_others_notice_their_loss_one_look_later)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *others[] = {cluster_follower(cluster, 0), cluster_follower(cluster, 1)};
    move_directory(leader, false);
    cluster_run_until(cluster, has_noticed, leader, 10000);
    for (int i = 0; i < 2; i++) {
        others[i]->replica->lost_files->next_ms = cluster->now_ms + 3999; /* it has just looked */
        move_directory(others[i], false);
    }
    cluster_run(cluster, 20000);
    assert_false(cluster_has_event(leader, "handing-over"));
    for (uint64_t id = 1; id <= 3; id++) {
        assert_true(has_noticed(cluster, cluster_node(cluster, id)));
        move_directory(cluster_node(cluster, id), true);
    }
    cluster_destroy(cluster);
}
