/* test_session_tickets.c: a push and its pop are one step, and the item reaches a worker or goes back. Each test
 * runs with `pops-in-doubt lose` and with `put-back`. */
#include "blocked_clients.h"

#include "replica_state.h"
#include "waiters_row.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define LINES(...)                                                                                           \
    (const char *const[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__, NULL                                                                                    \
    }

enum { COMMAND_TIMEOUT_MS = 3000, SILENCE_MS = 3 * COMMAND_TIMEOUT_MS };

static int use_put_back(void **state)
{
    static bool puts_back = true;
    *state = &puts_back;
    return 0;
}

/* Its log is cut soon. */
static struct cluster *create(void **state, uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.puts_doubts_back = *state != NULL;
    cluster->defaults.command_timeout_ms = COMMAND_TIMEOUT_MS;
    cluster->defaults.log_tail_bytes = 20 * 1000;
    cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET started 1", "+OK");
    cluster_run(cluster, 1000);
    return cluster;
}

/* After a long time the queue has these items, and nothing is held any more. */
static void end_with(struct cluster *cluster, const char *items)
{
    char reply[64];
    cluster_run(cluster, SILENCE_MS);
    (void)snprintf(reply, sizeof reply, "$%zu\r\n%s\r\n", strlen(items), items);
    assert_string_equal(cluster_ask(cluster_await_leader(cluster),
                                    "EVAL \"return table.concat(redis.call('lrange', 'q', 0, -1))\" 0"),
                        reply);
    assert_int_equal(cluster_find_leader(cluster)->replica->waiters->bytes, 0);
    cluster_destroy(cluster);
}

static void pipeline(struct cluster *cluster, const char *const *lines, const char *replies)
{
    struct cluster_client *client = connect_plain(cluster_await_leader(cluster));
    cluster_send_lines(client, lines);
    cluster_expect(client, replies);
    cluster_disconnect(client);
}

static void pop(struct cluster_client *client, const char *reply)
{
    cluster_send(client, "BLPOP q 0");
    cluster_expect(client, reply);
}

/* ---- one step ---- */

static void no_command_comes_between_a_push_and_its_pop(void **state)
{
    static const char *const LATER[][2] = {{"DEL q", ":1\r\n:0\r\n"},      {"LPOP q", ":1\r\n$-1\r\n"},
                                           {"LLEN q", ":1\r\n:0\r\n"},     {"PEXPIRE q 1", ":1\r\n:0\r\n"},
                                           {"BLPOP q 0.05", ":1\r\n" NIL}, {"FLUSHALL", ":1\r\n+OK\r\n"}};
    struct cluster *cluster = create(state, 1);
    for (size_t i = 0; i < 3 * sizeof LATER / sizeof LATER[0]; i++) {
        struct cluster_client *client = waiting(cluster_node(cluster, 1 + i % 3), "BLPOP q 0");
        pipeline(cluster, LINES("RPUSH q x", LATER[i / 3][0]), LATER[i / 3][1]);
        cluster_expect(client, POPPED("q", "x"));
    }
    end_with(cluster, "");
}

static void a_transaction_serves_nobody_before_its_end(void **state)
{
    struct cluster *cluster = create(state, 2);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLPOP q 1");
    pipeline(cluster, LINES("MULTI", "RPUSH q x", "DEL q", "EXEC"),
             "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:1\r\n");
    cluster_expect(client, NIL);
    end_with(cluster, "");
}

#define PUSHES(item) "EVAL \"return redis.call('rpush', 'q', '" item "')\" 0"

static void scripts_of_one_entry_see_the_pops_between_them(void **state)
{
    struct cluster *cluster = create(state, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *first = waiting(leader, "BLPOP q 0"), *second = waiting(leader, "BLPOP q 0");
    const uint64_t index = cluster_last_index(leader);
    pipeline(cluster, LINES(PUSHES("a"), PUSHES("b"), PUSHES("c"), PUSHES("d")), ":1\r\n:1\r\n:1\r\n:2\r\n");
    assert_int_equal(cluster_last_index(leader), index + 1);
    cluster_expect(first, POPPED("q", "a"));
    cluster_expect(second, POPPED("q", "b"));
    end_with(cluster, "cd");
}

static void a_pop_that_is_too_large_for_a_draft_ends_the_round(void **state)
{
    struct cluster *cluster = create(state, 4);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMPOP 0 1 q LEFT COUNT 100000");
    pipeline(cluster, LINES(PUSHES("a"), PUSHES("b")), ":1\r\n:1\r\n");
    cluster_expect(client, "*2\r\n$1\r\nq\r\n*1\r\n$1\r\na\r\n");
    end_with(cluster, "b");
}

static void a_waiter_that_gets_an_error_leaves_the_item_to_the_next(void **state)
{
    struct cluster *cluster = create(state, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *wrong = waiting(node, "BRPOPLPUSH q started 0"),
                          *next = waiting(node, "BLPOP q 0");
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_expect_prefix(wrong, "-WRONGTYPE");
    cluster_expect(next, POPPED("q", "x"));
    assert_non_null(strstr(cluster_ask(node, "INFO errorstats"), "errorstat_WRONGTYPE:count=1\r\n"));
    end_with(cluster, "");
}

static void a_waiter_that_loses_its_permission_gets_no_item(void **state)
{
    struct cluster *cluster = create(state, 6);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *refused = waiting(node, "BLPOP q 0"), *allowed = waiting(node, "BRPOP q 0");
    pipeline(cluster, LINES("ACL SETUSER default -blpop", "RPUSH q x"), "+OK\r\n:1\r\n");
    cluster_expect_prefix(refused, "-NOPERM");
    cluster_expect(allowed, POPPED("q", "x"));
    end_with(cluster, "");
}

/* ---- nodes that are dead or slow ---- */

static void waiters_of_a_dead_node_swallow_nothing(void **state)
{
    for (int leads = 0; leads < 2; leads++) {
        struct cluster *cluster = create(state, 7);
        struct cluster_node *node = leads ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        (void)waiting(node, "BLPOP q 0");
        (void)waiting(node, "BLMOVE q p LEFT RIGHT 0");
        (void)waiting(node, "ONCE t 600 BLMPOP 0 1 q LEFT COUNT 2");
        cluster_crash(node);
        pipeline(cluster, LINES("RPUSH q a b c d e"), ":5\r\n");
        cluster_run(cluster, cluster->defaults.election_timeout_ms / 2);
        pipeline(cluster, LINES("LLEN q", "EXISTS p t"), ":5\r\n:0\r\n");
        end_with(cluster, "abcde");
    }
}

static void a_signal_that_expires_reaches_the_waiter_of_a_frozen_leader(void **state)
{
    for (uint64_t ms = 100; ms <= 10000; ms *= 10) {
        struct cluster *cluster = create(state, 8);
        struct cluster_client *client = waiting(cluster_find_leader(cluster), "BLPOP q 0");
        cluster_pause(client->node);
        pipeline(cluster,
                 LINES("EVAL \"redis.call('lpush', 'q', 1) return redis.call('pexpire', 'q', 1)\" 0"),
                 ":1\r\n");
        cluster_run(cluster, ms);
        cluster_resume(client->node);
        cluster_expect(client, POPPED("q", "1"));
        end_with(cluster, "");
    }
}

static void a_waiter_that_may_have_missed_its_signal_does_not_wait_for_ever(void **state)
{
    struct cluster *cluster = create(state, 9);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *endless = waiting(node, "BLPOP q 0"), *timed = waiting(node, "BLPOP q 600");
    cluster_pause(node);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_run(cluster, SILENCE_MS);
    pipeline(cluster, LINES("DEL q"), ":1\r\n");
    cluster_resume(node);
    cluster_run(cluster, 1000);
    assert_true(endless->ended_by_node);
    pipeline(cluster, LINES("RPUSH q y"), ":1\r\n");
    cluster_expect(timed, POPPED("q", "y"));
    end_with(cluster, "");
}

static void an_item_goes_back_if_the_timeout_could_not_wait_for_the_log(void **state)
{
    struct cluster *cluster = create(state, 10);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLMOVE q p LEFT LEFT 0.1");
    cluster_hold_links_to(cluster, client->node->id);
    pipeline(cluster, LINES("RPUSH q x", "LLEN p"), ":1\r\n:1\r\n");
    cluster_expect(client, NIL);
    cluster_heal(cluster);
    end_with(cluster, "x");
}

static void a_move_is_undone_that_was_claimed_unseen_after_its_nil(void **state)
{
    struct cluster *cluster = create(state, 23);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = waiting(node, "BLMOVE q p LEFT LEFT 0.2");
    cluster_hold_links_to(cluster, node->id);
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    (void)waiting(node, "BLPOP other 1");
    assert_int_equal(
        TAILQ_FIRST(&cluster_find_leader(cluster)->replica->waiters->processes)->counts[POP_CLAIMED], 1);
    cluster_expect(client, NIL);
    cluster_heal(cluster);
    end_with(cluster, "x");
}

/* ---- replies ---- */

static struct cluster_client *pop_unread(struct cluster *cluster, struct cluster_node *node)
{
    struct cluster_client *client = connect_plain(node);
    pipeline(cluster, LINES("RPUSH q a b c d"), ":4\r\n");
    pop(client, POPPED("q", "a"));
    client->takes_output = false;
    cluster_send_lines(client, LINES("BLPOP q 0", "BLPOP q 0"));
    cluster_run(cluster, SILENCE_MS);
    pipeline(cluster, LINES("LLEN q"), ":1\r\n"); /* its node is alive, so they are held */
    return client;
}

static void replies_that_the_socket_has_not_taken_go_back(void **state)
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

static void the_setting_decides_about_a_reply_that_an_io_thread_has(void **state)
{
    struct cluster *cluster = create(state, 12);
    struct cluster_client *client = pop_unread(cluster, cluster_follower(cluster, 0));
    replica_client_end_of_output(client->client, strlen(POPPED("q", "b")));
    cluster_disconnect(client);
    end_with(cluster, *state != NULL ? "bcd" : "cd");
}

static void what_is_held_outlasts_a_restart_of_all_nodes(void **state)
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

static void a_stop_of_all_nodes_repeats_no_job(void **state)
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

static void a_snapshot_hides_no_item(void **state)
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

static void a_node_that_loads_a_snapshot_takes_no_item(void **state)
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

static void a_removal_loses_no_job_and_repeats_none(void **state)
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
static void a_removed_node_that_cannot_report_ends_quietly(void **state)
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

/* ---- the table ---- */

static void a_full_table_refuses_pops_and_keeps_the_items(void **state)
{
    struct cluster *cluster = create(state, 20);
    struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLPOP q 0");
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->replica->waiters->bytes += WAITERS_BYTES_MAX;
    }
    pipeline(cluster, LINES("RPUSH q x"), ":1\r\n");
    cluster_expect_prefix(client, "-OOM blocking commands");
    cluster_run(cluster, 50);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->replica->waiters->bytes -= WAITERS_BYTES_MAX;
    }
    end_with(cluster, "x");
}

/* True: it was read, and then it is written as it was. */
static bool is_read_back(const uint8_t *row, size_t size)
{
    struct waiters copy = {0};
    uint8_t again[1024];
    waiters_init(&copy, 1);
    const bool is_read = waiters_row_read(&copy, row, size);
    if (is_read) {
        assert_int_equal(waiters_row_size(&copy), size);
        waiters_row_write(&copy, again);
        assert_memory_equal(again, row, size);
    }
    waiters_clear(&copy);
    return is_read;
}

static void a_damaged_row_is_refused_or_read_as_it_is(void **state)
{
    struct cluster *cluster = create(state, 21);
    struct cluster_node *leader = cluster_find_leader(cluster), *frozen = cluster_follower(cluster, 0);
    uint8_t row[1024];
    size_t refused = 0;
    (void)pop_unread(cluster, leader);
    (void)waiting(leader, "ONCE t 60 BZPOPMIN y z 0");
    (void)waiting(frozen, "BLPOP p 0");
    cluster_pause(frozen);
    pipeline(cluster, LINES("RPUSH p x"), ":1\r\n");
    const size_t size = waiters_row_size(leader->replica->waiters);
    assert_in_range(size, 400, sizeof row);
    waiters_row_write(leader->replica->waiters, row);
    assert_true(is_read_back(row, size));
    for (size_t bit = 0; bit < 8 * size; bit++) {
        row[bit / 8] ^= (uint8_t)(1 << bit % 8);
        (void)is_read_back(row, size);
        row[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t cut = 1; cut < size; cut++) {
        refused += !is_read_back(row, cut);
    }
    assert_int_equal(refused, size - 1 - 4); /* but before each of the waiters */
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_command_comes_between_a_push_and_its_pop),
        cmocka_unit_test(a_transaction_serves_nobody_before_its_end),
        cmocka_unit_test(scripts_of_one_entry_see_the_pops_between_them),
        cmocka_unit_test(a_pop_that_is_too_large_for_a_draft_ends_the_round),
        cmocka_unit_test(a_waiter_that_gets_an_error_leaves_the_item_to_the_next),
        cmocka_unit_test(a_waiter_that_loses_its_permission_gets_no_item),
        cmocka_unit_test(waiters_of_a_dead_node_swallow_nothing),
        cmocka_unit_test(a_signal_that_expires_reaches_the_waiter_of_a_frozen_leader),
        cmocka_unit_test(a_waiter_that_may_have_missed_its_signal_does_not_wait_for_ever),
        cmocka_unit_test(an_item_goes_back_if_the_timeout_could_not_wait_for_the_log),
        cmocka_unit_test(a_move_is_undone_that_was_claimed_unseen_after_its_nil),
        cmocka_unit_test(replies_that_the_socket_has_not_taken_go_back),
        cmocka_unit_test(the_setting_decides_about_a_reply_that_an_io_thread_has),
        cmocka_unit_test(what_is_held_outlasts_a_restart_of_all_nodes),
        cmocka_unit_test(a_stop_of_all_nodes_repeats_no_job),
        cmocka_unit_test(a_snapshot_hides_no_item),
        cmocka_unit_test(a_node_that_loads_a_snapshot_takes_no_item),
        cmocka_unit_test(a_removal_loses_no_job_and_repeats_none),
        cmocka_unit_test(a_removed_node_that_cannot_report_ends_quietly),
        cmocka_unit_test(a_full_table_refuses_pops_and_keeps_the_items),
        cmocka_unit_test(a_damaged_row_is_refused_or_read_as_it_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) +
           cmocka_run_group_tests_name("put-back", tests, use_put_back, NULL);
}
