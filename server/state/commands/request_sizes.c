/* request_sizes.c: see request_sizes.h. */
#include "request_sizes.h"

#include <inttypes.h>
#include <stdio.h>

#include "command_categories.h"
#include "dump_payload.h"
#include "minimum.h"
#include "pieces.h"

enum { VALUE_COPIES = 2, WHOLE_COPIES = 16 }; /* that a node may hold at a time */

#define BY_MEMORY " with this node's memory (request-memory)"
/* APPEND makes strings beyond that limit, so DUMP gives what RESTORE cannot take. */
#define IN_PARTS ". Move a longer string in parts, with GETRANGE and APPEND"

const struct resp_limits REQUEST_LIMITS = {
    .inline_bytes_max = 64 * 1024,
    .arguments_max = COMMAND_ARGUMENTS_MAX,
    .bulk_bytes_max = PIECES_BYTES_MAX,
    .bulk_bytes_spare = DUMP_PAYLOAD_FRAME_BYTES,
    .request_bytes_max = PIECES_BYTES_MAX + REQUEST_OTHER_BYTES,
};

uint64_t request_value_bytes_max(uint64_t memory)
{
    return min_u64(max_u64(memory / VALUE_COPIES, COMMAND_REQUEST_BYTES_MAX) - REQUEST_OTHER_BYTES,
                   PIECES_BYTES_MAX);
}

uint64_t request_whole_bytes_max(uint64_t memory)
{
    return min_u64(max_u64(memory / WHOLE_COPIES, MAP_VALUE_BYTES_MAX), REQUEST_WHOLE_BYTES_MAX);
}

struct limit {
    uint64_t bytes;
    const char *reason;
};

static struct limit limit_of_value(uint64_t memory, bool may_be_dump)
{
    const uint64_t bytes = request_value_bytes_max(memory);
    return (struct limit){bytes, bytes >= PIECES_BYTES_MAX ? ""
                                 : may_be_dump             ? BY_MEMORY IN_PARTS
                                                           : BY_MEMORY};
}

static struct limit limit_of_whole(uint64_t memory, const struct command *command, bool is_inside)
{
    const uint64_t bytes = request_whole_bytes_max(memory);
    const bool has_data = (command->flags & (COMMAND_WRITE | COMMAND_READ | COMMAND_PUBLISHES)) != 0;
    if (!has_data || command->subcommands != NULL || (command->flags & COMMAND_BLOCKS) != 0) {
        return (struct limit){MAP_VALUE_BYTES_MAX, " for this command"};
    }
    return (struct limit){bytes, bytes < REQUEST_WHOLE_BYTES_MAX ? BY_MEMORY
                                 : is_inside || command_runs_script(command)
                                     ? " in a transaction or script. Send it in a command of its own"
                                     : " here. Only strings, list elements and hash values may be longer"};
}

static const char *refuse_value(uint64_t bytes, struct limit limit, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX,
                   "ERR value is too long: %" PRIu64 " bytes, at most %" PRIu64 " are possible%s", bytes,
                   limit.bytes, limit.reason);
    return buffer;
}

static const char *check_sum(uint64_t bytes, struct limit limit, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    if (bytes <= limit.bytes + REQUEST_OTHER_BYTES) {
        return NULL;
    }
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX,
                   "ERR request is too long: at most %" PRIu64 " bytes are possible in all its arguments%s",
                   limit.bytes + REQUEST_OTHER_BYTES, limit.reason);
    return buffer;
}

const char *request_sizes_refuse_early(uint64_t memory, const struct resp_parser *parser,
                                       char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct limit limit = limit_of_value(memory, true);
    const uint64_t argument_bytes = parser->bulk_size_known ? parser->bulk_size : 0;
    const char *error = argument_bytes > limit.bytes + DUMP_PAYLOAD_FRAME_BYTES
                            ? refuse_value(argument_bytes, limit, buffer)
                            : check_sum(parser->request_bytes + argument_bytes, limit, buffer);
    return error == NULL ? NULL : error + strlen("ERR ");
}

/* What DUMP made of the largest value is longer than that. */
static uint64_t spare_bytes(const struct command *command)
{
    return (command->flags & (COMMAND_WRITE | COMMAND_CARRIES_DUMP)) == COMMAND_WRITE
               ? 0
               : DUMP_PAYLOAD_FRAME_BYTES;
}

const char *request_sizes_refuse(uint64_t memory, const struct command_call *call, bool is_inside,
                                 char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct command *command = call->command;
    const struct limit value = limit_of_value(memory, (command->flags & COMMAND_CARRIES_DUMP) != 0),
                       whole = limit_of_whole(memory, command, is_inside);
    const struct limit most = (command->flags & COMMAND_TAKES_LARGE) != 0 && !is_inside ? value : whole;
    uint64_t bytes = 0;
    for (uint32_t i = 1; i < call->count; i++) {
        const bool is_field = command->group == GROUP_HASH && (call->count - i) % 2 == 0;
        const struct limit limit = is_field ? whole : most;
        if (call->arguments[i].size > limit.bytes + spare_bytes(command)) {
            return refuse_value(call->arguments[i].size, limit, buffer);
        }
        bytes += call->arguments[i].size;
    }
    const uint64_t made =
        command->value_bytes == NULL ? 0 : command->value_bytes(call->arguments, call->count);
    return made > value.bytes && made <= PIECES_BYTES_MAX ? refuse_value(made, value, buffer)
                                                          : check_sum(bytes, most, buffer);
}
