/* command_categories.c: see command_categories.h. They follow from the flags and the group of a row. */
#include "command_categories.h"

#include "command_key_use.h"
#include "command_text.h"

#include <string.h>

static const char *const NAMES[COMMAND_CATEGORIES_COUNT] = {
    "keyspace", "read",   "write",       "set",       "sortedset",  "list",        "hash",
    "string",   "bitmap", "hyperloglog", "geo",       "stream",     "pubsub",      "admin",
    "fast",     "slow",   "blocking",    "dangerous", "connection", "transaction", "scripting",
};

const char *command_category_name(enum command_category category)
{
    return NAMES[category];
}

enum command_category command_category_find(const struct argument *name)
{
    uint32_t i = 0;
    while (i < COMMAND_CATEGORIES_COUNT && !command_word_is(name, NAMES[i])) {
        i++;
    }
    return (enum command_category)i;
}

static bool is_of_group(const struct command *command, const char *group)
{
    return strcmp(command->group, group) == 0;
}

/* Groups that are categories, too; 0: the others. */
static uint32_t type_category(const struct command *command)
{
    static const enum command_category TYPES[] = {COMMAND_CATEGORY_BITMAP, COMMAND_CATEGORY_HYPERLOGLOG,
                                                  COMMAND_CATEGORY_STRING, COMMAND_CATEGORY_SCRIPTING,
                                                  COMMAND_CATEGORY_HASH,   COMMAND_CATEGORY_LIST,
                                                  COMMAND_CATEGORY_SET,    COMMAND_CATEGORY_GEO};
    if (command_reads_keys_by_pattern(command)) {
        return 1u << COMMAND_CATEGORY_LIST | 1u << COMMAND_CATEGORY_SET | 1u << COMMAND_CATEGORY_SORTEDSET;
    }
    if (is_of_group(command, "sorted-set")) {
        return 1u << COMMAND_CATEGORY_SORTEDSET;
    }
    if (is_of_group(command, "transactions")) {
        return 1u << COMMAND_CATEGORY_TRANSACTION;
    }
    for (size_t i = 0; i < sizeof TYPES / sizeof TYPES[0]; i++) {
        if (is_of_group(command, NAMES[TYPES[i]])) {
            return 1u << TYPES[i];
        }
    }
    return 0;
}

static uint32_t own_flags(const struct command *command)
{
    if (command->run == NULL) {
        return 0;
    }
    if (is_of_group(command, "transactions")) {
        return (command->flags & ~(uint32_t)COMMAND_READ) | COMMAND_LOADING | COMMAND_STALE;
    }
    if (is_of_group(command, "scripting")) {
        const bool only_reads = strstr(command->name, "_ro") != NULL;
        return (command->flags & ~(uint32_t)(only_reads ? 0 : COMMAND_READ)) | COMMAND_STALE;
    }
    return command->flags;
}

uint32_t command_told_flags(const struct command *command, const struct command_subcommand *subcommand)
{
    return subcommand == NULL ? own_flags(command) : subcommand->flags;
}

uint32_t command_categories(const struct command *command, const struct command_subcommand *subcommand)
{
    const uint32_t flags = command_told_flags(command, subcommand);
    const uint32_t type = flags == 0 ? 0 : type_category(command);
    const bool is_server = is_of_group(command, "server");
    const bool is_scripting = is_of_group(command, "scripting");
    const bool is_generic = is_of_group(command, "generic") && flags != 0; /* OBJECT HELP, too */
    const bool has_data = (flags & (COMMAND_WRITE | COMMAND_READ)) != 0 ||
                          (is_generic && (flags & COMMAND_CONNECTION) == 0); /* WAIT */
    const bool is_admin = (flags & COMMAND_ADMIN) != 0;
    const bool flushes = command->first_key == 0 && (flags & COMMAND_WRITE) != 0 && !is_scripting;
    const struct {
        enum command_category category;
        bool is_in;
    } others[] = {
        {COMMAND_CATEGORY_KEYSPACE, has_data && type == 0 && (!is_server || command->subcommands == NULL)},
        {COMMAND_CATEGORY_READ, (flags & COMMAND_READ) != 0 && !is_scripting},
        {COMMAND_CATEGORY_WRITE, (flags & COMMAND_WRITE) != 0},
        {COMMAND_CATEGORY_PUBSUB, (flags & COMMAND_PUBSUB) != 0},
        {COMMAND_CATEGORY_ADMIN, is_admin},
        {COMMAND_CATEGORY_FAST, (flags & COMMAND_FAST) != 0},
        {COMMAND_CATEGORY_SLOW, (flags & COMMAND_FAST) == 0},
        {COMMAND_CATEGORY_BLOCKING, (flags & COMMAND_BLOCKS) != 0},
        {COMMAND_CATEGORY_DANGEROUS, is_admin || flushes || (flags & COMMAND_DANGEROUS) != 0},
        {COMMAND_CATEGORY_CONNECTION, (flags & COMMAND_CONNECTION) != 0},
    };
    uint32_t categories = type;
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        categories |= others[i].is_in ? 1u << others[i].category : 0;
    }
    return categories;
}
