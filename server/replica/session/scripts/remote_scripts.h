/* remote_scripts.h: scripts of other nodes' clients, run on the leader. See remote_scripts.c. */
#ifndef REMOTE_SCRIPTS_H
#define REMOTE_SCRIPTS_H

#include "command.h"
#include "requester.h"
#include "scripting.h"

#include <stdint.h>

struct bus_commands;
struct replica;

/* The client that is to send `call`. */
struct replica_client *remote_scripts_open(struct replica *replica, struct script_origin origin,
                                           struct argument description, const struct command_call *call);
/* Of such a client: the script that came before its own has run. */
bool remote_scripts_is_next(const struct replica_client *client);
/* This node leads no more, or in another term. Who sent them sends them again, so here none may run now. */
void remote_scripts_forget(struct replica *replica);
/* A script takes long on this leader. Other nodes hear that what they have sent is not lost, but waits. */
void remote_scripts_tell_of_wait(struct replica *replica);
/* They hear at once when this changes. */
void remote_scripts_tell_of_busy(struct replica *replica, enum script_busy busy);
/* This node was told so, by that node. */
void remote_scripts_on_wait(struct replica *replica, uint64_t node_id, const struct bus_commands *message);
/* What the leader has told last, unless that is too long ago. */
enum script_busy remote_scripts_busy_leader(const struct replica *replica);

#endif
