/* test_own_messages.c: a subscriber gets its own messages and keyspace events before the replies to its later
 * requests, as in Redis 7.2. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define MESSAGE   ">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n"
#define SCRIPT    "EVAL \"return redis.call('PUBLISH', 'c', 'm')\" 0"
#define EVENT     ">3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:e\r\n"
#define PUSHED    EVENT "$5\r\nrpush\r\n"
#define POPPED    EVENT "$4\r\nlpop\r\n"
#define WRONG_GET "-ERR wrong number of arguments for 'get' command\r\n"
#define QUIET     "EVAL \"return redis.call('INCR', 'n')\" 0"

struct exchange {
    const char *lines, *replies;
};

static const struct exchange WAYS[] = {
    {"PUBLISH c m", ":1\r\n"},
    {"SET k v\r\nPUBLISH c m", "+OK\r\n:1\r\n"},
    {"MULTI\r\nPUBLISH c m\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"},
    {"MULTI\r\nPUBLISH c m\r\nSET k v\r\nEXEC", "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n"},
    {SCRIPT, ":1\r\n"},
    {"MULTI\r\n" SCRIPT "\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"},
    {"DEL token\r\nONCE token 60 " SCRIPT, ":1\r\n:1\r\n"},
};

/* Only the class of lists has events. Each leaves the key absent. */
static const struct exchange WRITES[] = {
    {"RPUSH e a\r\nLPOP e", ":1\r\n" PUSHED "$1\r\na\r\n" POPPED},
    {"RPUSH e a\r\nLLEN e\r\nBLPOP e 0", ":1\r\n" PUSHED ":1\r\n*2\r\n$1\r\ne\r\n$1\r\na\r\n" POPPED},
    {"MULTI\r\nRPUSH e a\r\nLPOP e\r\nEXEC",
     "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\na\r\n" PUSHED POPPED},
    {"RPUSH e a\r\nEVAL \"return redis.call('LPOP', 'e')\" 0", ":1\r\n" PUSHED "$1\r\na\r\n" POPPED},
    {"DEL token\r\nRPUSH e a\r\nONCE token 60 LPOP e", ":1\r\n:1\r\n" PUSHED "$1\r\na\r\n" POPPED},
};

static const struct exchange LATER[] = {
    {"SET k v", "+OK\r\n"},
    {"EXISTS none", ":0\r\n"},
    {"PING", "+PONG\r\n"},
    {"SELECT 0", "+OK\r\n"},
    {"EVAL \"return 2\" 0", ":2\r\n"},
    {"PUBLISH c m", ":1\r\n" MESSAGE},
    {"PUBLISH other m", ":0\r\n"},
    {SCRIPT "\r\n" SCRIPT "\r\nGET", ":1\r\n" MESSAGE ":1\r\n" MESSAGE WRONG_GET},
    {"MULTI\r\nDISCARD", "+OK\r\n+OK\r\n"},
    {"GET", WRONG_GET},
};

static struct cluster_client *subscribe(const struct gateway_scene *scene, struct cluster_client *client)
{
    cluster_send(client, "HELLO 3\r\nSUBSCRIBE c\r\nSET token 1");
    cluster_run(scene->cluster, 1000);
    cluster_forget_received(client);
    return client;
}

static void try_all_pairs(struct cluster_client *client)
{
    char lines[512], replies[512];

    for (size_t i = 0; i < sizeof WAYS / sizeof *WAYS; i++) {
        for (size_t j = 0; j < sizeof LATER / sizeof *LATER; j++) {
            (void)snprintf(lines, sizeof lines, "%s\r\n%s", WAYS[i].lines, LATER[j].lines);
            (void)snprintf(replies, sizeof replies, "%s" MESSAGE "%s", WAYS[i].replies, LATER[j].replies);
            scene_ask(client, lines, replies);
        }
    }
}

