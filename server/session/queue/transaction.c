/* transaction.c: MULTI, and the commands behind it, until EXEC makes one command of them.
 *
 * Each is checked when it comes, as in Redis: after an error the whole transaction is refused. What was
 * gathered is bounded, and nothing of it has happened yet.
 */
#include "transaction.h"

#include "command_codec.h"
#include "command_text.h"
#include "commands_databases.h"
#include "once.h"
#include "transaction_walk.h"

#include <string.h>

enum { COMMANDS_MAX = 100 * 1000 }; /* they are applied without a pause */

/* Every request is asked this several times. Mostly the first letter tells. */
static bool is(const struct command *command, const char *name)
{
    return command->name[0] == name[0] && strcmp(command->name, name) == 0;
}

void transaction_reset(struct transaction *transaction)
{
    byte_buffer_deinit(&transaction->commands);
    transaction->is_open = transaction->is_aborted = transaction->is_once = false;
    transaction->has_write = transaction->has_script = false;
    transaction->has_clear = transaction->has_select = false;
    transaction->has_watched = false;
    transaction->count = 0;
}

static const char *abort_with(struct transaction *transaction, const char *error)
{
    transaction->is_aborted = true;
    return error;
}

/* Who the client is changes between its requests only. */
static bool logs_in(const struct command *command, const struct argument *arguments, uint32_t count)
{
    uint32_t i = 2;
    while (is(command, "hello") && i < count && !command_word_is(&arguments[i], "auth")) {
        i++;
    }
    return is(command, "auth") || (is(command, "hello") && i < count);
}

static bool must_stand_alone(const struct command *command)
{
    return (command->flags & COMMAND_ADMIN) != 0 && !is(command, "bgsave") && !is(command, "bgrewriteaof") &&
           !is(command, "lastsave");
}

static const char *add(struct transaction *transaction, const struct command *command,
                       const struct argument *arguments, uint32_t count)
{
    struct byte_buffer *commands = &transaction->commands;
    const size_t size = command_codec_size(arguments + 1, count - 1);
    if (must_stand_alone(command) || command->opcode == COMMAND_OPCODE_SENTINEL ||
        ((command->flags & COMMAND_NO_AUTH) != 0 && logs_in(command, arguments, count))) {
        return abort_with(transaction, "ERR Command not allowed inside a transaction");
    }
    if (byte_buffer_size(commands) + size > COMMAND_REQUEST_BYTES_MAX || transaction->count == COMMANDS_MAX) {
        return abort_with(transaction,
                          "ERR the transaction is too large: 16 MiB and 100000 commands are possible");
    }
    command_codec_write(byte_buffer_reserve(commands, size), command->opcode, arguments + 1, count - 1);
    byte_buffer_commit(commands, size);
    transaction->has_write = transaction->has_write || (command->flags & COMMAND_WRITE) != 0;
    transaction->has_script = transaction->has_script || command_runs_script(command);
    transaction->has_clear = transaction->has_clear || command_clears(command);
    transaction->has_select = transaction->has_select || is(command, "select");
    transaction->count++;
    return "+QUEUED";
}

/* ONCE token seconds command [argument ...], without MULTI: a transaction of its own. */
static const char *take_once(struct transaction *transaction, const struct argument *arguments,
                             uint32_t count)
{
    const struct command *once = command_find(arguments[0].bytes, arguments[0].size);
    const struct command *command = command_find(arguments[3].bytes, arguments[3].size);
    const struct argument alone[] = {arguments[0], arguments[1], arguments[2], {0}};
    transaction->is_open = true;
    (void)add(transaction, once, alone, 4);
    const char *answer = add(transaction, command, arguments + 3, count - 3);
    if (transaction->is_aborted) {
        transaction_reset(transaction);
        return answer;
    }
    return NULL;
}

static const char *take_outside(struct transaction *transaction, const struct command *command,
                                const struct argument *arguments, uint32_t count)
{
    if (once_is(command)) {
        return take_once(transaction, arguments, count);
    }
    if (is(command, "multi")) {
        transaction->is_open = true;
        return "+OK";
    }
    transaction->has_watched = is(command, "watch") ||
                               (transaction->has_watched && !is(command, "unwatch") && !is(command, "reset"));
    if (is(command, "exec")) {
        return "ERR EXEC without MULTI";
    }
    return is(command, "discard") ? "ERR DISCARD without MULTI" : NULL;
}

/* MULTI, ONCE token seconds: what follows is covered. */
static const char *check_once(struct transaction *transaction, const struct command *command,
                              const struct argument *arguments, uint32_t count)
{
    struct once once;
    if (once_is(command) && transaction->count == 0 && count == 3) {
        transaction->is_once = true;
        return once_read(&once, arguments, count);
    }
    return transaction->is_once || once_is(command) ? once_check_command(command, arguments, count) : NULL;
}

const char *transaction_take(struct transaction *transaction, const struct command *command,
                             const struct argument *arguments, uint32_t count)
{
    if (!transaction->is_open) {
        return take_outside(transaction, command, arguments, count);
    }
    if (is(command, "multi")) {
        return "ERR MULTI calls can not be nested";
    }
    if (is(command, "watch")) {
        return "ERR WATCH inside MULTI is not allowed";
    }
    if (is(command, "exec")) {
        return NULL;
    }
    if (is(command, "discard") || is(command, "reset") || is(command, "quit")) {
        transaction_reset(transaction);
        return NULL;
    }
    const char *error = check_once(transaction, command, arguments, count);
    return error == NULL ? add(transaction, command, arguments, count) : abort_with(transaction, error);
}

void transaction_enter(uint8_t *bytes, const struct argument *arguments, uint32_t count,
                       struct selection selection)
{
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        command_codec_set_database(bytes + (walk.next[-1].bytes - bytes), selection.database);
        (void)command_selects(&walk.call, &selection);
    }
}

struct argument *transaction_close(struct transaction *transaction, const struct command **command,
                                   uint32_t *count)
{
    const bool is_led = transaction->has_script || (transaction->has_write && transaction->has_watched);
    *command = command_by_opcode(is_led                   ? COMMAND_OPCODE_LED_TRANSACTION
                                 : transaction->has_write ? COMMAND_OPCODE_TRANSACTION
                                                          : COMMAND_OPCODE_READ_TRANSACTION);
    *count = transaction->count + TRANSACTION_FIRST_COMMAND;
    return transaction_arguments(*command, (struct argument){0}, byte_buffer_front(&transaction->commands),
                                 transaction->count);
}
