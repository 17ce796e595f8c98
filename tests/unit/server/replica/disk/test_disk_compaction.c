/* test_disk_compaction.c: RAFT COMPACT: what it waits for, what ends it, and crashes at any moment. */
#include "replica_cluster.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool has_status(struct cluster_node *node, const char *lines)
{
    return strstr(cluster_ask(node, "RAFT STATUS"), lines) != NULL;
}

static void await_status(struct cluster_node *node, const char *lines)
{
    for (int i = 0; !has_status(node, lines); i++) {
        if (i == 200) {
            fail_msg("%s is not in %s", lines, cluster_ask(node, "RAFT STATUS"));
        }
        cluster_run(node->cluster, 50);
    }
}

static bool has_copy(const struct cluster_node *node)
{
    char *path = temp_directory_join(node->directory, "map-1.new");
    const bool is_there = access(path, F_OK) == 0;
    free(path);
    return is_there;
}

static uint64_t file_bytes(const struct cluster_node *node)
{
    struct map_usage usage;
    map_get_usage(replica_map(node->replica), &usage);
    return usage.file_bytes;
}

static bool has_backup(struct cluster *cluster, void *node)
{
    (void)cluster;
    return ((const struct cluster_node *)node)->backups_count > 0;
}

/* It gets as far as the switch. */
static void begin_behind_backup(struct cluster_node *node)
{
    cluster_send(cluster_connect(node, 0), "RAFT BACKUP");
    cluster_run_until(node->cluster, has_backup, node, 5000);
    assert_string_equal(cluster_ask(node, "RAFT COMPACT"), "+OK\r\n");
    await_status(node, "\ncompaction:waiting\n");
    assert_true(has_copy(node));
}

TEST(what_was_deleted_a_moment_ago_is_not_copied)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_send_set(cluster_connect(node, 0), "large", 3000000);
    cluster_run(cluster, 100);
    assert_string_equal(cluster_ask(node, "SAVE"), "+OK\r\n");
    assert_true(file_bytes(node) > 3000000 && has_status(node, "\ncompaction:none\n"));
    assert_string_equal(cluster_ask(node, "DEL large"), ":1\r\n");
    assert_string_equal(cluster_ask(node, "RAFT COMPACT"), "+OK\r\n");
    await_status(node, "\ncompaction:done\n");
    assert_true(file_bytes(node) < 1000000 && !has_copy(node));
    cluster_run(cluster, 10000);
    assert_false(cluster_has_event(node, "files-lost"));
    assert_string_equal(cluster_ask(node, "RAFT COMPACT now"), "-ERR syntax error\r\n");
    cluster_destroy(cluster);
}

TEST(the_switch_waits_for_a_backup_and_misses_no_write)
{
    struct cluster *cluster = cluster_create_led(1, 2);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_write_values(cluster, "early", 10);
    begin_behind_backup(node);
    cluster_write_values(cluster, "late", 10);
    assert_string_equal(cluster_ask(node, "SAVE"), "+OK\r\n");
    assert_string_equal(cluster_ask(node, "RAFT COMPACT"), "+OK\r\n"); /* it is the same one */
    assert_true(has_status(node, "\ncompaction:waiting\n"));
    cluster_end_backup(node, true);
    await_status(node, "\ncompaction:done\n");
    assert_string_equal(cluster_ask(node, "EXISTS early:9 late:9"), ":2\r\n");
    cluster_destroy(cluster);
}

TEST(the_switch_waits_for_a_script_that_is_paused)
{
    struct cluster *cluster = cluster_create_led(1, 2);
    struct cluster_node *node = cluster_node(cluster, 1);
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_write_values(cluster, "early", 10);
    begin_behind_backup(node);
    node->clock_step_ns = UINT64_C(1000) * 1000;
    cluster_send(client, "EVAL \"for i = 1, 1000 do redis.call('GET', 'early:1') end return 1\" 0");
    cluster_expect_nothing(client, 20);
    cluster_end_backup(node, true);
    cluster_expect_nothing(client, 500);
    assert_true(has_copy(node));
    cluster_expect(client, ":1\r\n");
    await_status(node, "\ncompaction:done\n");
    cluster_destroy(cluster);
}

