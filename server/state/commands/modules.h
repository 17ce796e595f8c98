/* modules.h: JSON and Bloom filters, which clients know as modules of Redis. Each has a cluster setting.
 *
 * Some applications probe for a module, and store their data differently if it is there. So both are on in
 * a new cluster, and off after an upgrade. While one is off, its commands are unknown to clients. Keys of
 * that type stay. A request is checked when it arrives. Its node may be behind, so it is checked again when
 * it runs, also in the log.
 *
 * `map` may be NULL, as for cluster_setting().
 */
#ifndef MODULES_H
#define MODULES_H

#include "command_call.h"
#include "command_categories.h"

static inline bool modules_have(const struct command *command)
{
    return command != NULL && (command->group == GROUP_JSON || command->group == GROUP_BLOOM);
}

/* False: modules_refuse() need not be asked. */
static inline bool modules_matter(const struct command *command)
{
    return modules_have(command) || (command->flags & COMMAND_TRANSACTION) != 0;
}

/* As MODULE LIST names it. NULL: the command is in no module. */
const char *modules_name_of(const struct command *command);
bool modules_hide(const struct map *map, const struct command *command);
/* For a request that is about to run: NULL, or its error. A transaction is refused as a whole. */
const char *modules_refuse(const struct map *map, const struct command_call *call,
                           char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The same. True: the error is its reply. */
bool modules_reply_refusal(const struct command_context *context);
/* Of the table's commands. */
uint32_t modules_count_visible(const struct map *map);
/* The arguments of a CONFIG SET name the setting of a module. */
bool modules_are_named(const struct argument *arguments, uint32_t count);
/* While an entry is applied, before it raises the rules to this version. */
void modules_note_rules(struct map *map, uint32_t version);

/* Those that are on: for MODULE LIST and HELLO, and for INFO. */
void modules_reply(const struct map *map, struct reply *reply);
void modules_write_info(const struct map *map, struct byte_buffer *text);

#endif
