/* commands_command.c: COMMAND and its subcommands, told from the table. COMMAND DOCS is in command_docs.c.
 *
 * Each entry has the ten elements of Redis 7: name, arity, flags, first key, last key, step, ACL categories,
 * tips, key specifications, subcommands. Clients take key positions from it, so all of it follows from the
 * rows that the server itself works by.
 */
#include "command_categories.h"
#include "command_key_use.h"
#include "command_rows.h"
#include "command_text.h"
#include "commands_pubsub.h"
#include "glob.h"
#include "modules.h"
#include "request_memory.h"

#include <stdio.h>
#include <string.h>

enum { ENTRY_ELEMENTS_COUNT = 10, WORDS_MAX = 12, FULL_NAME_BYTES_MAX = 64, LIST_PATTERN_BYTES_MAX = 1024 };

/* A few constant words that are counted before they are sent. */
struct word_list {
    const char *words[WORDS_MAX];
    size_t count;
};

static void add_word_if(struct word_list *list, bool condition, const char *word)
{
    if (condition && list->count < WORDS_MAX) {
        list->words[list->count++] = word;
    }
}

static void reply_word_set(struct reply *reply, const struct word_list *list)
{
    reply_set(reply, list->count);
    for (size_t i = 0; i < list->count; i++) {
        reply_simple(reply, list->words[i]);
    }
}

static void list_flags(uint64_t flags, struct word_list *list)
{
    add_word_if(list, (flags & COMMAND_WRITE) != 0, "write");
    add_word_if(list, (flags & COMMAND_READ) != 0, "readonly");
    add_word_if(list, (flags & COMMAND_GROWS) != 0, "denyoom");
    /* ROLE and LASTSAVE, the fast ones, have the category without the flag. */
    add_word_if(list, (flags & COMMAND_ADMIN) != 0 && (flags & COMMAND_FAST) == 0, "admin");
    add_word_if(list, (flags & COMMAND_PUBSUB) != 0, "pubsub");
    add_word_if(list, (flags & (COMMAND_NOSCRIPT | COMMAND_NO_AUTH)) != 0, "noscript");
    add_word_if(list, (flags & COMMAND_BLOCKS) != 0, "blocking");
    add_word_if(list, (flags & COMMAND_LOADING) != 0, "loading");
    add_word_if(list, (flags & COMMAND_STALE) != 0, "stale");
    add_word_if(list, (flags & COMMAND_FAST) != 0, "fast");
    add_word_if(list, (flags & COMMAND_NO_AUTH) != 0, "no_auth");
    add_word_if(list, (flags & (COMMAND_NO_AUTH | COMMAND_ALLOW_BUSY)) != 0, "allow_busy");
}

static void reply_categories(struct reply *reply, uint32_t categories)
{
    reply_set(reply, (size_t)__builtin_popcount(categories));
    for (uint32_t i = 0; i < COMMAND_CATEGORIES_COUNT; i++) {
        if ((categories & 1u << i) != 0) {
            char word[32];
            snprintf(word, sizeof word, "@%s", command_category_name((enum command_category)i));
            reply_simple(reply, word);
        }
    }
}

static void reply_key_use(struct reply *reply, uint32_t use)
{
    static const char *const WORDS[] = {"RO",     "RW",     "OW",     "RM",     "not_key",
                                        "access", "update", "insert", "delete", "variable_flags"};
    struct word_list list = {0};
    for (size_t bit = 0; bit < sizeof WORDS / sizeof WORDS[0]; bit++) {
        add_word_if(&list, (use >> bit & 1) != 0, WORDS[bit]);
    }
    reply_word_set(reply, &list);
}

