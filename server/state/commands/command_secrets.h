/* command_secrets.h: which arguments of a command are passwords, or hashes of them, for those who show
 * commands to people. Passwords in clear text were replaced before
 * (server/replica/session/auth/hidden_request.h). */
#ifndef COMMAND_SECRETS_H
#define COMMAND_SECRETS_H

#include "command.h"

#include <stdbool.h>
#include <stdint.h>

#define COMMAND_SECRET_SHOWN "(redacted)" /* as in Redis */

/* `place`: of one of them; 0 is the command's name. */
bool command_argument_is_secret(const struct command *command, const struct argument *arguments,
                                uint32_t place);

#endif
