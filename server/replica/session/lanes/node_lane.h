/* node_lane.h: what a node keeps of gateways and their lanes, beside their clients. */
#ifndef NODE_LANE_H
#define NODE_LANE_H

#include "client.h"
#include "gateway_facts.h"
#include "gateway_table.h"
#include "lane_token.h"
#include "minimum.h"
#include "replica_state.h"

TAILQ_HEAD(lane_list, node_lane);

/* These two belong to shortcut.c. */
struct link_shortcut {
    uint64_t series;         /* of its own flights (seen_flights.h); 0: the next one begins a new series */
    uint64_t sent, received; /* serial numbers: of its last frame that wants a receipt; of its last receipt */
    uint64_t sent_bytes, received_bytes; /* as in struct frame_receipt */
    uint64_t late;                       /* until this receipt has come, nobody waits for any that it owes */
    uint64_t rests_until_ms;             /* it gets no such frame before */
    struct byte_buffer frame;            /* that is being made, with ... */
    uint64_t part;                       /* ... the number of its last part, and ... */
    struct gateway_link *next_link;      /* ... the next one that has a frame */
};

struct shortcut {
    struct lane_list waiting; /* for receipts, by their serial numbers */
    uint64_t serial, parts_count;
    struct byte_buffer messages, targets, part, charges; /* of the flight whose frames are being made */
};

/* The connection of a gateway. */
struct gateway_link {
    struct replica_client *client;
    struct gateway_record is; /* its id is 0 until the log has it, and until then it has no lanes */
    uint64_t writes_end;      /* it is attached when so many internal writes are done */
    uint64_t gate;            /* of the relay, for the messages from before that; 0: it is confirmed */
    bool leaves;
    bool asks_for_key, has_key;      /* see lane_token.h */
    uint8_t lockout;                 /* GATEWAY_LOCKOUT_ bits: why it could not log in again */
    struct message_place told_place; /* in the last FRAME_PLACE that was for all lanes */
    bool is_complete;                /* its lanes have all their subscriptions again */
    bool had_secret;                 /* among the requests that were just taken */
    uint64_t pong_ms, nodes_ms;      /* when these frames were sent last */
    uint64_t ping_ns, pinged_ns;     /* of the last ping, by its clock and by ours; 0: it has told none */
    struct node_lane **lanes;        /* by number; NULL: closed */
    uint32_t lanes_capacity;
    struct lane_list ready; /* they may have replies, or may end */
    struct lane_list ended; /* their FRAME_CLOSE waits for the log */
    struct link_shortcut shortcut;
    struct gateway_facts facts;
    struct byte_buffer ended_subscriptions; /* they wait for a receipt: see ended_subscriptions.h */
    LIST_ENTRY(gateway_link) of_all;
};

struct links {
    LIST_HEAD(, gateway_link) all;
    uint32_t lanes_count;
    uint64_t done, done_ms;  /* how far writes had come, and when */
    struct lane_list held;   /* their input waited, and may be parsed now */
    struct lane_list asking; /* they wait for FRAME_GO */
    uint64_t reserved_bytes; /* for flights of ordinary requests */
    struct shortcut shortcut;
    struct byte_buffer facts; /* for the other nodes: see link_facts.h */
    bool has_new_facts;       /* that are not among those yet */
};

#define FOR_EACH_LINK(link, replica)                                                                         \
    for (struct gateway_link * (link) = LIST_FIRST(&(replica)->sessions->links->all); (link) != NULL;        \
         (link) = LIST_NEXT(link, of_all))

/* lanes_check() asserts what the comments say. */
struct node_lane {
    struct gateway_link *link;
    struct replica_client *client; /* open; its marks have the link's gateway and generation */
    struct frame_flight flight;
    uint32_t missing_bytes;  /* of the flight */
    uint32_t reserved_bytes; /* none, or all of the flight */
    struct lane_login login; /* of the token that the gateway has */
    bool restores;           /* its flight does, and is not answered yet */
    bool ends_early;         /* its flight does, and the rest of it is thrown away */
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
    struct byte_buffer ended_subscriptions; /* their channels, until a receipt is asked for */
    uint16_t number;                        /* when it has ended, and has no client: what that had */
    uint64_t ticket;
    struct {
        uint64_t serial, due_ms; /* while it waits for receipts */
    } shortcut;
    TAILQ_ENTRY(node_lane) of_ready, of_waiting;
};

/* After frames were added to its output. */
void link_note_output(const struct gateway_link *link);
/* Nothing happens if the link is closing. */
void link_send_frame(const struct gateway_link *link, enum frame_kind kind, uint16_t lane,
                     struct argument body);
/* It forgets the request that it has begun to parse. */
void lane_restart_parser(struct node_lane *lane);
/* Not all that is meant for this client of a gateway has left yet. */
bool lane_is_behind(const struct replica_client *client);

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
