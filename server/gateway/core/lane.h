/* lane.h: what a gateway keeps of one connection of an application. gateway_check() asserts what the
 * comments say. */
#ifndef LANE_H
#define LANE_H

#include "footprint.h"
#include "gateway_peer.h"
#include "reply_scanner.h"
#include "subscription_set.h"
#include "timings.h"

#include <sys/queue.h>

enum memory_line { LINE_OF_REPLIES, LINE_OF_REQUESTS, MEMORY_LINES };

struct flight_request {
    uint32_t size;
    uint16_t traits;
    struct request_mode mode; /* after it */
    uint8_t database;         /* with REQUEST_SELECTS */
    bool subscribes;          /* see request_subscribes() */
    bool pops;                /* see request_pops() */
    bool ends_watch;          /* an EXEC or a ONCE, while keys are watched */
    enum {
        OWN_MESSAGE_NONE,
        OWN_MESSAGE_OF_SCRIPT,
        OWN_MESSAGE_ENDS_FLIGHT
    } __attribute__((packed)) own_message;
};

/* Requests that go to the node together. The next flight begins when all are answered. */
struct flight {
    struct frame_flight head;        /* its number is 0 while it is new */
    struct flight_request *requests; /* none if it restores */
    uint32_t capacity;
    uint32_t answered_count;
    uint32_t unanswered_bytes, unsent_bytes; /* the last ones of the flight; the former begin `input` */
    uint32_t setup_count;                    /* if it restores: so many must succeed, up to its MULTI */
    enum { FLIGHT_IS_NEW, FLIGHT_AWAITS_GO, FLIGHT_HAS_LEFT } stage;
    bool is_held;                 /* until order_release() lets it leave */
    uint64_t left_ms;             /* when it did so */
    uint32_t subscriptions_count; /* among the unanswered requests, of which they are the last */
    bool may_unsubscribe;         /* the next request may join it, though earlier flights wait */
    uint32_t script_end;          /* the place behind its first script, if it is a subscriber's; else 0 */
    bool awaits_messages;         /* it counts as restoring: see own_messages_write_request() */
    bool has_write;               /* unless it is new, it is then the `kept_flight` of its slot */
    /* It is a MULTI that is held until its EXEC comes: see gateway_multi.c. */
    uint64_t exec_due_ms;  /* 0: it is not */
    size_t searched_bytes; /* of the lane's input, for that EXEC */
};

/* How far a subscriber has come: see gateway_messages.c. */
struct lane_messages {
    struct message_place place; /* it has got all earlier ones; index 0: its node does not tell */
    struct byte_buffer passed;  /* the subscriptions by which it has got the one at that place, u32 each */
    bool may_repeat;            /* ... and they may come again */
    bool is_unsure;             /* some of these are among the whole bytes */
    bool is_behind;             /* while a FRAME_PLACE is taken */
    struct place_note next;     /* of the message that follows; subscription 0: none does */
    uint64_t lost_ms;           /* until when its subscriptions surely were at a node; 0: they are */
};

struct pending_subscription {
    uint64_t number;
    bool unsubscribes;
};

/* See gateway_caches.c. */
struct lane_cache {
    /* Of a connection that tracks: */
    bool is_bcast, is_optin, is_optout;
    bool said_yes, said_no; /* CLIENT CACHING, about its next command */
    bool has_tracked;
    uint64_t redirect_id;   /* with which it did so last */
    uint16_t listener_hint; /* the lane to which its invalidations went last */
    /* Of a connection that gets invalidations: */
    bool listens, hears_broadcasts; /* as of the last failover */
    bool has_unnamed_keys;          /* a script may have read them, or another listener has their names */
    LIST_HEAD(, cached_key) keys;
    size_t keys_count;
};

/* Of what one read of its connection has brought. */
struct arrival {
    uint64_t number, ms;
    uint64_t received_bytes; /* of its lane, with this input */
};

/* See gateway_order.c. */
struct lane_order {
    uint64_t received_bytes;
    struct byte_buffer arrivals;    /* of its input */
    struct byte_buffer pending;     /* its unanswered subscriptions */
    bool may_hear_of_writes;        /* by one of them */
    size_t unseen_bytes;            /* at the end of its input: not searched for subscriptions yet */
    struct resp_parser parser;      /* stands before these */
    bool is_broken;                 /* they are no request */
    uint64_t number;                /* of its place in the line: that of its flight, or of its backlog */
    uint64_t flight_number;         /* of its last flight */
    uint64_t last_trip_ms, trip_ms; /* how long its last flight took, and the quicker of the last two */
    bool is_in_line, is_described;
    struct footprint footprint; /* if it is both */
    TAILQ_ENTRY(gateway_lane) of_subscribing, of_line;
};

/* Before a request in a lane's input. See input_next(). */
struct input_cursor {
    uint64_t at;          /* among the `received_bytes` */
    uint64_t lacking_end; /* what these were when no whole request followed */
    struct request_mode mode;
};

/* See gateway_backlog.c. */
struct lane_backlog {
    uint64_t stalled_number;  /* input up to this number came while its flight had no answer */
    uint32_t flights_count;   /* of the backlog, that are answered */
    uint64_t first_flight_ms; /* when the first of these was */
    bool is_leaving;          /* the first request of its flight has kept its place */
    bool is_listed, has_cursor;
    bool has_blocked; /* the cursor stands behind a blocking command */
    struct input_cursor cursor;
    struct footprint footprint; /* of the transaction that is open at the cursor */
    uint64_t write_number;      /* of the last write before the cursor */
    TAILQ_ENTRY(gateway_lane) of_backlogged;
};

