/* fitness_command.h: `kvcli check`. The rules are in server/common/view/fitness.h, and in leftovers.h. */
#ifndef FITNESS_COMMAND_H
#define FITNESS_COMMAND_H

#include "options.h"

#include <stdio.h>

/* Returns the exit code. */
int fitness_command_run(const struct options *options, FILE *out);

#endif
