/* top_command.h: `kvcli top`: why the cluster is slow, and who causes its load. Any node knows that. */
#ifndef TOP_COMMAND_H
#define TOP_COMMAND_H

#include "options.h"

#include <stdio.h>

/* On a terminal it goes on until q or Ctrl-C. Otherwise, and as JSON, it looks once. Returns the exit
 * code. */
int top_command_run(const struct options *options, FILE *out, FILE *errors);

#endif
