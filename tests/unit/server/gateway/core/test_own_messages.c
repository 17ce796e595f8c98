/* test_own_messages.c: a subscriber gets its own messages and keyspace events before the replies to its later
 * requests, as in Redis 7.2. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

#define MESSAGE ">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n"
#define SCRIPT  "EVAL \"return redis.call('PUBLISH', 'c', 'm')\" 0"
#define EVENT   ">3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:e\r\n"
#define PUSHED  EVENT "$5\r\nrpush\r\n"
#define POPPED  EVENT "$4\r\nlpop\r\n"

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
    {"MULTI\r\nDISCARD", "+OK\r\n+OK\r\n"},
    {"GET", "-ERR wrong number of arguments for 'get' command\r\n"},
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
    char lines[256], replies[256];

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
    char lines[256], replies[512];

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
