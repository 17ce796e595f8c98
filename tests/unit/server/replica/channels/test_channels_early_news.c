/* test_channels_early_news.c: members that have heard of an entry with a message before its commit. */
#include "replica_cluster.h"
#include "unit_test.h"

#define MESSAGE(text) "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n" text "\r\n"
#define PUBLISHER     "EVAL \"return redis.call('PUBLISH', 'c', '1')\" 0"

struct world {
    struct cluster *cluster;
    struct cluster_node *leader, *near, *far; /* the subscriber is at the last one */
    struct cluster_client *publisher, *subscriber, *other;
};

static struct world begin(void)
{
    struct cluster *cluster = cluster_create(3, 1);
    cluster->has_long_links = true;
    cluster->defaults.inflight_messages_max = 2;
    cluster_start_all(cluster);
    struct world world = {.cluster = cluster, .leader = cluster_await_leader(cluster)};
    world.near = cluster_follower(cluster, 0);
    world.far = cluster_follower(cluster, 1);
    world.publisher = cluster_connect(world.leader, CLUSTER_PLAIN_LISTENER);
    world.subscriber = cluster_connect(world.far, CLUSTER_PLAIN_LISTENER);
    world.other = cluster_connect(world.near, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_run(cluster, 500);
    cluster_send(world.subscriber, "SUBSCRIBE c");
    cluster_expect(world.subscriber, "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
    return world;
}

TEST(a_later_message_does_not_overtake_it)
{
    struct world world = begin();
    cluster_send(world.publisher, PUBLISHER);
    cluster_run(world.cluster, 1);
    cluster_link(world.cluster, world.leader->id, world.far->id)->held = true; /* before news of the commit */
    cluster_expect(world.publisher, ":1\r\n");
    cluster_send(world.other, "PUBLISH c 2");
    cluster_expect_nothing(world.subscriber, 100);
    cluster_heal(world.cluster);
    cluster_expect(world.subscriber, MESSAGE("1") MESSAGE("2"));
    cluster_destroy(world.cluster);
}

TEST(a_message_does_not_pass_subscriptions_that_wait_for_it)
{
    struct world world = begin();
    struct cluster_client *listener = cluster_connect(world.far, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *neighbour = cluster_connect(world.far, CLUSTER_PLAIN_LISTENER);
    cluster_send(world.publisher, PUBLISHER);
    cluster_run(world.cluster, 1);
    cluster_link(world.cluster, world.leader->id, world.far->id)->held = true;
    cluster_expect(world.publisher, ":1\r\n");
    cluster_send(listener, "SUBSCRIBE d e");
    cluster_expect_nothing(listener, 10);
    cluster_send(neighbour, "PUBLISH e 2");
    cluster_run(world.cluster, 10);
    cluster_heal(world.cluster);
    cluster_expect(neighbour, ":1\r\n");
    cluster_destroy(world.cluster);
}

static void hold_logs(struct cluster *cluster, bool hold)
{
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, hold);
    }
}

TEST(a_late_commit_holds_messages_only_for_a_moment)
{
    struct world world = begin();
    hold_logs(world.cluster, true);
    cluster_send(world.publisher, PUBLISHER);
    cluster_run(world.cluster, 10);
    cluster_send(world.other, "PUBLISH c 2");
    cluster_run(world.cluster, 700);
    assert_string_equal(cluster_received(world.subscriber), MESSAGE("2"));
    hold_logs(world.cluster, false);
    cluster_expect(world.publisher, ":1\r\n");
    cluster_expect(world.subscriber, MESSAGE("2") MESSAGE("1"));
    cluster_destroy(world.cluster);
}

/* The next leader's log ends before the index that was announced. */
TEST(a_lost_entry_holds_messages_until_the_next_leader)
{
    struct world world = begin();
    hold_logs(world.cluster, true);
    for (int i = 0; i < 10; i++) { /* fills the window of APPENDs, so that the next entry does not leave */
        cluster_send_set(cluster_connect(world.leader, CLUSTER_PLAIN_LISTENER), "k", 10);
        cluster_run(world.cluster, 2);
    }
    cluster_send_lines(world.publisher,
                       (const char *const[]){"MULTI", "SET k w", "PUBLISH c 1", "EXEC", NULL});
    cluster_run(world.cluster, 10);
    cluster_crash(world.leader);
    hold_logs(world.cluster, false);
    cluster_send(world.other, "PUBLISH c 2");
    cluster_run(world.cluster, 1000);
    assert_string_equal(cluster_received(world.subscriber), MESSAGE("2"));
    cluster_run(world.cluster, 10000);
    assert_false(world.subscriber->ended_by_node);
    cluster_destroy(world.cluster);
}
