/* gateway_internal.h: what the files of this folder share. gateway_check() asserts what the comments say. */
#ifndef GATEWAY_INTERNAL_H
#define GATEWAY_INTERNAL_H

#include "gateway.h"
#include "lane.h"
#include "minimum.h"
#include "probes.h"
#include "seen_flights.h"

#include <assert.h>
#include <sys/queue.h>

#define REPLY_UNKNOWN "-UNKNOWN the write may or may not have happened; do not retry it blindly\r\n"
#define REPLY_ADVICE                                                                                         \
    "If you have raised your library's timeout, start the gateway with library-timeouts raised"

TAILQ_HEAD(lanes, gateway_lane);

/* Lanes that wait for memory: see gateway_memory.c. */
struct line_of_lanes {
    struct gateway_lane *first; /* it has its turn, and is not among those that wait; NULL: none */
    struct lanes waiting;
    uint64_t turn_ms; /* when the last turn ended */
};

/* What belongs to a lane's number, and outlives the lane. */
struct lane_slot {
    struct gateway_lane *lane; /* NULL: the number is free */
    uint32_t next_free;        /* from 1 */
    uint64_t kept_flight;      /* whose replies the cluster may still keep; 0: none */
};

/* Who answers at an address: see gateway_clusters.c. */
enum finding {
    FOUND_NOT_YET,
    FOUND_NOBODY,   /* or a node that was wiped, or one of a replaced cluster */
    FOUND_SOMEBODY, /* who is there, but has named no cluster */
    FOUND_OWN,
    FOUND_SUCCESSOR,
    FOUND_COPY,
    FOUND_STRANGER,
};

struct gateway_node {
    struct gateway *gateway;
    void *connection;
    struct gateway_address address;
    uint32_t place; /* among the candidates */
    enum {
        NODE_LOGS_IN,
        NODE_IS_ASKED,
        NODE_CAN_SERVE,
        NODE_ATTACHES,
        NODE_SENDS_KEPT,
        NODE_IS_ATTACHED
    } stage;
    bool leads, is_in_contact, has_sent_login;
    bool is_doubted;                                /* see gateway_node_doubt() */
    bool is_present;                                /* see gateway_node_set_present() */
    bool refuses_login, has_no_leader;              /* as its error says */
    bool is_of_probe;                               /* it has answered while the gateway was ready */
    enum finding found;                             /* FOUND_NOT_YET until it has named its cluster */
    uint64_t named_places;                          /* a bit for each candidate that it names as a member */
    char cluster_id[33], origin[ORIGIN_DIGITS + 1]; /* the second may be empty */
    uint64_t heard_ms;                              /* or when its stage began */
    struct byte_buffer input, output;
};

/* See gateway_caches.c. */
struct cached_keys {
    struct hash_chains by_name;
    TAILQ_HEAD(, cached_key) by_age;
    uint64_t bytes;
};

/* See gateway_order.c. */
struct gateway_order {
    struct lanes subscribing, line, backlogged;
    uint64_t last_number;
    uint64_t outage_number; /* input up to this number was there while the gateway was not ready */
    uint64_t draining_number, draining_ms; /* the same, and when, for the last backlog of an outage */
    struct last_writes backlog_writes;
    uint64_t unsubscribing_max; /* up to this number, UNSUBSCRIBE may join a flight that has left */
    uint64_t resending_until_ms, backlog_look_ms;
    bool needs_room; /* at the node, for the line to move */
};

struct gateway {
    struct gateway_options options;
    struct gateway_io io;
    struct gateway_numbers numbers;
    uint64_t now_ms;
    uint8_t lockout;          /* why `is_locked_out` is set */
    bool has_asked_for_login; /* a node has, of some lane */
    bool keeps_members;       /* through a restart */
    bool needs_learnt;        /* no address of the options leads to its cluster: see gateway_probe.c */

