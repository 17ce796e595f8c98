/* test_session_ticket_reports.c: a job reaches its worker or goes back, whoever leaves. */
#include "held_jobs.h"

#include "batch.h"
#include "unit_test.h"

/* ---- replies ---- */

TEST(replies_that_the_socket_has_not_taken_go_back)
{
    for (int is_deaf = 0; is_deaf < 2; is_deaf++) {
        struct cluster *cluster = create(state, 11);
        struct cluster_client *client = pop_unread(cluster, cluster_follower(cluster, 0));
        if (is_deaf) { /* the runtime throws them away */
            replica_client_end_of_output(client->client, 0);
            replica_client_sent(client->node->replica, client->client,
                                byte_buffer_size(replica_client_output(client->client)));
        }
        cluster_disconnect(client);
        end_with(cluster, "bcd");
    }
}

TEST(the_setting_decides_about_a_reply_that_an_io_thread_has)
{
    struct cluster *cluster = create(state, 12);
    struct cluster_client *client = pop_unread(cluster, cluster_follower(cluster, 0));
    replica_client_end_of_output(client->client, strlen(POPPED("q", "b")));
    cluster_disconnect(client);
    end_with(cluster, *state != NULL ? "bcd" : "cd");
}

TEST(what_is_held_outlasts_a_restart_of_all_nodes)
{
    struct cluster *cluster = create(state, 13);
    (void)pop_unread(cluster, cluster_follower(cluster, 0));
    for (uint64_t id = 1; id <= 3; id++) {
        assert_string_equal(cluster_ask(cluster_node(cluster, id), "SAVE"), "+OK\r\n");
    }
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    cluster_start_all(cluster);
    end_with(cluster, *state != NULL ? "bcd" : "d");
}

TEST(a_stop_of_all_nodes_repeats_no_job)
{
    struct cluster *cluster = create(state, 22);
    pipeline(cluster, LINES("RPUSH q a b c"), ":3\r\n");
    (void)waiting(cluster_find_leader(cluster), "BLPOP p 0");
    pop(connect_plain(cluster_follower(cluster, 0)), POPPED("q", "a"));
    pop(connect_plain(cluster_find_leader(cluster)), POPPED("q", "b"));
    for (uint64_t id = 1; id <= 3; id++) {
        replica_begin_shutdown(cluster_node(cluster, id)->replica);
    }
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_run_until(cluster, cluster_has_stopped, cluster_node(cluster, id), 1000);
    }
    cluster_start_all(cluster);
    end_with(cluster, "c");
}

/* ---- clients and nodes that leave ---- */

TEST(a_push_passes_a_waiter_that_has_just_left)
{
    static const char *const WAYS[] = {"CLIENT UNBLOCK", "CLIENT KILL ID"};
    struct cluster *cluster = create(state, 24);
    for (uint64_t i = 0; i < 9; i++) {
        struct cluster_client *leaver = waiting(cluster_node(cluster, 1 + i % 3), "BLPOP q 0"),
                              *pusher = connect_plain(leaver->node);
        char line[64];
        (void)snprintf(line, sizeof line, "%s %d", WAYS[i / 3 % 2],
                       (int)replica_client_info(leaver->client)->id);
        if (i >= 6) {
            cluster_disconnect(leaver);
        }
        cluster_send_lines(pusher, LINES(i >= 6 ? "LPUSHX q x" : line, "RPUSH q x", "DEL q"));
        cluster_expect(pusher, i >= 6 ? ":0\r\n:1\r\n:1\r\n" : ":1\r\n:1\r\n:1\r\n");
    }
    end_with(cluster, "");
}

TEST(a_report_does_not_repeat_the_ones_before)
{
    enum { CLIENTS = 100, REPORT_BYTES_MAX = 100 };
    struct cluster *cluster = create(state, 28);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = waiting(leader, "BLPOP q 0");
    }
    cluster_hold_links_to(cluster, leader->id);
    for (int i = 0; i < CLIENTS; i++) {
        cluster_disconnect(clients[i]);
        cluster_run(cluster, 1);
    }
    assert_in_range(batch_bytes_on_way(leader->replica), CLIENTS, CLIENTS * REPORT_BYTES_MAX);
    cluster_heal(cluster);
    end_with(cluster, "");
}

