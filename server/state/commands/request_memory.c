/* request_memory.c: see request_memory.h. */
#include "request_memory.h"

#include "map_sizes.h"

#include <inttypes.h>
#include <stdio.h>

static bool has_limit(const struct command_context *context)
{
    return context->memory != NULL &&
           (!context->memory->is_in_log ||
            ((context->command->flags & COMMAND_WRITE) == 0 && !context->write.keeps_reply));
}

static uint64_t taken_bytes(const struct command_context *context)
{
    const struct request_memory *memory = context->memory;
    const size_t reply = context->reply->out == NULL ? 0 : byte_buffer_size(context->reply->out);
    const bool has_draft = context->map != NULL && map_draft_is_on(context->map); /* a new node has no map */
    const uint64_t draft = has_draft ? map_draft_bytes(context->map) : 0;
    return memory->kept_bytes + (reply > memory->reply_begin ? reply - memory->reply_begin : 0) +
           (draft > memory->draft_before ? draft - memory->draft_before : 0);
}

uint64_t request_memory_left(const struct command_context *context)
{
    if (!has_limit(context)) {
        return UINT64_MAX;
    }
    const uint64_t taken = taken_bytes(context);
    return taken < context->memory->bytes_max ? context->memory->bytes_max - taken : 0;
}

const char *request_memory_exceed(struct request_memory *memory)
{
    memory->is_exceeded = true;
    (void)snprintf(memory->error, sizeof memory->error,
                   "ERR the request needs more than %" PRIu64 " MiB of memory (request-memory)%s",
                   memory->bytes_max >> 20,
                   memory->is_in_log ? " for this reply"
                                     : ". Nothing of it was carried out. Let it do less at a time.");
    return memory->error;
}

bool request_memory_take(struct command_context *context, uint64_t bytes)
{
    if (context->refusal == NULL && has_limit(context)) {
        context->memory->kept_bytes += bytes;
        if (taken_bytes(context) > context->memory->bytes_max ||
            (context->map != NULL && map_copies_bytes(context->map) > context->memory->bytes_max)) {
            context->refusal = request_memory_exceed(context->memory);
        }
    }
    return context->refusal == NULL;
}

bool request_memory_has(struct command_context *context, uint64_t bytes)
{
    return request_memory_take(context, bytes > request_memory_left(context) ? bytes : 0);
}
