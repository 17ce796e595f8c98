/* blocking.h: clients that wait for items. See blocking.c. */
#ifndef BLOCKING_H
#define BLOCKING_H

#include "client.h"
#include "pop_ticket.h"

/* True: this request of the client does not begin. It sleeps, or stands behind a blocking command. The client
 * need not be parked. */
static inline bool blocking_holds(const struct replica_client *client, uint64_t number)
{
    return client->blocked != NULL && (client->blocked->is_asleep || number != client->first_slot);
}

/* The client's first request is one that may wait (pop_ticket_is_needed()). True: `pop` is to be sent.
 * False: the request is over. */
bool blocking_begin(struct replica *replica, struct replica_client *client, const struct command_call *call,
                    struct ticketed_pop *pop);
/* For disk_waits.h: the client's first request comes again after `ms`. Its time-out (0: none) counts from the
 * first call. False: that is over, or the client is gone. */
bool blocking_sleep(struct replica *replica, struct replica_client *client, uint64_t timeout_ms, uint64_t ms);
/* CLIENT UNBLOCK. False: the client does not wait. */
bool blocking_unblock(struct replica *replica, struct replica_client *client, bool with_error);
/* True: this read is to see what pops do that are on their way. `known_index`: as in reads.h. */
bool blocking_goes_first(struct replica *replica, const struct replica_client *client,
                         const struct slot *read, uint64_t known_index);

/* For requester.h. */
void blocking_on_pop(struct replica *replica, struct requester requester, const struct command_call *call,
                     const struct byte_buffer *reply);
void blocking_on_write(struct replica *replica, const struct command_call *call);
void blocking_serve(struct replica *replica);
void blocking_on_snapshot(struct replica *replica);

void blocking_tick(struct replica *replica);
uint64_t blocking_deadline_ms(const struct replica *replica);

#endif
