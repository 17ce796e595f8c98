/* blocked_clients.h: what the tests of blocking commands share. */
#ifndef BLOCKED_CLIENTS_H
#define BLOCKED_CLIENTS_H

#include "replica_cluster.h"

#define POPPED(key, item) "*2\r\n$1\r\n" key "\r\n$1\r\n" item "\r\n"
#define NIL               "*-1\r\n"

/* Its nodes know the rules up to this version; 0: all. They are in force. */
static inline struct cluster *create_with_rules(uint32_t nodes_count, uint64_t seed, uint32_t rules)
{
    struct cluster *cluster = cluster_create(nodes_count, seed);
    cluster->defaults.rules_version_max = rules;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SWAPDB 0 0", "+OK");
    return cluster;
}

static inline struct cluster_client *connect_plain(struct cluster_node *node)
{
    return cluster_connect(node, CLUSTER_PLAIN_LISTENER);
}

/* A plain client that has sent this, and waits. */
static inline struct cluster_client *waiting(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = connect_plain(node);
    cluster_send(client, line);
    cluster_expect_nothing(client, 50);
    return client;
}

#endif