SCENE_AT_BOTH(a_node_sends_the_message_before_later_replies)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client =
        subscribe(scene, cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER));

    try_all_pairs(client);
    cluster_run(scene->cluster, 20000); /* from now on, PUBLISH needs no log */
    try_all_pairs(client);
}

SCENE_AT_BOTH(a_gateway_sends_the_message_before_later_replies)
{
    const struct gateway_scene *scene = *state;

    try_all_pairs(subscribe(scene, cluster_connect_to_gateway(scene->gateway)));
}

static void try_all_writes(const struct gateway_scene *scene, struct cluster_client *client)
{
    char lines[512], replies[512];

    cluster_send(client, "HELLO 3\r\nCONFIG SET notify-keyspace-events Kl\r\nSUBSCRIBE __keyspace@0__:e");
    (void)subscribe(scene, client);
    for (size_t i = 0; i < sizeof WRITES / sizeof *WRITES; i++) {
        for (size_t j = 0; j < sizeof LATER / sizeof *LATER; j++) {
            (void)snprintf(lines, sizeof lines, "%s\r\n%s", WRITES[i].lines, LATER[j].lines);
            (void)snprintf(replies, sizeof replies, "%s%s", WRITES[i].replies, LATER[j].replies);
            scene_ask(client, lines, replies);
        }
    }
}

SCENE_AT_BOTH(a_node_sends_events_before_later_replies)
{
    const struct gateway_scene *scene = *state;

    try_all_writes(scene, cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER));
}

SCENE_AT_BOTH(a_gateway_sends_events_before_later_replies)
{
    const struct gateway_scene *scene = *state;

    try_all_writes(scene, cluster_connect_to_gateway(scene->gateway));
}

SCENE(a_failover_keeps_that_order, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = subscribe(scene, cluster_connect_to_gateway(scene->gateway));

    scene->wire->loses_replies = true;
    cluster_send(client, "PUBLISH c m\r\nSET k v");
    cluster_run(scene->cluster, 500);
    scene->wire->is_cut = true;
    cluster_expect(client, ":1\r\n" MESSAGE "+OK\r\n");
}

SCENE_AT_BOTH(kept_replies_wait_for_the_messages_of_earlier_scripts)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = subscribe(scene, cluster_connect_to_gateway(scene->gateway));

    scene->wire->loses_replies = true;
    cluster_send(client, "INCR n\r\n" SCRIPT "\r\n" QUIET "\r\nPING\r\n" QUIET "\r\nMULTI\r\nINCR n\r\nEXEC");
    cluster_run(scene->cluster, 500);
    cluster_tell_leader(scene->cluster, "GET n", "$1\r\n3");
    scene->wire->is_cut = true;
    cluster_expect(client, ":1\r\n:1\r\n" MESSAGE ":2\r\n+PONG\r\n:3\r\n+OK\r\n+QUEUED\r\n*1\r\n:4\r\n");
}

SCENE_AT_BOTH(a_message_behind_a_script_follows_its_own_reply_in_a_failover)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = subscribe(scene, cluster_connect_to_gateway(scene->gateway));

    scene->wire->loses_replies = true;
    cluster_send(client, QUIET "\r\nPUBLISH c m");
    cluster_run(scene->cluster, 500);
    scene->wire->is_cut = true;
    cluster_expect(client, ":1\r\n:1\r\n" MESSAGE);
}

static bool has_a_reply(struct cluster *cluster, void *client)
{
    (void)cluster;
    return cluster_received(client)[0] != '\0';
}

static bool is_attached_anew(struct cluster *cluster, void *context)
{
    const struct gateway_scene *scene = context;
    (void)cluster;
    return gateway_numbers(scene->gateway->core)->failovers_total > 0;
}

