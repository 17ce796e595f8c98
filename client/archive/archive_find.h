/* archive_find.h: `kvcli archive DIRECTORY --find [KEY]`: the last deletions in the log files, newest first.
 * It asks no node, and may run beside the archive. */
#ifndef ARCHIVE_FIND_H
#define ARCHIVE_FIND_H

#include "options.h"

/* A running archive has a flush in a file after this time at the latest, plus that of two polls. */
enum { ARCHIVE_FLUSH_MS = 1000 };

int archive_find_run(const struct options *options, int cancel_fd); /* the exit code */

#endif
