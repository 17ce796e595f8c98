/* request_plan.h: where a request goes, what it needs, and what it changes.
 *
 * A gateway and its node must agree on this, or a failover could run a request twice. So both ask here. The
 * plan depends only on the words of the request.
 */
#ifndef REQUEST_PLAN_H
#define REQUEST_PLAN_H

#include "command_call.h"

enum request_route {
    ROUTE_LOCAL,  /* the client's node answers it */
    ROUTE_READ,   /* the same, once that node has all acknowledged writes */
    ROUTE_WRITE,  /* it goes into the log, and all nodes run it */
    ROUTE_SCRIPT, /* the leader runs it, and its writes go into the log */
};

enum request_need {
    NEEDS_DATA = 1 << 0,
    NEEDS_CLOCK = 1 << 1,       /* TIME */
    NEEDS_SUBSCRIBERS = 1 << 2, /* it may count them, or publish */
    NEEDS_NODE = 1 << 3,        /* only the node that has its connection can answer it */
    NEEDS_EVENT = 1 << 4,       /* it may block: BLPOP, XREAD BLOCK, WAIT */
};

enum request_change {
    CHANGES_DATA = 1 << 0,
    CHANGES_CHANNELS = 1 << 1,   /* it publishes */
    CHANGES_DATABASE = 1 << 2,   /* SELECT */
    CHANGES_CONNECTION = 1 << 3, /* in any other way: AUTH, WATCH, SUBSCRIBE */
    CHANGES_RIGHTS = 1 << 4,     /* later requests may be refused or paused because of it */
    CHANGES_NODE = 1 << 5,       /* it administers one node */
};

struct request_plan {
    uint8_t route;   /* enum request_route */
    uint8_t needs;   /* bits of enum request_need */
    uint8_t changes; /* bits of enum request_change: what it may change */
};

/* The command is known, and has the right number of arguments. For an EXEC, whoever has queued the commands
 * adds what they change. */
struct request_plan request_plan_make(const struct command_call *call);

/* It errs on the safe side, as for PUBSUB. Keyspace events do not count. */
static inline bool request_plan_may_publish(struct request_plan plan)
{
    return (plan.needs & NEEDS_SUBSCRIBERS) != 0;
}

/* A subscriber's own message comes before the replies to its later requests. So as a rule, these wait for a
 * request that may publish. True: they do not wait for this one, a script, or a pipeline of scripts would
 * take a commit for each. Its messages are put between the replies. */
bool request_plan_shares_commits(const struct command *command);

static inline bool request_plan_only_publishes(struct request_plan plan)
{
    return (plan.changes & (CHANGES_DATA | CHANGES_CHANNELS)) == CHANGES_CHANNELS;
}

/* It may wait for a key to get items. */
static inline bool request_plan_blocks_on_keys(struct request_plan plan)
{
    return (plan.needs & (NEEDS_DATA | NEEDS_EVENT)) == (NEEDS_DATA | NEEDS_EVENT);
}

#endif
