/* test_session_waiting_lines.c: what those who wait cost others: in time, and in memory. */
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct cluster_client *waiting(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, line);
    cluster_expect_nothing(client, 50);
    return client;
}

static void waiters_of_a_dead_node_are_passed_over_in_all_their_lines(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster), *dies = cluster_follower(cluster, 0);
    (void)waiting(dies, "BLPOP p q 0");
    (void)waiting(dies, "BLPOP p q 0");
    struct cluster_client *clients[] = {waiting(leader, "BLPOP p 0"), waiting(leader, "BLPOP q 0")};
    cluster_crash(dies);
    cluster_send_lines(cluster_connect(leader, 0), (const char *const[]){"RPUSH p x", "RPUSH q y", NULL});
    cluster_run(cluster, 100);
    assert_string_equal(cluster_received(clients[0]), "*2\r\n$1\r\np\r\n$1\r\nx\r\n");
    assert_string_equal(cluster_received(clients[1]), "*2\r\n$1\r\nq\r\n$1\r\ny\r\n");
    cluster_destroy(cluster);
}

static void a_read_waits_only_a_moment_for_a_pop_that_is_paused(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(1, 2);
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

static void places_in_lines_count_as_memory_of_requests(void **state)
{
    (void)state;
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    replica_options(node->replica)->pending_bytes_max = 100 * 1000;
    char line[8000] = "BLPOP";
    for (int i = 1000; i >= 0; i--) { /* the last one is the time-out */
        (void)snprintf(line + strlen(line), sizeof line - strlen(line), " %d", i);
    }
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, line);
    cluster_expect_prefix(client, "-UNBLOCKED too many");
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waiters_of_a_dead_node_are_passed_over_in_all_their_lines),
        cmocka_unit_test(a_read_waits_only_a_moment_for_a_pop_that_is_paused),
        cmocka_unit_test(places_in_lines_count_as_memory_of_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
