/* led_requests.h: makes a request an EXEC that the leader runs as it runs scripts (script_transactions.c).
 * The client of a single command gets the reply without the array around it. */
#ifndef LED_REQUESTS_H
#define LED_REQUESTS_H

#include "client.h"

/* The request has not begun. `call` may borrow from its slot, and is void afterwards. */
void led_requests_wrap(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
