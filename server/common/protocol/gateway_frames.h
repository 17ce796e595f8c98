/* gateway_frames.h: what a gateway and its node send each other after GATEWAY ATTACH.
 *
 * The node sends frames back to back. The gateway packs whole frames into requests of one argument. All
 * structs travel as they are in memory.
 *
 * The node says its GATEWAY_LEVEL in FRAME_ATTACHED, and a gateway refuses a lower one. Both skip what
 * follows the fields that they know.
 */
#ifndef GATEWAY_FRAMES_H
#define GATEWAY_FRAMES_H

#include "byte_buffer.h"
#include "lane_mark.h"
#include "message_place.h"
#include "resp_parser.h"
#include "wait_rank.h"

/* The byte of FRAME_PING: why the gateway could not come again. */
enum { GATEWAY_LOCKOUT_LOGIN = 1, GATEWAY_LOCKOUT_CONNECTION = 2 };

/* The byte of FRAME_HANG_UP: the application has waited in an outage, or at a silent node, before it left.
 * Then no further write of its lane begins, even one that was sent before this frame. Each is answered with
 * -CLUSTERDOWN. If one has left the node and is not decided yet, the node closes the gateway's connection.
 * Flights with FLIGHT_PUTS_BACK still run. Nodes before 0.8.0 skip the byte. */
enum { HANG_UP_HAS_GIVEN_UP = 1 };

/* In the reply to GATEWAY NODES, before the id of each cluster that this one has replaced. Older gateways
 * take the two words for a bad address. */
#define GATEWAY_REPLACES " replaces "

/* Only in that reply, before the 16 digits of backup_origin_of(). A bad address too. */
#define GATEWAY_ORIGIN "origin"

/* In an error of protected mode. It says nothing of the gateway's login. */
#define GATEWAY_USERS_UNKNOWN "this node has not learned the cluster's users yet"

/* Only in FRAME_NODES, before HOST:PORT of a standby. Older gateways take that for a bad address too. */
#define GATEWAY_STANDBY "standby"

/* Only in FRAME_NODES, for a member that the node has not met since its start. Another bad address. */
#define GATEWAY_UNMET " unmet member"

#define GATEWAY_PROTOCOL "1" /* the first argument of GATEWAY ATTACH */

enum {
    GATEWAY_LEVEL = 3,
    GATEWAY_LANES_MAX = UINT16_MAX + 1,
    GATEWAY_NAME_BYTES_MAX = 64, /* with its terminator */
    GATEWAY_SECRET_BYTES = 32,
    GATEWAY_APPLICATION_HOST_BYTES = 50,    /* with its terminator */
    GATEWAY_CHUNK_BYTES = 64 * 1024,        /* of one lane, before others have their turn */
    GATEWAY_WINDOW_BYTES = 512 * 1024,      /* of replies that a lane gets without FRAME_CREDIT */
    GATEWAY_NARROW_BYTES = 16 * 1024,       /* see FLIGHT_IS_NARROW */
    GATEWAY_SMALL_FLIGHT_BYTES = 32 * 1024, /* a larger one waits for FRAME_GO */
    GATEWAY_FLIGHT_REQUESTS_MAX = 4096,
    GATEWAY_FLIGHT_TRIES = 256, /* flights are numbered in such steps. Those between are for repeats */
    GATEWAY_SHORTCUT_BYTES_MAX = 128 * 1024, /* of a flight with FLIGHT_ONLY_PUBLISHES */
    GATEWAY_MESSAGES_BYTES_MAX = 4 << 20,    /* that FRAME_MESSAGES brings beyond the last FRAME_RECEIPT */
    GATEWAY_KEPT_BYTES_MAX = 64 << 20,       /* of all replies that a node keeps */
    GATEWAY_SERIALS = 1000000000,            /* a client's id ends with its serial number */
};

enum frame_kind {
    /* In both directions: */
    FRAME_DATA = 1, /* bytes of requests, or of replies and notes */
    FRAME_CLOSE,    /* the node sends exactly one for each FRAME_OPEN */
    /* To the node: */
    FRAME_OLD_OPEN, /* of a gateway before 0.5.0: its clients get an error */
    FRAME_FLIGHT,   /* struct frame_flight */
    FRAME_CREDIT,   /* u32: so many more bytes may come */
    FRAME_HANG_UP,  /* the application has left: its blocking command ends. A u8 may follow */
    FRAME_PING, /* u8 lockout. A u64 of the gateway's clock may follow, and then its load (load_report.h) */
    FRAME_RELEASE, /* struct frame_release for each lane */
    FRAME_LEAVE,   /* the gateway stops for good */
    /* To the gateway: */
    FRAME_KEPT,     /* u64 flight, then each struct kept_reply with its bytes */
    FRAME_ATTACHED, /* u32 the gateway's id, u32 the node's level. No FRAME_KEPT follows */
    FRAME_GO,
    FRAME_PONG,        /* struct frame_pong. If pings have a clock: that u64, plus the ns since it came */
    FRAME_NODES,       /* the answer of GATEWAY NODES */
    FRAME_NEEDS_LOGIN, /* the lane may send only small requests until then */
    /* To the node: struct frame_open, struct lane_origin, the lane's token, then the watched keys */
    FRAME_OPEN,
    /* To the gateway: a struct message_place. Its subscribers have got all earlier messages, but for the
     * lanes that follow (u16 each) */
    FRAME_PLACE,
    /* To the gateway: struct frame_messages, then a FRAME_DATA for each subscriber. An empty one stands
     * for the same bytes again. The frame's own lane is the publisher's, at its gateway */
    FRAME_MESSAGES,
    FRAME_RECEIPT, /* To the node: struct frame_receipt */
    /* To the node: one more request for a small flight with FLIGHT_ASKS_STATE, which stays small */
    FRAME_APPEND,
};