TEST(a_node_that_ends_in_order_returns_what_its_workers_have_not_read)
{
    for (int is_removed = 0; is_removed < 2; is_removed++) {
        struct cluster *cluster = create(state, 29);
        struct cluster_node *node = pop_unread(cluster, cluster_follower(cluster, 0))->node;
        char line[32];
        (void)snprintf(line, sizeof line, "RAFT REMOVE %d", (int)node->id);
        if (is_removed) {
            cluster_tell_leader(cluster, line, "+OK");
        } else {
            replica_begin_shutdown(node->replica);
        }
        end_with(cluster, "bcd");
    }
}

TEST(no_item_returns_to_a_database_that_was_flushed)
{
    static const char *const WAYS[][3] = {
        {"SELECT 0", "FLUSHDB", ""}, {"SELECT 1", "FLUSHALL", ""}, {"SELECT 1", "FLUSHDB", "bcd"}};
    for (int i = 0; i < 3; i++) {
        struct cluster *cluster = create(state, 30);
        struct cluster_client *client = pop_unread(cluster, cluster_follower(cluster, 0));
        pipeline(cluster, LINES(WAYS[i][0], WAYS[i][1]), "+OK\r\n+OK\r\n");
        cluster_disconnect(client);
        end_with(cluster, WAYS[i][2]);
    }
}

/* ---- snapshots and members ---- */

/* The node hears nothing of the leader, and will need a snapshot. */
static void leave_behind(struct cluster *cluster)
{
    struct cluster_node *leader = cluster_find_leader(cluster);
    const uint64_t index = cluster_last_index(leader);
    for (int i = 0; cluster_status(leader).first_index <= index + 1; i++) {
        assert_true(i < 100);
        cluster_write_values(cluster, "more", 40);
        cluster_run(cluster, 20);
    }
    cluster_heal(cluster);
}

TEST(a_snapshot_hides_no_item)
{
    struct cluster *cluster = create(state, 14);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *sleeper = waiting(node, "BLPOP q 0"), *client = connect_plain(node);
    cluster_cut(cluster, cluster_find_leader(cluster)->id, node->id);
    pipeline(cluster, LINES("RPUSH q a b c"), ":3\r\n");
    cluster_send(client, "BLPOP q 0");
    cluster_run(cluster, 50);
    pipeline(cluster, LINES("LLEN q"), ":1\r\n");
    leave_behind(cluster);
    cluster_expect_prefix(client, "-UNKNOWN");
    cluster_expect(sleeper, POPPED("q", "a"));
    assert_true(cluster_has_event(node, "snapshot-installed"));
    end_with(cluster, "bc");
}

TEST(a_node_that_loads_a_snapshot_takes_no_item)
{
    struct cluster *cluster = create(state, 15);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_cut(cluster, cluster_find_leader(cluster)->id, node->id);
    pipeline(cluster, LINES("RPUSH q a b"), ":2\r\n");
    cluster->hold_streams = true;
    leave_behind(cluster);
    cluster_run(cluster, 2000);
    struct cluster_client *client = waiting(node, "BLPOP q 0");
    pipeline(cluster, LINES("LLEN q"), ":2\r\n");
    cluster->hold_streams = false;
    cluster_expect(client, POPPED("q", "a"));
    end_with(cluster, "b");
}

/* A pop at each moment of the removal. */
static void remove_beside_workers(void **state, bool leads, uint64_t seed)
{
    enum { WORKERS = 26 };
    struct cluster *cluster = create(state, seed);
    struct cluster_node *node = leads ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
    struct cluster_client *workers[WORKERS];
    char line[32], left[] = "abcdefghijklmnopqrstuvwxyz";
    pipeline(cluster, LINES("RPUSH q a b c d e f g h i j k l m n o p q r s t u v w x y z"), ":26\r\n");
    (void)snprintf(line, sizeof line, "RAFT REMOVE %d", (int)node->id);
    cluster_send(cluster_connect(cluster_find_leader(cluster), 0), line);
    cluster_link(cluster, node->id, cluster_find_leader(cluster)->id)->held = seed % 2 == 0;
    for (int i = 0; i < WORKERS; i++) {
        workers[i] = connect_plain(node);
        cluster_send(workers[i], "BLPOP q 0");
        cluster_run(cluster, 1);
    }
    cluster_heal(cluster);
    cluster_run_until(cluster, cluster_has_stopped, node, 10000);
    assert_int_equal(node->stop_code, REPLICA_EXIT_REFUSED);
    for (int i = 0; i < WORKERS; i++) {
        const char *reply = cluster_received(workers[i]);
        char *item = reply[0] == '*' ? strchr(left, reply[strlen(reply) - 3]) : NULL;
        assert_true(item != NULL || reply[0] != '*');
        if (item != NULL) {
            memmove(item, item + 1, strlen(item));
        }
    }
    end_with(cluster, left);
}

