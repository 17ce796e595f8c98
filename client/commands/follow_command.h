/* follow_command.h: `kvcli follow KEY [ID]`: prints the entries of a stream as they come.
 *
 * Each XREAD names the last id that was printed, never `$`. So it can be sent again to any node, and a
 * failover causes no gap and no repetition.
 */
#ifndef FOLLOW_COMMAND_H
#define FOLLOW_COMMAND_H

#include "options.h"

#include <stdio.h>

/* `cancel_fd` as in deadline.h. The exit code. */
int follow_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);

#endif
