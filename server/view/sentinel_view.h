/* sentinel_view.h: a cluster as a Sentinel tells of it, with the addresses for one client. Plain data, valid
 * while a command runs. */
#ifndef SENTINEL_VIEW_H
#define SENTINEL_VIEW_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { SENTINEL_VIEW_NODES_MAX = 17, SENTINEL_VIEW_NAME_BYTES_MAX = 256 + sizeof "[]:65535" };

struct sentinel_view_node {
    const char *host;
    uint16_t port;
    char hex_id[41];
    bool is_down;
    uint64_t silent_ms;
    uint64_t applied_index; /* as it said last */
};

struct sentinel_view {
    const char *name; /* of the master; NULL: this client is told nothing */
    char own_hex_id[41];
    uint64_t term;
    uint64_t down_after_ms, election_timeout_ms;
    uint32_t quorum, voters_up;
    bool has_leader;
    bool is_open; /* no login is needed */
    struct sentinel_view_node master;
    uint32_t replicas_count, sentinels_count;
    struct sentinel_view_node replicas[SENTINEL_VIEW_NODES_MAX];  /* all but the master */
    struct sentinel_view_node sentinels[SENTINEL_VIEW_NODES_MAX]; /* all but this node */
};

/* "host:port", "[ipv6]:port" */
static inline void sentinel_view_write_name(const struct sentinel_view_node *node,
                                            char name[SENTINEL_VIEW_NAME_BYTES_MAX])
{
    (void)snprintf(name, SENTINEL_VIEW_NAME_BYTES_MAX, strchr(node->host, ':') != NULL ? "[%s]:%u" : "%s:%u",
                   node->host, (unsigned)node->port);
}

#endif
