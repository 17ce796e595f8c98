/* pipe_command.h: `kvcli --pipe`: many commands from standard input, sent without waiting for each reply.
 *
 * The input has one command per line, or is RESP as programs write it, or both. Commands are executed in the
 * order of the input. The work ends at the first command that was not executed or whose outcome is not known.
 */
#ifndef PIPE_COMMAND_H
#define PIPE_COMMAND_H

#include "options.h"

#include <stdio.h>

/* Reads `input`. `cancel_fd` as in deadline.h. The exit code. */
int pipe_command_run(const struct options *options, int input, int cancel_fd, FILE *out, FILE *errors);

#endif
