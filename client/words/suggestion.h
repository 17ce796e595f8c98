/* suggestion.h: which command was meant by a word that is none. Pure. */
#ifndef SUGGESTION_H
#define SUGGESTION_H

#include "command_list.h"

#include <stddef.h>

/* Of the server's commands and kvcli's own words, the one that is nearest to what was typed; NULL: none is
 * near. Valid while the list does not change. */
const char *suggestion_find(const struct command_list *list, const char *typed, size_t size);

/* The same of the subcommands of a command. */
const char *suggestion_find_subcommand(const struct command_entry *entry, const char *typed, size_t size);

#endif
