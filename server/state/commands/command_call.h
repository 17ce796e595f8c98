/* command_call.h: a command with all that it is run with, and the same as bytes (command_codec.h). */
#ifndef COMMAND_CALL_H
#define COMMAND_CALL_H

#include "command.h"
#include "command_codec.h"

#include <stddef.h>
#include <stdint.h>

struct command_call {
    const struct command *command;
    const struct argument *arguments; /* [0] is the command's name */
    uint32_t count;
    uint8_t database; /* that it is run on */
};

/* `map` is NULL for a command that needs none. */
static inline struct command_context command_call_context(enum command_mode mode,
                                                          const struct command_call *call,
                                                          struct reply *reply, struct map *map,
                                                          uint64_t now_ms)
{
    return (struct command_context){.command = call->command,
                                    .arguments = call->arguments,
                                    .arguments_count = call->count,
                                    .database = call->database,
                                    .mode = mode,
                                    .reply = reply,
                                    .map = map,
                                    .log_time_ms = now_ms,
                                    .clock_ms = now_ms};
}

/* What runs with this context. */
struct command_call command_call_of(const struct command_context *context);
/* The same afterwards. A transaction that WATCH has stopped has no commands. */
struct command_call command_call_as_run(const struct command_context *context);
/* The context of a write that the command of `cause` brings about, in the same step. No client has sent it,
 * and it has limits of its own. */
struct command_context command_call_caused_by(const struct command_context *cause,
                                              const struct command_call *call, struct reply *reply);
/* Bytes that command_call_write() writes. */
size_t command_call_size(const struct command_call *call);
void command_call_write(uint8_t *to, const struct command_call *call);
void command_call_append(struct byte_buffer *to, const struct command_call *call);
/* For bytes that this node has written. `arguments` holds the call. */
struct command_call command_call_read_own(const uint8_t *encoded, struct argument_list *arguments);
/* Reads one from the front; `arguments` holds it then, and nothing else. Returns its whole size; 0: there is
 * none, or its command is unknown. */
size_t command_call_read(const uint8_t *bytes, size_t size, struct argument_list *arguments,
                         struct command_call *call);

#endif
