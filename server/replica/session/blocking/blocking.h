/* blocking.h: clients that wait for items. See blocking.c. */
#ifndef BLOCKING_H
#define BLOCKING_H

#include "blocked.h"

enum blocking_step {
    BLOCKING_IS_OVER,
    BLOCKING_POPS,  /* `pop` is to be sent */
    BLOCKING_READS, /* it is to run as a read */
    BLOCKING_AWAITS_CLUSTER,
    BLOCKING_WAITS, /* it sleeps, or other clients of this node have to take their replies first */
};

/* The client's first request is one that may wait (pop_ticket_is_needed()). */
enum blocking_step blocking_begin(struct replica *replica, struct replica_client *client,
                                  struct ticket_login login, const struct command_call *call,
                                  struct ticketed_pop *pop);
/* Only its time begins, so that it waits for the cluster for that long. False: it is wrong, and is
 * answered. */
bool blocking_start_time(struct replica_client *client, const struct command_call *call);
/* For disk_waits.h: the client's first request comes again after `ms`. Its time-out (0: none) counts from the
 * first call. False: that is over, or the client is gone. */
bool blocking_sleep(struct replica *replica, struct replica_client *client, uint64_t timeout_ms, uint64_t ms);
/* CLIENT UNBLOCK. False: the client does not wait. */
bool blocking_unblock(struct replica *replica, struct replica_client *client, bool with_error);

/* For requester.h. */
void blocking_on_pop(struct replica *replica, struct requester requester, const struct applied_pop *pop);

#endif