static void reply_tips(struct reply *reply, const char *text)
{
    size_t count = text == NULL ? 0 : 1;
    for (const char *at = text; at != NULL && *at != '\0'; at++) {
        count += *at == ' ' ? 1 : 0;
    }
    reply_set(reply, count);
    for (const char *at = text; count > 0; count--) {
        const size_t size = strcspn(at, " ");
        reply_bulk(reply, at, size);
        at += size + (at[size] == ' ' ? 1 : 0);
    }
}

/* One half of a specification, up to its fields. */
static void reply_key_search(struct reply *reply, const char *half, const char *type, size_t fields_count)
{
    reply_bulk_text(reply, half);
    reply_map(reply, 2);
    reply_field_text(reply, "type", type);
    reply_bulk_text(reply, "spec");
    reply_map(reply, fields_count);
}

/* A specification, up to the fields that say where its keys begin. */
static void reply_key_begin(struct reply *reply, uint32_t flags, const char *type, size_t fields_count)
{
    reply_map(reply, 3);
    reply_bulk_text(reply, "flags");
    reply_key_use(reply, flags);
    reply_key_search(reply, "begin_search", type, fields_count);
}

/* `last` is counted from the first key, but from the end when negative. */
static void reply_key_range(struct reply *reply, int last, int step, int limit)
{
    reply_key_search(reply, "find_keys", "range", 3);
    reply_field_integer(reply, "lastkey", last);
    reply_field_integer(reply, "keystep", step);
    reply_field_integer(reply, "limit", limit);
}

/* Their number is an argument. */
static void reply_counted_keys(struct reply *reply, uint32_t flags, const struct command *command)
{
    reply_key_begin(reply, flags, "index", 1);
    reply_field_integer(reply, "index", command->keys_count_at);
    reply_key_search(reply, "find_keys", "keynum", 3);
    reply_field_integer(reply, "keynumidx", 0);
    reply_field_integer(reply, "firstkey", 1);
    reply_field_integer(reply, "keystep", command->key_step);
}

/* Keys from `first` on; `last` as in the command's row. */
static void reply_placed_keys(struct reply *reply, uint32_t flags, int first, int last, int step)
{
    reply_key_begin(reply, flags, "index", 1);
    reply_field_integer(reply, "index", first);
    reply_key_range(reply, last < 0 ? last : last - first, step, 0);
}

static void reply_keys_behind(struct reply *reply, uint32_t flags, const struct command_key_word *word)
{
    reply_key_begin(reply, flags, "keyword", 2);
    reply_field_text(reply, "keyword", word->word);
    reply_field_integer(reply, "startfrom", word->search_from);
    reply_key_range(reply, word->last_key, 1, word->limit);
}

/* Clients have to ask COMMAND GETKEYS. */
static void reply_unknown_keys(struct reply *reply, uint32_t flags)
{
    reply_key_begin(reply, flags, "unknown", 0);
    reply_key_search(reply, "find_keys", "unknown", 0);
}

static void reply_key_specifications(struct reply *reply, const struct command *command)
{
    const int first = command->first_key, last = command->last_key, step = command->key_step;
    const uint32_t other_use = command->other_key_use != 0 ? command->other_key_use : command->key_use;
    reply_set(reply, command_key_specifications_count(command));
    if (first > command->keys_count_at && command->keys_count_at != 0) {
        reply_counted_keys(reply, command->key_use, command);
        return;
    }
    if (first != 0) {
        reply_placed_keys(reply, command->key_use, first, command->other_key_use == 0 ? last : first, step);
    }
    if ((command->flags & COMMAND_READS_BY_PATTERN) != 0) {
        reply_unknown_keys(reply, KEY_RO | KEY_ACCESS);
    }
    if (command->key_words != NULL) {
        for (const struct command_key_word *word = command->key_words; word->word != NULL; word++) {
            reply_keys_behind(reply, other_use, word);
        }
    } else if (command->next_odd_key != NULL) {
        reply_unknown_keys(reply, other_use);
    } else if (command->keys_count_at != 0) {
        reply_counted_keys(reply, other_use, command);
    } else if (command->other_key_use != 0) {
        reply_placed_keys(reply, other_use, first + step, last, step);
    }
}

