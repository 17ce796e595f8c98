/* scan_command.h: `kvcli --scan`: all keys, or those that match a pattern, one per line. */
#ifndef SCAN_COMMAND_H
#define SCAN_COMMAND_H

#include "options.h"

#include <stdio.h>

/* `cancel_fd` as in deadline.h. The exit code. */
int scan_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);

#endif