    struct gateway_node *node; /* that it attaches to, or is attached to; NULL: none */
    struct candidate {
        struct gateway_address address;
        struct gateway_node *node; /* NULL: there is no connection */
        uint64_t next_ms, logged_ms;
        bool is_standby;                 /* when the gateway last heard of its cluster */
        enum finding found;              /* by the last try since the gateway was ready */
        char cluster_id[33];             /* the last that was named there */
        uint64_t seen_ms;                /* when a try last ended at somebody who may be a member */
    } candidates[2 * GATEWAY_NODES_MAX]; /* those of the options, then those that it has learnt */
    uint32_t candidates_count;
    char cluster_id[33];            /* until it has attached: of the stored members */
    char origin[ORIGIN_DIGITS + 1]; /* of that cluster; "": nobody has told it */
    uint32_t id, generation;
    uint32_t tries_count;     /* to attach, since the last success */
    uint64_t ready_ms;        /* when it last heard that its node can serve */
    uint64_t unready_ms;      /* when it last was not ready */
    uint64_t silent_ms;       /* when its node last had been silent for a moment */
    uint64_t linked_ms;       /* when its node last surely had its subscriptions */
    uint64_t woken_ms;        /* when this process last went on after it stood still */
    uint64_t waking_since_ms; /* see gateway_waking.c; 0: it is awake */
    struct gateway_probe probe;
    struct gateway_meter meter;
    struct gateway_order order;
    bool holds_output;                       /* of some lane */
    uint64_t ping_ms, outage_ms, release_ms; /* when these are due */
    uint64_t last_flight, released_flight;   /* the second is what the first was at the last release */
    struct cached_keys cached;
    LIST_HEAD(, library_pool) pools;
    struct seen_flights seen;
    struct frame_receipt receipt, last_receipt; /* of now, and as the node knows it */
    struct byte_buffer frames; /* for the node, and not packed into a request yet; none after a turn */
    enum { GATEWAY_RUNS, GATEWAY_STOPS, GATEWAY_HAS_LEFT } life;

    struct lanes all, due, sending; /* none is due after a turn; the last ones wait for room at the node */
    struct line_of_lanes lines[MEMORY_LINES];
    uint64_t promised_bytes; /* the windows of flights that are not narrow */
    struct lane_slot *slots;
    uint32_t slots_count, slots_capacity, first_free;
    struct resp_parser parser; /* to look at a request again */
};

#define FOR_EACH_LANE(lane, gateway)                                                                         \
    for (struct gateway_lane * (lane) = TAILQ_FIRST(&(gateway)->all); (lane) != NULL;                        \
         (lane) = TAILQ_NEXT(lane, of_all))

static inline bool gateway_is_attached(const struct gateway *gateway)
{
    return gateway->node != NULL && gateway->node->stage == NODE_IS_ATTACHED;
}

static inline bool gateway_is_waking(const struct gateway *gateway)
{
    return gateway->waking_since_ms != 0;
}

static inline bool flights_have_room(const struct gateway *gateway)
{
    enum { NODE_OUTPUT_BYTES_MAX = 256 * 1024 };
    return gateway_is_attached(gateway) && !gateway_is_waking(gateway) &&
           byte_buffer_size(&gateway->node->output) < NODE_OUTPUT_BYTES_MAX;
}

/* Of the last input that an outage or its backlog may have held up. */
static inline uint64_t order_last_delayed(const struct gateway *gateway)
{
    return max_u64(gateway->order.outage_number, gateway->order.draining_number);
}

static inline bool flight_is_on(const struct flight *flight)
{
    return flight->answered_count < flight->head.count;
}

static inline bool flight_restores(const struct flight *flight)
{
    return (flight->head.flags & FLIGHT_RESTORES) != 0;
}

/* Of its first unanswered request; 0 if there is none. */
static inline unsigned flight_next_traits(const struct flight *flight)
{
    return flight_is_on(flight) && !flight_restores(flight) ? flight->requests[flight->answered_count].traits
                                                            : 0;
}

static inline bool flight_blocks(const struct flight *flight)
{
    return flight_is_on(flight) && !flight_restores(flight) &&
           (flight->requests[flight->head.count - 1].traits & REQUEST_BLOCKS) != 0;
}

static inline bool flight_has_sent_write(const struct flight *flight)
{
    return flight_is_on(flight) && flight->stage == FLIGHT_HAS_LEFT && flight->has_write;
}

static inline bool lane_is_stranger(const struct gateway_lane *lane)
{
    return lane->needs_login && !lane->has_logged_in;
}

static inline bool lane_needs_credit(const struct gateway_lane *lane)
{
    return (lane->is_narrow && lane->narrow_bytes >= GATEWAY_NARROW_BYTES) ||
           lane->credit_bytes >= GATEWAY_WINDOW_BYTES / 2;
}

