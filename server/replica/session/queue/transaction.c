/* transaction.c: MULTI, and the commands behind it, until EXEC makes one command of them.
 *
 * Each is checked when it comes, as in Redis: after an error the whole transaction is refused. What was
 * gathered is bounded, and nothing of it has happened yet.
 */
#include "transaction.h"

#include "command_codec.h"
#include "command_rows.h"
#include "command_text.h"
#include "commands_databases.h"
#include "commands_import.h"
#include "once.h"
#include "request_sizes.h"
#include "transaction_walk.h"

enum {
    MEMORY_PER_COMMAND = 256
}; /* of request-memory, beside its bytes: its places in lists, and its reply */

void transaction_reset(struct transaction *transaction)
{
    byte_buffer_deinit(&transaction->commands);
    transaction->is_open = transaction->is_aborted = transaction->is_once = false;
    transaction->has_write = transaction->has_script = false;
    transaction->has_clear = transaction->has_select = transaction->has_message = false;
    transaction->has_watched = transaction->only_publishes = transaction->changes_checks = false;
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
    return command->opcode == OPCODE_auth ||
           (command->opcode == OPCODE_hello && command_has_word(arguments, 2, count, "auth"));
}

static const char *add(struct transaction *transaction, const struct command *command,
                       const struct argument *arguments, uint32_t count)
{
    struct byte_buffer *commands = &transaction->commands;
    const size_t size = command_codec_size(arguments + 1, count - 1);
    const bool begins_step =
        transaction->count == 0 && import_is_step(&(struct command_call){command, arguments, count, 0});
    if (((command->flags & (COMMAND_ADMIN | COMMAND_ALLOW_MULTI)) == COMMAND_ADMIN && !begins_step) ||
        command->opcode == OPCODE_sentinel || logs_in(command, arguments, count)) {
        return abort_with(transaction, "ERR Command not allowed inside a transaction");
    }
    if (byte_buffer_size(commands) + size >
            request_whole_bytes_max(transaction->memory_bytes_max) + REQUEST_OTHER_BYTES ||
        transaction->count >= transaction->memory_bytes_max / MEMORY_PER_COMMAND) {
        return abort_with(
            transaction,
            "ERR the transaction is too large: 4096 commands are possible for each MiB of request-memory, "
            "and 16 to 72 MiB");
    }
    command_codec_write(byte_buffer_reserve(commands, size), command->opcode, arguments + 1, count - 1);
    byte_buffer_commit(commands, size);
    transaction->has_write = transaction->has_write || (command->flags & COMMAND_WRITE) != 0;
    transaction->has_script = transaction->has_script || command_runs_script(command);
    transaction->has_clear = transaction->has_clear || (command->flags & COMMAND_CLEARS) != 0;
    transaction->has_select |=
        command_selects(&(struct command_call){command, arguments, count, 0}, &transaction->selection);
    transaction->has_message = transaction->has_message || (command->flags & COMMAND_PUBLISHES) != 0;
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
    if (command->opcode == OPCODE_multi) {
        transaction->is_open = true;
        return "+OK";
    }
    transaction->has_watched =
        command->opcode == OPCODE_watch ||
        (transaction->has_watched && command->opcode != OPCODE_unwatch && command->opcode != OPCODE_reset);
    if (command->opcode == OPCODE_exec) {
        return "ERR EXEC without MULTI";
    }
    return command->opcode == OPCODE_discard ? "ERR DISCARD without MULTI" : NULL;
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
    if (command->opcode == OPCODE_multi) {
        return "ERR MULTI calls can not be nested";
    }
    if (command->opcode == OPCODE_watch) {
        return "ERR WATCH inside MULTI is not allowed";
    }
    if (command->opcode == OPCODE_exec) {
        return NULL;
    }
    if (command->opcode == OPCODE_discard || command->opcode == OPCODE_reset ||
        command->opcode == OPCODE_quit) {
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
