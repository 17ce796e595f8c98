/* test_session_long_writes.c: short writes pass long ones to other keys, and all long ones have a turn. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CLIENTS = 8 };

/* `large` has 300 KB, `small` two members. */
static struct cluster *create_with_sets(void)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    cluster_tell_leader(
        cluster,
        "EVAL \"for i = 1, 300 do redis.call('SADD', 'large', i .. string.rep('x', 1000)) end return 1\" 0",
        ":1");
    cluster_tell_leader(cluster, "SADD small a b", ":2");
    cluster_assert_equal(cluster);
    return cluster;
}

/* Each client stores a key of its own, and then another client sends `write`. Returns the last number in its
 * reply. */
static long write_behind_stores(struct cluster_node *node, const char *before, const char *after,
                                const char *reply, const char *write)
{
    struct cluster_client *clients[CLIENTS], *other = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    char line[100];
    cluster_tell_leader(node->cluster, "DEL 0 1 2 3 4 5 6 7", ":");
    cluster_assert_equal(node->cluster);
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        (void)snprintf(line, sizeof line, "%s %d %s", before, i, after);
        cluster_send(clients[i], line);
    }
    cluster_send(other, write);
    for (int i = 0; i < CLIENTS; i++) {
        cluster_expect(clients[i], reply);
    }
    cluster_run(node->cluster, 50);
    const char *number = strrchr(cluster_received(other), ':');
    assert_non_null(number);
    return strtol(number + 1, NULL, 10);
}

/* The short write is to another key, and counts all keys. */
static long count_stored_before_a_short_write(struct cluster_node *node, const char *before,
                                              const char *after, const char *reply)
{
    const long seen =
        write_behind_stores(node, before, after, reply, "MULTI\r\nINCR other\r\nDBSIZE\r\nEXEC");
    const long all = strtol(cluster_ask(cluster_find_leader(node->cluster), "DBSIZE") + 1, NULL, 10);
    return CLIENTS - (all - seen);
}

TEST(test_a_short_write_waits_for_one_long_write_only)
{
    struct cluster *cluster = create_with_sets();
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(count_stored_before_a_short_write(nodes[i], "SUNIONSTORE", "large", ":300\r\n"), 1);
        assert_int_equal(count_stored_before_a_short_write(nodes[i], "COPY large", "", ":1\r\n"), 1);
        assert_int_equal(count_stored_before_a_short_write(nodes[i], "MULTI\r\nSINTERSTORE",
                                                           "large large\r\nEXEC",
                                                           "+OK\r\n+QUEUED\r\n*1\r\n:300\r\n"),
                         1);
        assert_int_equal(
            write_behind_stores(nodes[i], "SUNIONSTORE", "large", ":300\r\n", "DEL 0 1 2 3 4 5 6 7"),
            CLIENTS);
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_writes_that_copy_little_do_not_wait)
{
    struct cluster *cluster = create_with_sets();
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "SADD large a", ":1");
    cluster_tell_leader(cluster, "SETRANGE string 60000 x", ":");
    assert_int_equal(count_stored_before_a_short_write(leader, "SUNIONSTORE", "small", ":2\r\n"), CLIENTS);
    assert_int_equal(count_stored_before_a_short_write(leader, "SINTERSTORE", "large small", ":1\r\n"),
                     CLIENTS);
    assert_int_equal(count_stored_before_a_short_write(leader, "COPY string", "", ":1\r\n"), CLIENTS);
    cluster_destroy(cluster);
}

TEST(test_a_long_write_that_is_lost_or_whose_client_goes_makes_room)
{
    struct cluster *cluster = create_with_sets();
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *gone = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(gone, "COPY large a");
    cluster_settle(cluster);
    cluster_disconnect(gone);
    cluster_tell_leader(cluster, "COPY large b", ":1");
    cluster_isolate(cluster, leader->id);
    cluster_send_lines(client, (const char *const[]){"COPY large c", "COPY large d", NULL});
    cluster_expect(client, ":1\r\n:1\r\n");
    cluster_destroy(cluster);
}
