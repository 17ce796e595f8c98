/* request_traits.h: what a request's plan (request_plan.h) means for a gateway, inside and outside of
 * MULTI. */
#ifndef REQUEST_TRAITS_H
#define REQUEST_TRAITS_H

#include "command_call.h"

enum request_trait {
    REQUEST_WRITES = 1 << 0,        /* or it may */
    REQUEST_MAY_BE_LOGGED = 1 << 1, /* it can go through the log, so a write may follow it */
    REQUEST_PREPARES = 1 << 2, /* it only matters to a later one: MULTI, what is queued, CLIENT CACHING */
    REQUEST_IS_QUEUED = 1 << 3,
    REQUEST_IS_EXEC = 1 << 4,
    REQUEST_CHANGES_STATE = 1 << 5, /* of its connection */
    REQUEST_BLOCKS = 1 << 6,
    REQUEST_IS_SILENT = 1 << 7,
    REQUEST_IS_NOT_REPEATED = 1 << 8, /* it administers one node */
    REQUEST_IS_IGNORED = 1 << 9,      /* its error does not abort the transaction */
    REQUEST_PUBLISHES = 1 << 10,      /* so it has to go through the log, though it changes no data */
    REQUEST_HAS_LOCALS = 1 << 11,     /* an EXEC with a command of which request_needs_its_node() is true */
    REQUEST_TAKES_JOB = 1 << 12,      /* it blocks, and what it pops can be pushed back */
    REQUEST_IS_FORESEEN = 1 << 13,    /* the gateway knows its reply: see gateway_foreseen.c */
    REQUEST_SELECTS = 1 << 14,        /* ... and it is a SELECT */
    REQUEST_MAY_PUBLISH = 1 << 15,    /* request_plan_may_publish() */
};

static inline bool request_is_publish(unsigned traits)
{
    return (traits & (REQUEST_PUBLISHES | REQUEST_IS_EXEC)) == REQUEST_PUBLISHES;
}

static inline bool request_may_publish(unsigned traits)
{
    return (traits & REQUEST_MAY_PUBLISH) != 0;
}

/* Or unsubscribes. `command` may be NULL. */
static inline bool request_subscribes(const struct command *command)
{
    return command != NULL && (command->flags & COMMAND_SUBSCRIBES) != 0;
}

static inline bool request_ends_flight(unsigned traits)
{
    return (traits & (REQUEST_BLOCKS | REQUEST_CHANGES_STATE | REQUEST_HAS_LOCALS)) != 0;
}

/* What earlier requests mean for the next one. */
struct request_mode {
    uint16_t of_exec; /* the traits that EXEC will have; 0: no transaction is open */
    bool skips_reply;
};

/* Inside a transaction, only the node that has the connection can answer it. The others are answered by all
 * nodes (server/replica/entries/apply_marked.c). */
bool request_needs_its_node(const struct command_call *call);
/* It is CLIENT with this subcommand, and at least one more word. */
bool request_is_client(const struct command_call *call, const char *subcommand);
/* It takes an item from a list, a set or a sorted set, or is XREADGROUP. It is neither queued nor silent. */
bool request_pops(const struct command_call *call, unsigned traits);
/* Of a request with REQUEST_BLOCKS: how long it may wait. UINT64_MAX: for ever. 0: it will get an error. */
uint64_t request_timeout_ms(const struct command_call *call);
/* Bits of enum request_trait. `call->command` is NULL if it is unknown. */
uint16_t request_traits_find(struct request_mode *mode, const struct command_call *call);
/* Parses the whole request at the front of `bytes`, and moves behind it. It is valid until the parser's
 * next use. */
struct command_call request_traits_parse(struct resp_parser *parser, struct argument *bytes);
/* The same for any bytes. It skips empty requests. False: no whole request is left. */
bool request_traits_try_parse(struct resp_parser *parser, struct argument *bytes, struct command_call *call);
/* Appends a SELECT. */
void request_write_select(struct byte_buffer *to, uint8_t database);

#endif
