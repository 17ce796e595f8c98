/* test_session_sentinel_events.c: what Sentinel's clients hear of changes, and what they do not. */
#include "sentinel_cluster.h"
#include "unit_test.h"

static struct cluster_client *subscribe(struct cluster_node *node, uint32_t listener, const char *line)
{
    struct cluster_client *client = cluster_connect(node, listener);
    cluster_send(client, line);
    cluster_run(node->cluster, 100);
    assert_memory_equal(sentinel_take(client), "*3 ", 3);
    return client;
}

static const char *switched(uint64_t from, uint64_t to)
{
    return sentinel_text("*3 message +switch-master shop in%u 6379 in%u 6379", (unsigned)from, (unsigned)to);
}

TEST(a_new_leader_is_told_once_with_the_addresses_of_each_listener)
{
    struct cluster *cluster = sentinel_cluster(3, 1, sentinel_listen);
    struct cluster_node *old = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_client *sentinel = subscribe(node, SENTINEL, "SUBSCRIBE +switch-master");
    struct cluster_client *plain = subscribe(node, PLAIN, "SUBSCRIBE +switch-master");
    struct cluster_client *outside = subscribe(node, SENTINEL_OUTSIDE, "PSUBSCRIBE *master");
    struct cluster_client *application = subscribe(node, PLAIN, "PSUBSCRIBE *");
    cluster_crash(old);
    const uint64_t leader = cluster_await_leader(cluster)->id;
    cluster_run(cluster, 3000);
    assert_string_equal(sentinel_take(sentinel), switched(old->id, leader));
    assert_string_equal(sentinel_take(plain), switched(old->id, leader));
    assert_string_equal(sentinel_take(outside),
                        sentinel_text("*4 pmessage *master +switch-master shop out%u 6380 out%u 6380",
                                      (unsigned)old->id, (unsigned)leader));
    assert_string_equal(sentinel_take(application), "");
    cluster_destroy(cluster);
}

TEST(lettuce_hears_of_a_new_leader_by_its_pattern_at_a_plain_listener)
{
    static const char *const PATTERNS[] = {"*", "+*"}; /* the library's, and an application's */
    struct cluster *cluster = sentinel_cluster(3, 1, sentinel_listen);
    struct cluster_node *old = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(node, PLAIN);
    assert_string_equal(sentinel_say(client, "CLIENT SETINFO lib-name Lettuce(spring-data-redis)"), "+OK");
    for (size_t i = 0; i < sizeof PATTERNS / sizeof PATTERNS[0]; i++) {
        cluster_send(client, sentinel_text("PSUBSCRIBE %s", PATTERNS[i]));
        cluster_run(cluster, 100);
        assert_memory_equal(sentinel_take(client), "*3 psubscribe", 13);
    }
    cluster_crash(old);
    const uint64_t leader = cluster_await_leader(cluster)->id;
    cluster_run(cluster, 3000);
    assert_string_equal(sentinel_take(client),
                        sentinel_text("*4 pmessage * +switch-master shop in%u 6379 in%u 6379",
                                      (unsigned)old->id, (unsigned)leader));
    cluster_destroy(cluster);
}

/* Else a client that follows nothing but events would stay here, also when this node dies. */
TEST(who_was_told_this_node_hears_that_the_leader_is_back)
{
    struct cluster *cluster = sentinel_cluster(3, 2, sentinel_listen);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_client *client = subscribe(node, SENTINEL, "SUBSCRIBE +switch-master");
    for (int asks = 0; asks <= 1; asks++) {
        cluster_isolate(cluster, node->id);
        cluster_run(cluster, 2000);
        assert_true(!asks || sentinel_named(node) == node->id);
        cluster_heal(cluster);
        cluster_run(cluster, 3000);
        assert_string_equal(sentinel_take(client), asks ? switched(node->id, leader->id) : "");
    }
    cluster_destroy(cluster);
}

TEST(a_leader_that_is_cut_off_tells_of_another_and_closes)
{
    struct cluster *cluster = sentinel_cluster(3, 3, sentinel_listen);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *clients[] = {subscribe(node, SENTINEL, "SUBSCRIBE +switch-master"),
                                        subscribe(node, PLAIN, "SUBSCRIBE +switch-master"),
                                        subscribe(node, 0, "SUBSCRIBE news"), cluster_connect(node, PLAIN)};
    cluster_send(clients[3], "BRPOP jobs 0");
    cluster_run(cluster, 100);
    cluster_isolate(cluster, node->id);
    cluster_run(cluster, SENT_AWAY_MS + 1000);
    const uint64_t other = sentinel_named(node);
    for (size_t i = 0; i < sizeof clients / sizeof(struct cluster_client *); i++) {
        assert_null(clients[i]->client);
        if (i < 2) {
            assert_string_equal(sentinel_take(clients[i]), switched(node->id, other));
        }
    }
    cluster_destroy(cluster);
}

