/* command_run.c: what holds for every command: arity, sizes, subcommands, unknown names. */
#include "command.h"
#include "command_hints.h"
#include "command_text.h"
#include "import_row.h"
#include "item_limits.h"
#include "key_events.h"
#include "large_replies.h"
#include "map_pace.h"
#include "minimum.h"
#include "number_parse.h"
#include "request_memory.h"
#include "request_sizes.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum { SHOWN_BYTES_MAX = 128 }; /* of a client's words in an error text, as in Redis */

bool command_arity_fits(int arity, uint32_t count)
{
    return arity >= 0 ? count == (uint32_t)arity : count >= (uint32_t)-arity;
}

static bool has_flag(const struct command *command, const struct argument *arguments, uint32_t count,
                     uint64_t flag)
{
    if ((command->flags & flag) != 0 || command->subcommands == NULL || count < 2) {
        return (command->flags & flag) != 0;
    }
    const struct command_subcommand *subcommand = command_find_subcommand(command, &arguments[1]);
    return subcommand != NULL && (subcommand->flags & flag) != 0;
}

bool command_is_local(const struct command *command, const struct argument *arguments, uint32_t count)
{
    return has_flag(command, arguments, count, COMMAND_LOCAL);
}

bool command_grows(const struct command *command, const struct argument *arguments, uint32_t count)
{
    return has_flag(command, arguments, (command->flags & COMMAND_WRITE) != 0 ? count : 1, COMMAND_GROWS);
}

bool command_answers_as_before(const struct command_context *context, uint32_t rules)
{
    return context->write.keeps_reply && map_get_meta(context->map)->rules_version < rules;
}

/* The keys that stand at even steps: first, and one past the last; false when the command has none, or
 * says a wrong number. */
static inline bool key_range(const struct command *command, const struct argument *arguments, uint32_t count,
                             uint32_t *first, uint32_t *end)
{
    if ((uint32_t)command->first_key >= count) {
        return false;
    }
    if (command->keys_count_at != 0) {
        const struct argument *number = &arguments[command->keys_count_at];
        const uint32_t step = (uint32_t)command->key_step;
        int64_t keys_count;
        *first = (uint32_t)command->keys_count_at + 1;
        if (*first >= count || !number_parse_int64(number->bytes, number->size, &keys_count) ||
            keys_count < 1 || keys_count > (count - *first) / step) {
            return false;
        }
        *end = *first + (uint32_t)keys_count * step;
        return true;
    }
    *first = (uint32_t)command->first_key;
    *end = command->last_key < 0 ? count + 1 - (uint32_t)-command->last_key : (uint32_t)command->last_key + 1;
    assert(*end <= count);
    return true;
}

/* The position of the first key that is too long; 0: there is none. */
static uint32_t find_long_key(const struct command *command, const struct argument *arguments, uint32_t count)
{
    const size_t bytes_max = COMMAND_KEY_BYTES_MAX;
    uint32_t first = 0, end = 0;
    if (command->first_key != 0) {
        if (!key_range(command, arguments, count, &first, &end)) {
            return 0;
        }
        if (arguments[command->first_key].size > bytes_max) {
            return (uint32_t)command->first_key;
        }
    }
    const uint32_t step = (uint32_t)command->key_step;
    for (uint32_t i = first; i < end; i += step) {
        if (arguments[i].size > bytes_max) {
            return i;
        }
    }
    for (uint32_t i = 0;
         command->next_odd_key != NULL && (i = command->next_odd_key(arguments, count, i)) != 0;) {
        if (arguments[i].size > bytes_max) {
            return i;
        }
    }
    return 0;
}

uint32_t command_first_key(const struct command *command, const struct argument *arguments, uint32_t count)
{
    const uint32_t first = (uint32_t)command->first_key;
    if (first != 0 && first < count && command->keys_count_at == 0) { /* nearly all */
        return command_arity_fits(command->arity, count) ? first : 0;
    }
    return command_next_key(command, arguments, count, 0);
}

