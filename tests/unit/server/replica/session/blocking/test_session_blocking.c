/* test_session_blocking.c: clients that wait for items, at all nodes and through failures. Each test runs. */
#include "blocked_clients.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cluster *create(void **state, uint32_t nodes_count, uint64_t seed)
{
    (void)state;
    return create_with_rules(nodes_count, seed, 0);
}

static const char *ask_leader(struct cluster *cluster, const char *line)
{
    return cluster_ask(cluster_await_leader(cluster), line);
}

static void expect_blocked(struct cluster_node *node, int count)
{
    char line[64];
    (void)snprintf(line, sizeof line, "\r\nblocked_clients:%d\r\n", count);
    assert_non_null(strstr(cluster_ask(node, "INFO clients"), line));
}

/* How long it takes from a push until this client has the item. */
static uint64_t push_for(struct cluster *cluster, struct cluster_client *client)
{
    const uint64_t begun_ms = cluster->now_ms;
    struct cluster_client *pusher = connect_plain(cluster_find_leader(cluster));
    cluster_send(pusher, "RPUSH q x");
    cluster_expect(client, POPPED("q", "x"));
    cluster_disconnect(pusher);
    return cluster->now_ms - begun_ms;
}

TEST(the_longest_waiter_of_the_cluster_is_served_first)
{
    enum { CLIENTS = 7 };
    static const uint64_t NODES[CLIENTS] = {2, 3, 1, 1, 3, 2, 2};
    struct cluster *cluster = create(state, 3, 1);
    struct cluster_client *clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = waiting(cluster_node(cluster, NODES[i]), i % 2 == 0 ? "BLPOP q 0" : "BRPOP p q 100");
    }
    const uint64_t last_index = cluster_last_index(cluster_find_leader(cluster));
    for (int i = 0; i < 3 * CLIENTS; i++) {
        (void)push_for(cluster, clients[i % CLIENTS]);
        cluster_send(clients[i % CLIENTS], "BLPOP q 0");
        cluster_run(cluster, 50);
    }
    /* A push, a pop or claim, and the next command: nobody has asked in vain. The leader needs no claim. */
    uint64_t entries = 0;
    for (int i = 0; i < CLIENTS; i++) {
        entries += *state == NULL && NODES[i] == cluster_find_leader(cluster)->id ? 2 : 3;
    }
    assert_int_equal(cluster_last_index(cluster_find_leader(cluster)) - last_index, 3 * entries);
    cluster_destroy(cluster);
}

TEST(waiting_writes_nothing_and_ends_at_its_time)
{
    struct cluster *cluster = create(state, 3, 2);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = waiting(node, "BLMOVE q p LEFT RIGHT 20");
    cluster_send_lines(client, (const char *const[]){"SET k v", "PING", NULL});
    const uint64_t last_index = cluster_last_index(node);
    cluster_expect_nothing(client, 19900);
    assert_int_equal(cluster_last_index(node), last_index);
    expect_blocked(node, 1);
    assert_non_null(strstr(cluster_ask(node, "CLIENT LIST"), " flags=b "));
    cluster_expect(client, NIL "+OK\r\n+PONG\r\n");
    expect_blocked(node, 0);
    assert_non_null(strstr(cluster_ask(node, "INFO commandstats"), "cmdstat_blmove:calls=1,"));
    cluster_destroy(cluster);
}

TEST(nobody_waits_for_one_that_has_left)
{
    struct cluster *cluster = create(state, 3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster), *other = cluster_follower(cluster, 0);
    const uint64_t usual_ms = push_for(cluster, waiting(leader, "BLPOP q 0"));
    struct cluster_client *closes = waiting(other, "BLPOP q 0"), *ends = waiting(other, "BLPOP q 0.2");
    struct cluster_client *stays = waiting(leader, "BLPOP q 0");
    cluster_disconnect(closes);
    cluster_expect(ends, NIL);
    assert_true(push_for(cluster, stays) <= usual_ms);
    cluster_destroy(cluster);
}

