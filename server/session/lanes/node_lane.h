/* node_lane.h: what a node keeps of a lane, beside its client. For lanes.c and shortcut.c. */
#ifndef NODE_LANE_H
#define NODE_LANE_H

#include "lane_token.h"
#include "lanes.h"
#include "minimum.h"
#include "replica_state.h"

/* lanes_check() asserts what the comments say. */
struct node_lane {
    struct gateway_link *link;
    struct replica_client *client; /* open; its marks have the link's gateway and generation */
    struct frame_flight flight;
    uint32_t missing_bytes;  /* of the flight */
    uint32_t reserved_bytes; /* none, or all of the flight */
    struct lane_login login; /* of the token that the gateway has */
    bool restores;           /* its flight does, and is not answered yet */
    size_t watched_bytes;    /* that the gateway has */
    uint64_t credit_bytes;
    uint64_t
        narrow_bytes; /* that may still be sent under FLIGHT_IS_NARROW; without it, more than ever will */
    struct byte_buffer input;
    struct resp_parser parser;
    char *refusal; /* of the request that is being skipped; it is answered at its end */
    bool is_held;  /* its client takes no input now */
    bool is_ready; /* it is in its link's list */
    /* `held`; `asking`, before any byte of its flight; that of the shortcut; `ended`; NULL: none */
    struct lane_list *waits_in;
    uint16_t number; /* when it has ended, and has no client: what that had */
    uint64_t ticket;
    struct {
        uint64_t serial, due_ms; /* while it waits for receipts */
    } shortcut;
    TAILQ_ENTRY(node_lane) of_ready, of_waiting;
};

static inline struct links *links_of(const struct gateway_link *link)
{
    return link->client->replica->sessions->links;
}

static inline void lane_wait_in(struct node_lane *lane, struct lane_list *list)
{
    if (lane->waits_in != NULL) {
        TAILQ_REMOVE(lane->waits_in, lane, of_waiting);
    }
    lane->waits_in = list;
    if (list != NULL) {
        TAILQ_INSERT_TAIL(list, lane, of_waiting);
    }
}

/* That its gateway can take now. */
static inline uint64_t lane_allowed_bytes(const struct node_lane *lane)
{
    return min_u64(lane->credit_bytes, lane->narrow_bytes);
}

#endif
