/* commands_databases.c: SELECT, MOVE and SWAPDB, and how databases are named. */
#include "commands_databases.h"

#include "command_text.h"
#include "key_access.h"
#include "key_rows.h"
#include "number_parse.h"
#include "open_key.h"

static bool read_number(const struct argument *word, int64_t *number)
{
    return number_parse_int64(word->bytes, word->size, number);
}

const char *command_read_database(const struct argument *word, uint8_t *database)
{
    int64_t number;
    if (!read_number(word, &number)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (number < INT32_MIN || number > INT32_MAX) {
        return "ERR value is out of range, value must between -2147483648 and 2147483647"; /* sic */
    }
    if (number < 0 || number >= MAP_DATABASES) {
        return ERROR_NO_DATABASE;
    }
    *database = (uint8_t)number;
    return NULL;
}

/* ---- SELECT ---- */

bool command_selects(const struct command_call *call, struct selection *selection)
{
    uint8_t database;
    const bool selects = call->command->run == command_select && call->count == 2 &&
                         command_read_database(&call->arguments[1], &database) == NULL;
    if (selects) {
        *selection = (struct selection){.database = database};
    }
    return selects;
}

void command_select(struct command_context *context)
{
    uint8_t database;
    const char *error = command_read_database(&context->arguments[1], &database);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    *context->session.selection = (struct selection){.database = database};
    reply_simple(context->reply, "OK");
}

/* ---- MOVE ---- */

const char *command_check_move(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    uint8_t database;
    return command_read_database(&arguments[2], &database);
}

void command_move(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    const uint8_t from = context->database;
    uint8_t to;
    const char *error = command_read_database(&context->arguments[2], &to);
    if (error != NULL || to == from) {
        reply_error(context->reply, error != NULL ? error : ERROR_SAME_OBJECT);
        return;
    }
    struct map_value value, present;
    bool moves = key_find(context, key, &value);
    context->database = to;
    moves = moves && !key_find(context, key, &present);
    context->database = from;
    moves = moves && open_key_copy(context, key, &value, to, key);
    if (moves) {
        (void)key_remove(context, from, key);
        key_event_in(context, from, "move_from", key);
        key_event_in(context, to, "move_to", key);
    }
    reply_integer(context->reply, moves ? 1 : 0);
}

/* ---- SWAPDB ---- */

static const char *read_pair(const struct argument *arguments, uint8_t pair[2])
{
    int64_t number;
    if (!read_number(&arguments[1], &number) || number < INT32_MIN || number > INT32_MAX) {
        return "ERR invalid first DB index";
    }
    if (!read_number(&arguments[2], &number) || number < INT32_MIN || number > INT32_MAX) {
        return "ERR invalid second DB index";
    }
    const char *error = command_read_database(&arguments[1], &pair[0]);
    return error != NULL ? error : command_read_database(&arguments[2], &pair[1]);
}

const char *command_check_swapdb(const struct command *command, const struct argument *arguments,
                                 uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    uint8_t pair[2];
    return read_pair(arguments, pair);
}

void command_swapdb(struct command_context *context)
{
    uint8_t pair[2];
    const char *error = read_pair(context->arguments, pair);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    map_swap_databases(context->map, pair[0], pair[1]);
    key_changed(context, KEYS_SWAPPED, pair[0], NULL);
    key_changed(context, KEYS_SWAPPED, pair[1], NULL);
    reply_simple(context->reply, "OK");
}

/* ---- where commands put their values ---- */

const char *command_read_copy(const struct argument *arguments, uint32_t count, bool *replaces,
                              uint8_t *database)
{
    *replaces = false;
    for (uint32_t i = 3; i < count; i++) {
        if (command_word_is(&arguments[i], "replace")) {
            *replaces = true;
        } else if (command_word_is(&arguments[i], "db") && i + 1 < count) {
            const char *error = command_read_database(&arguments[++i], database);
            if (error != NULL) {
                return error;
            }
        } else {
            return ERROR_SYNTAX;
        }
    }
    return NULL;
}

uint8_t command_target(const struct command_call *call)
{
    uint8_t database = call->database;
    if (call->command->run == command_move) {
        (void)command_read_database(&call->arguments[2], &database);
    } else if (call->command->run == command_copy) {
        bool replaces;
        (void)command_read_copy(call->arguments, call->count, &replaces, &database);
    }
    return database;
}

bool command_swaps(const struct command_call *call, uint8_t pair[2])
{
    return call->command->run == command_swapdb && read_pair(call->arguments, pair) == NULL;
}
