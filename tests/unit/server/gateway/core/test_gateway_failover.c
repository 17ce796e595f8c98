/* test_gateway_failover.c: what a connection keeps when its gateway changes the node. */
#include "gateway_scene.h"

#include "channels.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define MESSAGE(channel, text) "*3\r\n$7\r\nmessage\r\n$1\r\n" channel "\r\n$1\r\n" text "\r\n"

SCENE_AT_BOTH(lost_replies_come_from_the_table)
{
    const struct gateway_scene *scene = *state;
    static const char *const TALK[][2] = {
        {"SET k v\r\nGET k\r\nGETRANGE k 0 1", "+OK\r\n$1\r\nv\r\n$1\r\nv\r\n"},
        {"INCR k\r\nSREM s 1", "-ERR value is not an integer or out of range\r\n:0\r\n"},
        {"EVAL \"return redis.call('GET', 'k')\" 0", "$1\r\nv\r\n"},
        {"ZINCRBY z 1.5 m\r\nPUBLISH c 1\r\nCLIENT REPLY SKIP\r\nDEL k", ",1.5\r\n:1\r\n"},
        {"MULTI\r\nINCR n\r\nHGETALL h", "+OK\r\n+QUEUED\r\n+QUEUED\r\n"},
        {"PUBLISH c 2\r\nECHO 1\r\nSELECT 2", "+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"},
        {"EXEC\r\nINCR n", "*5\r\n:1\r\n%0\r\n:1\r\n$1\r\n1\r\n+OK\r\n:1\r\n"},
    };
    struct byte_buffer wanted = {0};
    struct cluster_client *client = scene_connect(scene, "HELLO 3");
    struct cluster_client *subscriber = cluster_connect(cluster_find_leader(scene->cluster), 0);
    scene_ask(subscriber, "SUBSCRIBE c", "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
    cluster_forget_received(client);
    scene->wire->loses_replies = true;
    for (size_t i = 0; i < sizeof TALK / sizeof *TALK; i++) {
        cluster_send(client, TALK[i][0]);
        byte_buffer_append(&wanted, TALK[i][1], strlen(TALK[i][1]));
    }
    byte_buffer_append(&wanted, "", 1);
    scene_expect_soon(scene, "GET n", "$1\r\n1");
    scene->wire->is_cut = true;
    cluster_expect(client, (const char *)byte_buffer_front(&wanted));
    scene_ask(client, "PUBLISH c 3", ":1\r\n");
    cluster_expect(subscriber, MESSAGE("c", "1") MESSAGE("c", "2") MESSAGE("c", "3"));
    byte_buffer_deinit(&wanted);
}

SCENE_AT_BOTH(requests_that_arrive_late_do_nothing)
{
    const struct gateway_scene *scene = *state;
    struct cluster_wire *wire = scene->wire;
    wire->holds_requests = true;
    struct cluster_client *one = scene_connect(scene, "INCR n");
    struct cluster_client *other = scene_connect(scene, "EVAL \"return redis.call('INCR', 'm')\" 1 m");
    scene->wire->is_cut = true;
    cluster_pause(wire->node);
    cluster_expect(one, ":1\r\n");
    cluster_expect(other, ":1\r\n");
    assert_non_null(memmem(byte_buffer_front(&wire->held), byte_buffer_size(&wire->held), "EVAL", 4));
    cluster_send_bytes(wire->far, byte_buffer_front(&wire->held), byte_buffer_size(&wire->held));
    cluster_resume(wire->node);
    scene_expect_soon(scene, "MGET n m", "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

SCENE_AT_BOTH(a_connection_keeps_its_state)
{
    const struct gateway_scene *scene = *state;
    static const char *const FIELDS[] = {" user=ann ", " name=n ", " db=7 ", " resp=3 ", " lib-name=l "};
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann on >a ~* +@all", "+OK");
    struct cluster_client *client = scene_connect(scene, "AUTH ann a\r\nAUTH ann wrong\r\nHELLO 3 SETNAME n");
    scene_send(client, "SELECT 7\r\nCLIENT SETINFO LIB-NAME l\r\nCLIENT ID");
    cluster_run(scene->cluster, 1000);
    char id[32];
    (void)snprintf(id, sizeof id, "%s", strrchr(cluster_received(client), ':'));
    cluster_forget_received(client);
    scene->wire->is_cut = true;
    scene_ask(client, "CLIENT ID", id);
    scene_send(client, "CLIENT INFO");
    for (size_t i = 0; i < sizeof FIELDS / sizeof *FIELDS; i++) {
        assert_non_null(strstr(cluster_received(client), FIELDS[i]));
    }
}

static void expect_of_exec(struct cluster_client *client, const char *begin)
{
    cluster_forget_received(client);
    cluster_send(client, "EXEC");
    cluster_expect_prefix(client, begin);
}

SCENE_AT_BOTH(a_connection_keeps_its_transaction)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "MSET same 1 also 1 changed 1 other 1", "+OK");
    struct cluster_client *same =
        scene_connect(scene, "WATCH changed\r\nEXEC refused\r\nWATCH same also\r\nMULTI\r\nINCR n");
    struct cluster_client *changed =
        scene_connect(scene, "WATCH same\r\nWATCH changed\r\nSELECT 0\r\nWATCH other\r\nMULTI\r\nINCR n");
    struct cluster_client *aborted = scene_connect(scene, "MULTI\r\nINCR\r\nINCR n");
    cluster_tell_leader(scene->cluster, "INCR changed", ":2");
    scene->wire->is_cut = true;
    expect_of_exec(same, "*1\r\n:1");
    expect_of_exec(changed, "*-1");
    expect_of_exec(aborted, "-EXECABORT");
}

SCENE_AT_BOTH(a_connection_keeps_its_user)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann on >a ~* +@all", "+OK");
    cluster_tell_leader(scene->cluster, "ACL SETUSER bob on >a ~* +@all", "+OK");
    struct cluster_client *ann = scene_connect(scene, "AUTH ann a");
    struct cluster_client *bob = scene_connect(scene, "AUTH bob a\r\nMULTI\r\nINCR n");
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann resetpass >b", "+OK");
    cluster_tell_leader(scene->cluster, "ACL SETUSER bob -multi", "+OK");
    cluster_assert_equal(scene->cluster);
    struct cluster_client *changed = scene_connect(scene, "AUTH bob a\r\nMULTI\r\nAUTH ann b");
    assert_non_null(strstr(cluster_received(changed), "\r\n+OK\r\n"));
    scene->wire->is_cut = true;
    scene_expect_soon(scene, "GET n", "$-1");
    cluster_forget_received(changed);
    scene_ask(changed, "ACL WHOAMI", "$3\r\nann\r\n");
    scene_ask(ann, "ACL WHOAMI", "+OK\r\n$3\r\nann\r\n");
    expect_of_exec(bob, "*1\r\n:1");
}

