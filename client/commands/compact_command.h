/* compact_command.h: `kvcli compact [id]`: has each node make its data file small, one after the other.
 *
 * A node does the work by itself after RAFT COMPACT, and tells how far it is in RAFT STATUS. It serves
 * meanwhile, so a node that refuses or is away is no reason to leave out the others. But one that stops
 * answering in its turn ends the command: what has struck it could strike the next, and cost the majority.
 */
#ifndef COMPACT_COMMAND_H
#define COMPACT_COMMAND_H

#include "options.h"

#include <stdio.h>

/* Returns an enum exit_code: that of the first node that was not compacted. */
int compact_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors);

#endif