/* The input between `begin` and the cursor. See gateway_outage.c. */
struct waiting_requests {
    uint64_t begin;
    struct input_cursor cursor;
    uint64_t due_ms; /* when one of its writes has waited too long; 0: it has none */
    bool has_transaction;
};

/* See gateway_libraries.c. */
struct lane_library {
    uint64_t overdue_ms; /* 0: its name is not in the table */
    bool may_be_patient;
    enum greeting_stage {
        GREETING_BEGINS,
        GREETING_HAS_ONE_PING,
        GREETING_HAS_TWO_PINGS,
        GREETING_HAS_BEATEN, /* and nothing has come since */
        GREETING_IS_OVER
    } stage;
    uint64_t pong_ms;
    struct library_pool *pool; /* NULL: it has not greeted as Redisson does */
};

struct gateway_lane {
    struct gateway *gateway;
    void *connection; /* NULL: the application is gone */
    uint16_t number;
    struct frame_open open;
    struct gateway_peer peer;
    uint64_t created_ms;
    enum {
        LANE_CLOSED,
        LANE_OPEN,
        LANE_CLOSING
    } at_node;                  /* closed without a node; closing only if it is over */
    bool has_left;              /* nothing more comes from the application */
    bool has_given_up;          /* ... because it has waited for a reply in vain */
    bool was_quiet;             /* ... and it had stopped sending before */
    bool was_held_up;           /* ... and its flight has waited behind a backlog since */
    bool has_hung_up;           /* the node knows that it has left */
    bool has_told_of_giving_up; /* ... and that its writes must not begin */
    bool puts_back;             /* it has left, and `input` returns what was popped for it */
    bool is_late;               /* it had closed when the gateway woke: see gateway_waking.c */
    bool is_over;               /* no request is carried out any more: it has no input and no flight */
    bool is_sent_away;   /* it has waited too long, and its connection is to be closed. Its flight stays */
    bool needs_login;    /* the node has said so, and has served no ordinary request since */
    bool has_logged_in;  /* with a password */
    bool needs_restore;  /* its state is not at the node yet */
    bool has_lost_state; /* it has changed in a way that the gateway does not know */
    bool is_worker;      /* its last answered request had REQUEST_TAKES_JOB */
    bool has_missed_messages; /* so it is closed as soon as that is safe */
    bool is_unread;           /* the gateway takes no input from it */
    bool gets_library_errors; /* while they are given: see gateway_outage.c */
    bool has_answered_multi;  /* which is its first unanswered request: see gateway_multi.c */

    struct byte_buffer input;  /* unanswered requests, as they came */
    struct resp_parser parser; /* stands behind the flight */
    uint64_t told_of_input_ms; /* when the node last heard that a request is arriving */

    struct flight flight;
    uint32_t flight_requests_max; /* low after NOTE_REFUSED, so that little is sent in vain; 0: no limit */
    struct lane_order order;
    struct lane_backlog backlog;
    struct waiting_requests waiting;
    struct lane_library library;
    struct byte_buffer restore; /* the requests of a flight that restores */
    /* Its first so many requests may have taken the shortcut, and are the flight of this number. */
    struct {
        uint32_t count;
        uint64_t number;
    } repeat;
    uint64_t given_up_wait_ms; /* what waiting_since_ms was when it gave up; 0: it has not */
    uint64_t waiting_since_ms; /* of its first unanswered request; 0: it has none */
    uint64_t quiet_since_ms;   /* its application could send, and has not */
    struct lane_timing timing;
    struct wait_rank rank; /* of its request that blocks */

    struct byte_buffer replies; /* from the node, and not passed on yet */
    struct reply_scanner scanner;
    size_t whole_bytes;    /* of those: whole ones, which wait for their note */
    bool has_error;        /* among these */
    uint32_t credit_bytes; /* that the node is owed */
    bool is_narrow;        /* see FLIGHT_IS_NARROW */
    uint32_t narrow_bytes; /* that have come since */
    struct byte_buffer output;
    struct byte_buffer late_replies; /* see gateway_own_messages.c */
    bool holds_output;               /* see failover_release_output() */

    /* What the answered requests have left: */
    struct request_mode mode;
    struct lane_state state;
    struct byte_buffer state_bytes; /* what follows a struct lane_state */
    uint32_t select_bytes;          /* the last of these are a SELECT that the gateway has added */
    uint64_t selected;              /* a bit for each database that this login has selected */
    struct byte_buffer token;       /* of NOTE_TOKEN */
    struct byte_buffer login;       /* an AUTH, while it has no token */
    uint64_t login_hash;            /* 0: it has given no password */
    struct lane_messages messages;
    struct subscription_set subscriptions;
    struct lane_cache cache;
    struct byte_buffer prepared; /* the last requests, if they have REQUEST_PREPARES */
    uint32_t prepared_count;

    /* Its first request is an EXEC that has run, and that is being completed: see gateway_locals.c. */
    struct byte_buffer kept_exec; /* the reply that the cluster has kept; empty: it is not so */
    struct byte_buffer is_asked;  /* a bool for each of its commands: it is sent again */

    size_t counted_bytes;
    bool is_promised;         /* its window counts in `promised_bytes` */
    uint64_t arrival_ms;      /* when bytes came for it last, from either side */
    uint64_t client_moved_ms; /* when its application last sent or took some, or had none to take */
    bool is_in_line[MEMORY_LINES];
    TAILQ_ENTRY(gateway_lane) of_line[MEMORY_LINES];
    struct lanes *list; /* `due` or `sending`; NULL: neither */
    TAILQ_ENTRY(gateway_lane) of_list, of_all;
};

#endif
