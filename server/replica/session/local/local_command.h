/* local_command.h: commands about the connection and the node that was asked. See local_command.c. */
#ifndef LOCAL_COMMAND_H
#define LOCAL_COMMAND_H

#include "command_local.h"

struct replica_client;

/* What such a command may see of its client and of this node. */
void local_command_fill(struct replica_client *client, struct command_context *context,
                        struct command_local *local);
/* command_context.run_inside: `session` is the client. */
void local_command_run_inside(struct command_context *context);

#endif
