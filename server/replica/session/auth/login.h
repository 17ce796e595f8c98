/* login.h: AUTH, HELLO and RESET, for command_context.log_in. See login.c. */
#ifndef LOGIN_H
#define LOGIN_H

#include "command.h"
#include "command_local.h"

enum command_login login_run(struct command_context *context, const struct argument *user,
                             const struct argument *password);

#endif
