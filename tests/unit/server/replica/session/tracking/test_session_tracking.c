/* test_session_tracking.c: CLIENT TRACKING where a cluster makes it differ from one server. Its replies are
 * compared with those of redis-server in tests/cluster/messages/test_tracking.py. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OK                "+OK\r\n"
#define QUEUED            "+QUEUED\r\n"
#define NIL               "_\r\n"
#define TEXT(letter)      "$1\r\n" letter "\r\n"
#define PUSH              ">2\r\n$10\r\ninvalidate\r\n"
#define INVALID(letter)   PUSH "*1\r\n" TEXT(letter)
#define ALL_INVALID       PUSH NIL
#define SEND(client, ...) cluster_send_lines(client, (const char *const[]){__VA_ARGS__, NULL})

static struct cluster_client *connect_resp3(struct cluster_node *node, uint32_t listener)
{
    struct cluster_client *client = cluster_connect(node, listener);
    cluster_send(client, "HELLO 3");
    cluster_expect_prefix(client, "%7");
    return client;
}

static void ask(struct cluster_client *client, const char *line, const char *reply)
{
    cluster_send(client, line);
    cluster_expect(client, reply);
}

static struct cluster_client *track(struct cluster_node *node, const char *options)
{
    char line[128];
    struct cluster_client *client = connect_resp3(node, CLUSTER_PLAIN_LISTENER);
    (void)snprintf(line, sizeof line, "CLIENT TRACKING ON %s", options);
    ask(client, line, OK);
    return client;
}

/* Another client sends this to the leader. Exactly these messages follow. */
static void expect_after(struct cluster_client *client, const char *line, const char *messages)
{
    cluster_tell_leader(client->node->cluster, line, "");
    cluster_run(client->node->cluster, 300);
    assert_string_equal(cluster_received(client), messages);
    cluster_forget_received(client);
}

/* ---- at the leader, and at a follower ---- */

static int choose_leader(void **node)
{
    *node = cluster_find_leader(cluster_create_led(3, 1));
    return 0;
}

static int choose_follower(void **node)
{
    *node = cluster_follower(cluster_create_led(3, 1), 0);
    return 0;
}

static int destroy(void **node)
{
    cluster_destroy(((struct cluster_node *)*node)->cluster);
    return 0;
}

#define AT_BOTH(name)                                                                                        \
    TEST_RUN(name, " at a follower", choose_follower, destroy) TEST_WITH(name, choose_leader, destroy)

AT_BOTH(a_read_is_invalidated_once)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "GET a", "WATCH b", "SREM c x");
    cluster_expect(client, NIL OK ":0\r\n");
    expect_after(client, "MSET a 1 b 1 c 1", INVALID("a"));
    expect_after(client, "SET a 2", "");
    SEND(client, "GET a", "RESET");
    cluster_expect(client, TEXT("2") "+RESET\r\n");
    assert_non_null(strstr(cluster_ask(*state, "INFO"), "tracking_clients:0\r"));
    assert_non_null(strstr(cluster_ask(*state, "INFO"), "tracking_total_keys:0\r"));
}

AT_BOTH(reads_in_entries_are_tracked_and_answered_first)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "SET a 1", "GET a", "SET a 2", "GET a");
    cluster_expect(client, OK TEXT("1") OK INVALID("a") TEXT("2"));
    expect_after(client, "DEL a", INVALID("a"));
    SEND(client, "MULTI", "GET b", "SET b 1", "GET c", "EXEC");
    cluster_expect(client, OK QUEUED QUEUED QUEUED "*3\r\n" NIL OK NIL INVALID("b"));
    expect_after(client, "MSET b 2 c 2", INVALID("c"));
}

AT_BOTH(tracking_may_begin_within_exec)
{
    struct cluster_client *client = connect_resp3(*state, CLUSTER_PLAIN_LISTENER);
    SEND(client, "MULTI", "CLIENT TRACKING ON", "EVAL \"return redis.call('get', 'a')\" 0", "SET a 1",
         "EXEC");
    cluster_expect(client, OK QUEUED QUEUED QUEUED "*3\r\n" OK NIL OK INVALID("a"));
}

AT_BOTH(keys_and_fields_that_expire_are_invalidated)
{
    struct cluster_client *client = track(*state, "NOLOOP");
    SEND(client, "SET a 1 PX 500", "HSET h f 1 g 2", "HPEXPIRE h 1000 FIELDS 1 f", "GET a", "HLEN h");
    cluster_expect(client, OK ":2\r\n*1\r\n:1\r\n" TEXT("1") ":2\r\n");
    cluster_expect(client, INVALID("a"));
    cluster_expect(client, INVALID("h"));
}

