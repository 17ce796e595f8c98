/* member_condition.h: what only a member itself knows, and the leader needs to judge the cluster. Each member
 * tells it to all others: see server/replica/members/verdicts.c. */
#ifndef MEMBER_CONDITION_H
#define MEMBER_CONDITION_H

#include <stdbool.h>
#include <stdint.h>

enum {
    MEMBER_LINKS_MAX = 17,
    MEMBER_OLD_NODES_MAX = 8,
    MEMBER_HOST_BYTES_MAX = 256,
    MEMBER_DAMAGE_BYTES_MAX = 512,
    MEMBER_WARNINGS_BYTES_MAX = 1024,
    MEMBER_LINK_PROBLEM_BYTES_MAX = 408,
    /* Members send each other something every second. */
    MEMBER_LINK_SILENCE_MS_MAX = 3000,
};

/* With one other member. */
struct member_link {
    uint64_t node_id;
    bool is_open;       /* the connection on which this member sends */
    bool is_forgetful;  /* this member has refused the other one, because its disk has lost writes */
    uint64_t silent_ms; /* for so long nothing had come from the other one */
    char problem[MEMBER_LINK_PROBLEM_BYTES_MAX]; /* why it is not open; "": it is, or nothing is known */
};

/* A node of the cluster that this one has replaced, which has dialled this member. */
struct member_old_node {
    uint64_t node_id;
    char bus_host[MEMBER_HOST_BYTES_MAX];
    uint16_t bus_port;
};

struct member_condition {
    bool is_news;            /* it is told because something has happened, and not only repeated */
    bool lacks_room;         /* it refuses commands that make the data grow */
    bool is_above_maxmemory; /* it would refuse them if it led */
    char bus_host[MEMBER_HOST_BYTES_MAX]; /* where it listens; "": not known */
    uint16_t bus_port;
    uint64_t term;
    uint64_t leader_id;                       /* 0: it knows none */
    uint64_t applied_index, digest;           /* index 0: its data is being replaced or checked */
    char damage[MEMBER_DAMAGE_BYTES_MAX];     /* what it has found on its disk; "": nothing */
    char warnings[MEMBER_WARNINGS_BYTES_MAX]; /* as in RAFT STATUS. Its first vitals come a second later */
    uint32_t links_count;
    struct member_link links[MEMBER_LINKS_MAX];
    uint32_t old_nodes_count;
    struct member_old_node old_nodes[MEMBER_OLD_NODES_MAX];
};

#endif
