/* gateway_command.h: runs GATEWAY NODES and GATEWAY ATTACH. */
#ifndef GATEWAY_COMMAND_H
#define GATEWAY_COMMAND_H

#include "command.h"

void gateway_command_run(struct command_context *context);

#endif
