/* request_traits.c: see request_traits.h. */
#include "request_traits.h"

#include "blocking_pop.h"
#include "command_text.h"
#include "list_rows.h"
#include "node_rows.h"
#include "number_parse.h"
#include "pop_ticket.h"
#include "request_plan.h"
#include "request_sizes.h"
#include "set_rows.h"
#include "sorted_set_rows.h"
#include "transaction_rows.h"

#include <assert.h>

static bool takes_job(const struct command_call *call)
{
    struct blocking_pop pop;
    return (call->command->flags & COMMAND_BLOCKS) != 0 && call->command->group != GROUP_STREAM &&
           blocking_pop_read(&pop, call->command, call->arguments, call->count) == NULL &&
           pop.destination == NULL;
}

bool request_is_client(const struct command_call *call, const char *subcommand)
{
    return call->command != NULL && call->command->opcode == OPCODE_client && call->count > 2 &&
           command_word_is(&call->arguments[1], subcommand);
}

static unsigned traits_alone(const struct command_call *call)
{
    const struct command *command = call->command;
    if (command == NULL) {
        return REQUEST_WRITES; /* the node may be newer */
    }
    if (!command_arity_fits(command->arity, call->count)) {
        return 0;
    }
    const struct request_plan plan = request_plan_make(call);
    unsigned traits = request_plan_may_publish(plan) ? REQUEST_MAY_PUBLISH : 0;

    if ((plan.changes & CHANGES_NODE) != 0) { /* CONFIG SET and ACL may write */
        return REQUEST_IS_NOT_REPEATED | REQUEST_WRITES | REQUEST_CHANGES_STATE;
    }
    if (request_plan_only_publishes(plan)) {
        return traits | REQUEST_WRITES | REQUEST_MAY_BE_LOGGED | REQUEST_PUBLISHES;
    }
    if ((plan.changes & CHANGES_DATA) != 0) {
        traits |= (plan.needs & NEEDS_DATA) != 0 ? REQUEST_WRITES | REQUEST_MAY_BE_LOGGED : REQUEST_WRITES;
    } else if (plan.changes != 0) {
        traits |= REQUEST_CHANGES_STATE;
    } else if (command_may_be_logged(command)) {
        traits |= REQUEST_MAY_BE_LOGGED;
    }
    if ((plan.needs & NEEDS_EVENT) != 0) {
        traits |= takes_job(call) ? REQUEST_BLOCKS | REQUEST_TAKES_JOB : REQUEST_BLOCKS;
    }
    return traits;
}

bool request_needs_its_node(const struct command_call *call)
{
    return call->command != NULL && command_arity_fits(call->command->arity, call->count) &&
           (request_plan_make(call).needs & NEEDS_NODE) != 0;
}

bool request_pops(const struct command_call *call, unsigned traits)
{
    if (call->command == NULL || (traits & (REQUEST_WRITES | REQUEST_IS_SILENT)) != REQUEST_WRITES) {
        return false;
    }
    switch (call->command->opcode) {
    case OPCODE_lpop:
    case OPCODE_rpop:
    case OPCODE_lmpop:
    case OPCODE_lmove:
    case OPCODE_rpoplpush:
    case OPCODE_spop:
    case OPCODE_zpopmin:
    case OPCODE_zpopmax:
    case OPCODE_zmpop:
        return true;
    default:
        return (call->command->flags & COMMAND_BLOCKS) != 0;
    }
}

uint64_t request_timeout_ms(const struct command_call *call)
{
    const struct command_call inner = once_unwrap(*call);
    const struct argument last = inner.arguments[inner.count - 1];
    struct pop_content content = {0};
    const bool is_sound =
        (inner.command->flags & COMMAND_BLOCKS) != 0 && !request_needs_its_node(&inner)
            ? pop_content_read_command(&content, &inner) == NULL
            : number_parse_uint64(last.bytes, last.size, &content.pop.timeout_ms); /* WAIT */
    return !is_sound ? 0 : content.pop.timeout_ms == 0 ? UINT64_MAX : content.pop.timeout_ms;
}

static unsigned traits_inside(struct request_mode *mode, const struct command_call *call)
{
    const unsigned own = traits_alone(call), of_exec = mode->of_exec;
    const int opcode = call->command == NULL ? -1 : call->command->opcode;
    const bool is_valid = call->command != NULL && command_arity_fits(call->command->arity, call->count);
    if (opcode == OPCODE_exec ||
        (is_valid && (opcode == OPCODE_discard || opcode == OPCODE_reset || opcode == OPCODE_quit))) {
        mode->of_exec = 0;
        return opcode == OPCODE_exec ? of_exec : own;
    }
    if (is_valid && (opcode == OPCODE_multi || opcode == OPCODE_watch)) {
        return REQUEST_PREPARES | REQUEST_IS_QUEUED | REQUEST_IS_IGNORED;
    }
    mode->of_exec |=
        (uint16_t)((own & REQUEST_WRITES) != 0 ? own & ~(unsigned)(REQUEST_BLOCKS | REQUEST_TAKES_JOB)
                                               : own & (REQUEST_CHANGES_STATE | REQUEST_MAY_PUBLISH));
    mode->of_exec |= request_needs_its_node(call) ? REQUEST_HAS_LOCALS : 0;
    return REQUEST_PREPARES | REQUEST_IS_QUEUED;
}

uint16_t request_traits_find(struct request_mode *mode, const struct command_call *call)
{
    const unsigned silence = mode->skips_reply ? REQUEST_IS_SILENT : 0;
    mode->skips_reply = mode->of_exec == 0 && request_is_client(call, "reply") && call->count == 3 &&
                        command_word_is(&call->arguments[2], "skip");
    if (mode->of_exec != 0) {
        return (uint16_t)traits_inside(mode, call);
    }
    if (mode->skips_reply) {
        return REQUEST_PREPARES | REQUEST_IS_SILENT;
    }
    if (call->command != NULL && call->command->opcode == OPCODE_multi && call->count == 1) {
        mode->of_exec = REQUEST_IS_EXEC;
    }
    const bool prepares = mode->of_exec != 0 || (request_is_client(call, "caching") && call->count == 3);
    return (uint16_t)(silence | (prepares ? REQUEST_PREPARES : traits_alone(call)));
}

bool request_traits_try_parse(struct resp_parser *parser, struct argument *bytes, struct command_call *call)
{
    do {
        size_t size = 0;
        if (bytes->size == 0) {
            return false;
        }
        if (resp_parser_feed(parser, bytes->bytes, bytes->size, &size) != RESP_PARSER_REQUEST) {
            resp_parser_deinit(parser);
            resp_parser_init(parser, &REQUEST_LIMITS);
            return false;
        }
        bytes->bytes += size;
        bytes->size -= size;
    } while (parser->arguments_count == 0);
    *call = (struct command_call){command_find(parser->arguments[0].bytes, parser->arguments[0].size),
                                  parser->arguments, parser->arguments_count, 0};
    return true;
}

struct command_call request_traits_parse(struct resp_parser *parser, struct argument *bytes)
{
    struct command_call call;
    const bool is_whole = request_traits_try_parse(parser, bytes, &call);
    assert(is_whole);
    return call;
}

void request_write_select(struct byte_buffer *to, uint8_t database)
{
    struct reply request = {to, 2};
    reply_array(&request, 2);
    reply_bulk_text(&request, "select");
    reply_unsigned_text(&request, database);
}