static void write_full_name(char to[FULL_NAME_BYTES_MAX], const struct command *command,
                            const struct command_subcommand *subcommand)
{
    snprintf(to, FULL_NAME_BYTES_MAX, "%s%s%s", command->name, subcommand == NULL ? "" : "|",
             subcommand == NULL ? "" : subcommand->name);
}

/* Shard channels are no keys, but cluster clients choose a node by them. */
static const struct command *with_shard_channels(const struct command *command, struct command *room)
{
    if ((command->flags & (COMMAND_SUBSCRIBES | COMMAND_PUBLISHES)) == 0 ||
        command_channel_kind(command) != CHANNEL_SHARD) {
        return command;
    }
    *room = *command;
    room->first_key = room->key_step = 1;
    room->last_key = command->arity < 0 ? -1 : 1;
    room->key_use = KEY_NOT_KEY;
    return room;
}

/* The subcommands of XGROUP do different things to their key. */
static const struct command *with_use_of(const struct command *command,
                                         const struct command_subcommand *subcommand, struct command *room)
{
    if (subcommand == NULL || command->key_use_of == NULL) {
        return command;
    }
    const struct argument names[] = {argument_of_text(command->name), argument_of_text(subcommand->name)};
    *room = *command;
    room->key_use = command->key_use_of(names, 2);
    return room;
}

/* All but the subcommands. */
static void reply_description(struct reply *reply, const struct command *row,
                              const struct command_subcommand *subcommand)
{
    struct command room;
    const struct command *command = with_shard_channels(command_with_named_keys(row, &room), &room);
    char name[FULL_NAME_BYTES_MAX];
    struct word_list flags = {0};
    uint64_t bits = command_told_flags(command, subcommand);
    uint64_t runs_with = subcommand != NULL ? bits : command->run == NULL ? 0 : command->flags;
    bool has_keys =
        command_has_keys(command) && (runs_with & (COMMAND_READ | COMMAND_WRITE | COMMAND_PUBSUB)) != 0;
    write_full_name(name, command, subcommand);
    list_flags(bits, &flags);
    add_word_if(&flags,
                command->keys_count_at != 0 || command->next_odd_key != NULL ||
                    (command->flags & COMMAND_READS_BY_PATTERN) != 0,
                "movablekeys");
    if (command_runs_script(command) && command->subcommands == NULL) {
        add_word_if(&flags, true, "no_mandatory_keys");
        add_word_if(&flags, true, "skip_monitor");
    }
    add_word_if(&flags, (command->flags & COMMAND_NOT_WHILE_LOADING) != 0, "no_async_loading");
    add_word_if(&flags, (command->flags & COMMAND_NO_MULTI) != 0, "no_multi");
    add_word_if(&flags, (command->flags & COMMAND_SKIP_SLOWLOG) != 0, "skip_slowlog");
    add_word_if(&flags, (command->flags & COMMAND_ASKING) != 0, "asking");
    bool has_range = has_keys && (command->keys_count_at == 0 || command->keys_count_at > command->first_key);
    reply_bulk_text(reply, name);
    reply_integer(reply, subcommand == NULL ? command->arity : subcommand->arity);
    reply_word_set(reply, &flags);
    reply_integer(reply, has_range ? command->first_key : 0);
    reply_integer(reply, has_range ? command->last_key : 0);
    reply_integer(reply, has_range ? command->key_step : 0);
    reply_categories(reply, command_categories(command, subcommand));
    reply_tips(reply, subcommand == NULL ? command->tips : subcommand->tips);
    if (has_keys) {
        reply_key_specifications(reply, with_use_of(command, subcommand, &room));
    } else {
        reply_set(reply, 0);
    }
}

