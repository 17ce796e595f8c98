/* command_counts.h: what is counted of each command, one after the other. */
#ifndef COMMAND_COUNTS_H
#define COMMAND_COUNTS_H

#include "command_statistics.h"

enum command_counts {
    COMMAND_COUNTS_ALL,      /* since the start, also of commands that nobody has run */
    COMMAND_COUNTS_FOR_INFO, /* since the last CONFIG RESETSTAT, if there were any */
};

typedef void command_counts_visitor(void *context, const char *name, const struct command_count *count);

/* Calls visit for those that were asked for: of this command, "get", or of all (NULL), with its subcommands,
 * "client|list". */
void command_counts_visit(const struct command_statistics *statistics, enum command_counts which,
                          const struct command *only, command_counts_visitor *visit, void *context);
/* The same for one of them; `subcommand` may be NULL. */
void command_counts_visit_one(const struct command_statistics *statistics, enum command_counts which,
                              const struct command *command, const struct command_subcommand *subcommand,
                              command_counts_visitor *visit, void *context);

#endif
