/* channels_testing.h: subscribers and publishers for tests with replica_cluster.h. */
#ifndef CHANNELS_TESTING_H
#define CHANNELS_TESTING_H

#include "node_view.h"
#include "replica_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* For a channel and a text of one letter each. */
#define SUBSCRIBED(channel, count) "*3\r\n$9\r\nsubscribe\r\n$1\r\n" channel "\r\n:" count "\r\n"
#define MESSAGE(channel, text)     "*3\r\n$7\r\nmessage\r\n$1\r\n" channel "\r\n$1\r\n" text "\r\n"
#define LINES(...)                 ((const char *const[]){__VA_ARGS__, NULL})

static inline struct cluster_client *plain_client(struct cluster_node *node)
{
    return cluster_connect(node, CLUSTER_PLAIN_LISTENER);
}

/* Of the channel "c". */
static inline struct cluster_client *subscriber_at(struct cluster_node *node)
{
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "SUBSCRIBE c");
    cluster_expect(client, SUBSCRIBED("c", "1"));
    return client;
}

static inline void ask(struct cluster_client *client, const char *line, const char *reply)
{
    cluster_send(client, line);
    cluster_expect(client, reply);
}

/* A message of `size` bytes to "c": "#<number>#", and 'x' behind it. */
static inline void publish_numbered(struct cluster_client *client, unsigned number, size_t size)
{
    char head[64];
    const int head_size = snprintf(head, sizeof head, "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$%zu\r\n", size);
    char *text = malloc(size + 2);
    assert_non_null(text);
    memset(text, 'x', size);
    text[snprintf(text, size, "#%u#", number)] = 'x';
    text[size] = '\r';
    text[size + 1] = '\n';
    cluster_send_bytes(client, head, (size_t)head_size);
    cluster_send_bytes(client, text, size + 2);
    free(text);
}

/* For cluster_run_until(). */
static inline bool has_received(struct cluster *cluster, void *client)
{
    (void)cluster;
    return cluster_received(client)[0] != '\0' || ((struct cluster_client *)client)->ended_by_node;
}

static inline unsigned count_in(struct cluster_client *client, char byte)
{
    const char *text = cluster_received(client);
    unsigned count = 0;
    for (; *text != '\0'; text++) {
        count += *text == byte;
    }
    return count;
}

/* Those that have come must count up from `first`, without a gap. Returns how many they are. */
static inline unsigned count_numbered(struct cluster_client *client, unsigned first)
{
    unsigned count = 0;
    for (const char *at = strchr(cluster_received(client), '#'); at != NULL; count++) {
        char *end;
        assert_int_equal(strtoul(at + 1, &end, 10), first + count);
        at = strchr(end + 1, '#');
    }
    return count;
}

static inline struct node_view_messages messages_of(struct cluster_node *node)
{
    static struct node_view view;
    replica_fill_view(node->replica, 0, &view);
    return view.messages;
}

#endif
