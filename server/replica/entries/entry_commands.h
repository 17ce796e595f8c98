/* entry_commands.h: the decoded commands of one log entry. See entry_commands.c. */
#ifndef ENTRY_COMMANDS_H
#define ENTRY_COMMANDS_H

#include "command_call.h"
#include "entry_codec.h"
#include "raft.h"

#include <stdint.h>

struct entry_command {
    const struct command *command;
    uint32_t first_argument, arguments_count; /* in `arguments` below; the first one is the name */
    uint8_t database;
    const uint8_t *encoded;
    uint64_t key_hash; /* of its first key; 0: it has none */
};

struct entry_commands {
    struct entry_header header;
    struct entry_command *list;
    uint32_t count, capacity;
    struct argument_list arguments; /* of all commands: they point into the payload */
};

extern const char ENTRY_COMMANDS_NEWER[]; /* the error for an entry that needs newer rules */

/* Checks and decodes the whole payload. Returns NULL, or what is wrong. The hashes of keys are those of
 * `map`. */
const char *entry_commands_read(struct entry_commands *commands, const struct raft_payload *payload,
                                uint32_t rules_known, const struct map *map);
/* Valid until the entry is applied. */
struct command_call entry_commands_call(const struct entry_commands *commands, uint32_t number);
/* Called when the entry is applied. Keeps the memory, unless it is much. */
void entry_commands_clear(struct entry_commands *commands);
void entry_commands_deinit(struct entry_commands *commands);

/* A gateway's read is in the log if a write stands behind it. For PUBLISH see logged_way.h. */
static inline bool entry_commands_allow(const struct command *command, bool is_marked)
{
    return (command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) != 0 ||
           (is_marked && command_may_be_logged(command));
}

#endif
