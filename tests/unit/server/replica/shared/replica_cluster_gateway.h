/* replica_cluster_gateway.h: gateways in front of a replica_cluster, in its virtual time.
 *
 * A gateway takes its turns with the nodes, and ends with the cluster. Its applications are ordinary
 * clients for cluster_send(), cluster_expect() and the like. Its connections to nodes have no delay.
 */
#ifndef REPLICA_CLUSTER_GATEWAY_H
#define REPLICA_CLUSTER_GATEWAY_H

#include "gateway.h"
#include "replica_cluster.h"

/* A gateway's connection to a node. */
struct cluster_wire {
    struct cluster_wire *next;
    struct cluster_node *node;
    struct gateway_node *near;  /* NULL: the gateway has closed it */
    struct cluster_client *far; /* NULL: the node has not accepted it yet */
    bool loses_replies, holds_requests;
    bool is_cut; /* the gateway sees it break, and the node does not */
    struct byte_buffer held;
};

struct cluster_gateway {
    struct cluster_gateway *next;
    struct cluster *cluster;
    struct gateway *core;
    struct cluster_wire *wires, *attached; /* the second is the one that it has attached by last */
    bool has_input;
    uint64_t deadline_ms;
};

/* The default settings, and `node` as the only address. */
struct gateway_options cluster_gateway_options(const struct cluster_node *node);
/* Returns when it is attached. */
struct cluster_gateway *cluster_start_gateway(struct cluster *cluster, struct gateway_options options);
/* The same, and it measures its requests. Each seems to have waited for a millisecond before it is read. */
struct cluster_gateway *cluster_start_timed_gateway(struct cluster *cluster, struct gateway_options options);
struct cluster_client *cluster_connect_to_gateway(struct cluster_gateway *gateway);

#endif
