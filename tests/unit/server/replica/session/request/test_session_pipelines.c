/* test_session_pipelines.c: what stands behind reads and among scripts does not wait, and still does what it
 * would do alone. test_round_trips.c has the times. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

#define INCR_SCRIPT "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n"

static struct cluster_client *plain_client(struct cluster_node *node)
{
    return cluster_connect(node, CLUSTER_PLAIN_LISTENER);
}

/* A test that has a state runs at a follower. */
static struct cluster_node *node_of(struct cluster *cluster, void **state)
{
    return *state == NULL ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
}

static struct cluster *create(uint64_t seed)
{
    struct cluster *cluster = cluster_create_led(3, seed);
    cluster_tell_leader(cluster, INCR_SCRIPT, ":1");
    cluster_run(cluster, 200);
    return cluster;
}

static int choose_follower(void **state)
{
    static int at_follower;
    *state = &at_follower;
    return 0;
}

#define AT_BOTH(name) TEST_RUN(name, " at a follower", choose_follower, NULL) TEST(name)

AT_BOTH(commands_and_scripts_see_each_other_in_one_entry)
{
    struct cluster *cluster = create(1);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    const uint64_t before = cluster_last_index(cluster_find_leader(cluster));
    cluster_send_lines(client, (const char *const[]){INCR_SCRIPT, "INCRBY n 10", "GET n", "PING", "LPUSH n x",
                                                     "MULTI", "INCR n", "EXEC", "ECHO e", INCR_SCRIPT, NULL});
    cluster_expect(client, ":2\r\n:12\r\n$2\r\n12\r\n+PONG\r\n"
                           "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n"
                           "+OK\r\n+QUEUED\r\n*1\r\n:13\r\n$1\r\ne\r\n:14\r\n");
    assert_int_equal(cluster_last_index(cluster_find_leader(cluster)), before + 1);
    const char *counts = cluster_ask(client->node, "INFO commandstats");
    assert_non_null(strstr(counts, "cmdstat_incrby:calls=1,"));
    assert_non_null(strstr(counts, "cmdstat_exec:calls=1,"));
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

AT_BOTH(a_second_exec_does_not_compare_what_the_first_has_watched)
{
    struct cluster *cluster = create(2);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    cluster_send_lines(client, (const char *const[]){"WATCH n", "MULTI", "INCR n", "EXEC", "MULTI",
                                                     INCR_SCRIPT, "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n+OK\r\n+QUEUED\r\n*1\r\n:3\r\n");
    cluster_destroy(cluster);
}

AT_BOTH(a_pipeline_keeps_its_order_when_its_entry_is_lost)
{
    struct cluster *cluster = create(3);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    cluster_isolate(cluster, old->id);
    cluster_send_lines(
        client, (const char *const[]){INCR_SCRIPT, "GET n", "INCRBY n 10", INCR_SCRIPT, "GET n", NULL});
    cluster_run(cluster, 800);
    cluster_heal(cluster);
    cluster_expect(client, ":2\r\n$1\r\n2\r\n:12\r\n:13\r\n$2\r\n13\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

AT_BOTH(a_ping_does_not_pass_a_change_of_its_rights)
{
    struct cluster *cluster = create(4);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    cluster_send_lines(client, (const char *const[]){"ACL SETUSER default -ping", "PING", NULL});
    cluster_expect(client, "+OK\r\n-NOPERM this user has no permissions to run the 'ping' command\r\n");
    cluster_destroy(cluster);
}

AT_BOTH(a_read_among_scripts_sees_the_write_of_another_connection)
{
    struct cluster *cluster = create(5);
    struct cluster_node *node = node_of(cluster, state);
    struct cluster_client *client = plain_client(node),
                          *writer = plain_client(node); /* which is read first */
    cluster_send(writer, "SET k v");
    cluster_send_lines(client, (const char *const[]){INCR_SCRIPT, "GET k", INCR_SCRIPT, NULL});
    cluster_expect(client, ":2\r\n$1\r\nv\r\n:3\r\n");
    cluster_destroy(cluster);
}

/* Another entry is in flight, so the first write has not left when the second one comes. */
AT_BOTH(writes_of_two_connections_keep_their_order)
{
    struct cluster *cluster = create(7);
    struct cluster_node *node = node_of(cluster, state);
    struct cluster_client *second = plain_client(node), *first = plain_client(node),
                          *busy = plain_client(node);
    replica_options(cluster_find_leader(cluster)->replica)->entries_in_flight_max = 1;
    cluster_send(busy, "SET k v");
    cluster_settle(cluster);
    cluster_send(first, "RPUSH l a");
    cluster_settle(cluster);
    cluster_send_lines(second, (const char *const[]){"RPUSH l b", INCR_SCRIPT, NULL});
    cluster_expect(second, ":2\r\n:2\r\n");
    cluster_expect(first, ":1\r\n");
    cluster_send(first, INCR_SCRIPT); /* from now on its commands begin at the end of their turn */
    cluster_expect(first, ":3\r\n");
    struct cluster_client *third = plain_client(node);
    replica_client_request(node->replica, first->client,
                           (const struct argument[]){argument_of_text("DEL"), argument_of_text("l")}, 2);
    cluster_send(third, "RPUSH l c");
    cluster_expect(third, ":1\r\n");
    cluster_destroy(cluster);
}

AT_BOTH(a_ping_comes_behind_the_invalidations_of_earlier_writes)
{
    struct cluster *cluster = create(8);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    cluster_send_lines(client, (const char *const[]){"HELLO 3", "CLIENT TRACKING on", "GET k", NULL});
    cluster_run(cluster, 100);
    cluster_forget_received(client);
    cluster_send_lines(client, (const char *const[]){"SET k v", "PING", NULL});
    cluster_expect(client, "+OK\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n+PONG\r\n");
    cluster_destroy(cluster);
}

/* The log would give all replies at once, and the client would be cut off. */
AT_BOTH(large_reads_beside_a_write_wait_for_their_client)
{
    enum { VALUE_BYTES = 90000, READS = 200 };
    static const char *const AROUND[][3] = {
        {"INCR a", "GET k", "PING"},
        {"PING", "GET k", "INCR b"},
        {INCR_SCRIPT, "GET k", INCR_SCRIPT},
        {"PING", "HGET h large", "INCR b"},
        {"EVAL \"return redis.call('COPY', 'k', 'new')\" 0", "GET new", INCR_SCRIPT},
    };
    struct cluster *cluster = create(6);
    struct cluster_client *client = plain_client(node_of(cluster, state));
    replica_options(client->node->replica)->client_pending_bytes_max = 500000;
    cluster_send_set(client, "k", VALUE_BYTES);
    cluster_send(client, "EVAL \"for i = 1, 2000 do redis.call('HSET', 'h', i, i) end "
                         "return redis.call('HSET', 'h', 'large', redis.call('GET', 'k'))\" 0");
    cluster_expect(client, "+OK\r\n:1\r\n");
    for (size_t i = 0; i < sizeof AROUND / sizeof AROUND[0]; i++) {
        cluster_send(client, AROUND[i][0]);
        for (int read = 0; read < READS; read++) {
            cluster_send(client, AROUND[i][1]);
        }
        cluster_send(client, AROUND[i][2]);
        cluster_run(cluster, 1000);
        if (client->ended_by_node) {
            fail_msg("it is cut off with %s", AROUND[i][1]);
        }
        assert_true(strlen(cluster_received(client)) > (size_t)READS * VALUE_BYTES);
        cluster_forget_received(client);
    }
    cluster_destroy(cluster);
}

TEST(a_script_behind_a_forwarded_one_is_redirected)
{
    struct cluster *cluster = create(20);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), 0);

    cluster_send_lines(client, (const char *const[]){"EVAL \"return 7\" 0", INCR_SCRIPT, NULL});
    cluster_run(cluster, 200);
    assert_non_null(strstr(cluster_received(client), ":7\r\n-MOVED"));
    cluster_destroy(cluster);
}

AT_BOTH(client_caching_does_not_pass_a_pause)
{
    struct cluster *cluster = create(21);
    struct cluster_client *client = plain_client(node_of(cluster, state));

    cluster_send_lines(client, (const char *const[]){"CLIENT TRACKING on OPTIN", "CLIENT PAUSE 2000",
                                                     "CLIENT CACHING yes", NULL});
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_received(client), "+OK\r\n+OK\r\n");
    cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n");
    cluster_destroy(cluster);
}

TEST(time_behind_a_script_needs_no_majority)
{
    struct cluster *cluster = create(22);
    struct cluster_client *client = plain_client(node_of(cluster, state));

    cluster_isolate(cluster, cluster_find_leader(cluster)->id);
    cluster_send_lines(client, (const char *const[]){INCR_SCRIPT, "TIME", NULL});
    cluster_run(cluster, 20000);
    assert_non_null(strstr(cluster_received(client), "\r\n*2\r\n"));
    cluster_destroy(cluster);
}

AT_BOTH(a_change_of_its_own_user_comes_before_the_rest_of_a_pipeline)
{
    struct cluster *cluster = create(23);
    struct cluster_client *client = plain_client(node_of(cluster, state));

    cluster_tell_leader(cluster, "ACL SETUSER u on nopass +@all", "+OK");
    cluster_send_lines(client, (const char *const[]){"AUTH u x", "ACL SETUSER u -ping", "MULTI", "PING",
                                                     "DISCARD", "ACL DELUSER u", "TIME", NULL});
    cluster_run(cluster, 2000);
    assert_non_null(strstr(cluster_received(client), "+OK\r\n-NOPERM"));
    assert_string_equal(strrchr(cluster_received(client), '+'), "+OK\r\n:1\r\n");
    cluster_destroy(cluster);
}