TEST(waiters_of_a_dead_node_cost_one_moment)
{
    struct cluster *cluster = create(state, 3, 4);
    struct cluster_node *dies = cluster_follower(cluster, 0), *lives = cluster_follower(cluster, 1);
    for (int i = 0; i < 30; i++) {
        (void)waiting(dies, "BLPOP q 0");
    }
    struct cluster_client *client = waiting(lives, "BLPOP q 0");
    cluster_crash(dies);
    assert_true(push_for(cluster, client) < 50);
    cluster_destroy(cluster);
}

TEST(waiters_of_a_node_that_was_late_keep_their_places)
{
    struct cluster *cluster = create(state, 3, 21);
    struct cluster_node *leader = cluster_find_leader(cluster), *late = cluster_follower(cluster, 0);
    struct cluster_client *clients[] = {waiting(late, "BLPOP q 0"), waiting(late, "BLPOP q 0"),
                                        waiting(leader, "BLPOP q 0"), waiting(leader, "BLPOP q 0")};
    cluster_pause(late);
    (void)push_for(cluster, clients[2]);
    cluster_resume(late);
    cluster_run(cluster, 100);
    (void)push_for(cluster, clients[0]);
    (void)push_for(cluster, clients[1]);
    cluster_destroy(cluster);
}

TEST(whatever_fills_a_key_wakes_its_waiters)
{
    static const char *const WAYS[][5] = {
        {"RPUSH p x", "RENAME p q"},
        {"RPUSH p x", "LMOVE p q LEFT LEFT"},
        {"RPUSH p x", "SORT p ALPHA STORE q"},
        {"RPUSH p x", "COPY p q"},
        {"SELECT 1", "RPUSH q x", "MOVE q 0"},
        {"SELECT 1", "RPUSH q x", "COPY q q DB 0"},
        {"SELECT 1", "RPUSH q x", "SWAPDB 0 1"},
        {"MULTI", "RPUSH q y x", "LPOP q", "EXEC"},
        {"EVAL \"redis.call('rpush', 'q', 'x')\" 0"},
        {"ONCE token 10 RPUSH q x"},
    };
    struct cluster *cluster = create(state, 3, 5);
    for (size_t i = 0; i < sizeof WAYS / sizeof WAYS[0]; i++) {
        cluster_tell_leader(cluster, "FLUSHALL", "+OK");
        struct cluster_client *client = waiting(cluster_follower(cluster, 0), "BLPOP q 0");
        cluster_send_lines(connect_plain(cluster_follower(cluster, 1)), WAYS[i]);
        cluster_expect(client, POPPED("q", "x"));
    }
    cluster_destroy(cluster);
}

TEST(another_type_or_database_wakes_nobody)
{
    struct cluster *cluster = create(state, 1, 6);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = waiting(node, "BZPOPMIN q 0"), *other = connect_plain(node);
    cluster_send_lines(other, (const char *const[]){"RPUSH q x", "SET q v", "SELECT 1", "ZADD q 1 x", NULL});
    cluster_expect_nothing(client, 1000);
    cluster_tell_leader(cluster, "DEL q", ":1");
    cluster_tell_leader(cluster, "ZADD q 2.5 y", ":1");
    cluster_expect(client, "*3\r\n$1\r\nq\r\n$1\r\ny\r\n$3\r\n2.5\r\n");
    cluster_destroy(cluster);
}

