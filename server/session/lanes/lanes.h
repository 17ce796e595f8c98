/* lanes.h: the clients of a gateway, at its node. Each is a standalone client whose bytes come and go in
 * frames.
 */
#ifndef LANES_H
#define LANES_H

#include "client.h"
#include "gateway_table.h"

TAILQ_HEAD(lane_list, node_lane);

/* These two belong to shortcut.c. */
struct link_shortcut {
    uint64_t series;         /* of its own flights (seen_flights.h); 0: the next one begins a new series */
    uint64_t sent, received; /* serial numbers: of its last frame that wants a receipt; of its last receipt */
    uint64_t sent_bytes, received_bytes; /* as in struct frame_receipt */
    bool is_late;                        /* nobody waits for the receipts that it owes */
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
    uint64_t errands_end;     /* it is attached when so many errands are done */
    bool leaves;
    bool asks_for_key, has_key;      /* see lane_token.h */
    bool takes_notes;                /* it has GATEWAY_LEVEL 2 */
    bool is_locked_out;              /* it says that it could not log in again */
    struct message_place told_place; /* in the last FRAME_PLACE that was for all lanes */
    bool is_complete;                /* its lanes have all their subscriptions again */
    bool had_secret;                 /* among the requests that were just taken */
    uint64_t pong_ms, nodes_ms;      /* when these frames were sent last */
    struct node_lane **lanes;        /* by number; NULL: closed */
    uint32_t lanes_capacity;
    struct lane_list ready; /* they may have replies, or may end */
    struct lane_list ended; /* their FRAME_CLOSE waits for the log */
    struct link_shortcut shortcut;
    LIST_ENTRY(gateway_link) of_all;
};

struct links {
    LIST_HEAD(, gateway_link) all;
    uint32_t lanes_count;
    uint64_t done, done_ms;     /* how far writes had come, and when */
    struct lane_list held;      /* their input waited, and may be parsed now */
    struct lane_list asking;    /* they wait for FRAME_GO */
    uint64_t reserved_bytes[2]; /* for flights of ordinary requests, and for large ones */
    struct shortcut shortcut;
};

#define FOR_EACH_LINK(link, replica)                                                                         \
    for (struct gateway_link * (link) = LIST_FIRST(&(replica)->sessions->links->all); (link) != NULL;        \
         (link) = LIST_NEXT(link, of_all))

/* False: the frame breaks the protocol. */
bool lanes_take_frame(struct gateway_link *link, struct frame frame);
void lanes_parse_held(struct links *links);
/* It forgets the request that it has begun to parse. */
void lanes_restart_parser(struct node_lane *lane);
/* Not all that is meant for this client of a gateway has left yet. */
bool lanes_is_behind(const struct replica_client *client);
/* `lane` is the `connection` of its client. */
void lanes_mark_ready(struct node_lane *lane);
/* If the last request of its flight is answered, and has asked for that. */
void lanes_maybe_send_state(struct node_lane *lane);
/* Its gateway has got a key, so its lanes get tokens. */
void lanes_mark_all_ready(struct gateway_link *link);
/* Moves replies to the link's output. */
bool lanes_can_flush(const struct gateway_link *link);
void lanes_flush(struct gateway_link *link);
/* Sends FRAME_GO for the flights that have room now. */
void lanes_admit(struct replica *replica);
/* Its client was closed. */
void lanes_free(struct node_lane *lane);
void lanes_close_all(struct gateway_link *link);
/* After frames were added to its output. */
void lanes_note_output(const struct gateway_link *link);
/* Asserts what must hold of links, lanes and the table of gateways between two turns. */
void lanes_check(const struct replica *replica);

#endif
