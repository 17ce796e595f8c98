/* remote_scripts.h: scripts of other nodes' clients, run on the leader. See remote_scripts.c. */
#ifndef REMOTE_SCRIPTS_H
#define REMOTE_SCRIPTS_H

#include "command.h"
#include "requester.h"

#include <stdint.h>

struct replica;

/* The client that is to send `call`. */
struct replica_client *remote_scripts_open(struct replica *replica, struct script_origin origin,
                                           struct argument description, const struct command_call *call);
/* This node leads no more, or in another term. Who sent them sends them again, so here none may run now. */
void remote_scripts_forget(struct replica *replica);
/* A script takes long on this leader. Other nodes hear that what they have sent is not lost, but waits. */
void remote_scripts_tell_of_wait(struct replica *replica);
/* This node was told so, by that node. */
void remote_scripts_on_wait(struct replica *replica, uint64_t node_id, uint64_t term);

#endif