TEST(who_has_pushed_does_not_find_the_item_again)
{
    struct cluster *cluster = create(state, 3, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *first = waiting(node, "BRPOPLPUSH q p 0"), *second = waiting(node, "BLPOP p 0");
    assert_string_equal(cluster_ask(node, "RPUSH q x"), ":1\r\n");
    assert_string_equal(cluster_ask(node, "EXISTS q p"), ":0\r\n");
    cluster_expect(first, "$1\r\nx\r\n");
    cluster_expect(second, POPPED("p", "x"));
    cluster_destroy(cluster);
}

TEST(who_has_pushed_finds_the_item_where_it_is_moved_to)
{
    struct cluster *cluster = create(state, 3, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *mover = waiting(node, "BRPOPLPUSH q p 0"),
                          *back = waiting(node, "BRPOPLPUSH p q 0");
    assert_string_equal(cluster_ask(node, "RPUSH q x"), ":1\r\n");
    assert_string_equal(cluster_ask(node, "LLEN q"), ":1\r\n");
    cluster_expect(back, "$1\r\nx\r\n");
    cluster_expect(mover, "$1\r\nx\r\n");
    cluster_destroy(cluster);
}

TEST(an_exec_that_came_before_the_push_does_not_wait_for_the_move)
{
    struct cluster *cluster = create(state, 3, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *mover = waiting(node, "BRPOPLPUSH q p 0"), *watcher = connect_plain(node);
    struct cluster_client *pusher = connect_plain(node);
    cluster_send_lines(watcher, (const char *[]){"WATCH p", "MULTI", "EXISTS other", NULL});
    cluster_expect(watcher, "+OK\r\n+OK\r\n+QUEUED\r\n");
    cluster_send(watcher, "EXEC");
    cluster_send(pusher, "RPUSH q x");
    cluster_expect(watcher, "*1\r\n:0\r\n");
    cluster_expect(mover, "$1\r\nx\r\n");
    cluster_destroy(cluster);
}

TEST(a_pop_counts_once_in_the_whole_cluster)
{
    struct cluster *cluster = create(state, 3, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)push_for(cluster, waiting(node, "BLPOP q 0"));
    cluster_settle(cluster);
    assert_non_null(strstr(cluster_ask(node, "INFO commandstats"), "cmdstat_blpop:calls=1,"));
    assert_string_equal(cluster_ask(node, "SET s 1"), "+OK\r\n");
    assert_non_null(strstr(cluster_ask(node, "BLPOP s 0"), "-WRONGTYPE"));
    cluster_settle(cluster);
    assert_non_null(strstr(cluster_ask(node, "INFO errorstats"), "errorstat_WRONGTYPE:count=1\r\n"));
    assert_null(strstr(cluster_ask(cluster_follower(cluster, 0), "INFO errorstats"), "WRONGTYPE"));
    cluster_destroy(cluster);
}

/* ---- failures ---- */

TEST(plain_clients_go_on_waiting_and_others_are_redirected)
{
    struct cluster *cluster = create(state, 3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *plain = waiting(leader, "BLPOP q 0"), *knowing = cluster_connect(leader, 0);
    struct cluster_client *far = waiting(cluster_follower(cluster, 0), "BLPOP q 0");
    cluster_send(knowing, "BLPOP q 0");
    cluster_expect_nothing(knowing, 50);
    cluster_tell_leader(cluster, "RAFT TRANSFER", "+");
    cluster_expect_prefix(knowing, "-MOVED ");
    cluster_run(cluster, 500);
    (void)push_for(cluster, plain);
    (void)push_for(cluster, far);
    cluster_destroy(cluster);
}

TEST(a_pop_on_its_way_outlasts_a_long_failover)
{
    struct cluster *cluster = create(state, 3, 9);
    struct cluster_node *leader = cluster_find_leader(cluster), *slow = cluster_follower(cluster, 1);
    struct cluster_client *client = connect_plain(cluster_follower(cluster, 0));
    cluster_tell_leader(cluster, "RPUSH q x", ":1");
    cluster_run(cluster, 100);
    cluster_crash(leader);
    cluster_pause(slow);
    replica_options(client->node->replica)->command_timeout_ms = 1500;
    cluster_send(client, "BLPOP q 30");
    cluster_expect_nothing(client, 3000);
    cluster_resume(slow);
    cluster_expect(client, POPPED("q", "x"));
    cluster_destroy(cluster);
}

static void hold_disks(struct cluster *cluster, bool hold)
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, hold);
    }
}

TEST(the_time_does_not_end_while_a_pop_is_on_its_way)
{
    struct cluster *cluster = create(state, 3, 10);
    struct cluster_client *client = connect_plain(cluster_follower(cluster, 0));
    cluster_tell_leader(cluster, "RPUSH q x", ":1");
    hold_disks(cluster, true);
    cluster_send(client, "BLPOP q 0.01");
    cluster_expect_nothing(client, 200);
    hold_disks(cluster, false);
    cluster_expect(client, POPPED("q", "x"));
    cluster_destroy(cluster);
}

/* The client goes while its pop is on its way. */
static void pop_for_nobody(struct cluster *cluster, struct cluster_node *node, const char *line,
                           bool is_reset)
{
    struct cluster_client *client = connect_plain(node);
    hold_disks(cluster, true);
    cluster_send_lines(client, (const char *const[]){line, "SET behind 1", NULL});
    cluster_run(cluster, 20);
    if (is_reset) {
        cluster_disconnect(client);
    } else {
        replica_client_end_of_input(node->replica, client->client);
    }
    hold_disks(cluster, false);
    cluster_run(cluster, 200);
    assert_true(is_reset || (client->ended_by_node && cluster_received(client)[0] == '\0'));
}

TEST(what_nobody_takes_goes_back_to_its_place)
{
    static const char *const POPS[] = {"BLPOP p q 0",
                                       "BRPOP q 0",
                                       "BLMPOP 0 1 q LEFT COUNT 2",
                                       "BZPOPMAX z 0",
                                       "BLMPOP 0 1 q RIGHT COUNT 9",
                                       "BZMPOP 0 1 z MIN COUNT 9"};
    struct cluster *cluster = create(state, 3, 11);
    cluster_tell_leader(cluster, "RPUSH q a \"\" \"$1\\r\\n\"", ":3");
    cluster_tell_leader(cluster, "ZADD z 0.1 a -inf b 1e300 c", ":3");
    char *list = strdup(ask_leader(cluster, "LRANGE q 0 -1"));
    char *sorted = strdup(ask_leader(cluster, "ZRANGE z 0 -1 WITHSCORES"));
    pop_for_nobody(cluster, cluster_node(cluster, 1), "BLPOP z 0", true); /* an error */
    for (size_t i = 0; i < 6 * sizeof POPS / sizeof POPS[0]; i++) {
        pop_for_nobody(cluster, cluster_node(cluster, 1 + i % 3), POPS[i / 6], i % 2 == 0);
        assert_string_equal(ask_leader(cluster, "LRANGE q 0 -1"), list);
        assert_string_equal(ask_leader(cluster, "ZRANGE z 0 -1 WITHSCORES"), sorted);
    }
    assert_string_equal(ask_leader(cluster, "EXISTS behind"), ":0\r\n");
    free(list);
    free(sorted);
    cluster_destroy(cluster);
}

TEST(many_items_go_back_even_if_there_is_no_room)
{
    struct cluster *cluster = create(state, 3, 12);
    cluster_tell_leader(cluster, "EVAL \"for i = 1, 1000 do redis.call('rpush', 'q', i) end\" 0", "$-1");
    char *list = strdup(ask_leader(cluster, "LRANGE q 0 -1"));
    replica_options(cluster_find_leader(cluster)->replica)->data_bytes_max = 1;
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "RPUSH q x", "-OOM");
    cluster_tell_leader(cluster, "BLMOVE q p LEFT LEFT 0", "-OOM");
    pop_for_nobody(cluster, cluster_find_leader(cluster), "BLMPOP 0 1 q LEFT COUNT 900", true);
    assert_string_equal(ask_leader(cluster, "LRANGE q 0 -1"), list);
    free(list);
    cluster_destroy(cluster);
}