static void reply_subcommand_entry(struct reply *reply, const struct command *command,
                                   const struct command_subcommand *subcommand)
{
    reply_array(reply, ENTRY_ELEMENTS_COUNT);
    reply_description(reply, command, subcommand);
    reply_set(reply, 0);
}

static void reply_entry(struct reply *reply, const struct command *command)
{
    reply_array(reply, ENTRY_ELEMENTS_COUNT);
    reply_description(reply, command, NULL);
    size_t subcommands_count = 0;
    while (command->subcommands != NULL && command->subcommands[subcommands_count].name != NULL) {
        subcommands_count++;
    }
    if (subcommands_count == 0) {
        reply_set(reply, 0);
        return;
    }
    reply_array(reply, subcommands_count); /* not a set, as in Redis: many clients cannot keep lists in one */
    for (size_t i = 0; i < subcommands_count; i++) {
        reply_subcommand_entry(reply, command, &command->subcommands[i]);
    }
}

void command_command(struct command_context *context)
{
    uint32_t count;
    const struct command *table = command_table(&count);
    reply_array(context->reply, modules_count_visible(context->map));
    for (uint32_t i = 0; i < count; i++) {
        if (!modules_hide(context->map, &table[i])) {
            reply_entry(context->reply, &table[i]);
        }
    }
}

/* ---- names ---- */

static void command_info_subcommand(struct command_context *context)
{
    if (context->arguments_count == 2) {
        command_command(context);
        return;
    }
    reply_array(context->reply, context->arguments_count - 2);
    for (uint32_t i = 2; i < context->arguments_count && request_memory_take(context, 0); i++) {
        const struct command_subcommand *subcommand;
        const struct command *command = command_find_full(&context->arguments[i], &subcommand);
        if (command == NULL || modules_hide(context->map, command)) {
            reply_null(context->reply);
        } else if (subcommand != NULL) {
            reply_subcommand_entry(context->reply, command, subcommand);
        } else {
            reply_entry(context->reply, command);
        }
    }
}

static void command_count(struct command_context *context)
{
    reply_integer(context->reply, modules_count_visible(context->map));
}

/* ---- LIST ---- */

enum list_filter { LIST_ALL, LIST_MODULE, LIST_CATEGORY, LIST_PATTERN };

static bool is_listed(const struct command *command, const struct command_subcommand *subcommand,
                      const char *name, enum list_filter filter, const struct argument *word)
{
    enum command_category category;
    switch (filter) {
    case LIST_ALL:
        return true;
    case LIST_MODULE:
        return modules_have(command) && word->size == strlen(modules_name_of(command)) &&
               memcmp(word->bytes, modules_name_of(command), word->size) == 0;
    case LIST_CATEGORY:
        category = command_category_find(word);
        return category != COMMAND_CATEGORIES_COUNT &&
               (command_categories(command, subcommand) & 1u << category) != 0;
    case LIST_PATTERN:
        return word->size <= LIST_PATTERN_BYTES_MAX &&
               glob_match(word->bytes, word->size, (const uint8_t *)name, strlen(name), true);
    }
    return false;
}

static void command_list(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    enum list_filter filter = LIST_ALL;
    const struct argument *word = NULL;
    if (context->arguments_count == 5 && command_word_is(&arguments[2], "filterby")) {
        word = &arguments[4];
        if (command_word_is(&arguments[3], "module")) {
            filter = LIST_MODULE;
        } else if (command_word_is(&arguments[3], "aclcat")) {
            filter = LIST_CATEGORY;
        } else if (command_word_is(&arguments[3], "pattern")) {
            filter = LIST_PATTERN;
        }
    }
    if (context->arguments_count != 2 && filter == LIST_ALL) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    struct byte_buffer names = {0};
    struct reply reply = {.out = &names, .protocol = context->reply->protocol};
    size_t listed = 0;
    uint32_t count;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++) {
        const struct command_subcommand *row = NULL;
        for (;;) { /* the command itself, then its subcommands */
            char name[FULL_NAME_BYTES_MAX];
            write_full_name(name, &table[i], row);
            if (!modules_hide(context->map, &table[i]) && is_listed(&table[i], row, name, filter, word)) {
                reply_bulk_text(&reply, name);
                listed++;
            }
            row = row == NULL ? table[i].subcommands : row + 1;
            if (row == NULL || row->name == NULL) {
                break;
            }
        }
    }
    reply_array(context->reply, listed);
    if (listed > 0 && context->reply->out != NULL) {
        byte_buffer_append(context->reply->out, byte_buffer_front(&names), byte_buffer_size(&names));
    }
    byte_buffer_deinit(&names);
}

