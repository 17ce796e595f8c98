/* pubsub.h: SUBSCRIBE, PUBLISH, PUBSUB and their like, for a client. See pubsub.c. */
#ifndef PUBSUB_H
#define PUBSUB_H

#include "commands_pubsub.h"

#include <stdbool.h>

struct replica_client;

extern const struct pubsub_functions PUBSUB_FUNCTIONS;

/* A read has run. If it was a transaction, its messages leave now; but not if it is going to run again. */
void pubsub_end_read(struct replica_client *client, bool runs_again);

#endif
