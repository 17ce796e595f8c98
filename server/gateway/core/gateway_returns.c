/* gateway_returns.c: what was popped for an application that has left goes back, by pushes of its lane.
 *
 * A flight may have several pops. Their pushes are gathered until it ends, and the last item goes back first.
 */
#include "blocking_pop.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "put_back.h"

static void add_push(void *pushes, const struct command_call *call)
{
    reply_bulks(&(struct reply){pushes, 2}, call->arguments, call->count);
}

/* An application may still read after it has closed its side, or while the gateway stops. If a write behind
 * the pop has run, it needs that reply, and so gets this one too. */
static bool goes_back(const struct gateway_lane *lane)
{
    return lane->has_left && lane->is_worker &&
           (lane->has_given_up || lane->connection == NULL ||
            lane->flight.answered_count >= lane->flight.head.logged_count);
}

void returns_note_pop(struct gateway_lane *lane, struct argument request)
{
    enum { FADING_PARTS = 16 };
    lane->job_bytes = max_u64(lane->whole_bytes, lane->job_bytes - lane->job_bytes / FADING_PARTS);
    if (!goes_back(lane)) {
        return;
    }
    const struct command_call call = request_traits_parse(&lane->gateway->parser, &request);
    struct byte_buffer reply = lane->replies, pushes = {0};
    struct blocking_pop pop;
    reply.end = reply.start + lane->whole_bytes;
    if (blocking_pop_read(&pop, call.command, call.arguments, call.count) == NULL &&
        put_back_by_commands(0, &pop, &reply, add_push, &pushes) > 0) {
        byte_buffer_move(&pushes, &lane->returns);
        byte_buffer_deinit(&lane->returns);
        lane->returns = pushes;
    }
}

bool returns_maybe_begin(struct gateway_lane *lane)
{
    if (!returns_are_due(lane)) {
        return false;
    }
    lane_drop_flight(lane);
    order_forget_input(lane);
    byte_buffer_deinit(&lane->input);
    if (lane->mode.of_exec != 0) {
        request_write_discard(&lane->input);
    }
    byte_buffer_move(&lane->input, &lane->returns);
    lane->puts_back = true;
    lane->waiting_since_ms = 0;
    return true;
}
