/* admin_advice.h: names the admin socket in the -CLUSTERDOWN of a command that would work there.
 *
 * Without a majority, a node cannot tell whether a login is still good (provisional_logins.h). The admin
 * socket needs none. The error still begins with Redis' text, and the commands of applications get no more
 * than that.
 */
#ifndef ADMIN_ADVICE_H
#define ADMIN_ADVICE_H

#include "command_call.h"

struct replica_client;
struct slot;

/* The error for a command that has waited for the cluster in vain. It may be in `buffer`. */
const char *admin_advice_explain_down(const struct replica_client *client, const struct command_call *call,
                                      char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The same for a request in the client's queue. */
const char *admin_advice_explain_slot(const struct replica_client *client, const struct slot *slot,
                                      char buffer[COMMAND_ERROR_BYTES_MAX]);

#endif
