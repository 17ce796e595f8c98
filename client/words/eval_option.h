/* eval_option.h: `kvcli --eval FILE KEY... , ARGUMENT...`, as redis-cli has it. */
#ifndef EVAL_OPTION_H
#define EVAL_OPTION_H

#include "command_line.h"

#include <stdio.h>

/* Adds EVAL with all its arguments to the empty `line`. False: `errors` says why the file does not do. */
bool eval_option_make_command(struct command_line *line, const char *path, char *const *words, int count,
                              FILE *errors);

#endif
