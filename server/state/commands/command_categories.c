/* command_categories.c: see command_categories.h. They follow from the flags and the group of a row. */
#include "command_categories.h"

#include "command_text.h"

static const char *const NAMES[COMMAND_CATEGORIES_COUNT] = {
    "keyspace", "read",        "write",      "set",         "sortedset", "list",  "hash",  "string",
    "bitmap",   "hyperloglog", "geo",        "stream",      "pubsub",    "admin", "fast",  "slow",
    "blocking", "dangerous",   "connection", "transaction", "scripting", "json",  "bloom",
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

#define GROUP(group, name, categories) [group] = {name, categories},
static const struct {
    const char *name;
    uint32_t categories;
} GROUPS[] = {COMMAND_GROUPS(GROUP)};

const char *command_group_name(const struct command *command)
{
    return GROUPS[command->group].name;
}

static uint32_t type_category(const struct command *command)
{
    return (command->flags & COMMAND_READS_BY_PATTERN) != 0
               ? 1u << COMMAND_CATEGORY_LIST | 1u << COMMAND_CATEGORY_SET | 1u << COMMAND_CATEGORY_SORTEDSET
               : GROUPS[command->group].categories;
}

static uint64_t own_flags(const struct command *command)
{
    if (command->run == NULL) {
        return 0;
    }
    if (command->group == GROUP_TRANSACTIONS) {
        return (command->flags & ~(uint64_t)COMMAND_READ) | COMMAND_LOADING | COMMAND_STALE;
    }
    if (command->group == GROUP_SCRIPTING) {
        const bool only_reads = (command->flags & COMMAND_ONLY_READS) != 0;
        return (command->flags & ~(uint64_t)(only_reads ? 0 : COMMAND_READ)) | COMMAND_STALE;
    }
    return command->flags;
}

uint64_t command_told_flags(const struct command *command, const struct command_subcommand *subcommand)
{
    return subcommand == NULL ? own_flags(command) : subcommand->flags;
}

uint32_t command_categories(const struct command *command, const struct command_subcommand *subcommand)
{
    const uint64_t flags = command_told_flags(command, subcommand);
    const uint32_t type = flags == 0 ? 0 : type_category(command);
    const bool is_server = command->group == GROUP_SERVER;
    const bool is_scripting = command->group == GROUP_SCRIPTING;
    const bool is_generic = command->group == GROUP_GENERIC && flags != 0; /* OBJECT HELP, too */
    const bool has_data = (flags & (COMMAND_WRITE | COMMAND_READ)) != 0 ||
                          (is_generic && (flags & COMMAND_CONNECTION) == 0); /* WAIT */
    const bool is_admin = (flags & COMMAND_ADMIN) != 0;
    const bool flushes = !command_has_keys(command) && (flags & COMMAND_WRITE) != 0 && !is_scripting;
    const struct {
        enum command_category category;
        bool is_in;
    } others[] = {
        {COMMAND_CATEGORY_KEYSPACE, has_data && type == 0 && (!is_server || command->subcommands == NULL)},
        {COMMAND_CATEGORY_READ, (flags & COMMAND_READ) != 0 && !is_scripting},
        {COMMAND_CATEGORY_WRITE, (flags & COMMAND_WRITE) != 0 && !(is_admin && is_server)}, /* not FEED */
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