AT_BOTH(what_scripts_read_is_tracked)
{
    struct cluster_client *client = track(*state, "");
    ask(client, "EVAL \"return redis.call('get', 'a')\" 1 b", NIL);
    ask(client, "EVAL \"redis.call('set', 'c', 1) return redis.call('get', 'c')\" 0", TEXT("1"));
    ask(client, "EVAL \"redis.call('set', 'd', 1)\" 1 d", NIL);
    ask(client, "EVAL \"redis.call('get', 'e') redis.call('set', 'e', 1)\" 0", NIL INVALID("e"));
    expect_after(client, "MSET a 2 b 2 c 2 d 2 e 2", INVALID("a") INVALID("b") INVALID("c"));
    ask(client, "EVAL \"for i = 1, 200 do redis.call('get', string.rep('k', 9000)) end\" 0", NIL ALL_INVALID);
}

AT_BOTH(noloop_spares_only_own_writes)
{
    struct cluster_client *client = track(*state, "NOLOOP"),
                          *worker = cluster_connect(*state, CLUSTER_PLAIN_LISTENER);
    SEND(client, "EXISTS a b q t", "SET a 1", "EVAL \"redis.call('set', 'b', 1)\" 0");
    cluster_expect(client, ":0\r\n" OK NIL);
    cluster_send(worker, "BLMOVE q t LEFT LEFT 0");
    cluster_expect_nothing(client, 300);
    ask(client, "RPUSH q x", ":1\r\n" INVALID("t"));
    expect_after(client, "FEED CREATE f PREFIX a", "");
    SEND(client, "EXISTS f", "SET a 2");
    cluster_expect(client, ":1\r\n" OK INVALID("f"));
}

AT_BOTH(a_blocked_client_gets_its_invalidations)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "EXISTS a t", "BLMOVE q t LEFT LEFT 0");
    cluster_expect(client, ":0\r\n");
    cluster_expect_nothing(client, 100);
    expect_after(client, "SET a 1", INVALID("a"));
    expect_after(client, "RPUSH q x", TEXT("x") INVALID("t"));
}

/* It has changed the stream, by creating its consumer, and has no reply yet. */
AT_BOTH(a_blocked_consumer_gets_its_invalidations)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "XGROUP CREATE s g 0 MKSTREAM", "GET a", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
    cluster_expect(client, OK NIL);
    cluster_expect_nothing(client, 100);
    expect_after(client, "SET a 1", INVALID("a"));
}

AT_BOTH(a_read_of_a_stream_is_tracked_after_its_wait)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "GET a", "XREAD BLOCK 0 STREAMS s 0");
    cluster_expect(client, NIL);
    expect_after(client, "SET a 1", INVALID("a"));
    expect_after(client, "XADD s 1-1 f v",
                 INVALID("s") "%1\r\n" TEXT("s") "*1\r\n*2\r\n$3\r\n1-1\r\n*2\r\n" TEXT("f") TEXT("v"));
    expect_after(client, "XGROUP CREATE s g 0", "");
    expect_after(client, "XREADGROUP GROUP g c STREAMS s >", "");
    expect_after(client, "XDEL s 1-1", INVALID("s"));
}

AT_BOTH(broadcasts_name_only_keys_that_the_user_may_read)
{
    struct cluster_client *client = track(*state, "BCAST NOLOOP");
    expect_after(client, "ACL SETUSER u on >p +@all %R~a %W~b (~c +get)", "");
    ask(client, "AUTH u p", OK);
    expect_after(client, "MSET a 1 a 2 b 1 c 1 d 1",
                 PUSH "*2\r\n" TEXT("a") TEXT("c") ALL_INVALID /* it has another user */);
    expect_after(client, "SET d 2", "");
}

static uint64_t time_misses(struct cluster_client *client, int count)
{
    struct byte_buffer replies = {0};
    const char *one = OK OK QUEUED QUEUED "*2\r\n:-2\r\n" NIL NIL;
    const uint64_t begun_ms = client->node->cluster->now_ms;
    for (int i = 0; i < count; i++) {
        SEND(client, "CLIENT CACHING YES", "MULTI", "PTTL a", "GET a", "EXEC", "GET b");
        byte_buffer_append(&replies, one, strlen(one) + (i + 1 == count));
    }
    cluster_expect(client, (const char *)byte_buffer_front(&replies));
    byte_buffer_deinit(&replies);
    return client->node->cluster->now_ms - begun_ms;
}

AT_BOTH(a_pipeline_of_misses_shares_a_read_index)
{
    struct cluster_client *client = track(*state, "OPTIN");
    client->node->cluster->delay_ms_min = client->node->cluster->delay_ms_max = 10;
    const uint64_t one_ms = time_misses(client, 1);
    assert_in_range(time_misses(client, 100), 1, 2 * one_ms);
    expect_after(client, "MSET a 1 b 1", INVALID("a"));
}

AT_BOTH(flushes_and_swaps_invalidate_all)
{
    struct cluster_client *client = track(*state, "");
    expect_after(client, "FLUSHDB", ALL_INVALID);
    expect_after(client, "FLUSHALL", ALL_INVALID);
    expect_after(client, "SWAPDB 0 1", ALL_INVALID ALL_INVALID);
}

