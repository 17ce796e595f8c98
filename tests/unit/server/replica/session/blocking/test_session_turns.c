/* test_session_turns.c: what only rules version 8 has for blocked clients, and the way from there. */
#include "blocked_clients.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_read_waits_only_a_moment_for_a_pop_that_is_paused(void **state)
{
    (void)state;
    struct cluster *cluster = create_with_rules(1, 2, 8);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *pusher = cluster_connect(node, CLUSTER_ADMIN_LISTENER);
    (void)waiting(node, "BLPOP q 0");
    cluster_send_lines(pusher, (const char *const[]){"CLIENT PAUSE 10000 WRITE", "RPUSH q x", NULL});
    cluster_expect(pusher, "+OK\r\n:1\r\n");
    for (int i = 0; i < 5; i++) { /* not by the luck of a heartbeat */
        const uint64_t begun_ms = cluster->now_ms;
        assert_string_equal(cluster_ask(node, "LLEN q"), ":1\r\n");
        assert_in_range(cluster->now_ms - begun_ms, 0, 20);
    }
    cluster_destroy(cluster);
}

static struct cluster *create_upgraded(uint64_t seed)
{
    struct cluster *cluster = create_with_rules(3, seed, 8);
    cluster->defaults.rules_version_max = 0;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
        assert_true(cluster_start_node(cluster_node(cluster, id)));
        cluster_run(cluster, 3000);
    }
    return cluster;
}

static void waiters_and_pops_in_flight_outlast_the_new_rules(void **state)
{
    (void)state;
    struct cluster *cluster = create_upgraded(3);
    struct cluster_node *leader = cluster_await_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *first = waiting(follower, "BLPOP q 0"), *second = waiting(follower, "BLPOP q 0");
    struct cluster_client *admin = connect_plain(leader), *late = connect_plain(follower);
    cluster_tell_leader(cluster, "RPUSH p x y", ":2");
    assert_int_equal(cluster_meta(leader)->rules_version, 8);
    cluster_send(admin, "SWAPDB 0 0");
    cluster_send(late, "BLPOP p 0.001");
    cluster_expect(late, POPPED("p", "x"));
    cluster_run(cluster, 50);
    cluster_send_lines(admin, (const char *const[]){"RPUSH q a b", "DEL q", "LLEN p", NULL});
    cluster_expect(admin, "+OK\r\n:2\r\n:0\r\n:1\r\n");
    cluster_expect(first, POPPED("q", "a"));
    cluster_expect(second, POPPED("q", "b"));
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_waits_only_a_moment_for_a_pop_that_is_paused),
        cmocka_unit_test(waiters_and_pops_in_flight_outlast_the_new_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
