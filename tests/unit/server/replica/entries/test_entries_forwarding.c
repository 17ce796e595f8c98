/* test_entries_forwarding.c: commands of plain clients, which another node leads. What becomes of them under
 * all kinds of faults is the simulator's to find out.
 */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

TEST(test_a_node_without_a_leader_sleeps_while_commands_wait)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "SET k 1");
    cluster_expect(client, "+OK\r\n");
    cluster_send(client, "APPEND k 2");
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *other = cluster_follower(cluster, 1);
    cluster_crash(other);
    cluster_crash(leader);
    cluster_run(cluster, 1000); /* fails if it is busy for ever */
    assert_true(cluster_start_node(other));
    cluster_expect(client, ":2\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_follower_without_room_sends_on_what_grows)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    node->room = CLUSTER_DISK_LOW;
    for (int i = 0; i < 5; i++) {
        cluster_send(client, "SET k 1");
        cluster_expect(client, "+OK\r\n");
        cluster_run(cluster, 300);
    }
    assert_true(cluster_has_event(node, "low-space"));
    cluster_destroy(cluster);
}

/* The followers' disks hang, so entries gather commands on the leader until some are refused. */
TEST(test_commands_of_others_stay_whole_when_one_before_them_is_refused)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *late = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *last = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *refused = NULL;
    cluster_send(late, "SET k 1");
    cluster_expect(late, "+OK\r\n");
    cluster_hold_disk(follower, DISK_QUEUE_LOG, true);
    cluster_hold_disk(cluster_follower(cluster, 1), DISK_QUEUE_LOG, true);
    for (uint32_t i = 0; i <= cluster->defaults.entries_in_flight_max;
         i++) { /* one more than may be on their way */
        refused = cluster_connect(leader, 0);
        cluster_send(refused, "SET other 1");
        cluster_run(cluster, 10);
    }
    cluster_run(cluster, 3000);
    cluster_send(late, "APPEND k 2");
    cluster_expect_prefix(refused, "-CLUSTERDOWN ");
    cluster_send(cluster_connect(leader, 0), "SET other 2"); /* as long as the one that was refused */
    cluster_run(cluster, 10);
    cluster_send(last, "APPEND k 3");
    cluster_run(cluster, 100);
    cluster_hold_disk(follower, DISK_QUEUE_LOG, false);
    cluster_hold_disk(cluster_follower(cluster, 1), DISK_QUEUE_LOG, false);
    cluster_expect(late, ":2\r\n");
    cluster_expect(last, ":3\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* It runs on the leader, where they wait for their entry. */
TEST(test_a_script_sees_earlier_writes_of_its_connection)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "SET k 1");
    cluster_expect(client, "+OK\r\n");
    cluster_hold_logs(cluster, true);
    for (uint32_t i = 0; i < cluster->defaults.entries_in_flight_max; i++) {
        cluster_send(cluster_connect(leader, 0), "SET other 1");
        cluster_run(cluster, 10);
    }
    cluster_send(client, "APPEND k 2");
    cluster_send(client, "EVAL \"return redis.call('GET', KEYS[1])\" 1 k");
    cluster_run(cluster, 100);
    cluster_hold_logs(cluster, false);
    cluster_expect(client, ":2\r\n$2\r\n12\r\n");
    cluster_destroy(cluster);
}

/* It would be behind itself, again and again. */
TEST(test_a_large_command_is_not_sent_again_while_it_is_on_its_way)
{
    enum { VALUE_BYTES = 4000 * 1000 };
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_link *link = cluster_link(cluster, node->id, cluster_find_leader(cluster)->id);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "SET k 1");
    cluster_expect(client, "+OK\r\n");
    link->held = true;
    cluster_send_set(client, "k", VALUE_BYTES);
    cluster_run(cluster, 1000);
    assert_in_range(cluster_link_bytes(link), VALUE_BYTES, VALUE_BYTES * 3 / 2);
    link->held = false;
    cluster_expect(client, "+OK\r\n");
    cluster_destroy(cluster);
}

/* After each of these changes, the leader drops what was sent before it. */
TEST(test_copies_of_a_large_command_do_not_pile_up_on_a_slow_link)
{
    enum { VALUE_BYTES = 2000 * 1000 };
    static const char *const changes[] = {"ACL SETUSER u on ~", "CLIENT PAUSE "};
    static const char *const heads[] = {
        "*3\r\n$6\r\nAPPEND\r\n$1\r\nk\r\n",
        "*4\r\n$4\r\nEVAL\r\n$40\r\nreturn redis.call('APPEND', 'k',ARGV[1])\r\n$1\r\n0\r\n"};
    for (int way = 0; way < 4; way++) {
        struct cluster *cluster = cluster_create_led(3, 5);
        struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
        struct cluster_link *link = cluster_link(cluster, node->id, leader->id);
        struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        char *request = calloc(VALUE_BYTES + 200, 1);
        cluster_send(client, "SET k 1");
        cluster_expect(client, "+OK\r\n");
        link->held = true;
        const int size = snprintf(request, VALUE_BYTES + 200, "%s$%d\r\n%0*d\r\n", heads[way / 2],
                                  VALUE_BYTES, VALUE_BYTES, 0);
        cluster_send_bytes(client, request, (size_t)size);
        for (int i = 1; i <= 8; i++) {
            char change[40];
            cluster_run(cluster, 40);
            (void)snprintf(change, sizeof change, "%s%d", changes[way % 2], i);
            cluster_send(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), change);
        }
        cluster_run(cluster, 40);
        assert_in_range(cluster_link_bytes(link), VALUE_BYTES, VALUE_BYTES * 3 / 2);
        link->held = false;
        cluster_expect(client, ":2000001\r\n");
        cluster_assert_equal(cluster);
        free(request);
        cluster_destroy(cluster);
    }
}

