/* acl.h: the command ACL of a client, for command_context.run_acl. See acl.c. */
#ifndef SESSION_ACL_H
#define SESSION_ACL_H

#include "command.h"

void acl_run(struct command_context *context);

#endif
