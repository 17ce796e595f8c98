/* blocked.h: a client of this node whose first request waits, for items or for disks: its sleep, its timer,
 * and the ways in which it ends. blocking.c decides what happens when.
 */
#ifndef BLOCKED_H
#define BLOCKED_H

#include "apply_waiters.h"
#include "client.h"
#include "timers.h"

/* blocking.c asserts what the comments say. */
struct blocked {
    struct client_wait wait; /* first: the client's pointer to it leads here */
    struct replica_client *client;
    struct timer timer; /* set while it sleeps, unless it has no timeout */
    uint64_t ends_ms;   /* its timeout; UINT64_MAX: none */
    enum { BLOCKED_GOES_ON, BLOCKED_ENDS_WITH_NIL, BLOCKED_ENDS_WITH_ERROR, BLOCKED_IS_SHED } unblocking;
    bool only_reads;  /* XREAD: see blocked_reads.h. It has no ticket */
    bool awaits_idle; /* XREADGROUP CLAIM: time alone may give it entries */
    bool was_dropped; /* from its lines, so it may have missed an item */
    bool polls;       /* see polling.h */
    bool needs_pop;   /* without its ticket, nothing would show that its keys have been empty */
    uint64_t command_hash;
    struct wait_rank rank;     /* which it keeps if it has to ask again */
    struct own_ticket *ticket; /* NULL: it has none (tickets.h) */
    uint64_t index;            /* WAITS_FOR_DISKS: the entry that members are to have */
};

struct blocking {
    struct timers timers;
    uint64_t count;       /* of clients with a `wait` */
    uint64_t last_number; /* of this process' tickets */
    uint64_t shed_ms;     /* when it may be looked again who holds too much memory */
    bool leads;           /* this node, when it was looked last */
    bool holds_pops;      /* some wait until this node can apply them */
};

struct client_blocking {
    uint64_t pops_end; /* the number behind its last blocking command */
    struct blocked blocked;
    struct last_timeout {
        uint64_t command_hash, slot, ms;
    } last_timeout;
};

/* NULL: the client's first request does not wait. */
static inline struct blocked *blocked_of(const struct replica_client *client)
{
    return (struct blocked *)client->wait;
}

/* Also if it has only closed its side. */
static inline bool blocked_is_gone(const struct replica_client *client)
{
    return !client_takes_replies(client) || client->closing || client->has_hung_up;
}

static inline bool blocked_has_pop_in_flight(const struct blocked *blocked)
{
    return client_slot(blocked->client, blocked->client->first_slot)->state != SLOT_QUEUED;
}

bool blocked_time_is_over(const struct blocked *blocked);
/* ... and it may be answered without another pop. */
bool blocked_may_time_out(const struct blocked *blocked);
/* A cluster client waits only at the leader, unless it has asked to read elsewhere. */
bool blocked_is_misplaced(const struct blocked *blocked);

/* UINT64_MAX: never. */
void blocked_look_at(struct blocked *blocked, uint64_t due_ms);
/* It sleeps until it has to be looked at next. */
void blocked_sleep_on(struct blocked *blocked);
/* Its request begins again. */
void blocked_wake(struct blocked *blocked);
/* Its request stays in the queue. */
void blocked_sleep_for_items(struct blocked *blocked);
/* Its pop has found nothing. */
void blocked_fall_asleep(struct blocked *blocked);

/* Also tells its gateway. */
void blocked_set_rank(struct blocked *blocked, struct wait_rank rank);
void blocked_tell_monitors(const struct replica_client *client, uint64_t number);
void blocked_answer(struct replica_client *client, uint64_t number, const struct byte_buffer *reply);
/* Both end the client's first request. The second ends the connection there, without an answer. */
void blocked_time_out(struct replica_client *client);
void blocked_disconnect(struct replica_client *client);

#endif
