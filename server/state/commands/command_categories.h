/* command_categories.h: the categories of commands, as Redis' ACL has them: for COMMAND, and for users'
 * rights. */
#ifndef COMMAND_CATEGORIES_H
#define COMMAND_CATEGORIES_H

#include "command.h"

#include <stdint.h>

/* In the order in which Redis names them. */
enum command_category {
    COMMAND_CATEGORY_KEYSPACE,
    COMMAND_CATEGORY_READ,
    COMMAND_CATEGORY_WRITE,
    COMMAND_CATEGORY_SET,
    COMMAND_CATEGORY_SORTEDSET,
    COMMAND_CATEGORY_LIST,
    COMMAND_CATEGORY_HASH,
    COMMAND_CATEGORY_STRING,
    COMMAND_CATEGORY_BITMAP,
    COMMAND_CATEGORY_HYPERLOGLOG,
    COMMAND_CATEGORY_GEO,
    COMMAND_CATEGORY_STREAM,
    COMMAND_CATEGORY_PUBSUB,
    COMMAND_CATEGORY_ADMIN,
    COMMAND_CATEGORY_FAST,
    COMMAND_CATEGORY_SLOW,
    COMMAND_CATEGORY_BLOCKING,
    COMMAND_CATEGORY_DANGEROUS,
    COMMAND_CATEGORY_CONNECTION,
    COMMAND_CATEGORY_TRANSACTION,
    COMMAND_CATEGORY_SCRIPTING,
    COMMAND_CATEGORY_JSON,
    COMMAND_CATEGORY_BLOOM,
    COMMAND_CATEGORIES_COUNT, /* none */
};

/* The groups of the documentation: name, and the category of all their commands. */
#define COMMAND_GROUPS(ROW)                                                                                  \
    ROW(GROUP_GENERIC, "generic", 0)                                                                         \
    ROW(GROUP_STRING, "string", 1u << COMMAND_CATEGORY_STRING)                                               \
    ROW(GROUP_BITMAP, "bitmap", 1u << COMMAND_CATEGORY_BITMAP)                                               \
    ROW(GROUP_HYPERLOGLOG, "hyperloglog", 1u << COMMAND_CATEGORY_HYPERLOGLOG)                                \
    ROW(GROUP_HASH, "hash", 1u << COMMAND_CATEGORY_HASH)                                                     \
    ROW(GROUP_LIST, "list", 1u << COMMAND_CATEGORY_LIST)                                                     \
    ROW(GROUP_SET, "set", 1u << COMMAND_CATEGORY_SET)                                                        \
    ROW(GROUP_SORTED_SET, "sorted-set", 1u << COMMAND_CATEGORY_SORTEDSET)                                    \
    ROW(GROUP_GEO, "geo", 1u << COMMAND_CATEGORY_GEO)                                                        \
    ROW(GROUP_STREAM, "stream", 1u << COMMAND_CATEGORY_STREAM)                                               \
    ROW(GROUP_TRANSACTIONS, "transactions", 1u << COMMAND_CATEGORY_TRANSACTION)                              \
    ROW(GROUP_SCRIPTING, "scripting", 1u << COMMAND_CATEGORY_SCRIPTING)                                      \
    ROW(GROUP_JSON, "json", 1u << COMMAND_CATEGORY_JSON)                                                     \
    ROW(GROUP_BLOOM, "bf", 1u << COMMAND_CATEGORY_BLOOM)                                                     \
    ROW(GROUP_PUBSUB, "pubsub", 0)                                                                           \
    ROW(GROUP_CONNECTION, "connection", 0)                                                                   \
    ROW(GROUP_SERVER, "server", 0)                                                                           \
    ROW(GROUP_CLUSTER, "cluster", 0)

#define COMMAND_GROUP_CONSTANT(group, name, categories) group,
enum command_group { COMMAND_GROUPS(COMMAND_GROUP_CONSTANT) };

const char *command_group_name(const struct command *command);
const char *command_category_name(enum command_category category); /* "keyspace" */
/* In any case. COMMAND_CATEGORIES_COUNT: there is none of that name. */
enum command_category command_category_find(const struct argument *name);

/* Those of a command, or of its subcommand: the bits 1 << category. */
uint32_t command_categories(const struct command *command, const struct command_subcommand *subcommand);

/* What COMMAND tells of a command's flags. Those of a container are its subcommands'. WATCH, and scripts that
 * may write, are reads only for kvd. */
uint64_t command_told_flags(const struct command *command, const struct command_subcommand *subcommand);

#endif