static inline bool lane_takes_no_replies(const struct gateway_lane *lane)
{
    return lane_needs_credit(lane) && byte_buffer_size(&lane->output) >= GATEWAY_WINDOW_BYTES;
}

/* Its application has given up in an outage, and may be sending its requests again on a new connection. */
static inline bool lane_is_abandoned(const struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    return lane->given_up_wait_ms != 0 && !lane->puts_back &&
           (!gateway->numbers.is_ready || lane->was_held_up ||
            lane->given_up_wait_ms <= gateway->unready_ms ||
            lane->given_up_wait_ms <= gateway->order.draining_ms ||
            (lane->was_quiet && lane->given_up_wait_ms <= gateway->silent_ms));
}

/* ---- gateway_lists.c ---- */

void lane_move_to(struct gateway_lane *lane, struct lanes *list);
/* It is looked at when the turn ends. */
void lane_mark_due(struct gateway_lane *lane);
/* Of the list that it is in. */
void lane_move_to_front(struct gateway_lane *lane);

/* ---- gateway_input.c ---- */

/* The one that has completed the first `size` bytes of its input. A lane that puts back has none. */
struct arrival input_arrival(const struct gateway_lane *lane, size_t size);
/* Those of answered requests. */
void input_drop_old_arrivals(struct gateway_lane *lane);
struct input_cursor input_begin(const struct gateway_lane *lane);
/* Moves behind the next request, which is valid until the next use of `gateway->parser`. False: no whole one
 * is left. */
bool input_next(struct gateway_lane *lane, struct input_cursor *cursor, struct command_call *call,
                unsigned *traits);

/* ---- gateway_order.c ---- */

static inline size_t order_subscriptions_count(const struct gateway_lane *lane)
{
    return byte_buffer_size(&lane->order.pending) / sizeof(struct pending_subscription);
}
/* So many bytes were added to its input. */
void order_note_input(struct gateway_lane *lane, size_t size);
/* The parser has just found the lane's next one, which ends at `end` of its input. */
void order_note_subscription(struct gateway_lane *lane, const struct resp_parser *parser, size_t end);
/* Notes those behind its flight. */
void order_look_ahead(struct gateway_lane *lane);
/* The first ones are answered. */
void order_end_subscriptions(struct gateway_lane *lane, size_t count);
void order_forget_input(struct gateway_lane *lane);
/* The first `size` bytes of its input have waited in an outage. */
bool order_has_seen_outage(const struct gateway_lane *lane, size_t size);
/* Whether the request that the lane has just parsed may join its new flight. */
bool order_lets_gather(const struct gateway_lane *lane, const struct flight_request *request);
/* Whether its next subscription may join the flight that has left. If not, the lane is due when it may. */
bool order_lets_append(const struct gateway_lane *lane);
/* It has made a flight of its input, or has found no request. */
void order_note_flight(struct gateway_lane *lane);
/* Whenever it is due: for its input, while its connection is restored, and for its backlog. */
void order_keep_place(struct gateway_lane *lane);
/* Its flight is answered. */
void order_end_flight(struct gateway_lane *lane);
/* After a failover has dropped all flights. */
void order_begin_resending(struct gateway *gateway);
/* While no lane is due. Sends the flights that may leave. False: nothing has changed. */
bool order_release(struct gateway *gateway, void (*send)(struct gateway_lane *lane));

/* ---- gateway_backlog.c ---- */

/* The number of the first request behind its flight, if later writes have to wait for the writes there. These
 * are then among the `backlog_writes`. Otherwise 0. */
uint64_t backlog_find_place(struct gateway_lane *lane);
/* If it has such a place: writes that have arrived before this time may pass it. */
uint64_t backlog_holds_from_ms(const struct gateway_lane *lane);
/* Before it gathers one. */
void backlog_begin_flight(struct gateway_lane *lane);
/* Whether a flight of its backlog may reach to `end` of its input. */
bool backlog_lets_gather(const struct gateway_lane *lane, size_t end);
/* Its flight is answered. */
void backlog_end_flight(struct gateway_lane *lane);
/* Whenever the lane is due. */
void backlog_update(struct gateway_lane *lane);
void backlog_forget(struct gateway_lane *lane);
void backlog_tick(struct gateway *gateway);

