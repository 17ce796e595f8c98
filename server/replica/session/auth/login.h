/* login.h: AUTH, HELLO and RESET, for command_context.log_in. See login.c. */
#ifndef LOGIN_H
#define LOGIN_H

#include "acl_log.h"
#include "command.h"
#include "command_local.h"
#include "old_rights.h"

enum command_login login_run(struct command_context *context, const struct argument *user,
                             const struct argument *password);

bool login_has_password(const struct command_call *call);
/* Before such a command runs, as its client's first request. */
enum users_wait login_hold(const struct replica_client *client);
/* Held for the caller. NULL: this node's users refuse the password, of which this is the hash. */
struct user_account *login_find_account(const struct replica *replica, const struct argument *name,
                                        const struct argument *hash);
void login_note_failure(struct replica_client *client, enum acl_log_reason reason, const char *object,
                        const struct argument *name);

#endif
