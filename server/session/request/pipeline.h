/* pipeline.h: the requests of a connection begin in their order. See pipeline.c. */
#ifndef PIPELINE_H
#define PIPELINE_H

#include "command.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* arrival.c: if the client's next request is one that comes again, it does. False: it has to wait. */
bool arrival_repeat(struct replica *replica, struct replica_client *client);

/* Begins as many waiting requests of all clients as possible, some of each in turn, and answers -CLUSTERDOWN
 * to those that have waited too long. */
void pipelines_resume(struct replica *replica);

/* A request that was found sound: begins it, or puts it behind those before it. */
void pipeline_add(struct replica *replica, struct replica_client *client, const struct command *command,
                  const struct argument *arguments, uint32_t count);

#endif
