/* gateway_frames.h: what a gateway and its node send each other after GATEWAY ATTACH.
 *
 * The node sends frames back to back. The gateway packs whole frames into requests of one argument. All
 * structs travel as they are in memory.
 */
#ifndef GATEWAY_FRAMES_H
#define GATEWAY_FRAMES_H

#include "byte_buffer.h"
#include "lane_mark.h"
#include "resp_parser.h"

#define GATEWAY_PROTOCOL "1" /* the first argument of GATEWAY ATTACH */

enum {
    GATEWAY_LANES_MAX = UINT16_MAX + 1,
    GATEWAY_NAME_BYTES_MAX = 64, /* with its terminator */
    GATEWAY_SECRET_BYTES = 32,
    GATEWAY_CHUNK_BYTES = 64 * 1024,        /* of one lane, before others have their turn */
    GATEWAY_WINDOW_BYTES = 512 * 1024,      /* of replies that a lane gets without FRAME_CREDIT */
    GATEWAY_NARROW_BYTES = 16 * 1024,       /* see FLIGHT_IS_NARROW */
    GATEWAY_SMALL_FLIGHT_BYTES = 32 * 1024, /* a larger one waits for FRAME_GO */
    GATEWAY_FLIGHT_REQUESTS_MAX = 4096,
    GATEWAY_KEPT_BYTES_MAX = 64 << 20, /* of all replies that a node keeps */
    GATEWAY_SERIALS = 1000000000,      /* a client's id ends with its serial number */
};

enum frame_kind {
    /* In both directions: */
    FRAME_DATA = 1, /* bytes of requests, or of replies and notes */
    FRAME_CLOSE,    /* the node sends exactly one for each FRAME_OPEN */
    /* To the node: */
    FRAME_OPEN,    /* struct frame_open, then the watched keys */
    FRAME_FLIGHT,  /* struct frame_flight */
    FRAME_CREDIT,  /* u32: so many more bytes may come */
    FRAME_HANG_UP, /* the application has left: its blocking command ends */
    FRAME_PING,
    FRAME_RELEASE, /* struct frame_release for each lane */
    FRAME_LEAVE,   /* the gateway stops for good */
    /* To the gateway: */
    FRAME_KEPT,     /* u64 flight, then each struct kept_reply with its bytes */
    FRAME_ATTACHED, /* u32: the gateway's id. No FRAME_KEPT follows */
    FRAME_GO,
    FRAME_PONG,        /* u8: the node is in contact with a leader, or leads a majority */
    FRAME_NODES,       /* the answer of GATEWAY NODES */
    FRAME_NEEDS_LOGIN, /* the lane may send only small requests until then */
};

/* Among the replies of a lane. All but the first have the form of a bulk string. */
enum {
    NOTE_ANSWERED = '.',   /* the next request is answered */
    NOTE_STATE = '@',      /* the same, with a struct lane_state */
    NOTE_MORE_STATE = '&', /* the same; its watched keys follow those that the gateway has */
    NOTE_REWRITTEN = '^',  /* the next request waits. After a failover, send this one instead */
};

struct frame_head {
    uint32_t size; /* of what follows */
    uint16_t lane, kind;
};

struct frame_open {
    uint32_t serial;
    uint16_t port;        /* of the application */
    uint16_t has_written; /* at another node, perhaps */
};

enum {
    FLIGHT_ASKS_STATE = 1, /* its last request is answered with NOTE_STATE */
    FLIGHT_RESTORES = 2,   /* it repeats answered requests, and must not touch any data */
    /* The node sends only GATEWAY_NARROW_BYTES more until the next FRAME_CREDIT or flight. That saves the
     * gateway memory, and nothing depends on it: nodes of 0.4.0 take no notice. */
    FLIGHT_IS_NARROW = 4,
    FLIGHT_TAKES_MORE_STATE = 8, /* the gateway knows NOTE_MORE_STATE, which that of 0.4.0 does not */
};

struct frame_flight {
    uint64_t number;
    uint32_t bytes, count;
    uint16_t logged_count; /* so many requests have a write behind them, and go through the log */
    uint16_t flags;
    uint32_t waited_ms; /* by its blocking command, at other nodes */
};

struct frame_release {
    uint64_t flight, lane;
};

/* Followed by the watched keys, and by the commands that make a new connection like this one. */
struct lane_state {
    uint64_t redirect_id;
    uint32_t watched_bytes, commands_count, subscriptions_count;
    uint8_t protocol, is_tracking, is_monitor, is_silent;
};

struct kept_reply {
    uint32_t place;
    uint32_t size; /* 0: it was dropped */
};

struct frame {
    uint16_t lane, kind;
    struct argument body;
};

/* The body is `first` and `rest` together. */
void frame_write_two(struct byte_buffer *to, enum frame_kind kind, uint16_t lane, struct argument first,
                     struct argument rest);
void frame_write(struct byte_buffer *to, enum frame_kind kind, uint16_t lane, const void *body, size_t size);
void frame_write_note(struct byte_buffer *to, char note, const struct byte_buffer *content);

/* These take something from the front of `bytes`. False: it is not whole, and `bytes` is as before. */
bool frame_take(struct argument *bytes, struct frame *frame);
bool frame_take_fixed(struct argument *bytes, void *to, size_t size);
bool frame_take_kept(struct argument *bytes, uint32_t *place, struct argument *reply);

/* Letters, digits and ".-_:/" only, so that it needs no quotes anywhere. */
bool gateway_name_is_valid(struct argument name);

#endif