TEST(a_new_member_is_told)
{
    struct cluster *cluster = cluster_create(2, 4);
    cluster->initial_count = 1;
    cluster->nodes[0].adjust = cluster->nodes[1].adjust = sentinel_listen;
    assert_true(cluster_start_node(&cluster->nodes[0]));
    struct cluster_client *client = subscribe(cluster_await_leader(cluster), SENTINEL, "SUBSCRIBE +sentinel");
    cluster->nodes[1].join = 1;
    assert_true(cluster_start_node(&cluster->nodes[1]));
    cluster_run(cluster, 5000);
    char id[41];
    (void)snprintf(id, sizeof id, "%.40s", sentinel_ask(&cluster->nodes[1], SENTINEL, "SENTINEL myid"));
    assert_string_equal(sentinel_take(client),
                        sentinel_text("*3 message +sentinel sentinel %s in2 26379 @ shop in1 6379", id));
    cluster_destroy(cluster);
}

static void listen_openly(struct cluster_node *node, struct replica_options *options)
{
    sentinel_listen(node, options);
    options->sentinel_is_open = node->id == 1;
}

TEST(sentinels_and_applications_do_not_hear_each_other)
{
    struct cluster *cluster = sentinel_cluster(3, 5, listen_openly);
    struct cluster_node *open = cluster_node(cluster, 1), *closed = cluster_node(cluster, 2);
    struct cluster_client *stays = subscribe(open, SENTINEL, "PSUBSCRIBE *"),
                          *early = subscribe(closed, SENTINEL, "PSUBSCRIBE *");
    assert_string_equal(sentinel_ask(open, PLAIN, "PUBLISH news secret"), ":0");
    assert_memory_equal(sentinel_ask(open, PLAIN, "PUBLISH +switch-master shop"), "-ERR only kvd publishes",
                        23);
    assert_memory_equal(sentinel_ask(open, SENTINEL, "PUBLISH news a"), "-ERR unknown command", 20);
    cluster_tell_leader(cluster, "ACL SETUSER asks on >a", "+OK");
    cluster_tell_leader(cluster, "ACL SETUSER default >b", "+OK");
    cluster_run(cluster, 200);
    assert_string_equal(sentinel_say(stays, "PING"), "*2 pong ");
    assert_string_equal(sentinel_say(early, "PING"), "*2 pong ");
    struct cluster_client *user = cluster_connect(closed, SENTINEL); /* who has no right on any channel */
    cluster_send(user, "SUBSCRIBE +switch-master");
    cluster_expect_prefix(user, "-NOAUTH");
    assert_string_equal(sentinel_say(user, "AUTH asks a"), "+OK");
    assert_string_equal(sentinel_say(user, "SUBSCRIBE +switch-master"), "*3 subscribe +switch-master :1");
    struct cluster_client *stranger = cluster_connect(open, PLAIN);
    cluster_send(stranger, "SUBSCRIBE news");
    cluster_expect_prefix(stranger, "-NOAUTH");
    cluster_destroy(cluster);
}

TEST(subscriptions_at_a_sentinel_are_few_and_short)
{
    struct cluster *cluster = sentinel_cluster(1, 6, sentinel_listen);
    struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), SENTINEL);
    assert_memory_equal(sentinel_say(client, sentinel_text("SUBSCRIBE %0257d", 1)), "-ERR a client of", 16);
    for (int i = 0; i < 64; i++) {
        assert_memory_equal(sentinel_say(client, sentinel_text("SUBSCRIBE %0256d", i)), "*3 subscribe", 12);
    }
    assert_memory_equal(sentinel_say(client, "PSUBSCRIBE *"), "-ERR a client of", 16);
    assert_non_null(strstr(sentinel_say(client, sentinel_text("UNSUBSCRIBE %0256d", 1)), " :63"));
    assert_string_equal(sentinel_say(client, "PSUBSCRIBE *"), "*3 psubscribe * :64");
    cluster_destroy(cluster);
}
