/* test_session_disk_waits.c: WAITAOF and SAVE say what is on which disk, and wait for it. */
#include "command.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COPIES(local, others) "*2\r\n:" #local "\r\n:" #others "\r\n"
#define IN_SCRIPT             "EVAL \"return redis.call('WAITAOF', 1, 2, 0)\" 0"

static void ask(struct cluster_client *client, const char *line, const char *reply)
{
    cluster_send(client, line);
    cluster_expect(client, reply);
}

static struct cluster_client *connect_writer(struct cluster_node *node)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    ask(client, "SET k v", "+OK\r\n");
    return client;
}

static struct cluster_node *pick(struct cluster *cluster, int number)
{
    return number == 0 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
}

TEST(test_a_write_that_the_own_disk_lacks_is_waited_for)
{
    struct cluster *cluster = cluster_create_led(3, 50);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *earlier = connect_writer(leader);
    ask(earlier, "WAITAOF 1 2 0", COPIES(1, 2));
    cluster_hold_disk(leader, DISK_QUEUE_LOG, true);
    struct cluster_client *client = connect_writer(leader); /* the followers are a majority */
    ask(client, "WAITAOF 1 0 50", COPIES(0, 2));
    ask(client, "WAITAOF 0 2 0", COPIES(0, 2));
    ask(client, IN_SCRIPT, COPIES(0, 2));
    ask(earlier, "WAITAOF 1 2 0", COPIES(1, 2));
    ask(connect_writer(cluster_follower(cluster, 0)), IN_SCRIPT, COPIES(1, 1)); /* it runs at the leader */
    cluster_send(client, "WAITAOF 1 0 0");
    cluster_expect_nothing(client, 100);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, false);
    cluster_expect(client, COPIES(1, 2));
    cluster_destroy(cluster);
}

TEST(test_other_disks_are_counted_and_waited_for_but_not_in_transactions_and_scripts)
{
    for (int i = 0; i < 2; i++) {
        struct cluster *cluster = cluster_create_led(3, 51);
        struct cluster_node *slow = cluster_follower(cluster, 1);
        struct cluster_client *earlier = connect_writer(pick(cluster, i));
        ask(earlier, "WAITAOF 1 2 0", COPIES(1, 2));
        cluster_hold_disk(slow, DISK_QUEUE_LOG, true);
        struct cluster_client *client = connect_writer(earlier->node);
        ask(client, "WAITAOF 1 1 0", COPIES(1, 1));
        ask(client, "WAITAOF 0 2 100", COPIES(1, 1));
        ask(client, IN_SCRIPT, COPIES(1, 1));
        cluster_send_lines(client, (const char *const[]){"MULTI", "WAITAOF 1 2 0", "EXEC", "MULTI", "INCR n",
                                                         "WAITAOF 1 2 0", "EXEC", NULL});
        cluster_expect(client, "+OK\r\n+QUEUED\r\n*1\r\n" COPIES(
                                   1, 1) "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n" COPIES(1, 1));
        ask(earlier, "WAITAOF 1 2 0", COPIES(1, 2));
        cluster_send_lines(client, (const char *const[]){"WAITAOF 1 9 0", "PING", NULL});
        cluster_expect_nothing(client, 3000);
        cluster_hold_disk(slow, DISK_QUEUE_LOG, false);
        cluster_expect(client, COPIES(1, 2) "+PONG\r\n");
        cluster_destroy(cluster);
    }
}

