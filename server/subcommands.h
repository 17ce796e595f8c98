/* subcommands.h: `kvd NAME ...`, which kvd can do instead of running a node.
 *
 * Each has a row in subcommands.c. It reads its own arguments, and returns the exit code.
 */
#ifndef SUBCOMMANDS_H
#define SUBCOMMANDS_H

#include <stdio.h>

struct subcommand {
    const char *name;
    const char *syntax; /* what follows the name */
    const char *what;   /* one line for the help */
    /* arguments[0] is the command's name. */
    int (*run)(int arguments_count, char **arguments, char *const *environment);
};

/* NULL: there is none of that name. */
const struct subcommand *subcommands_find(const char *name);
/* A line or two for each. */
void subcommands_print_help(FILE *to);
/* The same for config_print_lines(). */
void subcommands_print_lines(FILE *to);

#endif
