/* test_session_trials.c: writes that change nothing need no entry, and are linearizable all the same. */
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cluster *create_with_set(void)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    cluster_tell_leader(cluster, "SADD s a b", ":2");
    cluster_assert_equal(cluster);
    return cluster;
}

static void test_writes_that_change_nothing_take_no_entry(void **state)
{
    (void)state;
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

/* The follower has not heard that the member is gone, so its first trial finds nothing to change. */
static void test_a_trial_that_meets_a_change_goes_into_the_log_and_keeps_its_place(void **state)
{
    (void)state;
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

static void test_a_leader_that_is_cut_off_answers_no_trial(void **state)
{
    (void)state;
    struct cluster *cluster = create_with_set();
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    cluster_isolate(cluster, leader->id);
    cluster_send(client, "SADD s a");
    cluster_expect_prefix(client, "-CLUSTERDOWN");
    cluster_destroy(cluster);
}

static void test_a_member_that_has_expired_is_added_again(void **state)
{
    (void)state;
    struct cluster *cluster = create_with_set();
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "PEXPIRE s 100", ":1");
    cluster_run(cluster, 100);
    cluster_send_lines(client, (const char *const[]){"SADD s a", "SCARD s", NULL});
    cluster_expect(client, ":1\r\n:1\r\n");
    cluster_destroy(cluster);
}

/* SORT is a write by its flags. Without STORE it is a slow read. */
static void test_a_quick_read_passes_slow_trials_of_other_clients(void **state)
{
    (void)state;
    enum { CLIENTS = 12 };
    static const struct argument slow[] = {{(const uint8_t *)"SORT", 4},
                                           {(const uint8_t *)"s", 1},
                                           {(const uint8_t *)"BY", 2},
                                           {(const uint8_t *)"*", 1}};
    static const struct argument quick[] = {{(const uint8_t *)"GET", 3}, {(const uint8_t *)"none", 4}};
    struct cluster *cluster = cluster_create_led(1, 14);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *clients[CLIENTS], *other = cluster_connect(node, 0);
    cluster_send_set(other, "big", 8 << 20);
    cluster_send(other, "SADD s big");
    cluster_expect(other, "+OK\r\n:1\r\n");
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(node, 0);
        replica_client_request(node->replica, clients[i]->client, slow, 4);
    }
    for (int turn = 0; byte_buffer_size(&clients[CLIENTS - 1]->received) == 0; turn++) {
        assert_true(turn < 100);
        replica_client_request(node->replica, other->client, quick, 2);
        replica_end_turn(node->replica);
        assert_string_equal(cluster_received(other), "$-1\r\n");
        cluster_forget_received(other);
    }
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_quick_read_passes_slow_trials_of_other_clients),
        cmocka_unit_test(test_writes_that_change_nothing_take_no_entry),
        cmocka_unit_test(test_a_trial_that_meets_a_change_goes_into_the_log_and_keeps_its_place),
        cmocka_unit_test(test_a_leader_that_is_cut_off_answers_no_trial),
        cmocka_unit_test(test_a_member_that_has_expired_is_added_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
