/* shared_state.h: to a standalone client the cluster is one server. So its CLIENT PAUSE, and its CONFIG SET
 * of most settings, hold for all nodes. See shared_state.c.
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

/* Call it after entries were applied, before any request begins or leaves. */
void shared_state_follow(struct replica *replica);

#endif