AT_BOTH(a_node_that_is_cut_off_empties_caches_in_three_seconds)
{
    struct cluster_node *node = *state;
    struct cluster_client *client = connect_resp3(node, 0), *target = connect_resp3(node, 0),
                          *redirecting = connect_resp3(node, 0), *other = connect_resp3(node, 0);
    char line[64];
    (void)snprintf(line, sizeof line, "CLIENT TRACKING ON REDIRECT %d",
                   (int)replica_client_info(target->client)->id);
    ask(redirecting, line, OK);
    ask(client, "CLIENT TRACKING ON BCAST", OK);
    cluster_expect_nothing(client, 10000);
    cluster_isolate(node->cluster, node->id);
    cluster_run(node->cluster, 3000);
    assert_string_equal(cluster_received(client), ALL_INVALID);
    assert_string_equal(cluster_received(target), ALL_INVALID);
    assert_true(client->ended_by_node && target->ended_by_node && redirecting->ended_by_node);
    assert_false(other->ended_by_node);
}

AT_BOTH(closed_clients_do_not_pile_up)
{
    struct cluster_client *client = track(*state, "");
    ask(client, "GET a", NIL);
    for (int i = 0; i < 40; i++) {
        struct cluster_client *passing = track(*state, "");
        ask(passing, "GET a", NIL);
        cluster_disconnect(passing);
    }
    const char *items = strstr(cluster_ask(*state, "INFO stats"), "tracking_total_items:");
    assert_in_range(strtoul(strchr(items, ':') + 1, NULL, 10), 1, 16);
    expect_after(client, "SET a 1", INVALID("a"));
}

AT_BOTH(an_xread_with_an_unknown_option_is_not_tracked)
{
    struct cluster_client *client = track(*state, "");
    SEND(client, "MULTI", "XREAD nonsense 3 STREAMS a 0", "XREAD COUNT x STREAMS b 0", "EXEC");
    cluster_expect(client, OK QUEUED QUEUED
                   "*2\r\n-ERR syntax error\r\n-ERR value is not an integer or out of range\r\n");
    expect_after(client, "MSET a 1 b 1", INVALID("b"));
}

AT_BOTH(keys_behind_a_malformed_count_are_tracked_as_in_redis)
{
#define NO_INTEGER "-ERR value is not an integer or out of range\r\n"
    struct cluster_client *client = track(*state, "");
    SEND(client, "ZUNION \" 1\" a b", "ZINTER x c", "ZDIFF 2.5 d",
         "ZUNION 00000000000000000000000000000000000000001 e");
    cluster_expect(client, NO_INTEGER NO_INTEGER NO_INTEGER NO_INTEGER);
    expect_after(client, "MSET a 1 b 1 c 1 d 1", INVALID("a"));
    expect_after(client, "SET e 1", INVALID("e"));
}

/* ---- with clusters of their own ---- */

TEST(a_failover_keeps_caches)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_client *client = track(cluster_follower(cluster, 0), "");
    ask(client, "GET a", NIL);
    cluster_run(cluster, 490);
    cluster_crash(cluster_find_leader(cluster));
    cluster_expect_nothing(client, 5000);
    expect_after(client, "SET a 1", INVALID("a"));
    cluster_destroy(cluster);
}

static struct cluster_client *start_and_track(struct cluster *cluster)
{
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    return track(cluster_follower(cluster, 0), "");
}

TEST(a_full_table_invalidates_what_was_read_longest_ago)
{
    struct cluster *cluster = cluster_create(3, 3);
    cluster->defaults.tracked_keys_max = 2;
    struct cluster_client *client = start_and_track(cluster);
    ask(client, "EXISTS a b a c", ":0\r\n" INVALID("b"));
    cluster_destroy(cluster);
}

TEST(a_client_that_does_not_read_is_closed)
{
    struct cluster *cluster = cluster_create(3, 5);
    cluster->defaults.client_pending_bytes_max = 1024;
    struct cluster_client *client = start_and_track(cluster);
    ask(client, "EVAL \"for i = 1, 1000 do redis.call('get', i) end\" 0", NIL);
    client->takes_output = false;
    expect_after(client, "EVAL \"for i = 1, 1000 do redis.call('set', i, i) end\" 0", "");
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}

TEST(invalidations_behind_an_unread_reply_have_a_limit)
{
    struct cluster *cluster = cluster_create_led(1, 31);
    struct cluster_node *node = cluster_find_leader(cluster);
    cluster_tell_leader(cluster,
                        "EVAL \"for i = 1, 60000 do redis.call('RPUSH', 'l', ('x'):rep(100)) end\" 0", "$-1");
    struct cluster_client *client = track(node, "BCAST");
    replica_options(node->replica)->pending_bytes_max = 8 << 20;
    client->takes_output = false;
    cluster_send(client, "LRANGE l 0 -1");
    cluster_run(cluster, 50);
    for (int i = 0; i < 10; i++) {
        assert_true(i > 5 || !client->ended_by_node);
        cluster_tell_leader(
            cluster, "EVAL \"for i = 1, 2000 do redis.call('INCR', ('k'):rep(490) .. i) end\" 0", "$-1");
    }
    cluster_run(cluster, 10);
    assert_true(client->ended_by_node);
    cluster_destroy(cluster);
}