/* ---- gateway_libraries.c ---- */

/* Before it is added. */
void libraries_note_input(struct gateway_lane *lane);
/* Its first request. */
void libraries_note_answered(struct gateway_lane *lane, struct argument request, unsigned traits);
/* The gateway cannot tell whether the application stays silent from now on. */
void libraries_end_silence(struct gateway_lane *lane);
void libraries_forget(struct gateway_lane *lane);
bool libraries_is_redisson(struct gateway_lane *lane);
/* Of the request that begins at this offset of the lane's input: it is a pop that must not begin. */
bool libraries_is_overdue(struct gateway_lane *lane, const struct flight_request *request, size_t at);
bool libraries_has_overdue_flight(struct gateway_lane *lane);

/* Its flight has a request that must not begin any more. */
static inline bool lane_has_spoilt_flight(struct gateway_lane *lane)
{
    return flight_is_on(&lane->flight) && !flight_restores(&lane->flight) &&
           (lane_is_abandoned(lane) || libraries_has_overdue_flight(lane));
}

/* ---- gateway_outage.c ---- */

/* For how long the gateway stays at a node that cannot serve. */
uint64_t outage_leave_ms(const struct gateway *gateway);
/* If it has missed messages. */
void outage_maybe_close_subscriber(struct gateway_lane *lane);
/* Before failover_end(). */
void outage_end(struct gateway *gateway, bool is_known);
/* True: the gateway has to leave its node. */
bool outage_tick(struct gateway *gateway);

/* ---- gateway_lane.c ---- */

/* Its node does not have it any more. */
void lane_leave_node(struct gateway_lane *lane);
void lane_leave_line(struct gateway_lane *lane, enum memory_line kind);
/* If it is the first of a line, the next one may have its turn. */
void lane_end_turn(struct gateway_lane *lane);
/* Its unanswered requests will be parsed again. */
void lane_drop_flight(struct gateway_lane *lane);
/* Drops all but its output. */
void lane_end(struct gateway_lane *lane);
/* The same, for a reason of the gateway's own. */
void lane_drop(struct gateway_lane *lane);
void lane_count_memory(struct gateway_lane *lane);
void lane_free(struct gateway_lane *lane);

/* ---- gateway_memory.c ---- */

/* False: the next flight has to be narrow. */
bool memory_has_window(const struct gateway *gateway);
/* Whether more of its reply, or of its requests, may come in. False: it waits for its turn. */
bool memory_admits(struct gateway_lane *lane, enum memory_line kind);
/* Above client-memory, disconnects the client that takes the most. */
void memory_enforce(struct gateway *gateway);
void memory_tick(struct gateway *gateway);
uint64_t memory_deadline_ms(const struct gateway *gateway);

/* ---- gateway_state.c: what a connection needs at the next node ---- */

/* Its first request is answered. */
void lane_state_follow(struct gateway_lane *lane, struct argument request, unsigned traits, bool has_failed);
/* False: the note is broken. */
bool lane_state_take_note(struct gateway_lane *lane, struct argument note);
void lane_state_take_token(struct gateway_lane *lane, struct argument token);
/* In place of that note. */
void lane_state_select(struct gateway_lane *lane, uint8_t database);
/* The same, before an EXEC is answered. */
void lane_state_end_exec(struct gateway_lane *lane, bool has_run);
/* False: its connection ends at a failover. */
bool lane_state_can_move(const struct gateway_lane *lane);
/* Fills `restore`, and returns the number of its requests. The prepared ones are last. */
uint32_t lane_state_write(struct gateway_lane *lane);
/* How many of the prepared requests may fail again: those behind a MULTI, or all if there is none. */
uint32_t lane_state_count_queued(struct gateway_lane *lane);

/* ---- gateway_foreseen.c ---- */

/* Adds REQUEST_IS_FORESEEN if the request is such a one. */
void foreseen_describe(const struct gateway_lane *lane, const struct command_call *call,
                       struct flight_request *request);
/* A request that changes the state of its connection has succeeded. */
void foreseen_note_change(struct gateway_lane *lane, const struct command_call *call);
/* For the lane's first request, which is foreseen. */
void foreseen_write_reply(struct gateway_lane *lane, struct byte_buffer *out);