uint32_t command_next_key(const struct command *command, const struct argument *arguments, uint32_t count,
                          uint32_t before)
{
    uint32_t first = 0, end = 0;
    if (!command_arity_fits(command->arity, count) ||
        (command->first_key != 0 && !key_range(command, arguments, count, &first, &end))) {
        return 0;
    }
    if (before == 0 && command->first_key != 0) {
        return (uint32_t)command->first_key;
    }
    if (before < (uint32_t)command->first_key) {
        return 0; /* an odd key that stands before the others is the last */
    }
    const uint32_t step = (uint32_t)command->key_step;
    const uint32_t next = before < first ? first : before + step;
    if (next < end) {
        return next;
    }
    return command->next_odd_key == NULL ? 0
                                         : command->next_odd_key(arguments, count, before < end ? 0 : before);
}

/* NULL when all keys fit into the map. */
static const char *check_sizes(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const uint32_t key = find_long_key(command, arguments, count);
    if (key != 0) {
        snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR key is too long: %zu bytes, at most %d are possible",
                 arguments[key].size, COMMAND_KEY_BYTES_MAX);
        return buffer;
    }
    return NULL;
}

/* NULL: *subcommand is the one that these arguments name, and their number fits. */
static const char *find_subcommand(const struct command *command, const struct argument *arguments,
                                   uint32_t count, const struct command_subcommand **subcommand,
                                   char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct argument *word = &arguments[1];
    *subcommand = command_find_subcommand(command, word);
    if (*subcommand != NULL && command_arity_fits((*subcommand)->arity, count)) {
        return NULL;
    }
    if (*subcommand != NULL) {
        snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR wrong number of arguments for '%s|%s' command",
                 command->name, (*subcommand)->name);
        return buffer;
    }
    char upper[32] = {0};
    for (size_t i = 0; command->name[i] != '\0' && i + 1 < sizeof upper; i++) {
        upper[i] = (char)toupper(command->name[i]);
    }
    const int size = word->size > SHOWN_BYTES_MAX ? SHOWN_BYTES_MAX : (int)word->size;
    const char *hint = command_hint_for_subcommand(command->name, word);
    snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR unknown subcommand '%.*s'. Try %s HELP.%s%s", size,
             (const char *)word->bytes, upper, hint == NULL ? "" : " ", hint == NULL ? "" : hint);
    return buffer;
}

const char *command_validate_form(const struct command *command, const struct argument *arguments,
                                  uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    assert(count > 0);
    if (!command_arity_fits(command->arity, count)) {
        snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR wrong number of arguments for '%s' command",
                 command->name);
        return buffer;
    }
    if (command->subcommands != NULL && count > 1) {
        const struct command_subcommand *subcommand;
        const char *error = find_subcommand(command, arguments, count, &subcommand, buffer);
        if (error != NULL) {
            return error;
        }
    }
    return check_sizes(command, arguments, count, buffer);
}

const char *command_validate(const struct command *command, const struct argument *arguments, uint32_t count,
                             char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const char *error = command_validate_form(command, arguments, count, buffer);
    if (error == NULL && command->check != NULL) {
        error = command->check(command, arguments, count, buffer);
    }
    if (error != NULL && error != buffer) {
        snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "%s", error);
    }
    return error == NULL ? NULL : buffer;
}

uint32_t command_rules_needed(const struct command *command, const struct argument *arguments, uint32_t count)
{
    const uint32_t of_arguments = command->rules_of == NULL ? 0 : command->rules_of(arguments, count);
    return of_arguments > command->rules ? of_arguments : command->rules;
}

const char *command_unknown_error(const struct argument *arguments, uint32_t count,
                                  char buffer[COMMAND_ERROR_BYTES_MAX])
{
    assert(count > 0);
    int size = arguments[0].size > SHOWN_BYTES_MAX ? SHOWN_BYTES_MAX : (int)arguments[0].size;
    int at = snprintf(buffer, COMMAND_ERROR_BYTES_MAX,
                      "ERR unknown command '%.*s', with args beginning with: ", size,
                      (const char *)arguments[0].bytes);
    int shown = 0;
    for (uint32_t i = 1; i < count && shown < SHOWN_BYTES_MAX; i++) {
        int room = SHOWN_BYTES_MAX - shown;
        size = arguments[i].size > (size_t)room ? room : (int)arguments[i].size;
        int written = snprintf(buffer + at, COMMAND_ERROR_BYTES_MAX - (size_t)at, "'%.*s' ", size,
                               (const char *)arguments[i].bytes);
        at += written;
        shown += written;
    }
    const char *hint = command_hint(&arguments[0]);
    if (hint != NULL) {
        snprintf(buffer + at, COMMAND_ERROR_BYTES_MAX - (size_t)at, "- %s", hint);
    }
    return buffer;
}