SCENE_AT_BOTH(a_watch_that_has_ended_does_not_come_back)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *answered = scene_connect(scene, "WATCH a\r\nONCE t 60 INCR a");
    struct cluster_client *discarded = scene_connect(scene, "WATCH b\r\nMULTI\r\nDISCARD");
    struct cluster_client *refused = scene_connect(scene, "WATCH b\r\nONCE t");
    struct cluster_client *lost = scene_connect(scene, "WATCH b");
    cluster_run(scene->cluster, 1000);
    cluster_forget_received(refused);
    scene->wire->loses_replies = true;
    cluster_send(lost, "ONCE u 60 INCR b");
    scene_expect_soon(scene, "GET b", "$1\r\n1");
    scene->wire->is_cut = true;
    scene_ask(lost, "ONCE v 60 INCR b", "+OK\r\n:1\r\n:2\r\n");
    scene_ask(answered, "ONCE w 60 INCR a", "+OK\r\n:1\r\n:2\r\n");
    scene_ask(discarded, "ONCE x 60 INCR a", "+OK\r\n+OK\r\n+OK\r\n:3\r\n");
    scene_ask(refused, "MULTI\r\nEXEC", "+OK\r\n*-1\r\n");
}

/* As a user with these rules, on an empty database. The gateway then changes its node. */
static void talk(const struct gateway_scene *scene, struct cluster_client *client, const char *rules,
                 const char *lines, bool loses_replies)
{
    struct cluster_wire *wire = scene->gateway->attached;
    char line[128];
    (void)snprintf(line, sizeof line, "ACL SETUSER ann reset on >a ~* &* +@all %s", rules);
    cluster_tell_leader(scene->cluster, line, "+OK");
    cluster_tell_leader(scene->cluster, "FLUSHALL", "+OK");
    scene_ask(client, "AUTH ann a", "+OK\r\n");
    wire->loses_replies = loses_replies;
    cluster_send(client, lines);
    cluster_run(scene->cluster, 1000);
    wire->is_cut = true;
    cluster_send(client, "INCR a\r\nRESET\r\nGET a");
    cluster_run(scene->cluster, 3000);
}

