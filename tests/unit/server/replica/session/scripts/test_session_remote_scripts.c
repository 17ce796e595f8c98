/* test_session_remote_scripts.c: the leader runs the scripts of a follower's pipeline in their order, and
 * tells followers that scripts hold up writes. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "scripting.h"
#include "unit_test.h"

/* The handover stops the first script, and then fails. The leader begins that script again. */
static void fail_to_hand_over(uint32_t timeout_ms)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster), *away = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster_isolate(cluster, away->id);
    replica_options(leader->replica)->command_timeout_ms = timeout_ms;

    leader->clock_step_ns = 1000 * 1000;
    cluster_send(client, "EVAL \"for i = 1, 2e6 do end return redis.call('INCR', 'k')\" 0");
    cluster_send(client, "EVAL \"return redis.call('INCR', 'k')\" 0");
    for (int i = 0; i < 20 && !scripting_is_busy(leader->replica); i++) {
        cluster_run(cluster, 1);
    }
    assert_true(scripting_is_busy(leader->replica));
    raft_transfer_leadership(leader->replica->raft, away->id);
    leader->clock_step_ns = 0;

    cluster_expect(client, ":1\r\n:2\r\n");
    assert_ptr_equal(cluster_find_leader(cluster), leader);
    cluster_destroy(cluster);
}

TEST(a_script_that_begins_again_is_not_passed)
{
    fail_to_hand_over(5000);
}

TEST(only_the_node_of_its_client_gives_a_script_up)
{
    fail_to_hand_over(100);
}

enum { TIMEOUT_MS = 1000 };

static void fall_behind(struct cluster_node *node)
{
    cluster_hold_disk(node, DISK_QUEUE_LOG, true);
    for (int i = 0; i < 40; i++) {
        cluster_tell_leader(node->cluster, "INCR ahead", ":");
    }
}

static void fall_silent(struct cluster_node *node)
{
    cluster_cut(node->cluster, node->id, cluster_find_leader(node->cluster)->id);
}

static void write_behind_endless_script(void (*harm)(struct cluster_node *node))
{
    struct cluster *cluster = cluster_create(3, 2);
    cluster->defaults.command_timeout_ms = TIMEOUT_MS;
    cluster->defaults.script_timeout_ms = 600 * 1000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *harmed = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    struct cluster_client *sound = cluster_connect(cluster_follower(cluster, 1), CLUSTER_PLAIN_LISTENER);
    cluster_assert_equal(cluster);
    harm(harmed->node);

    leader->clock_step_ns = 1000 * 1000;
    cluster_send(cluster_connect(leader, 0), "EVAL \"while true do end\" 0");
    cluster_run(cluster, 10);
    cluster_send(harmed, "INCR other");
    cluster_send(sound, "INCR n");
    cluster_expect_nothing(sound, 4 * TIMEOUT_MS);
    assert_true(scripting_is_busy(leader->replica));
    assert_string_equal(cluster_received(harmed), "-" REPLICA_UNKNOWN_ERROR "\r\n");
    cluster_tell_leader(cluster, "SCRIPT KILL", "+OK");
    cluster_expect(sound, ":1\r\n");
    cluster_destroy(cluster);
}

TEST(scripts_give_no_time_to_a_follower_that_lags)
{
    write_behind_endless_script(fall_behind);
}

TEST(scripts_give_no_time_to_a_follower_that_the_leader_does_not_hear)
{
    write_behind_endless_script(fall_silent);
}