/* ---- gateway_caches.c ---- */

/* The lane's state has come from its node. */
void caches_note_state(struct gateway_lane *lane);
/* The first request of a tracking client is answered. `prepared`: those that count together with it. */
void caches_note_answered(struct gateway_lane *lane, struct argument prepared, struct argument request);
/* The flight of a tracking client leaves. */
void caches_note_flight(struct gateway_lane *lane);
/* Between two replies. Invalidates the keys for which there is no room. */
void caches_shrink(struct gateway *gateway);
/* Of a lane that gets invalidations, and of all such lanes. */
void caches_flush(struct gateway_lane *lane);
void caches_flush_all(struct gateway *gateway);
void caches_forget(struct gateway_lane *lane);

/* ---- gateway_flights.c ---- */

/* Makes a flight of the lane's input, if it has none, and looks at the rest. */
void flights_maybe_begin(struct gateway_lane *lane);
void flights_open_lane(struct gateway_lane *lane);
/* Sends what the lane has for the node. */
void flights_advance(struct gateway_lane *lane);
/* Moves the frames to the node's output. */
void flights_pack(struct gateway *gateway);

/* ---- gateway_multi.c ---- */

/* In an outage, answers a MULTI that is the lane's first request. */
void multi_maybe_answer(struct gateway_lane *lane);
/* The request that the lane has just parsed is a MULTI without its EXEC. It has waited in an outage, or may
 * have to, behind the rest of its flight. */
bool multi_has_to_wait(struct gateway_lane *lane, const struct flight_request *request);
/* The lane's new flight is such a MULTI. */
void multi_await_exec(struct gateway_lane *lane);
/* Lets those go whose EXEC has come, and closes those that have waited in vain. */
void multi_tick(struct gateway *gateway);

/* ---- gateway_waking.c ---- */

void waking_begin(struct gateway *gateway);
void waking_tick(struct gateway *gateway);
/* Before its flight is sent. It may end the lane. */
void waking_maybe_refuse(struct gateway_lane *lane);

/* ---- gateway_returns.c ---- */

/* The whole bytes answer this pop of an application that has left. True: the lane now returns its items. */
bool returns_maybe_begin(struct gateway_lane *lane, struct argument request);

/* ---- gateway_answers.c ---- */

/* False: the replies make no sense, and the lane has to end. */
bool answers_take(struct gateway_lane *lane, struct argument data);
/* Answers the first request without the node. */
void answers_give(struct gateway_lane *lane, struct argument reply);
/* The same for an overdue pop that is in no flight. */
void answers_refuse_pop(struct gateway_lane *lane, const struct flight_request *request);
/* Passes on the whole messages that have come, before the lane ends. */
void answers_pass_rest(struct gateway_lane *lane);

/* ---- gateway_messages.c ---- */

/* A NOTE_PLACE. */
void messages_take_note(struct gateway_lane *lane, struct argument note);
/* The message behind that note has come. False: the application has got it before. */
bool messages_is_new(struct gateway_lane *lane);
/* A FRAME_PLACE. False: it is broken. */
bool messages_take_place(struct gateway *gateway, struct argument body);
void messages_begin_failover(struct gateway_lane *lane);
/* It has been without a node for so long that it may have missed some. */
bool messages_are_lost(const struct gateway_lane *lane);
/* Sets `has_missed_messages` if that is so. Its subscriptions then begin anew at the next node. */
void messages_note_loss(struct gateway_lane *lane);
void messages_forget(struct gateway_lane *lane);

/* ---- gateway_own_messages.c ---- */

/* Sets `own_message` of the request. */
void own_messages_describe(const struct gateway_lane *lane, const struct command_call *call,
                           struct flight_request *request);
/* Whether the request may join the lane's new flight. */
bool own_messages_let_gather(const struct gateway_lane *lane, const struct flight_request *request);
/* A script before its first unanswered request may have published to it. */
bool own_messages_precede_next(const struct gateway_lane *lane);
/* Its output from this offset on has to wait for such messages. */
void own_messages_hold_output(struct gateway_lane *lane, size_t from);
static inline bool own_messages_are_awaited(const struct gateway_lane *lane)
{
    return byte_buffer_size(&lane->late_replies) > 0;
}
/* Fills `restore` with one request, whose reply follows these messages. */
void own_messages_write_request(struct gateway_lane *lane);
/* That reply has come, or the lane cannot wait for it. Passes on the replies that have waited. */
void own_messages_end_wait(struct gateway_lane *lane);