static inline void run_function(struct command_context *context, command_function function)
{
    if (context->write.events != NULL && context->write.events->feeds != NULL) {
        context->write.events->feeds->run(context, function);
    } else {
        function(context);
    }
}

static void run_subcommand(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const struct command_subcommand *subcommand;
    const char *error =
        find_subcommand(context->command, context->arguments, context->arguments_count, &subcommand, buffer);
    context->counts.subcommand = subcommand;
    if (error != NULL) {
        reply_error(context->reply, error);
    } else {
        run_function(context, subcommand->run);
    }
}

static bool is_closed_by_import(const struct command_context *context)
{
    const uint64_t kinds = COMMAND_WRITE | COMMAND_INTERNAL | COMMAND_ADMIN;
    return (context->command->flags & kinds) == COMMAND_WRITE && import_row_follows(context->map) &&
           !context->write.passes_import && context->mode != COMMAND_AS_ESTIMATE &&
           !command_is_local(context->command, context->arguments, context->arguments_count);
}

/* The error takes the place of what the command has written since `begin`. */
static void reply_refusal(struct command_context *context, size_t begin)
{
    reply_cut(context->reply, begin);
    if (context->write.deferred != NULL) {
        byte_buffer_deinit(context->write.deferred);
    }
    if (context->write.met_limit && context->write.may_block && command_may_be_large(context->map)) {
        reply_error(context->reply, "ERR a blocking command may take 250000 elements and 64 MiB: "
                                    "use a smaller COUNT, or its form that does not block, such as LPOP");
    } else if (context->write.met_limit && command_may_be_large(context->map) &&
               (context->command->flags & COMMAND_REPEATS) != 0) {
        reply_error_format(context->reply,
                           "ERR the reply would have more than %u MiB: name fewer fields or entries",
                           (unsigned)(max_u64(items_reply_room(context), ITEMS_BYTES_MAX) >> 20));
    } else if (context->refused_at.line > 0) {
        reply_error_format(context->reply, "%s (line %u, column %u)", context->refusal,
                           (unsigned)context->refused_at.line, (unsigned)context->refused_at.column);
    } else {
        reply_error(context->reply, context->refusal);
    }
}

void command_run(struct command_context *context)
{
    const struct command *command = context->command;
    struct byte_buffer *out = context->reply->out;
    const size_t begin = out == NULL ? 0 : byte_buffer_size(out);
    const uint64_t parts_count = large_reply_parts_count(context);
    const uint64_t mark = context->map == NULL ? 0 : map_mark(context->map);
    assert(context->arguments_count > 0);
    if (!command_arity_fits(command->arity, context->arguments_count)) {
        reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command", command->name);
    } else if (is_closed_by_import(context)) {
        context->refusal = ERROR_IMPORT_FOLLOWS;
    } else if (command->subcommands != NULL && context->arguments_count > 1) {
        run_subcommand(context);
    } else if ((command->flags & COMMAND_COLLECTION) == 0 ||
               items_may_go_on(context)) { /* limits are shared */
        run_function(context, command->run);
    }
    request_memory_release(context);
    if (context->map != NULL) {
        map_release(context->map, mark);
    }
    if (context->refusal != NULL && large_reply_parts_count(context) != parts_count) {
        map_abandon_task(context->map); /* half a reply cannot become an error */
    } else if (context->refusal != NULL) {
        reply_refusal(context, begin);
    }
}

bool command_only_replaces(const struct command *command, uint32_t arguments_count)
{
    return (command->flags & COMMAND_REPLACES) != 0 &&
           (command->key_use_of == NULL || arguments_count == (uint32_t)-command->arity);
}
