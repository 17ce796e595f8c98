/* test_session_answer_times.c: which requests count as reads and writes, where, and what is measured. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "statistics.h"
#include "unit_test.h"

#include <string.h>

static const struct statistics *statistics_of(const struct cluster_node *node)
{
    return node->replica->statistics;
}

static void expect_counts(const struct cluster_node *node, uint64_t reads, uint64_t writes)
{
    assert_int_equal(statistics_of(node)->reads_total, reads);
    assert_int_equal(statistics_of(node)->writes_total, writes);
}

static uint64_t sum(const struct time_histogram *times)
{
    uint64_t total = 0;
    for (size_t i = 0; i < TIME_HISTOGRAM_CLASSES; i++) {
        total += times->counts[i];
    }
    return total;
}

TEST(test_only_what_the_cluster_carried_out_counts)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    leader->clock_step_ns = follower->clock_step_ns = 1000;
    assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
    assert_memory_equal(cluster_ask(leader, "INCR k"), "-ERR", 4); /* it was carried out */
    assert_string_equal(cluster_ask(leader, "GET k"), "$1\r\nv\r\n");
    expect_counts(leader, 1, 2);
    (void)cluster_ask(leader, "PING");
    (void)cluster_ask(leader, "INFO");
    (void)cluster_ask(leader, "GET");
    (void)cluster_ask(leader, "NOSUCH");
    expect_counts(leader, 1, 2);
    assert_memory_equal(cluster_ask(follower, "SET k v"), "-MOVED", 6);
    assert_memory_equal(cluster_ask(follower, "GET k"), "-MOVED", 6);
    expect_counts(follower, 0, 0);
    cluster_destroy(cluster);
}

TEST(test_a_request_that_travels_counts_where_its_client_is)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    leader->clock_step_ns = follower->clock_step_ns = 1000;
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "SET k v");
    cluster_expect(client, "+OK\r\n");
    cluster_send(client, "GET k");
    cluster_expect(client, "$1\r\nv\r\n");
    expect_counts(follower, 1, 1);
    cluster_send(client, "EVAL \"return redis.call('incr','n')\" 0");
    cluster_expect(client, ":1\r\n");
    expect_counts(follower, 1, 2);
    expect_counts(leader, 0, 0);
    cluster_destroy(cluster);
}

TEST(test_a_transaction_is_one_request)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    node->clock_step_ns = 1000;
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET a 1", "GET a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n$1\r\n1\r\n");
    expect_counts(node, 0, 1);
    cluster_send_lines(client, (const char *const[]){"MULTI", "GET a", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n");
    expect_counts(node, 1, 1);
    cluster_destroy(cluster);
}

TEST(test_the_time_is_that_from_arrival_to_reply)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    leader->clock_step_ns = 1;
    cluster_hold_links_to(cluster, leader->id); /* nobody can confirm */
    cluster_send(client, "SET k v");
    cluster_expect_nothing(client, 20);
    leader->clock_ns += 5000000;
    cluster_heal(cluster);
    cluster_expect(client, "+OK\r\n");
    const struct statistics *statistics = statistics_of(leader);
    assert_int_equal(sum(&statistics->write_times), 1);
    assert_in_range(time_histogram_percentile(&statistics->write_times, 1), 5000000, 5400000);
    assert_int_equal(sum(&statistics->read_times), 0);
    cluster_destroy(cluster);
}

TEST(test_of_a_pipeline_some_stand_for_all)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    node->clock_step_ns = 1001;
    for (int i = 0; i < 500; i++) {
        cluster_send(client, i % 2 == 0 ? "SET k v" : "GET k");
    }
    cluster_run(cluster, 500);
    expect_counts(node, 250, 250);
    const struct statistics *statistics = statistics_of(node);
    assert_int_equal(sum(&statistics->write_times), statistics->writes_measured);
    assert_int_equal(sum(&statistics->read_times), statistics->reads_measured);
    assert_in_range(statistics->writes_measured, 150, 250);
    assert_in_range(statistics->reads_measured, 150, 250);
    cluster_destroy(cluster);
}

/* A client that takes its replies late is not one that was served late. */
TEST(test_the_client_s_own_time_is_not_measured)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    replica_options(leader->replica)->client_pending_bytes_max = 64 * 1024;
    cluster_send_set(client, "k", 100000);
    cluster_expect(client, "+OK\r\n");
    leader->clock_step_ns = 1;
    client->takes_output = false;
    cluster_hold_links_to(cluster, leader->id);
    cluster_send(client, "GET k");
    cluster_run(cluster, 2);
    cluster_send(client, "GET k");
    cluster_run(cluster, 2);
    cluster_heal(cluster);
    cluster_run(cluster, 100);
    expect_counts(leader, 1, 1); /* there is no room for a second reply */
    leader->clock_ns += 5000000;
    client->takes_output = true;
    cluster_run(cluster, 100);
    expect_counts(leader, 2, 1);
    assert_in_range(time_histogram_percentile(&statistics_of(leader)->read_times, 1), 1, 100000);
    cluster_destroy(cluster);
}
