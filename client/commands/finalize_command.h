/* finalize_command.h: `kvcli finalize`: raises the cluster version after an upgrade (docs/upgrade.md).
 *
 * The leader does that for SWAPDB 0 0. But that command also succeeds when a member keeps the version from
 * rising, so kvcli looks at RAFT STATUS before and after it.
 */
#ifndef FINALIZE_COMMAND_H
#define FINALIZE_COMMAND_H

#include "options.h"

#include <stdio.h>

/* Returns an enum exit_code. */
int finalize_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);

#endif