TEST(an_item_goes_back_after_its_client_was_told_unknown)
{
    struct cluster *cluster = create(state, 3, 13);
    struct cluster_client *client = connect_plain(cluster_follower(cluster, 0));
    cluster_tell_leader(cluster, "RPUSH q x", ":1");
    cluster_run(cluster, 100);
    cluster_send(client, "BLPOP q 0.1");
    cluster_hold_links_to(cluster, client->node->id);
    cluster_expect_prefix(client, "-UNKNOWN");
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "LLEN q"), ":0\r\n");
    cluster_heal(cluster);
    cluster_run(cluster, 1000);
    assert_string_equal(ask_leader(cluster, "LLEN q"), ":1\r\n");
    cluster_destroy(cluster);
}

static struct cluster *create_insured(void **state, uint64_t seed)
{
    struct cluster *cluster = create(state, 3, seed);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_options(cluster_node(cluster, id)->replica)->puts_doubts_back = true;
    }
    cluster_tell_leader(cluster, "RPUSH q a b c d", ":4");
    return cluster;
}

TEST(insured_items_come_back_when_their_node_dies)
{
    for (int leads = 0; leads < 2; leads++) {
        struct cluster *cluster = create_insured(state, 19);
        struct cluster_node *node = leads ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        assert_string_equal(cluster_ask(node, "PING"), "+PONG\r\n");
        struct cluster_client *clients[] = {connect_plain(node), connect_plain(node)};
        cluster_send(clients[0], "BLPOP q 0");
        cluster_expect(clients[0], POPPED("q", "a"));
        cluster_run(cluster, 100);
        cluster_hold_links_to(cluster, node->id);
        cluster_send(clients[0], "BLPOP q 0");
        cluster_send(clients[1], "BLPOP q 0");
        cluster_expect_nothing(clients[0], 100);
        cluster_crash(node);
        cluster_heal(cluster);
        assert_string_equal(ask_leader(cluster, "LLEN q"), ":1\r\n");
        cluster_run(cluster, 3 * cluster->defaults.command_timeout_ms);
        assert_true(cluster_start_node(node));
        cluster_run(cluster, 1000);
        for (int i = 0; i < 3; i++) { /* and only once, whoever leads */
            assert_string_equal(ask_leader(cluster, "LRANGE q 0 -1"),
                                "*3\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n");
            char line[32];
            (void)snprintf(line, sizeof line, "RAFT TRANSFER %d", i + 1);
            (void)ask_leader(cluster, line);
            cluster_run(cluster, 3 * cluster->defaults.command_timeout_ms);
        }
        cluster_destroy(cluster);
    }
}