SCENE(they_wait_through_a_second_failover_and_come_before_invalidations, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = subscribe(scene, cluster_connect_to_gateway(scene->gateway));
    scene_ask(client, "CLIENT TRACKING ON OPTIN", "+OK\r\n");

    scene->wire->loses_replies = true;
    scene_send(client, SCRIPT "\r\nGET k\r\n" QUIET);
    cluster_run(scene->cluster, 500);
    scene->wire->is_cut = true;
    cluster_run_until(scene->cluster, is_attached_anew, *state, 1000);
    scene->gateway->attached->is_cut = true;
    cluster_run_until(scene->cluster, has_a_reply, client, 1000);
    cluster_expect(client, ":1\r\n" MESSAGE "_\r\n:1\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
}

static void expect_shared_commits(const struct gateway_scene *scene, struct cluster_client *client)
{
    enum { COUNT = 60 };
    static const char *const LINES[] = {QUIET "\r\n", "PUBLISH other m\r\n"};
    (void)subscribe(scene, client);
    scene_ask(client, "PSUBSCRIBE x*", ">3\r\n$10\r\npsubscribe\r\n$2\r\nx*\r\n:2\r\n");
    for (size_t kind = 0; kind < sizeof LINES / sizeof *LINES; kind++) {
        const uint64_t before = cluster_last_index(scene->wire->node);
        for (int i = 0; i < COUNT; i++) {
            cluster_send_bytes(client, LINES[kind], strlen(LINES[kind]));
        }
        cluster_run(scene->cluster, 1000);
        assert_non_null(strstr(cluster_received(client), ":"));
        assert_in_range(cluster_last_index(scene->wire->node) - before, 0, COUNT / 6);
    }
    cluster_forget_received(client);
    scene_ask(client, "PUBLISH xy m\r\nGET",
              ":1\r\n>4\r\n$8\r\npmessage\r\n$2\r\nx*\r\n$2\r\nxy\r\n$1\r\nm\r\n" WRONG_GET);
    cluster_disconnect(client);
}

SCENE_AT_BOTH(scripts_and_unheard_messages_of_a_subscriber_share_commits)
{
    const struct gateway_scene *scene = *state;
    expect_shared_commits(scene, cluster_connect_to_gateway(scene->gateway));
    expect_shared_commits(scene, cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER));
}

/* The first script publishes more than a turn has time for. */
SCENE_AT_BOTH(a_backlog_of_messages_lets_no_reply_of_a_script_pass)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client =
        subscribe(scene, cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER));
    char pattern[64];
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(pattern, sizeof pattern, "PSUBSCRIBE *x*y*%d", i);
        cluster_send(client, pattern);
    }
    cluster_run(scene->cluster, 2000);
    cluster_forget_received(client);
    scene_ask(client,
              "EVAL \"for i = 1, 1000 do redis.call('PUBLISH', 'other' .. i, 'm') end "
              "return redis.call('PUBLISH', 'c', 'm')\" 0\r\n" QUIET "\r\nGET",
              ":1\r\n" MESSAGE ":1\r\n" WRONG_GET);
}

SCENE_AT_BOTH(a_long_reply_does_not_put_the_next_message_before_its_script)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[] = {cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER),
                                        cluster_connect_to_gateway(scene->gateway)};
    for (size_t i = 0; i < sizeof clients / sizeof(struct cluster_client *); i++) {
        cluster_send(subscribe(scene, clients[i]),
                     "EVAL \"redis.call('INCR', 'n') return string.rep('x', 3000000)\" 0\r\n" SCRIPT "\r\n"
                     "EVAL \"return string.rep('x', 3000000)\" 0\r\n" SCRIPT "\r\nPING");
        cluster_run(scene->cluster, 2000);
        const char *rest = strstr(cluster_received(clients[i]), "x\r\n");
        assert_non_null(rest);
        assert_memory_equal(rest, "x\r\n:1\r\n" MESSAGE "$", strlen("x\r\n:1\r\n" MESSAGE "$"));
        assert_string_equal(strstr(rest + 1, "x\r\n"), "x\r\n:1\r\n" MESSAGE "+PONG\r\n");
        cluster_disconnect(clients[i]);
    }
}