SCENE_AT_BOTH(refused_requests_get_the_replies_that_a_node_gives)
{
    const struct gateway_scene *scene = *state;
    static char long_one[100000];
    static const char *const CASES[][2] = {
        {"-multi", "MULTI\r\nINCR a\r\nINCR a\r\nEXEC"},
        {"-multi", "INCR a\r\nMULTI\r\nSELECT 1\r\nINCR a"},
        {"-multi", "CLIENT REPLY SKIP\r\nMULTI\r\nINCR a"},
        {"-discard", "MULTI\r\nINCR a\r\nDISCARD\r\nINCR a"},
        {"-client", "CLIENT REPLY SKIP\r\nINCR a\r\nINCR a"},
        {"-ping -echo", "INCR a\r\nPING\r\nECHO 1\r\nINCR a\r\nSUBSCRIBE c\r\nUNSUBSCRIBE c"},
        {"-llen", "MULTI\r\nLLEN l\r\nGET\r\nINCR a\r\nEXEC\r\nINCR a"},
        {"-ping", long_one},
        {"", "CLIENT CACHING YES\r\nINCR a"},
        {"", "CLIENT REPLY SKIP\r\nCLIENT CACHING YES"},
        {"", "MULTI\r\nMULTI\r\nWATCH a\r\nINCR a\r\nEXEC"},
        {"", "SET a 1 BAD\r\nNOSUCH\r\nINCR a"},
    };
    (void)snprintf(long_one, sizeof long_one, "PING\r\nSET b %040000d\r\nSET b %040000d", 1, 2);
    for (size_t i = 0; i < 2 * (sizeof CASES / sizeof *CASES); i++) {
        const char *rules = CASES[i / 2][0], *lines = CASES[i / 2][1];
        struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
        struct cluster_client *direct =
            cluster_connect(cluster_find_leader(scene->cluster), CLUSTER_PLAIN_LISTENER);
        talk(scene, client, rules, lines, i % 2 == 0);
        talk(scene, direct, rules, lines, false);
        assert_string_equal(cluster_received(client), cluster_received(direct));
    }
}

SCENE_AT_BOTH(a_select_that_loses_its_right_while_it_waits_gets_no_ok)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann on >a ~* +@all", "+OK");
    struct cluster_client *client = scene_connect(scene, "AUTH ann a");
    scene_ask(client, "SELECT 1\r\nSELECT 0\r\nCLIENT PAUSE 1000 WRITE", "+OK\r\n+OK\r\n+OK\r\n+OK\r\n");
    scene->wire->loses_replies = true;
    cluster_send(client, "INCR a\r\nSELECT 1\r\nINCR a");
    cluster_run(scene->cluster, 100);
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann -select", "+OK");
    cluster_run(scene->cluster, 1500);
    scene->wire->is_cut = true;
    cluster_run(scene->cluster, 3000);
    assert_non_null(strstr(cluster_received(client), ":1\r\n-NOPERM"));
    scene_expect_soon(scene, "GET a", "$1\r\n2");
}