TEST(insured_items_of_a_node_that_is_stopped_stay_out)
{
    struct cluster *cluster = create_insured(state, 20);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *client = connect_plain(node);
    replica_begin_shutdown(node->replica);
    cluster_run(cluster, 145); /* the last moment in which it takes requests */
    cluster_send(client, "BLPOP q 0");
    cluster_expect(client, POPPED("q", "a"));
    cluster_run_until(cluster, cluster_has_stopped, node, 1000);
    cluster_run(cluster, 3 * cluster->defaults.command_timeout_ms);
    assert_string_equal(ask_leader(cluster, "LLEN q"), ":3\r\n");
    cluster_destroy(cluster);
}

TEST(once_gives_the_same_item_again)
{
    struct cluster *cluster = create(state, 3, 14);
    struct cluster_client *ends = waiting(cluster_node(cluster, 1), "ONCE t 60 BLPOP q 0.1");
    cluster_expect(ends, NIL); /* which is not kept */
    struct cluster_client *old = waiting(cluster_node(cluster, 2), "ONCE t 60 BLPOP q 0");
    struct cluster_client *fresh = waiting(cluster_node(cluster, 3), "ONCE t 60 BLPOP q 0");
    (void)push_for(cluster, old);
    cluster_expect(fresh, POPPED("q", "x"));
    cluster_tell_leader(cluster, "RPUSH q y z", ":2");
    pop_for_nobody(cluster, cluster_node(cluster, 1), "ONCE u 60 BLPOP q 0", true);
    assert_string_equal(ask_leader(cluster, "ONCE u 60 BLPOP q 0"), POPPED("q", "y"));
    assert_string_equal(ask_leader(cluster, "LLEN q"), ":1\r\n");
    cluster_tell_leader(cluster, "EVAL \"redis.call('rpush', 'large', string.rep('x', 70000))\" 0", "$-1");
    for (int i = 0; i < 2; i++) {
        cluster_tell_leader(cluster, "ONCE v 60 BLPOP large 0", "*2\r\n$5\r\nlarge\r\n$70000\r\n");
    }
    cluster_destroy(cluster);
}

