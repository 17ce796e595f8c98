/* wide_commands.h: commands that show the data of keys which they do not name.
 *
 * Rules that are a list of denials would allow them as soon as kvd has them. So each one also needs the
 * permissions with which the user could get that data in another way.
 */
#ifndef WIDE_COMMANDS_H
#define WIDE_COMMANDS_H

#include "command_call.h"
#include "user_selector.h"

/* The selector allows the command itself. `*prefix` becomes the place of one that it does not cover. */
bool wide_commands_allow(const struct user_selector *selector, const struct command_call *call,
                         uint32_t *prefix);

#endif