/* Each copy of it arrives after the next change of users. */
TEST(test_a_large_script_that_has_timed_out_holds_up_nobody)
{
    enum { VALUE_BYTES = 5000 * 1000 };
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_link *link = cluster_link(cluster, node->id, leader->id);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    char *request = calloc(VALUE_BYTES + 200, 1);
    cluster_send(client, "SET k 1");
    cluster_expect(client, "+OK\r\n");
    link->held = true;
    const int size = snprintf(request, VALUE_BYTES + 200,
                              "*4\r\n$4\r\nEVAL\r\n$8\r\nreturn 1\r\n$1\r\n0\r\n$%d\r\n%0*d\r\n", VALUE_BYTES,
                              VALUE_BYTES, 0);
    cluster_send_bytes(client, request, (size_t)size);
    cluster_run(cluster, 20 * 1000);
    cluster_expect_prefix(client, "-UNKNOWN ");
    cluster_send(client, "INCR k");
    while (link->frames.first != NULL) {
        free(world_frames_take(&link->frames));
    }
    cluster_send(cluster_connect(leader, 0), "ACL SETUSER u on");
    cluster_run(cluster, 300);
    assert_in_range(cluster_link_bytes(link), 1, 100 * 1000);
    link->held = false;
    cluster_expect(client, ":2\r\n");
    cluster_assert_equal(cluster);
    free(request);
    cluster_destroy(cluster);
}

/* A script whose entry cannot leave, and one that has seen what it wrote. */
TEST(test_what_a_script_wrote_stays_for_those_that_saw_it)
{
    struct cluster *cluster = cluster_create(1, 6);
    cluster->map_buffer_bytes_max = 64 << 10;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET k 1"), "+OK\r\n");
    cluster_hold_disk(leader, DISK_QUEUE_MAP, true);
    for (int i = 0; !map_is_full(replica_map(leader->replica)); i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "key%d", i);
        cluster_send_set(cluster_connect(leader, 0), key, 1000);
        cluster_run(cluster, 10);
    }
    struct cluster_client *writer = cluster_connect(leader, 0), *reader = cluster_connect(leader, 0);
    cluster_send(writer, "EVAL \"return redis.call('APPEND', KEYS[1], '2')\" 1 k");
    cluster_run(cluster, 1000);
    cluster_send(reader, "EVAL \"return redis.call('GET', KEYS[1])\" 1 k");
    cluster_expect_prefix(writer, "-UNKNOWN ");
    cluster_hold_disk(leader, DISK_QUEUE_MAP, false);
    cluster_expect(reader, "$2\r\n12\r\n");
    assert_string_equal(cluster_ask(leader, "GET k"), "$2\r\n12\r\n");
    cluster_destroy(cluster);
}

/* The leader hands over at any moment on the way of the scripts, of which some are sent at once. */
TEST(test_scripts_run_once_and_in_order_when_their_leader_hands_over)
{
    static const char script[] = "EVAL \"return redis.call('INCR', KEYS[1])\" 1 counter";
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_client *clients[3];
    for (uint32_t i = 0; i < 3; i++) {
        clients[i] = cluster_connect(cluster_node(cluster, i + 1), CLUSTER_PLAIN_LISTENER);
    }
    for (int i = 1; i <= 900; i += 3) {
        char expected[48];
        struct cluster_client *client = clients[cluster_random_below(cluster, 3)];
        (void)snprintf(expected, sizeof expected, ":%d\r\n:%d\r\n:%d\r\n", i, i + 1, i + 2);
        cluster_send_lines(client, (const char *const[]){script, script, script, NULL});
        cluster_run(cluster, cluster_random_below(cluster, 8));
        (void)cluster_ask(cluster_await_leader(cluster), "RAFT TRANSFER");
        cluster_expect(client, expected);
    }
    cluster_destroy(cluster);
}

