/* pipeline.h: the requests of a connection begin in their order. See pipeline.c. */
#ifndef PIPELINE_H
#define PIPELINE_H

#include "dispatch.h"

/* A request that was found sound: begins it, or puts it behind those before it. */
void pipeline_add(struct replica *replica, struct replica_client *client, const struct command *command,
                  const struct argument *arguments, uint32_t count);
/* The request at next_slot cannot begin, so its client is parked. */
void pipeline_keep_waiting(struct replica *replica, struct replica_client *client, struct slot *slot,
                           enum wait_reason why);
/* dispatch_begin() has said BEGUN. */
void pipeline_note_begun(struct replica_client *client, uint64_t number);

#endif
