/* arrival.h: a request has come. See arrival.c, whose other functions are in replica.h. */
#ifndef ARRIVAL_H
#define ARRIVAL_H

#include "client.h"

/* If the client's next request is one that comes again, it does. False: it has to wait. */
bool arrival_repeat(struct replica *replica, struct replica_client *client);
/* If it came now, it would neither be refused nor wait for EXEC. Nothing is counted or logged. */
bool arrival_would_begin(struct replica_client *client, const struct command_call *call);

#endif
