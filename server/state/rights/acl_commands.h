/* acl_commands.h: the command ACL, as a function of (arguments, store, user) -> (reply, change).
 *
 * SETUSER, DELUSER, INVITE and REDEEM say what is to change. The leader runs them; the caller puts the change
 * into the log, and answers when it was applied. All others are answered by the node that was asked.
 *
 * Who calls this has seen to it that passwords_hide() was there first, and that the user may run the command.
 */
#ifndef ACL_COMMANDS_H
#define ACL_COMMANDS_H

#include "acl_context.h"
#include "byte_buffer.h"
#include "reply.h"

#include <stdbool.h>
#include <stdint.h>

/* It changes users, so the leader has to run it. */
bool acl_commands_changes(const struct argument *arguments, uint32_t count);

/* Appends to `change` what user_store_apply() is to do on all nodes; nothing: nothing. */
void acl_commands_run(const struct acl_commands *commands, const struct argument *arguments, uint32_t count,
                      struct reply *reply, struct byte_buffer *change);

#endif