SCENE_AT_BOTH(subscribers_are_kept)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *subscriber =
        scene_connect(scene, "SUBSCRIBE a\r\nSUBSCRIBE b\r\nPSUBSCRIBE c*\r\nUNSUBSCRIBE a");
    cluster_run(scene->cluster, 1000);
    cluster_forget_received(subscriber);
    scene->wire->is_cut = true;
    scene_ask(subscriber, "PING", "*2\r\n$4\r\npong\r\n$0\r\n\r\n");
    cluster_expect(scene_connect(scene, "PUBLISH a 1\r\nPUBLISH b 2\r\nPUBLISH c 3"), ":0\r\n:1\r\n:1\r\n");
    cluster_expect(subscriber,
                   MESSAGE("b", "2") "*4\r\n$8\r\npmessage\r\n$2\r\nc*\r\n$1\r\nc\r\n$1\r\n3\r\n");
}

/* The subscription ends at the node, but the gateway does not hear of it, and makes it again. */
SCENE(a_subscription_whose_end_is_lost_has_no_gap, at_leader)
{
    static const struct {
        const char *own, *of_others, *reply;
    } ENDS[] = {
        {"UNSUBSCRIBE c", NULL, "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n"},
        {"RESET", NULL, "+RESET\r\n"},
        {NULL, "CLIENT KILL TYPE pubsub", ""},
    };
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_gateway *other =
        cluster_start_gateway(cluster, cluster_gateway_options(scene->wire->node));
    struct cluster_client *publishers[] = {
        cluster_connect_to_gateway(other),
        cluster_connect(cluster_follower(cluster, 1), CLUSTER_PLAIN_LISTENER)};
    for (size_t i = 0; i < 2 * (sizeof ENDS / sizeof *ENDS); i++) {
        struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE c");
        struct cluster_wire *wire = scene->gateway->attached;
        char expected[200];
        cluster_run(cluster, MESSAGES_KEPT_MS + 1000); /* until then all messages go through the log */
        cluster_forget_received(subscriber);
        wire->loses_replies = true;
        if (ENDS[i / 2].own != NULL) {
            scene_send(subscriber, ENDS[i / 2].own);
        } else {
            scene_ask(cluster_connect(wire->node, CLUSTER_PLAIN_LISTENER), ENDS[i / 2].of_others, ":1\r\n");
        }
        scene_ask(publishers[i % 2], "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1\r\n1", ":0\r\n");
        scene_ask(publishers[i % 2], "EVAL \"return redis.call('PUBLISH', 'c', 2)\" 0", ":0\r\n");
        scene_ask(publishers[i % 2], "PUBSUB CHANNELS", "*0\r\n");
        wire->is_cut = true;
        (void)snprintf(expected, sizeof expected, MESSAGE("c", "1") MESSAGE("c", "2") "%s",
                       ENDS[i / 2].reply);
        cluster_expect(subscriber, expected);
        cluster_disconnect(subscriber);
    }
}

SCENE(messages_leave_the_log_once_the_gateway_knows_of_an_end, at_leader)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *stays = scene_connect(scene, "SUBSCRIBE c");
    struct cluster_client *unsubscribes = scene_connect(scene, "SUBSCRIBE c d");
    struct cluster_client *closes = scene_connect(scene, "PSUBSCRIBE *");
    cluster_run(scene->cluster, MESSAGES_KEPT_MS + 1000);
    cluster_forget_received(stays);
    scene_send(unsubscribes, "UNSUBSCRIBE");
    cluster_disconnect(closes);
    cluster_run(scene->cluster, 20);
    const struct cluster_node *leader = cluster_find_leader(scene->cluster);
    const uint64_t last = cluster_last_index(leader);
    scene_ask(cluster_connect(cluster_follower(scene->cluster, 1), CLUSTER_PLAIN_LISTENER), "PUBLISH d 1",
              ":0\r\n");
    scene_ask(cluster_connect_to_gateway(scene->gateway), "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1\r\n2",
              ":1\r\n");
    cluster_expect(stays, MESSAGE("c", "2"));
    assert_int_equal(cluster_last_index(leader), last);
}

