/* apply_marked.c: see apply_marked.h. */
#include "apply_marked.h"

#include "application.h"
#include "channels.h"
#include "commands_databases.h"
#include "commands_pubsub.h"
#include "gateway_table.h"
#include "node_rows.h"
#include "replica_state.h"
#include "transaction_rows.h"

static void run_publish(struct command_context *context)
{
    const size_t begin = reply_mark(context->reply);
    command_run(context);
    if (context->reply->out != NULL && reply_mark(context->reply) == begin) {
        const struct published message = {command_channel_kind(context->command), context->arguments[1],
                                          context->arguments[2]};
        reply_integer(context->reply, (int64_t)channels_count_audience(context->session.replica, &message));
    }
}

/* By this node's clock, as at the client's node. Without a clock the log is replayed for no client. */
static void run_time(struct command_context *context)
{
    const struct replica_io *io = &context->session.replica->io;
    const uint64_t now_us = io->wall_clock_us == NULL ? 0 : io->wall_clock_us(io->context);
    reply_array(context->reply, 2);
    reply_unsigned_text(context->reply, now_us / 1000000);
    reply_unsigned_text(context->reply, now_us % 1000000);
}

/* A gateway asks its next node for the commands that get the error (request_needs_its_node()). */
static void run_inside(struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    const uint16_t opcode = call.command->opcode;
    if ((call.command->flags & COMMAND_PUBLISHES) != 0) {
        run_publish(context);
    } else if ((call.command->flags & COMMAND_READ) != 0 && context->reply->out == NULL) {
        return;
    } else if (!command_is_local(call.command, call.arguments, call.count) || opcode == OPCODE_ping ||
               opcode == OPCODE_echo) {
        command_run(context);
    } else if (opcode == OPCODE_time) {
        run_time(context);
    } else if (opcode == OPCODE_unwatch || command_selects(&call, &(struct selection){0})) {
        reply_simple(context->reply, "OK");
    } else {
        reply_error(
            context->reply,
            "ERR this command was about a node that has failed; the rest of the transaction was carried out");
    }
}

struct answer apply_marked_answer(struct replica *replica)
{
    const struct lane_mark *mark = &replica->application->mark;
    return (struct answer){.reply.protocol = mark->protocol == 3 ? 3 : 2,
                           .replies_alone = (mark->flags & LANE_MARK_REPLIES_ALONE) != 0,
                           .run_inside = run_inside};
}

void apply_marked_keep(struct replica *replica, const struct command_context *context,
                       const struct applied_pop *pop)
{
    const struct application *application = replica->application;
    const struct byte_buffer *reply = pop != NULL ? pop->reply : &application->reply;
    const bool is_whole = application->deferred.end == 0 && !task_is_stopped(&application->task);
    if (reply != NULL && context->outcome != COMMAND_GOES_BACK) {
        gateway_table_keep(replica->gateways, &application->mark,
                           is_whole ? argument_of_buffer(reply) : (struct argument){0});
    }
}
