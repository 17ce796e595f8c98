/* big_keys_command.h: `kvcli --bigkeys` and `--memkeys`: the largest keys of each type. */
#ifndef BIG_KEYS_COMMAND_H
#define BIG_KEYS_COMMAND_H

#include "options.h"

#include <stdio.h>

/* `cancel_fd` as in deadline.h. Progress goes to `errors`. The exit code. */
int big_keys_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);

#endif
