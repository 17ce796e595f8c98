/* test_session_dry_runs.c: writes that change nothing need no entry, and are linearizable all the same. */
#include "replica_cluster.h"

#include "map.h"
#include "unit_test.h"

static struct cluster *create_with_set(void)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    cluster_tell_leader(cluster, "SADD s a b", ":2");
    cluster_assert_equal(cluster);
    return cluster;
}

TEST(test_writes_that_change_nothing_take_no_entry)
{
    struct cluster *cluster = create_with_set();
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    const uint64_t index = cluster_last_index(nodes[0]);
    for (size_t i = 0; i < 2; i++) {
        struct cluster_client *client = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(client,
                           (const char *const[]){"SADD s a b", "SREM s x", "SCARD s", "HDEL h f", NULL});
        cluster_expect(client, ":0\r\n:0\r\n:2\r\n:0\r\n");
    }
    assert_int_equal(cluster_last_index(nodes[0]), index);
    cluster_destroy(cluster);
}

/* The follower has not heard that the member is gone, so its first dry run finds nothing to change. */
TEST(test_a_trial_that_meets_a_change_goes_into_the_log_and_keeps_its_place)
{
    struct cluster *cluster = create_with_set();
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_hold_links_to(cluster, follower->id);
    cluster_tell_leader(cluster, "SREM s a", ":1");
    cluster_send_lines(client, (const char *const[]){"SADD s a", "SCARD s", "SADD s a", "SREM s a",
                                                     "SREM s b", "SCARD s", NULL});
    cluster_expect_nothing(client, 5);
    cluster_heal(cluster);
    cluster_expect(client, ":1\r\n:2\r\n:0\r\n:1\r\n:1\r\n:0\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_leader_that_is_cut_off_answers_no_trial)
{
    struct cluster *cluster = create_with_set();
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    cluster_isolate(cluster, leader->id);
    cluster_send(client, "SADD s a");
    cluster_expect_prefix(client, "-CLUSTERDOWN");
    cluster_destroy(cluster);
}

TEST(test_a_member_that_has_expired_is_added_again)
{
    struct cluster *cluster = create_with_set();
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "PEXPIRE s 100", ":1");
    cluster_run(cluster, 100);
    cluster_send_lines(client, (const char *const[]){"SADD s a", "SCARD s", NULL});
    cluster_expect(client, ":1\r\n:1\r\n");
    cluster_destroy(cluster);
}

static void assert_that_a_quick_read_passes(struct cluster_node *node, const struct argument *slow,
                                            uint32_t count)
{
    enum { CLIENTS = 12 };
    static const struct argument quick[] = {{(const uint8_t *)"GET", 3}, {(const uint8_t *)"none", 4}};
    struct cluster_client *clients[CLIENTS], *other = cluster_connect(node, 0);
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(node, 0);
        replica_client_request(node->replica, clients[i]->client, slow, count);
    }
    for (int turn = 0; byte_buffer_size(&clients[CLIENTS - 1]->received) == 0; turn++) {
        assert_true(turn < 100);
        replica_client_request(node->replica, other->client, quick, 2);
        replica_end_turn(node->replica);
        assert_string_equal(cluster_received(other), "$-1\r\n");
        cluster_forget_received(other);
    }
}

/* SORT is a write by its flags. Without STORE it is a slow read. */
TEST(test_a_quick_read_passes_slow_trials_of_other_clients)
{
    static const struct argument slow[] = {{(const uint8_t *)"SORT", 4},
                                           {(const uint8_t *)"s", 1},
                                           {(const uint8_t *)"BY", 2},
                                           {(const uint8_t *)"*", 1}};
    struct cluster *cluster = cluster_create_led(1, 14);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_send_set(client, "big", 8 << 20);
    cluster_send(client, "SADD s big");
    cluster_expect(client, "+OK\r\n:1\r\n");
    assert_that_a_quick_read_passes(client->node, slow, 4);
    cluster_destroy(cluster);
}

TEST(test_a_quick_read_passes_reads_that_name_very_many_members)
{
    enum { COUNT = 25000 };
    static struct argument slow[COUNT] = {{(const uint8_t *)"SMISMEMBER", 10}};
    struct cluster *cluster = cluster_create_led(1, 15);
    for (size_t i = 1; i < COUNT; i++) {
        slow[i] = (struct argument){(const uint8_t *)"s", 1};
    }
    cluster_tell_leader(cluster, "EVAL \"for i = 1, 3000 do redis.call('SADD', 's', i) end return 1\" 0",
                        ":1");
    assert_that_a_quick_read_passes(cluster_find_leader(cluster), slow, COUNT);
    cluster_destroy(cluster);
}

static uint64_t work_of(struct cluster_node *node, const char *line)
{
    const uint64_t before = map_work_bytes(replica_map(node->replica));
    assert_int_equal(cluster_ask(node, line)[0], '*');
    return map_work_bytes(replica_map(node->replica)) - before;
}

TEST(test_without_store_a_command_does_what_its_twin_does_that_only_reads)
{
    struct cluster *cluster = create_with_set();
    struct cluster_node *node = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "GEOADD g 1 1 a 2 2 b", ":2");
    const uint64_t index = cluster_last_index(node);
    assert_int_equal(work_of(node, "SORT s ALPHA"), work_of(node, "SORT_RO s ALPHA"));
    assert_int_equal(work_of(node, "GEORADIUS g 1 1 900 km"), work_of(node, "GEORADIUS_RO g 1 1 900 km"));
    assert_int_equal(cluster_last_index(node), index);
    cluster_tell_leader(cluster, "SORT s ALPHA STORE l", ":2");
    cluster_tell_leader(cluster, "GEORADIUS g 1 1 900 km STORE z", ":2");
    cluster_tell_leader(cluster, "EXISTS l z", ":2");
    cluster_destroy(cluster);
}