/* ---- GETKEYS, GETKEYSANDFLAGS ---- */

static void reply_keys(struct command_context *context, bool with_flags)
{
    const struct argument *arguments = context->arguments + 2;
    uint32_t count = context->arguments_count - 2;
    const struct command *row = command_find(arguments[0].bytes, arguments[0].size);
    if (row == NULL || modules_hide(context->map, row)) {
        reply_error(context->reply, "ERR Invalid command specified");
        return;
    }
    struct command room;
    const struct command *command = command_with_named_keys(row, &room);
    if (!command_has_keys(command)) {
        reply_error(context->reply, "ERR The command has no key arguments");
        return;
    }
    if (!command_arity_fits(command->arity, count)) {
        reply_error(context->reply, "ERR Invalid number of arguments specified for command");
        return;
    }
    command = command_with_meant_keys(command, arguments, count, &room);
    uint32_t keys_count = 0;
    for (uint32_t i = 0; (i = command_next_key(command, arguments, count, i)) != 0;) {
        keys_count++;
    }
    if (keys_count == 0 && command->group != GROUP_SCRIPTING) {
        reply_error(context->reply, command->keys_count_at != 0 || command->key_words != NULL
                                        ? "ERR Invalid arguments specified for command"
                                        : "ERR The command has no key arguments");
        return;
    }
    reply_array(context->reply, keys_count);
    for (uint32_t i = 0; (i = command_next_key(command, arguments, count, i)) != 0;) {
        if (with_flags) {
            reply_array(context->reply, 2);
        }
        reply_bulk(context->reply, arguments[i].bytes, arguments[i].size);
        if (with_flags) {
            reply_key_use(context->reply, command_key_use(command, arguments, count, i));
        }
    }
}

static void command_getkeys(struct command_context *context)
{
    reply_keys(context, false);
}

static void command_getkeysandflags(struct command_context *context)
{
    reply_keys(context, true);
}

const struct command_subcommand COMMAND_COMMAND_SUBCOMMANDS[] = {
    {"count", 2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_count,
     "Returns the number of commands.", "", NULL, NULL},
    {"docs", -2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_docs,
     "Returns the documentation of commands.", "[command-name [command-name ...]]",
     "nondeterministic_output_order", "O(N) where N is the number of commands"},
    {"getkeys", -4, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_getkeys,
     "Returns the keys among the arguments of a command.", "command arg [arg ...]", NULL,
     "O(N) where N is the number of arguments"},
    {"getkeysandflags", -4, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_getkeysandflags,
     "Returns the keys among the arguments of a command, and how it accesses each.", "command arg [arg ...]",
     NULL, "O(N) where N is the number of arguments"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_help, "Prints this help.", "",
     NULL, NULL},
    {"info", -2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_info_subcommand,
     "Returns the arity, flags, key positions and ACL categories of commands.",
     "[command-name [command-name ...]]", "nondeterministic_output_order",
     "O(N) where N is the number of commands"},
    {"list", -2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_list,
     "Lists the names of commands.", "[FILTERBY <MODULE module-name | ACLCAT category | PATTERN pattern>]",
     "nondeterministic_output_order", "O(N) where N is the number of commands"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
