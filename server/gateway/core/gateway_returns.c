/* gateway_returns.c: what was popped for an application that has left goes back, by pushes of its lane. */
#include "blocking_pop.h"
#include "gateway_internal.h"
#include "put_back.h"

static void add_push(void *pushes, const struct command_call *call)
{
    reply_bulks(&(struct reply){pushes, 2}, call->arguments, call->count);
}

bool returns_maybe_begin(struct gateway_lane *lane, struct argument request)
{
    const struct command_call call = request_traits_parse(&lane->gateway->parser, &request);
    struct byte_buffer reply = lane->replies, pushes = {0};
    struct blocking_pop pop;
    reply.end = reply.start + lane->whole_bytes;
    if (blocking_pop_read(&pop, call.command, call.arguments, call.count) != NULL ||
        put_back_by_commands(0, &pop, &reply, add_push, &pushes) == 0) {
        return false;
    }
    lane_drop_flight(lane);
    order_forget_input(lane);
    byte_buffer_deinit(&lane->input);
    lane->input = pushes;
    lane->puts_back = true;
    lane->waiting_since_ms = 0;
    return true;
}
