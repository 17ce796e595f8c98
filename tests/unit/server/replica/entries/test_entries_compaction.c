/* test_entries_compaction.c: which entries of the log are dropped, and whom that may cut off. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "statistics.h"
#include "unit_test.h"

#include <stdio.h>

TEST(test_the_log_is_compacted_behind_the_map_but_for_a_tail)
{
    for (size_t value_bytes = 1000; value_bytes <= 30000; value_bytes *= 30) {
        struct cluster *cluster = cluster_create(3, 9);
        cluster->defaults.log_tail_bytes = value_bytes * 50;
        cluster->defaults.checkpoint_log_bytes = value_bytes * 20;
        cluster_start_all(cluster);
        struct cluster_node *leader = cluster_await_leader(cluster);
        cluster_write_much(cluster, cluster_connect(leader, 0), 400, value_bytes);
        for (uint64_t id = 1; id <= 3; id++) {
            struct raft_status status = cluster_status(cluster_node(cluster, id));
            struct log_store_usage usage;
            log_store_get_usage(cluster_node(cluster, id)->log, &usage);
            assert_in_range(usage.entries_bytes, value_bytes * 35, value_bytes * 110);
            assert_in_range(status.last.index - status.first_index, 15, 110);
            cluster_crash(cluster_node(cluster, id));
            assert_true(cluster_start_node(cluster_node(cluster, id)));
            cluster_run(cluster, 1000);
        }
        cluster_assert_equal(cluster);
        cluster_destroy(cluster);
    }
}

/* Twenty values of 1000 bytes are kept for those who are behind. */
static struct cluster *create_with_a_short_tail(uint32_t nodes_count, uint64_t seed)
{
    struct cluster *cluster = cluster_create(nodes_count, seed);
    cluster->defaults.log_tail_bytes = 20000;
    cluster->defaults.checkpoint_log_bytes = 5000;
    cluster_start_all(cluster);
    return cluster;
}

