/* command_key_use.h: which keys a command names, and what it does to them: for COMMAND GETKEYS, and for
 * users' rights.
 *
 * Also the keys of scripts, which the server itself does not go by: cluster clients do.
 */
#ifndef COMMAND_KEY_USE_H
#define COMMAND_KEY_USE_H

#include "command.h"

#include <stdint.h>

/* What happens to a key. Neither: only that it is there is told (EXISTS, TYPE, STRLEN). */
enum command_key_access {
    COMMAND_KEY_READ = 1 << 0,  /* its value, or a part of it, can be told from the answer */
    COMMAND_KEY_WRITE = 1 << 1, /* it is changed, created or removed */
};

/* The same command with the positions of all keys that it names, for command_next_key(). `room` is used for
 * it where the row does not tell them. */
const struct command *command_with_named_keys(const struct command *command, struct command *room);

/* A count of keys such as " 1" or "1.5" makes a request fail. Redis still finds those keys, though not what
 * happens to them: it checks the user's rights to them, and tracks them. `command` may be in `room`. */
const struct command *command_with_meant_keys(const struct command *command, const struct argument *arguments,
                                              uint32_t count, struct command *room);

/* How many key specifications COMMAND tells. */
uint32_t command_key_specifications_count(const struct command *command);

/* Bits of enum command_key_use. `key` is a position that command_next_key() gave for `command`,
 * which one of the functions above returned. */
uint32_t command_key_use(const struct command *command, const struct argument *arguments, uint32_t count,
                         uint32_t key);
/* What an ACL has to allow for that: bits of enum command_key_access. */
uint32_t command_key_access(const struct command *command, const struct argument *arguments, uint32_t count,
                            uint32_t key);

#endif
