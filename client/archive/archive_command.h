/* archive_command.h: `kvcli archive DIRECTORY`, and its --find. */
#ifndef ARCHIVE_COMMAND_H
#define ARCHIVE_COMMAND_H

#include "options.h"

/* `cancel_fd` as in deadline.h; it is the usual end of an archive. The exit code. */
int archive_command_run(const struct options *options, int cancel_fd);

#endif
