/* audit.h: who did what, in the log: logins, and orders that cannot be undone, or that decide who belongs to
 * the cluster and who may do what. No password is in it, and what clients sent cannot pass for another field.
 */
#ifndef AUDIT_H
#define AUDIT_H

#include "client_info.h"
#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* The request has begun, and is about something that cannot be undone: told when it is on its way. */
void audit_begun(struct replica *replica, struct replica_client *client, uint64_t number,
                 const struct command_call *call);
/* Somebody asked for something that an auditor wants to know: one line, or one for each order between MULTI
 * and EXEC. */
void audit_order(struct replica *replica, const struct client_info *client, const struct command *command,
                 const struct argument *arguments, uint32_t count);

/* `user`: never a name that a client has made up. */
void audit_login(struct replica *replica, const struct client_info *client, const struct argument *user,
                 bool has_failed);

#endif