TEST(test_a_member_that_is_a_little_behind_is_not_cut_off_by_compaction)
{
    struct cluster *cluster = create_with_a_short_tail(3, 10);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *slow = cluster_follower(cluster, 0);
    cluster_pause(slow);
    /* More than two tails, less than four. */
    cluster_write_much(cluster, cluster_connect(leader, 0), 45, 1000);
    assert_true(cluster_status(leader).first_index <= cluster_status(slow).last.index + 1);
    cluster_resume(slow);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Seed 1795662203671 with checkpoints at other phases: when one was cut off the log shrank to one tail, and
 * those with it who were less behind. */
TEST(test_one_that_is_cut_off_takes_nobody_with_it)
{
    struct cluster *cluster = create_with_a_short_tail(5, 16);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *away = cluster_follower(cluster, 0), *slow = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_crash(away);
    cluster_write_much(cluster, client, 60, 1000);
    cluster_pause(slow);
    cluster_write_much(cluster, client, 45,
                       1000); /* more than two tails, less than four; with the others five */
    assert_true(cluster_status(leader).first_index > 10);
    assert_true(cluster_status(leader).first_index <= cluster_status(slow).last.index + 1);
    cluster_resume(slow);
    assert_true(cluster_start_node(away));
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* How many commands it takes is up to the journal's size. */
static void set_until_half_of_the_journal_is_full(struct cluster_node *node, struct cluster_client *client)
{
    do {
        while (cluster_report_job(node, DISK_QUEUE_LOG)) {
            cluster_settle(node->cluster);
        }
        cluster_send_set(client, "k", 1000);
        cluster_run(node->cluster, 8);
    } while (!log_store_wants_move(node->log));
}

/* They were counted from the same beginning: what the write dropped came on top of what the move had. */
TEST(test_a_write_and_a_move_of_the_journal_do_not_both_drop_the_same_excess)
{
    struct cluster *cluster = create_with_a_short_tail(5, 16);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *away = cluster_follower(cluster, 0), *slow = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_crash(away);
    cluster_hold_disk(leader, DISK_QUEUE_MAP, true); /* a checkpoint takes long: nothing may be dropped */
    cluster_write_much(cluster, client, 170, 1000);
    cluster_pause(slow);
    cluster_write_much(cluster, client, 30, 1000);
    cluster_hold_reports(leader, DISK_QUEUE_LOG, true);
    set_until_half_of_the_journal_is_full(leader, client);
    cluster_hold_disk(leader, DISK_QUEUE_READ, true);
    cluster_send_set(client, "k", 1000); /* is out after the move */
    while (cluster_run_job(leader, DISK_QUEUE_MAP, STORAGE_OK)) {
        cluster_run(cluster, 2);
    }
    cluster_hold_disk(leader, DISK_QUEUE_LOG, true);
    cluster_hold_reports(leader, DISK_QUEUE_LOG, false);
    cluster_run(cluster, 2);
    assert_non_null(cluster_first_job(leader, DISK_QUEUE_READ));
    assert_non_null(cluster_first_job(leader, DISK_QUEUE_LOG));
    cluster_hold_disk(leader, DISK_QUEUE_READ, false);
    cluster_run(cluster, 5);
    assert_true(cluster_status(leader).first_index > 1);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, false);
    cluster_run(cluster, 5);
    assert_true(cluster_status(leader).first_index <= cluster_status(slow).last.index + 1);
    cluster_resume(slow);
    cluster_destroy(cluster);
}

/* The members that follow know of it as well as the leader does. */
TEST(test_a_change_of_leader_does_not_cut_off_a_member_that_is_behind)
{
    struct cluster *cluster = create_with_a_short_tail(3, 15);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *slow = cluster_follower(cluster, 0);
    struct cluster_node *other = cluster_follower(cluster, 1);
    cluster_pause(slow);
    /* More than two tails, less than four. */
    cluster_write_much(cluster, cluster_connect(leader, 0), 45, 1000);
    cluster_run(cluster, 500);
    assert_true(cluster_status(other).first_index <= cluster_status(slow).last.index + 1);
    cluster_crash(leader);
    cluster_resume(slow);
    assert_ptr_equal(cluster_await_leader(cluster), other);
    cluster_run(cluster, 2000);
    assert_int_equal(cluster_status(slow).applied, cluster_status(other).last.index);
    assert_true(cluster_start_node(leader));
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* The smallest map that the configuration allows for a tail: four times as large. */
TEST(test_pitfall_19_a_member_that_stays_away_does_not_fill_the_log_of_the_others)
{
    struct cluster *cluster = cluster_create(3, 14);
    cluster->log_map_bytes = 4 << 20;
    cluster->defaults.log_tail_bytes = 1 << 20;
    cluster->defaults.checkpoint_log_bytes = 256 << 10;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_crash(cluster_follower(cluster, 0));
    cluster_write_much(cluster, cluster_connect(leader, 0), 300, 30000); /* nine tails */
    assert_false(leader->stopped);
    cluster_destroy(cluster);
}

/* Returns how many MiB the log has then. */
static uint64_t overwrite_one_key(struct cluster_node *node, int mib)
{
    static char line[52 * 1024];
    struct log_store_usage usage;
    (void)snprintf(line, sizeof line, "SET key %0*d", (int)sizeof line - 10, 0);
    for (int i = 0; i < mib * 20; i++) {
        cluster_tell_leader(node->cluster, line, "+OK");
        cluster_run(node->cluster, 200);
    }
    log_store_get_usage(node->log, &usage);
    return usage.entries_bytes >> 20;
}

TEST(test_the_log_of_little_data_stays_short_unless_there_is_an_archive)
{
    struct cluster *cluster = cluster_create(1, 9);
    cluster->log_map_bytes = 1 << 30;
    cluster->defaults.log_tail_bytes = 0;
    cluster_start_all(cluster);
    struct cluster_node *node = cluster_await_leader(cluster);
    assert_in_range(overwrite_one_key(node, 26), 14, 19);
    node->replica->statistics->archive.heard_ms = node->replica->wall_clock_ms;
    assert_in_range(overwrite_one_key(node, 10), 24, 30);
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    assert_in_range(overwrite_one_key(cluster_await_leader(cluster), 2), 24, 32);
    cluster_destroy(cluster);
}