TEST(a_removal_loses_no_job_and_repeats_none)
{
    remove_beside_workers(state, false, 16);
    remove_beside_workers(state, false, 17);
    remove_beside_workers(state, true, 19);
}

static bool is_removed(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_has_event(node, "removed index=");
}

/* The cluster fails a test in which a node asks for turn after turn. */
TEST(a_removed_node_that_cannot_report_ends_quietly)
{
    struct cluster *cluster = create(state, 2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    char line[32];
    pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
    (void)snprintf(line, sizeof line, "RAFT REMOVE %d", (int)leader->id);
    cluster_tell_leader(cluster, line, "+OK");
    pop(connect_plain(leader), POPPED("q", "a"));
    cluster_run_until(cluster, is_removed, leader, 1000);
    cluster_isolate(cluster, leader->id);
    cluster_run_until(cluster, cluster_has_stopped, leader, 10000);
    assert_int_equal(leader->stop_code, REPLICA_EXIT_REFUSED);
    cluster_destroy(cluster);
}

/* The item is taken for a worker who does not read it. */
static struct cluster_client *hold_with_expiry(struct cluster *cluster, bool waits, const char *expiry)
{
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *worker = waits ? waiting(node, "BLPOP r q 0") : connect_plain(node);
    worker->takes_output = false;
    pipeline(cluster, LINES("MULTI", "RPUSH q a", expiry, "EXEC"),
             "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:1\r\n");
    if (!waits) {
        cluster_send(worker, "BLPOP r q 0");
    }
    cluster_run(cluster, 100);
    pipeline(cluster, LINES("EXISTS q"), ":0\r\n");
    return worker;
}

TEST(a_job_that_returns_keeps_the_expiry_of_its_key)
{
    for (int waits = 0; waits < 2; waits++) {
        struct cluster *cluster = create(state, 21);
        struct cluster_client *worker = hold_with_expiry(cluster, waits, "EXPIREAT q 9000000000");
        struct cluster_node *other = cluster_follower(cluster, 1);
        assert_string_equal(cluster_ask(other, "SAVE"), "+OK\r\n");
        cluster_crash(other);
        assert_true(cluster_start_node(other));
        cluster_disconnect(worker);
        cluster_run(cluster, 1000);
        struct cluster_client *reader = connect_plain(other);
        cluster_send(reader, "EXPIRETIME q");
        cluster_expect(reader, ":9000000000\r\n");
        end_with(cluster, "a");
    }
}

TEST(a_job_whose_key_has_expired_returns_only_to_a_waiter)
{
    struct cluster *cluster = create(state, 22);
    cluster_disconnect(hold_with_expiry(cluster, true, "PEXPIRE q 1"));
    cluster_run(cluster, 100);
    struct cluster_client *worker = hold_with_expiry(cluster, true, "PEXPIRE q 1");
    struct cluster_client *next = waiting(cluster_find_leader(cluster), "BLPOP q 0");
    cluster_disconnect(worker);
    cluster_expect(next, POPPED("q", "a"));
    end_with(cluster, "");
}

TEST(a_held_job_follows_later_changes_of_the_expiry)
{
    for (int way = 0; way < 4; way++) {
        struct cluster *cluster = create(state, 23);
        struct cluster_client *worker = connect_plain(cluster_follower(cluster, 0));
        worker->takes_output = false;
        pipeline(cluster, LINES("RPUSH q a b", "PEXPIRE q 500"), ":2\r\n:1\r\n");
        cluster_send(worker, "BLPOP q 0");
        cluster_run(cluster, 100);
        pipeline(
            cluster,
            LINES(way % 2 == 0 ? "PERSIST q" : "EXPIREAT q 9000000000", way < 2 ? "LPOP q" : "LINDEX q 0"),
            ":1\r\n$1\r\nb\r\n");
        cluster_run(cluster, 1000);
        cluster_disconnect(worker);
        cluster_run(cluster, 100);
        pipeline(cluster, LINES("EXPIRETIME q"), way % 2 == 0 ? ":-1\r\n" : ":9000000000\r\n");
        end_with(cluster, way < 2 ? "a" : "ab");
    }
}

TEST_GROUP("lose", NULL, NULL)
TEST_GROUP("put-back", use_put_back, NULL)