TEST(a_node_that_stops_or_is_cut_off_lets_its_waiters_go)
{
    struct cluster *cluster = create(state, 5, 15);
    struct cluster_node *stops = cluster_follower(cluster, 0), *alone = cluster_follower(cluster, 1);
    struct cluster_client *clients[] = {waiting(stops, "BLPOP q 0"), waiting(alone, "BLPOP q 0"),
                                        connect_plain(alone)};
    replica_begin_shutdown(stops->replica);
    cluster_run_until(cluster, cluster_has_stopped, stops, 1000);
    cluster_isolate(cluster, alone->id);
    cluster_send(clients[2], "BLPOP q 0");
    cluster_run(cluster, 10000);
    assert_true(clients[1]->ended_by_node && clients[2]->ended_by_node);
    cluster_destroy(cluster);
}

TEST(waiters_cannot_take_all_memory_for_requests)
{
    struct cluster *cluster = create(state, 1, 16);
    struct cluster_node *node = cluster_find_leader(cluster);
    replica_options(node->replica)->pending_bytes_max = 100 * 1000;
    struct cluster_client *modest = waiting(node, "BLPOP q 0"), *greedy = waiting(node, "BLPOP q 0");
    cluster_send_set(greedy, "k", 200 * 1000);
    cluster_expect_prefix(greedy, "-UNBLOCKED too many requests");
    (void)push_for(cluster, modest);
    cluster_destroy(cluster);
}

TEST(waiters_of_a_dead_node_are_passed_over_in_all_their_lines)
{
    struct cluster *cluster = create(state, 3, 1);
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

TEST(places_in_lines_count_as_memory_of_requests)
{
    struct cluster *cluster = create(state, 1, 3);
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

/* ---- CLIENT UNBLOCK, WAIT ---- */

TEST(client_unblock_ends_the_waiting)
{
    struct cluster *cluster = create(state, 1, 17);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = waiting(node, "BLPOP q 0");
    char line[64];
    const unsigned long long id = replica_client_info(client->client)->id;
    (void)snprintf(line, sizeof line, "CLIENT UNBLOCK %llu ERROR", id);
    assert_string_equal(cluster_ask(node, line), ":1\r\n");
    cluster_expect(client, "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
    assert_string_equal(cluster_ask(node, line), ":0\r\n");
    cluster_send(client, "BZMPOP 0 1 z MAX");
    cluster_expect_nothing(client, 50);
    (void)snprintf(line, sizeof line, "CLIENT UNBLOCK %llu", id);
    assert_string_equal(cluster_ask(node, line), ":1\r\n");
    cluster_expect(client, NIL);
    cluster_destroy(cluster);
}

TEST(wait_waits_for_more_than_a_majority)
{
    struct cluster *cluster = create(state, 3, 18);
    struct cluster_node *slow = cluster_follower(cluster, 1);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (int i = 0; i < 2; i++) {
        struct cluster_client *client = connect_plain(nodes[i]);
        cluster_hold_disk(slow, DISK_QUEUE_LOG, true);
        cluster_send_lines(client, (const char *const[]){"SET k v", "WAIT 1 0", "WAIT 2 100", "MULTI",
                                                         "WAIT 2 0", "EXEC", "WAIT 9 0", NULL});
        cluster_expect(client, "+OK\r\n:1\r\n:1\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
        cluster_expect_nothing(client, 500);
        expect_blocked(nodes[i], 1);
        cluster_hold_disk(slow, DISK_QUEUE_LOG, false);
        cluster_expect(client, ":2\r\n");
    }
    cluster_destroy(cluster);
    cluster = create(state, 1, 18);
    assert_string_equal(ask_leader(cluster, "WAIT 1 0"), ":0\r\n");
    cluster_destroy(cluster);
}
