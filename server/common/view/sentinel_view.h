/* sentinel_view.h: a cluster as a Sentinel tells of it, with the addresses for one client. Plain data, valid
 * while a command runs. */
#ifndef SENTINEL_VIEW_H
#define SENTINEL_VIEW_H

#include <stdbool.h>
#include <stdint.h>

enum { SENTINEL_VIEW_NODES_MAX = 17 };

struct sentinel_view_node {
    const char *host;
    uint16_t port;
    char hex_id[41];
    bool is_down;
    uint64_t silent_ms;
    uint64_t applied_index; /* as last heard */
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
    struct sentinel_view_node
        followed; /* the master, as a replica names it: between two leaders the old one */
    uint32_t sentinels_count;
    struct sentinel_view_node sentinels[SENTINEL_VIEW_NODES_MAX]; /* all but this node */
    uint32_t replicas_count;
    bool is_own_replica; /* the only one is on the master's node, and no copy of its data */
    struct sentinel_view_node replicas[SENTINEL_VIEW_NODES_MAX];
};

/* The first so many of `replicas` are what a master lists. Clients wait for as many copies of their
 * writes. */
static inline uint32_t sentinel_view_copies_count(const struct sentinel_view *view)
{
    return view->is_own_replica ? 0 : view->replicas_count;
}

#endif
