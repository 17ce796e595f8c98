/* command_call.c: see command_call.h. */
#include "command_call.h"

#include <assert.h>

struct command_call command_call_of(const struct command_context *context)
{
    return (struct command_call){context->command, context->arguments, context->arguments_count,
                                 context->database};
}

struct command_call command_call_as_run(const struct command_context *context)
{
    struct command_call call = command_call_of(context);
    call.count = context->outcome == COMMAND_STOPPED_BY_WATCH ? 1 : call.count;
    return call;
}

struct command_context command_call_caused_by(const struct command_context *cause,
                                              const struct command_call *call, struct reply *reply)
{
    struct command_context context =
        command_call_context(COMMAND_IN_ENTRY, call, reply, cause->map, cause->log_time_ms);
    context.clock_ms = cause->clock_ms;
    context.write.version = cause->write.version;
    context.write.draws = cause->write.draws;
    context.write.events = cause->write.events;
    return context;
}

size_t command_call_size(const struct command_call *call)
{
    return command_codec_size(call->arguments + 1, call->count - 1);
}

void command_call_write(uint8_t *to, const struct command_call *call)
{
    command_codec_write(to, call->command->opcode, call->arguments + 1, call->count - 1);
    command_codec_set_database(to, call->database);
}

size_t command_call_read(const uint8_t *bytes, size_t size, struct argument_list *arguments,
                         struct command_call *call)
{
    uint16_t opcode;
    arguments->count = 0;
    const size_t read = command_codec_read(bytes, size, &opcode, arguments);
    const struct command *command = read == 0 ? NULL : command_by_opcode(opcode);
    if (command == NULL) {
        return 0;
    }
    arguments->items[0] = command_name_argument(command);
    *call = (struct command_call){
        .command = command,
        .arguments = arguments->items,
        .count = arguments->count,
        .database = command_codec_database(bytes),
    };
    return read;
}

void command_call_append(struct byte_buffer *to, const struct command_call *call)
{
    const size_t size = command_call_size(call);
    command_call_write(byte_buffer_reserve(to, size), call);
    byte_buffer_commit(to, size);
}

struct command_call command_call_read_own(const uint8_t *encoded, struct argument_list *arguments)
{
    struct command_call call;
    const size_t size = command_call_read(encoded, command_codec_whole_size(encoded), arguments, &call);
    assert(size > 0);
    return call;
}
