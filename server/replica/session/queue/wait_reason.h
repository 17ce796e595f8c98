/* wait_reason.h: why a request cannot begin. CLIENT LIST shows it as `wait`. */
#ifndef WAIT_REASON_H
#define WAIT_REASON_H

#include <stdbool.h>

enum wait_reason {
    BEGUN, /* it does not wait: it is answered, or in flight */

    /* Its timeout is paused. */
    WAIT_ORDER,         /* an earlier request of its connection */
    WAIT_TURN,          /* other clients, for a moment */
    WAIT_OUTPUT,        /* clients must read their replies */
    WAIT_INPUT,         /* has its client left? See late_writes.h */
    WAIT_ITEMS,         /* a key must get items */
    WAIT_DISKS,         /* WAIT, SAVE, or a checkpoint */
    WAIT_PAUSE,         /* CLIENT PAUSE */
    WAIT_MESSAGES,      /* earlier ones must be delivered */
    WAIT_NODES,         /* an answer of other nodes */
    WAIT_UPLOAD,        /* its pieces go into the log */
    WAIT_ENTRIES,       /* RAFT LOG has nothing new */
    WAIT_USERS_BRIEFLY, /* it goes on in any case */

    /* Its timeout runs, and ends with CLUSTERDOWN. */
    WAIT_USERS,        /* the newest users */
    WAIT_LEADER,       /* none is known, it hands over, or it is stuck */
    WAIT_OTHER_WRITE,  /* to its keys, by any client */
    WAIT_SUBSCRIBER,   /* to its channels, by any client */
    WAIT_OLD_MESSAGES, /* see late_messages.h */
    WAIT_REPAIR,       /* of this node's data */
    WAIT_VERSION,      /* the cluster version must rise */

    /* Its timeout is paused, and no more requests are read from its connection. */
    WAIT_ROOM,     /* too many writes are in flight */
    WAIT_EVICTION, /* keys must make room */
};

static inline bool wait_reason_times_out(enum wait_reason reason)
{
    return reason >= WAIT_USERS && reason < WAIT_ROOM;
}

static inline bool wait_reason_stops_input(enum wait_reason reason)
{
    return reason >= WAIT_ROOM;
}

#endif