/* ---- gateway_shortcut.c ---- */

/* A FRAME_MESSAGES. False: it is broken. */
bool shortcut_take_messages(struct gateway *gateway, struct frame frame);
void shortcut_send_receipt(struct gateway *gateway);
/* Before the lane's flight is dropped, to be sent again. */
void shortcut_prepare_repeat(struct gateway_lane *lane);

/* ---- gateway_meter.c ---- */

/* Before the lane's new input is added. */
void meter_time_input(struct gateway_lane *lane);
/* The flight of a lane that is timed has been answered. */
void meter_note_flight(struct gateway_lane *lane);
/* ... and its replies have left. */
void meter_note_sent(struct gateway_lane *lane);
/* Appends what follows the first byte of a ping. */
void meter_write_ping(struct gateway *gateway, struct byte_buffer *ping);
/* What follows the struct of a pong. */
void meter_take_echo(struct gateway *gateway, struct argument rest);

/* ---- gateway_locals.c ---- */

/* The cluster has kept this reply for the first request. True: the next node has to complete it. */
bool locals_begin(struct gateway_lane *lane, struct argument kept);
static inline bool locals_are_asked(const struct gateway_lane *lane)
{
    return byte_buffer_size(&lane->kept_exec) > 0;
}
/* That node has answered. Makes the whole reply of the lane's whole bytes. False: they do not fit. */
bool locals_complete(struct gateway_lane *lane);

/* ---- gateway_failover.c ---- */

/* The connection to the node is gone. */
void failover_begin(struct gateway *gateway);
bool failover_take_kept(struct gateway_lane *lane, struct argument body);
/* The gateway is attached. `is_known`: the cluster had not forgotten it. */
void failover_end(struct gateway *gateway, bool is_known);
/* The kept reply to a message waits, as any other, until all nodes have heard of its entry. Otherwise a later
 * SUBSCRIBE or UNSUBSCRIBE could pass the message at a node that lags. This ends the wait. */
void failover_release_output(struct gateway *gateway);
/* Answers all its requests with -UNKNOWN or -CLUSTERDOWN. They stay in the lane. */
void failover_refuse_rest(struct gateway_lane *lane);
/* Without a node: the same for its first request, which is then done with. */
void failover_fail_request(struct gateway_lane *lane);
/* Its unanswered requests, up to the last write that may have run. A popped job goes back instead. */
uint32_t failover_count_in_doubt(const struct gateway_lane *lane);
/* Closes its connection. A write in flight stays until its outcome is known: its job may have to go back. */
void failover_send_away(struct gateway_lane *lane);

/* ---- gateway_clusters.c ---- */

void clusters_note_answer(struct gateway_node *node, const char *line);    /* to GATEWAY NODES */
const char *clusters_find_objection(const struct gateway_node *node);      /* NULL: it may attach now */
void clusters_note_failure(struct gateway_node *node, const char *reason); /* while it is not ready */
/* Before failover_end(). The cluster of its node is its own from now on. */
void clusters_note_attached(struct gateway *gateway);

/* ---- gateway_members.c ---- */

void members_add(struct gateway *gateway, const struct stored_members *members);
/* A node of its cluster has answered GATEWAY NODES with this line. */
void members_add_named(struct gateway *gateway, const char *line);
/* Sets `named_places` and `origin` by such a line of any cluster. */
void members_read_answer(struct gateway_node *node, const char *line);
/* The text of a FRAME_NODES. They replace the candidates that it had learnt. */
void members_learn(struct gateway *gateway, const char *line);

/* ---- gateway_nodes.c ---- */

void nodes_tick(struct gateway *gateway);
/* Leaves its node, which cannot serve. */
void nodes_give_up(struct gateway *gateway);
void nodes_close_all(struct gateway *gateway);
/* A line that a node has answered before its frames. NULL, or why the node cannot be used. */
const char *nodes_take_line(struct gateway_node *node, char *line);
void nodes_note_attached(struct gateway *gateway, uint32_t id);

#endif
