/* sim_calls.h: what libraries have sent to their gateway (sim_libraries.h), and what has become of it there
 * (sim_outage_rules.h).
 *
 * The text of a call has its number between two tildes, so it can be found on the wire and in the data. A
 * write appends that tag to a string. A push makes a key with that tag, which holds one job. Each pop has a
 * job of its own, or a key that nobody fills.
 */
#ifndef SIM_CALLS_H
#define SIM_CALLS_H

#include "sim_connection.h"

enum { SIM_CALLS_MAX = 1500, SIM_CALL_TEXT_BYTES = 96, SIM_CALL_KEYS = 2, SIM_CALL_TRIPS = 4 };

/* What could keep a node from beginning a write. */
struct sim_standing {
    uint64_t incarnation, term, contact_ms;
    uint64_t frozen_at_us; /* 0: it runs */
    bool has_no_leader;
};

struct sim_call {
    struct sim_call *next; /* on its line */
    struct sim_call_line *line;
    enum sim_call_kind { CALL_CONTROL, CALL_READ, CALL_WRITE, CALL_PUSH, CALL_POP, CALL_EXEC } kind;
    char text[SIM_CALL_TEXT_BYTES];
    uint32_t id, key;
    uint64_t number;         /* on its connection */
    uint64_t arrived_us;     /* at the gateway; that may be in the future */
    uint64_t blocks_us;      /* 0: it does not block */
    bool can_go_back;        /* its job, if its connection is closed */
    bool is_queued;          /* between MULTI and EXEC */
    bool is_in_transaction;  /* it follows a WATCH or a MULTI, or is their EXEC */
    struct sim_call *job;    /* of a pop: the push of its job; NULL: there is none */
    struct sim_call *taker;  /* of a push: that pop */
    struct sim_call *effect; /* of an EXEC: the queued call. Else the call itself */
    enum { CALL_MAY_RUN, CALL_MUST_RUN, CALL_MUST_NOT_RUN } fate;
    const char *why;
    uint32_t runs_count; /* at the end */
    /* At the gateway: */
    uint64_t left_us;                  /* when it last left for a node; 0: never */
    const struct sim_connection *link; /* on which it left */
    struct sim_standing standing;      /* of that node, at that time */
    bool is_given_up;                  /* and the gateway can know that */
    uint64_t told_us;                  /* when the gateway had to tell its node of that; 0: not yet */
    bool keeps_place;                  /* it has met an outage, or waits behind a stalled call */
    uint64_t slice_us;  /* in a long backlog, a write that came so soon after it may pass it; else 0 */
    bool has_timed_out; /* by outage-timeout */
    bool must_stay;     /* it must not leave any more */
    const struct sim_call *passed_by; /* a later write to its key has left before it */
};

/* A connection. */
struct sim_call_line {
    struct sim_call_line *next;
    struct sim_connection *connection;
    struct sim_call *first_open, *last; /* the gateway has answered those before the first */
    uint64_t calls_count, opened_us;
    uint64_t passed_count;             /* replies, as of the last turn */
    uint64_t passed_us;                /* the same */
    uint64_t idle_us;                  /* the last turn in which no call waited */
    uint64_t idle_count;               /* replies until then */
    uint64_t trips_us[SIM_CALL_TRIPS]; /* how long its last replies took */
    uint64_t timeout_us;               /* of its library, if the gateway's table has that; else 0 */
    bool needs_proof;                  /* that library also has connections that never give up */
    bool may_be_proven, is_proven;
    bool is_subscriber, has_subscribed;
    bool has_left, may_have_given_up;
    const struct sim_call_line *subscriber; /* of a worker's application */
};

struct sim_calls {
    struct sim *sim;
    struct sim_gateway *gateway;
    uint64_t close_after_us; /* 0: calls get errors instead */
    uint64_t error_after_us; /* then: outage-timeout */
    struct sim_call_line *lines;
    uint64_t ready_us, unready_us;       /* the last turns of the gateway in which it was so */
    struct sim_call list[SIM_CALLS_MAX]; /* by id; [0] is not used */
    uint32_t last_id;
};

#endif
