/* sentinel_cluster.h: a cluster of replica_cluster.h whose nodes have plain listeners and those for
 * Sentinel's clients. Node 1 tells "in1" for two of them, "out1" for two more, and "tls1" for the rest. */
#ifndef SENTINEL_CLUSTER_H
#define SENTINEL_CLUSTER_H

#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { PLAIN = CLUSTER_LISTENERS, PLAIN_OUTSIDE, SENTINEL, SENTINEL_OUTSIDE, SENTINEL_TLS, PLAIN_TLS };
enum {
    SENT_AWAY_MS = 6500
}; /* more than 4 s and the election timeouts after which the leader counts as lost */

static inline void sentinel_listen(struct cluster_node *node, struct replica_options *options)
{
    options->sentinel_master_name = "shop";
    options->plain = (struct bus_plain_listeners){6,
                                                  {{"in", 6379, false, false, false, false},
                                                   {"out", 6380, false, false, false, false},
                                                   {"in", 26379, false, true, false, false},
                                                   {"out", 26380, false, true, false, false},
                                                   {"tls", 26381, true, true, false, false},
                                                   {"tls", 6381, true, false, false, false}}};
    for (uint32_t i = 0; i < options->plain.count; i++) {
        char *host = options->plain.list[i].host;
        (void)snprintf(host + strlen(host), 8, "%u", (unsigned)node->id);
    }
}

static inline struct cluster *sentinel_cluster(uint32_t nodes_count, uint64_t seed,
                                               void (*adjust)(struct cluster_node *,
                                                              struct replica_options *))
{
    struct cluster *cluster = cluster_create(nodes_count, seed);
    for (uint32_t i = 0; i < nodes_count; i++) {
        cluster->nodes[i].adjust = adjust;
    }
    cluster_start_all(cluster);
    cluster_await_leader(cluster);
    cluster_run(cluster, 1500);
    return cluster;
}

/* The reply that is there at once, with blanks for line ends and without the lengths of texts. It lives until
 * the next call. */
static inline const char *sentinel_take(struct cluster_client *client)
{
    static char words[8192];
    size_t size = 0;
    cluster_settle(client->node->cluster);
    for (const char *line = cluster_received(client); *line != '\0'; line = strstr(line, "\r\n") + 2) {
        if (*line != '$') {
            size +=
                (size_t)snprintf(words + size, sizeof words - size, "%.*s ", (int)strcspn(line, "\r"), line);
            assert_true(size < sizeof words);
        }
    }
    words[size == 0 ? 0 : size - 1] = '\0';
    cluster_forget_received(client);
    return words;
}

static inline const char *sentinel_say(struct cluster_client *client, const char *line)
{
    cluster_send(client, line);
    return sentinel_take(client);
}

static inline const char *sentinel_ask(struct cluster_node *node, uint32_t listener, const char *line)
{
    struct cluster_client *client = cluster_connect(node, listener);
    const char *reply = sentinel_say(client, line);
    cluster_disconnect(client);
    return reply;
}

/* The id of the node that this one names. */
static inline uint64_t sentinel_named(struct cluster_node *node)
{
    const char *reply = sentinel_ask(node, SENTINEL, "SENTINEL get-master-addr-by-name shop");
    assert_memory_equal(reply, "*2 in", 5);
    return strtoull(reply + 5, NULL, 10);
}

/* It lives until the next call. */
__attribute__((format(printf, 1, 2))) static inline const char *sentinel_text(const char *format, ...)
{
    static char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return text;
}

#endif
