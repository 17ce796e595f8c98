/* test_session_remote_scripts.c: the leader runs the scripts of a follower's pipeline in their order. */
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