TEST(it_ends_when_it_is_cancelled_or_room_gets_short)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_write_values(cluster, "key", 10);
    begin_behind_backup(node);
    assert_string_equal(cluster_ask(node, "RAFT COMPACT CANCEL"), "+OK\r\n");
    await_status(node, "\ncompaction_error:it was cancelled\n");
    assert_false(has_copy(node));
    begin_behind_backup(node);
    node->room = CLUSTER_DISK_LOW;
    assert_string_equal(cluster_ask(node, "DEL key:0"), ":1\r\n");
    await_status(node, "\ncompaction_error:this node is low on space\n");
    assert_true(has_status(node, "\ncompaction:failed\n") && !has_copy(node));
    assert_string_equal(cluster_ask(node, "RAFT COMPACT"), "-ERR this node is low on space\r\n");
    cluster_destroy(cluster);
}

TEST(a_snapshot_that_arrives_ends_it)
{
    struct cluster *cluster = cluster_create(3, 4);
    cluster->defaults.log_tail_bytes = 20 * 1000;
    cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    cluster_start_all(cluster);
    cluster_write_values(cluster, "early", 10);
    struct cluster_node *away = cluster_follower(cluster, 0);
    cluster_assert_equal(cluster);
    begin_behind_backup(away);
    cluster_isolate(cluster, away->id);
    const uint64_t last = cluster_last_index(away);
    for (int i = 0; cluster_status(cluster_await_leader(cluster)).first_index <= last + 1; i++) {
        assert_true(i < 100);
        cluster_write_values(cluster, "more", 20);
        cluster_run(cluster, 300);
    }
    cluster_heal(cluster);
    cluster_assert_equal(cluster);
    assert_true(cluster_has_event(away, "snapshot-installed") && !has_copy(away));
    assert_true(has_status(away, "\ncompaction_error:this node is loading a snapshot\n"));
    cluster_destroy(cluster);
}

TEST(a_node_stops_if_the_new_file_cannot_take_its_place)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster_write_values(cluster, "key", 10);
    begin_behind_backup(node);
    cluster_hold_disk(node, DISK_QUEUE_MAP, true);
    cluster_end_backup(node, true);
    await_status(node, "\ncompaction:switching\n");
    cluster_run(cluster, 10000);
    assert_false(cluster_has_event(node, "files-lost"));
    assert_true(cluster_run_job(node, DISK_QUEUE_MAP, STORAGE_FAILED));
    cluster_hold_disk(node, DISK_QUEUE_MAP, false);
    cluster_run_until(cluster, cluster_has_stopped, node, 1000);
    assert_int_equal(node->stop_code, REPLICA_EXIT_DISK);
    assert_true(cluster_start_node(node));
    cluster_tell_leader(cluster, "DBSIZE", ":10\r\n");
    cluster_destroy(cluster);
}

/* The harness compares the nodes after every turn. */
TEST(nodes_stay_equal_through_compactions_cold_reads_and_crashes)
{
    struct cluster *cluster = cluster_create(3, 6);
    cluster->defaults.checkpoint_log_bytes = 3000;
    cluster->disk_ms_max = 8;
    cluster->data_is_cold = true;
    cluster->node_bytes = 256;
    cluster_start_all(cluster);
    int done_count = 0;
    for (int round = 0; round < 30; round++) {
        struct cluster_client *client = cluster_connect(cluster_await_leader(cluster), 0);
        struct cluster_node *node = cluster_node(cluster, 1 + cluster_random_below(cluster, 3));
        cluster_send(cluster_connect(node, 0), "RAFT COMPACT");
        for (uint64_t i = cluster_random_below(cluster, 40); i > 0; i--) {
            char line[200];
            const int key = (int)cluster_random_below(cluster, 8);
            (void)snprintf(line, sizeof line, i % 9 == 0 ? "DEL list:%d" : "RPUSH list:%d %0100d", key,
                           round);
            cluster_send_lines(client, (const char *const[]){line, "LRANGE list:0 0 -1", NULL});
            cluster_run(cluster, 3);
        }
        done_count += has_status(node, "\ncompaction:done\n") ? 1 : 0;
        if (round % 2 == 0) {
            cluster_crash(node);
            assert_true(cluster_start_node(node));
            assert_false(has_copy(node));
        }
    }
    assert_in_range(done_count, 5, 29);
    (void)cluster_await_leader(cluster);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}