/* Among the replies of a lane. Those with content have the form of a bulk string, but for NOTE_PLACE. */
enum {
    NOTE_ANSWERED = '.',   /* the next request is answered */
    NOTE_STATE = '@',      /* the same, with a struct lane_state */
    NOTE_MORE_STATE = '&', /* the same; its watched keys follow those that the gateway has */
    NOTE_REWRITTEN = '^',  /* the next request waits. After a failover, send this one instead */
    NOTE_TOKEN = '/',      /* at the next node, this proves the lane's login. Empty: it has none */
    NOTE_PLACE = '`',      /* a struct place_note follows at once */
    NOTE_RANK = '<',       /* the next request waits with this struct wait_rank: see FLIGHT_HAS_RANK */
    NOTE_REFUSED = '?',    /* the next request is answered with an error, and its flight ends there */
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
    ORIGIN_IS_LOCAL = 1,        /* the application is on the gateway's machine */
    ORIGIN_HAS_CERTIFICATE = 2, /* it had to show one */
};

struct lane_origin {
    uint64_t age_ms;
    struct message_place place; /* from which its subscriptions go on; index 0: they begin now */
    uint32_t token_bytes;
    uint8_t flags;
    char host[GATEWAY_APPLICATION_HOST_BYTES]; /* as CLIENT LIST shows it; "": a Unix socket */
} __attribute__((packed));

struct place_note {
    struct message_stamp stamp;
    /* Stands for the channel or pattern by which the next message comes. 0: no message follows, and the lane
     * has got all before that place. */
    uint32_t subscription;
} __attribute__((packed));

/* See server/replica/session/lanes/shortcut.h. */
struct frame_messages {
    uint64_t serial; /* 0: the node wants no receipt */
    uint64_t series; /* see seen_flights.h */
    struct flight_id flight;
} __attribute__((packed));

struct frame_receipt {
    uint64_t serial; /* of the last FRAME_MESSAGES that had one */
    uint64_t bytes;  /* that all of them have brought, counted for each subscriber */
};

struct frame_pong {
    uint8_t can_serve;     /* the node is in contact with a leader, or leads a majority */
    uint32_t logins;       /* another number whenever passwords may have changed */
    uint8_t is_announcing; /* some members have yet to hear of the messages whose replies were kept */
} __attribute__((packed));

enum {
    FLIGHT_ASKS_STATE = 1, /* its last request is answered with NOTE_STATE */
    FLIGHT_RESTORES = 2,   /* it repeats answered requests, and must not touch any data */
    /* The node sends only GATEWAY_NARROW_BYTES more until the next FRAME_CREDIT or flight. That saves the
     * gateway memory, and nothing depends on it. */
    FLIGHT_IS_NARROW = 4,
    /* Older gateways set 8, which means nothing. */
    FLIGHT_PUTS_BACK = 16,      /* it returns what was popped for an application that has left */
    FLIGHT_ONLY_PUBLISHES = 32, /* and it is no repeat. So it may take the shortcut */
    /* The struct wait_rank of its blocking command follows, and the gateway knows NOTE_RANK. */
    FLIGHT_HAS_RANK = 64,
    FLIGHT_MAY_END_EARLY = 128, /* with NOTE_REFUSED. The gateway sends the rest again */
};

struct frame_flight {
    uint64_t number;
    uint32_t bytes, count;
    uint16_t logged_count; /* so many go through the log: they publish, or have a write behind them */
    uint16_t flags;
    uint32_t waited_ms; /* by its first request if that blocks, at other nodes */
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
void frame_write_place(struct byte_buffer *to, struct place_note note);

/* These take something from the front of `bytes`. False: it is not whole, and `bytes` is as before. */
bool frame_take(struct argument *bytes, struct frame *frame);
bool frame_take_fixed(struct argument *bytes, void *to, size_t size);
bool frame_take_kept(struct argument *bytes, uint32_t *place, struct argument *reply);

/* Letters, digits and ".-_:/" only, so that it needs no quotes anywhere. */
bool gateway_name_is_valid(struct argument name);

#endif