TEST(test_client_unblock_ends_the_waiting)
{
    struct cluster *cluster = cluster_create_led(3, 52);
    cluster_crash(cluster_follower(cluster, 0));
    struct cluster_client *client = connect_writer(cluster_find_leader(cluster));
    for (int with_error = 0; with_error < 2; with_error++) {
        char line[64];
        cluster_send(client, "WAITAOF 1 2 0");
        cluster_expect_nothing(client, 100);
        (void)snprintf(line, sizeof line, "CLIENT UNBLOCK %llu %s",
                       (unsigned long long)replica_client_info(client->client)->id,
                       with_error ? "ERROR" : "TIMEOUT");
        assert_string_equal(cluster_ask(client->node, line), ":1\r\n");
        cluster_expect(client,
                       with_error ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n" : COPIES(1, 1));
    }
    ask(client, "WAITAOF x 0 0", "-ERR value is not an integer or out of range\r\n");
    ask(client, "WAITAOF 2 0 0", "-ERR value is out of range, value must between 0 and 1\r\n");
    ask(client, "WAITAOF 1 -1 0", "-ERR value is out of range, must be positive\r\n");
    ask(client, "WAITAOF 1 2 -1", "-ERR timeout is negative\r\n");
    cluster_destroy(cluster);
}

static long last_save(struct cluster_node *node)
{
    return strtol(cluster_ask(node, "LASTSAVE") + 1, NULL, 10);
}

static struct cluster *create_without_checkpoints(void)
{
    struct cluster *cluster = cluster_create(3, 53);
    cluster->defaults.checkpoint_idle_ms = 3600 * 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    return cluster;
}

static bool has_saved_all(struct cluster_node *node)
{
    return map_durable_index(replica_map(node->replica)) == cluster_meta(node)->applied_index;
}

TEST(test_save_waits_for_a_checkpoint_and_bgsave_begins_one)
{
    for (int i = 0; i < 2; i++) {
        struct cluster *cluster = create_without_checkpoints();
        struct cluster_node *node = pick(cluster, i);
        struct cluster_client *client = connect_writer(node);
        const long at_start = last_save(node);
        cluster_hold_disk(node, DISK_QUEUE_MAP, true);
        cluster_send(client, "SAVE");
        cluster_expect_nothing(client, 3000);
        cluster_disconnect(connect_writer(node)); /* others go on */
        assert_int_equal(last_save(node), at_start);
        cluster_hold_disk(node, DISK_QUEUE_MAP, false);
        cluster_expect(client, "+OK\r\n");
        assert_int_equal(last_save(node), cluster_wall_ms(cluster) / 1000);
        assert_false(has_saved_all(node));
        cluster_send_lines(client, (const char *const[]){"MULTI", "SET k w", "BGSAVE", "EXEC", NULL});
        cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n+Background saving scheduled\r\n");
        cluster_run(cluster, 2000);
        assert_true(has_saved_all(node));
        const long before = last_save(node);
        ask(client, "BGSAVE", "+Background saving started\r\n"); /* there is nothing to write */
        assert_true(last_save(node) > before);
        cluster_disconnect(connect_writer(node));
        ask(client, "BGREWRITEAOF", "+Background append only file rewriting started\r\n");
        cluster_run(cluster, 200);
        assert_true(has_saved_all(node));
        cluster_destroy(cluster);
    }
}

TEST(test_save_is_an_error_on_a_full_disk)
{
    struct cluster *cluster = create_without_checkpoints();
    struct cluster_client *client = connect_writer(cluster_follower(cluster, 0));
    client->node->room = CLUSTER_DISK_FULL;
    cluster_send(client, "SAVE");
    cluster_expect_prefix(client, "-ERR this node's disk has no room");
    cluster_destroy(cluster);
}

TEST(test_memory_tells_of_its_node_without_a_majority_and_is_not_kept)
{
    struct cluster *cluster = cluster_create_led(3, 54);
    struct cluster_client *client = connect_writer(cluster_follower(cluster, 0));
    cluster_send_lines(client,
                       (const char *const[]){"MULTI", "ONCE token 10", "MEMORY STATS", "DISCARD", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n-ERR ONCE cannot keep the answer of this command: it may "
                           "differ between nodes\r\n+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "INCR n", "MEMORY PURGE", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n");
    cluster_isolate(cluster, client->node->id);
    assert_non_null(strstr(cluster_ask(client->node, "MEMORY STATS"), "keys.count\r\n:2\r\n"));
    assert_string_equal(cluster_ask(client->node, "MEMORY PURGE"), "+OK\r\n");
    cluster_destroy(cluster);
}
