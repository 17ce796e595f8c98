/* once.c: ONCE token seconds command.
 *
 * The token is a key. If it is there, it holds the answer, and nothing is carried out. Otherwise the command
 * is, and its answer becomes the key's value. So answers are replicated, backed up and expire as all keys do.
 *
 * In the log, ONCE is the first command of a transaction (transaction_walk.h) and covers all of it. One that
 * was sent with its command, without MULTI, has an empty argument behind the seconds.
 *
 * Answers are kept as REPLY_PROTOCOL_KEPT, so that clients of both protocols get their form. They are part of
 * the map: each node must get the same, byte by byte. So what a write answers is a part of its rules.
 */
#include "once.h"

#include "command_text.h"
#include "feeding.h"
#include "feeds.h"
#include "key_access.h"
#include "number_parse.h"
#include "transaction_rows.h"

#include <string.h>

#define SECONDS_MAX (INT64_MAX / 2000) /* half of all milliseconds: log time is added */

static const char TOO_LARGE[] = "-DONE the command was carried out before. Its answer is gone: it had more "
                                "than 64 KiB\r\n";
/* What a transaction answers before the reply of its only command. */
static const char BEFORE_ONLY_REPLY[] = "*2\r\n+OK\r\n";

bool once_is(const struct command *command)
{
    return command->run == command_once;
}

inline struct command_call once_unwrap(struct command_call call)
{
    enum { ONCE_WORDS = 3 };
    if (call.command != NULL && once_is(call.command) && call.count > ONCE_WORDS) {
        call.arguments += ONCE_WORDS;
        call.count -= ONCE_WORDS;
        call.command = command_find(call.arguments[0].bytes, call.arguments[0].size);
    }
    return call;
}

const char *once_read(struct once *once, const struct argument *arguments, uint32_t count)
{
    int64_t seconds;
    if (!number_parse_int64(arguments[2].bytes, arguments[2].size, &seconds)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (seconds <= 0 || seconds > SECONDS_MAX) {
        return "ERR invalid expire time in 'once' command";
    }
    *once =
        (struct once){.token = arguments[1], .milliseconds = (uint64_t)seconds * 1000, .is_alone = count > 3};
    return NULL;
}

const char *once_check_command(const struct command *command, const struct argument *arguments,
                               uint32_t count)
{
    /* What a script answers is in the log. */
    const bool walks =
        (command->flags & COMMAND_READ) != 0 && !command_has_keys(command) && !command_runs_script(command);
    if (once_is(command)) {
        return "ERR ONCE stands right behind MULTI, without a command, and covers the whole transaction";
    }
    if (command_is_local(command, arguments, count) || walks) {
        return "ERR ONCE cannot keep the answer of this command: it may differ between nodes";
    }
    return NULL;
}

/* ONCE token seconds command [argument ...], as it is sent without MULTI. */
const char *command_check_once(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command;
    struct once once;
    const char *error = once_read(&once, arguments, count);
    if (error != NULL) {
        return error;
    }
    if (count == 3) {
        return "ERR ONCE needs a command behind the seconds, or MULTI before it";
    }
    const struct command *inner = command_find(arguments[3].bytes, arguments[3].size);
    if (inner == NULL) {
        return command_unknown_error(arguments + 3, count - 3, buffer);
    }
    const bool is_script = command_runs_script(inner) && inner->subcommands == NULL;
    if ((inner->flags & COMMAND_WRITE) == 0 && !is_script) {
        return "ERR ONCE is for writes and scripts: other commands can be sent again as they are";
    }
    error = once_check_command(inner, arguments + 3, count - 3);
    return error == NULL ? command_validate(inner, arguments + 3, count - 3, buffer) : error;
}

/* As a part of the transaction that it covers. */
void command_once(struct command_context *context)
{
    reply_simple(context->reply, "OK");
}

bool once_answer(struct command_context *context, const struct once *once)
{
    struct map_value value;
    if (!key_find(context, &once->token, &value)) {
        return false;
    }
    if (value.type == MAP_VALUE_ANSWER) {
        reply_translate(context->reply, value.bytes, value.size);
    } else {
        reply_error(context->reply, ERROR_WRONG_TYPE);
    }
    return true;
}

/* Feeds hear nothing of a token. But it may replace an expired key, of which they must hear. */
static void store_token(struct command_context *context, const struct argument *token,
                        struct map_value answer)
{
    struct map_value old;
    if (feeds_exist(context->map) &&
        map_look(context->map, context->database, token->bytes, token->size, &old) &&
        old.type != MAP_VALUE_ANSWER) {
        (void)key_delete(context, token);
        feeding_append(context);
    }
    key_events_mark_token(context, true);
    key_store_value(context, token, answer);
    key_events_mark_token(context, false);
}

void once_keep(struct command_context *context, const struct once *once, const struct byte_buffer *answer,
               bool has_changed)
{
    const bool has_array = byte_buffer_front(answer)[0] == '*';
    const size_t skipped = once->is_alone && has_array ? strlen(BEFORE_ONLY_REPLY) : 0;
    const uint8_t *bytes = byte_buffer_front(answer) + skipped;
    const size_t size = byte_buffer_size(answer) - skipped;
    const bool is_too_large = size > (context->write.may_block ? MAP_VALUE_BYTES_MAX : ONCE_ANSWER_BYTES_MAX);
    if (bytes[0] != '-' || has_changed) {
        store_token(context, &once->token,
                    (struct map_value){
                        .type = MAP_VALUE_ANSWER,
                        .expiry_ms = context->log_time_ms + once->milliseconds,
                        .bytes = is_too_large ? (const uint8_t *)TOO_LARGE : bytes,
                        .size = is_too_large ? strlen(TOO_LARGE) : size,
                    });
    }
    reply_translate(context->reply, bytes, size);
}
