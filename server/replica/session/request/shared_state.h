/* shared_state.h: commands that change all nodes at once. CONFIG SET of a shared setting is such a command at
 * every port that serves data. CLIENT PAUSE is one for a standalone client, which sees the cluster as one
 * server. See shared_state.c.
 */
#ifndef SHARED_STATE_H
#define SHARED_STATE_H

#include "command_call.h"

struct replica;
struct replica_client;

/* The command that the leader runs in place of this one. NULL: it is about this node alone. */
const struct command *shared_state_find_led(const struct replica_client *client,
                                            const struct command_call *call);
/* It would answer with settings that may be old, so it waits for a read index. */
bool shared_state_may_mislead(const struct replica_client *client, const struct command_call *call);
/* The error for a led command that this leader would not run right, or NULL. */
const char *shared_state_refuse_forwarding(const struct replica *replica, const struct command_call *call);

/* Call it after entries were applied, before any request begins or leaves. */
void shared_state_follow(struct replica *replica);

#endif