/* The scripts wait for an entry when their leader begins to hand over, to a node that cannot take over. */
TEST(test_scripts_keep_their_order_when_their_leader_stays)
{
    static const char script[] = "EVAL \"return redis.call('INCR', KEYS[1])\" 1 counter";
    struct cluster *cluster = cluster_create(3, 9);
    cluster->defaults.parking_ms = 100;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *node = cluster_follower(cluster, 0), *successor = cluster_follower(cluster, 1);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    char transfer[32];
    cluster_send(client, "SET k 1");
    cluster_expect(client, "+OK\r\n");
    cluster_hold_disk(node, DISK_QUEUE_LOG, true);
    cluster_hold_disk(successor, DISK_QUEUE_LOG, true);
    cluster_send(cluster_connect(leader, 0), "SET k 2");
    cluster_run(cluster, 20);
    cluster_send_lines(client, (const char *const[]){script, script, script, NULL});
    cluster_run(cluster, 20);
    (void)snprintf(transfer, sizeof transfer, "RAFT TRANSFER %u", (unsigned)successor->id);
    cluster_send(cluster_connect(leader, 0), transfer);
    cluster_run(cluster, 20);
    cluster_hold_disk(node, DISK_QUEUE_LOG, false);
    cluster_run(cluster, 20);
    struct cluster_client *other = cluster_connect(leader, 0);
    cluster_send(other, "SET k 3"); /* refused while nobody leads: then all that waits is looked at */
    cluster_expect_prefix(other, "-CLUSTERDOWN ");
    cluster_expect(client, ":1\r\n:2\r\n:3\r\n");
    assert_ptr_equal(cluster_find_leader(cluster), leader);
    cluster_destroy(cluster);
}

static void send_reads_and_writes(struct cluster_client *client)
{
    cluster_send(client, "SET k 1");
    cluster_send(client, "GET k");
    cluster_send(client, "APPEND k 2");
    cluster_send(client, "GET k");
    cluster_send(client, "STRLEN k");
    cluster_send(client, "SET k 3");
    cluster_send(client, "MGET k none");
}

static const char ANSWERS[] = "+OK\r\n$1\r\n1\r\n:2\r\n$2\r\n12\r\n:2\r\n+OK\r\n*2\r\n$1\r\n3\r\n$-1\r\n";

TEST(test_reads_between_writes_wait_for_one_entry_only)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_run(cluster, 1000);
    const uint64_t before = cluster_status(leader).last.index;
    send_reads_and_writes(client);
    cluster_expect(client, ANSWERS);
    assert_int_equal(cluster_status(leader).last.index, before + 1);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* The leader that got them is gone before anybody else has them. */
TEST(test_reads_that_are_lost_with_their_writes_come_again_in_order)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "SET k 0");
    cluster_expect(client, "+OK\r\n");
    cluster_isolate(cluster, leader->id);
    send_reads_and_writes(client);
    cluster_expect(client, ANSWERS);
    cluster_heal(cluster);
    cluster_run(cluster, 1000);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Each start is a new process for the leader, who remembers what it has taken from each. */
TEST(test_a_follower_serves_after_many_restarts_under_one_leader)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    const uint64_t term = cluster_status(leader).term;
    for (int i = 1; i <= 70; i++) {
        char expected[16];
        struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        (void)snprintf(expected, sizeof expected, ":%d\r\n", i);
        cluster_send(client, "INCR k");
        cluster_expect(client, expected);
        cluster_crash(node);
        assert_true(cluster_start_node(node));
        cluster_run(cluster, 300);
    }
    assert_int_equal(cluster_status(leader).term, term);
    cluster_destroy(cluster);
}

/* The cluster gets 30 such writes while it commits ten. What has reached the leader stays in its queue,
 * also after the client was told that the outcome is unknown. */
TEST(test_writes_that_time_out_do_not_pile_up_at_the_leader)
{
    enum { VALUE_BYTES = 100 * 1000 };
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    replica_options(leader->replica)->entries_in_flight_max = 1;
    replica_options(node->replica)->command_timeout_ms = 100;
    for (int round = 0; round < 20; round++) {
        cluster_hold_logs(cluster, true);
        for (int i = 0; i < 30; i++) {
            cluster_send_set(cluster_connect(node, CLUSTER_PLAIN_LISTENER), "k", VALUE_BYTES);
        }
        cluster_run(cluster, 3000);
        cluster_hold_logs(cluster, false);
        const uint64_t last = cluster_last_index(leader);
        for (int ms = 0; ms < 100 && cluster_last_index(leader) == last; ms++) {
            cluster_run(cluster, 1);
        }
    }
    cluster_crash(node); /* with the writes that wait there for room */
    const uint64_t before = cluster_last_index(leader);
    cluster_run(cluster, 3000);
    assert_ptr_equal(cluster_find_leader(cluster), leader);
    assert_in_range(cluster_last_index(leader) - before, 0, 8);
    cluster_destroy(cluster);
}

TEST(test_a_write_behind_many_that_have_timed_out_gets_an_answer)
{
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *large = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    cluster_link(cluster, node->id, cluster_find_leader(cluster)->id)->held = true;
    cluster_send_set(large, "large", 5000 * 1000);
    cluster_run(cluster, 20 * 1000);
    cluster_expect_prefix(large, "-UNKNOWN ");
    cluster_send(client, "INCR k");
    cluster_expect_prefix(client, "-CLUSTERDOWN ");
    cluster_heal(cluster);
    cluster_send(client, "INCR k");
    cluster_expect(client, ":2\r\n");
    cluster_destroy(cluster);
}