/* It owes a newer receipt by the time the late one arrives. */
SCENE(messages_leave_the_log_once_a_late_gateway_has_answered, at_leader)
{
    static const char PUBLISH[] = "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1\r\n1";
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_wire *wire = scene->wire;
    struct cluster_client *publisher =
        cluster_connect_to_gateway(cluster_start_gateway(cluster, cluster_gateway_options(wire->node)));
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE c other");
    cluster_run(cluster, MESSAGES_KEPT_MS + 1000);
    wire->holds_requests = true;
    scene_send(subscriber, "UNSUBSCRIBE other");
    const size_t before_receipt = byte_buffer_size(&wire->held);
    assert_true(before_receipt > 0);
    scene_ask(publisher, PUBLISH, ":1\r\n");
    wire->loses_replies = true; /* so the receipt for this end never comes */
    cluster_send_bytes(wire->far, byte_buffer_front(&wire->held), before_receipt);
    byte_buffer_consume(&wire->held, before_receipt);
    cluster_run(cluster, 20);
    wire->holds_requests = false;
    cluster_send_bytes(wire->far, byte_buffer_front(&wire->held), byte_buffer_size(&wire->held));
    cluster_run(cluster, 20);
    wire->loses_replies = false;
    cluster_run(cluster, 1500);
    const uint64_t last = cluster_last_index(wire->node);
    scene_ask(publisher, PUBLISH, ":1\r\n");
    assert_int_equal(cluster_last_index(wire->node), last);
}

SCENE(a_subscriber_that_stays_behind_keeps_no_ended_subscriptions, at_leader)
{
    const struct gateway_scene *scene = *state;
    struct cluster_node *leader = cluster_find_leader(scene->cluster);
    const struct channel_table *table = &leader->replica->channels->table;
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE busy old");
    subscriber->takes_output = false;
    /* The reply waits for this member, and the messages line up behind it. */
    cluster_link(scene->cluster, cluster_follower(scene->cluster, 0)->id, leader->id)->held = true;
    scene_send(subscriber, "UNSUBSCRIBE old");
    scene_send(cluster_connect(leader, 0),
               "EVAL \"for i = 1, 40 do redis.call('PUBLISH', 'busy', ('x'):rep(50000)) end\" 0");
    cluster_heal(scene->cluster);
    cluster_run(scene->cluster, 100);
    assert_non_null(channel_table_find(table, CHANNEL_PLAIN, argument_of_text("old")));
    scene_send(subscriber, "PING");
    assert_null(channel_table_find(table, CHANNEL_PLAIN, argument_of_text("old")));
}

TEST(a_node_that_lags_behind_the_first_gateway_sends_it_no_message_by_the_bus)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *behind = cluster_follower(cluster, 0), *host = cluster_follower(cluster, 1);
    cluster_assert_equal(cluster);
    cluster_link(cluster, cluster_find_leader(cluster)->id, behind->id)->held = true;
    struct cluster_gateway *gateway = cluster_start_gateway(cluster, cluster_gateway_options(host));
    struct cluster_client *subscriber = cluster_connect_to_gateway(gateway);
    struct cluster_client *publisher = cluster_connect(behind, CLUSTER_PLAIN_LISTENER);
    scene_ask(subscriber, "SUBSCRIBE c", "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
    cluster_crash(host);
    scene_send(publisher, "PUBLISH c 1");
    cluster_heal(cluster);
    cluster_expect(subscriber, MESSAGE("c", "1"));
    cluster_destroy(cluster);
}

SCENE(a_stop_does_not_end_a_request_that_waits_at_the_node, at_only_node)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "CLIENT PAUSE 60000 WRITE", "+OK");
    struct cluster_client *writer = scene_connect(scene, "INCR n");
    gateway_begin_stop(scene->gateway->core);
    cluster_expect_nothing(writer, 100);
    cluster_tell_leader(scene->cluster, "CLIENT UNPAUSE", "+OK");
    cluster_expect(writer, ":1\r\n");
    cluster_run(scene->cluster, 1000);
    assert_true(writer->ended_by_node && gateway_has_stopped(scene->gateway->core));
}
