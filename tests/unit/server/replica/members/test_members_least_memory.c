/* test_members_least_memory.c: writes keep to the request-memory of the smallest member. */
#include "replica_cluster.h"

#include "command_versions.h"
#include "replica_state.h"
#include "unit_test.h"

#include <string.h>

enum { SMALL_BYTES = 32 << 20, USUAL_BYTES = 256 << 20 };

#define LARGE_WRITE "SETRANGE large 20000000 x"

static void make_small(struct cluster_node *node, struct replica_options *options)
{
    (void)node;
    options->request_bytes_max = SMALL_BYTES;
}

static void assert_limit(struct cluster *cluster, uint64_t bytes)
{
    cluster_run(cluster, 3000);
    for (uint64_t id = 1; id <= 3; id++) {
        const struct cluster_node *node = cluster_node(cluster, id);
        assert_true(!node->running || replica_write_bytes_max(node->replica) == bytes);
    }
    cluster_tell_leader(cluster, LARGE_WRITE, bytes == SMALL_BYTES ? "-ERR value is too long" : ":20000001");
}

static void restart(struct cluster_node *node)
{
    cluster_crash(node);
    assert_true(cluster_start_node(node));
}

TEST(test_the_limit_holds_while_the_small_member_is_down_and_others_restart)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *small = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_limit(cluster, USUAL_BYTES);
    small->adjust = make_small;
    restart(small);
    assert_limit(cluster, SMALL_BYTES);
    cluster_crash(small);
    restart(leader);
    restart(other);
    assert_limit(cluster, SMALL_BYTES);
    small->adjust = NULL;
    assert_true(cluster_start_node(small));
    assert_limit(cluster, USUAL_BYTES);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_change_at_run_time_counts_and_members_that_are_alike_cost_no_entry)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    const uint64_t index = cluster_status(leader).last.index;
    cluster_run(cluster, 5000);
    assert_int_equal(cluster_status(leader).last.index, index);
    replica_options(cluster_follower(cluster, 0)->replica)->request_bytes_max = SMALL_BYTES;
    assert_limit(cluster, SMALL_BYTES);
    assert_int_equal(cluster_status(leader).last.index, index + 1);
    cluster_destroy(cluster);
}

static void expect_at_follower(struct cluster *cluster, const char *line, const char *begin, size_t mib)
{
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, line);
    cluster_run(cluster, 2000);
    assert_int_equal(byte_buffer_size(&client->received) >> 20, mib);
    assert_memory_equal(cluster_received(client), begin, strlen(begin));
    byte_buffer_deinit(&client->received);
    cluster_disconnect(client);
}

/* The stream has one pending entry of 7 MiB, which these ask for again and again. */
#define READ(options) "XREADGROUP GROUP g c " options " STREAMS s s s s s s 0 0 0 0 0 0"
#define CLAIM         "XCLAIM s g c 0 1 1 1 1 1 1 1 1 1 1"
#define TOO_MUCH      "-ERR XREADGROUP would deliver more than "

static struct cluster *create_with_stream(uint32_t rules)
{
    struct cluster *cluster = cluster_create(2, 3);
    cluster->defaults.rules_version_max = rules;
    cluster->defaults.request_bytes_max = 1 << 30;
    cluster->data_map_bytes = cluster->log_map_bytes = 1 << 30;
    cluster_start_all(cluster);
    cluster_tell_leader(cluster,
                        "EVAL \"return redis.call('XADD', 's', 1, 'f', ('x'):rep(1024):rep(7168))\" 0", "$3");
    cluster_tell_leader(cluster, "XGROUP CREATE s g 0", "+OK");
    cluster_tell_leader(cluster, "XCLAIM s g c 0 1 FORCE JUSTID", "*1");
    return cluster;
}

static void set_memory_of_leader(struct cluster *cluster, uint64_t bytes)
{
    replica_options(cluster_find_leader(cluster)->replica)->request_bytes_max = bytes;
    cluster_run(cluster, 3000);
}

TEST(test_a_consumer_gets_as_much_as_the_smallest_member_can_bear)
{
    struct cluster *cluster = create_with_stream(COMMAND_RULES_VERSION);
    expect_at_follower(cluster, READ(""), "*6", 42);
    expect_at_follower(cluster, READ("BLOCK 0"), "*6", 42);
    expect_at_follower(cluster, CLAIM, "*10", 70);
    set_memory_of_leader(cluster, 264 << 20);
    expect_at_follower(cluster, READ(""), TOO_MUCH "request-memory", 0);
    set_memory_of_leader(cluster, SMALL_BYTES);
    expect_at_follower(cluster, READ("BLOCK 0"), TOO_MUCH "250000 entries or 32 MiB", 0);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_older_rules_keep_their_fixed_limits)
{
    struct cluster *cluster = create_with_stream(COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES - 1);
    set_memory_of_leader(cluster, 1000 << 20);
    expect_at_follower(cluster, READ(""), TOO_MUCH "250000 entries or 32 MiB", 0);
    expect_at_follower(cluster, CLAIM, "-ERR the reply would have more than 64 MiB", 0);
    cluster_destroy(cluster);
}
