/* gateway_own_messages.c: a subscriber gets its own message before the replies to its later requests.
 *
 * The node sees to that, but a failover brings the kept replies before the missed messages. So a subscriber's
 * flight ends at a request that may publish to it.
 *
 * Scripts are the exception (request_plan_shares_commits()). After a failover, the kept replies behind the
 * first script wait until the next node has sent the missed messages. That node answers no request of the
 * lane before them, so the gateway sends one of its own. Nothing that changes the connection's state follows
 * a script in its flight, so this request cannot land in a transaction.
 *
 * A message does not tell which script has sent it. So that of a later script comes before that script's
 * reply, as in Redis 7.0.
 */
#include "gateway_internal.h"
#include "request_plan.h"
#include "storage_bytes.h"

void own_messages_describe(const struct gateway_lane *lane, const struct command_call *call,
                           struct flight_request *request)
{
    if (lane->subscriptions.by_name.count == 0 || !request_may_publish(request->traits)) {
        return;
    }
    const uint64_t seed = storage_get_u64(lane->gateway->options.secret);
    if (request_plan_shares_commits(call->command)) {
        request->own_message = OWN_MESSAGE_OF_SCRIPT;
    } else if (!request_is_publish(request->traits) ||
               subscription_set_may_hear(&lane->subscriptions, call, seed)) {
        request->own_message = OWN_MESSAGE_ENDS_FLIGHT;
    }
}

bool own_messages_let_gather(const struct gateway_lane *lane, const struct flight_request *request)
{
    const struct flight *flight = &lane->flight;
    const unsigned of_state = REQUEST_PREPARES | REQUEST_CHANGES_STATE | REQUEST_BLOCKS;
    return flight->head.count == 0 ||
           (flight->requests[flight->head.count - 1].own_message != OWN_MESSAGE_ENDS_FLIGHT &&
            (flight->script_end == 0 ||
             ((request->traits & of_state) == 0 && request->own_message != OWN_MESSAGE_ENDS_FLIGHT)));
}

bool own_messages_precede_next(const struct gateway_lane *lane)
{
    return lane->flight.script_end != 0 && lane->flight.answered_count >= lane->flight.script_end;
}

void own_messages_hold_output(struct gateway_lane *lane, size_t from)
{
    if (byte_buffer_size(&lane->output) > from) {
        byte_buffer_append(&lane->late_replies, byte_buffer_front(&lane->output) + from,
                           byte_buffer_size(&lane->output) - from);
        lane->output.end = lane->output.start + from;
    }
}

/* Every user may send HELLO, and without arguments it changes nothing. */
void own_messages_write_request(struct gateway_lane *lane)
{
    const struct argument name = argument_of_text("hello");
    assert(lane->prepared_count == 0);
    reply_bulks(&(struct reply){&lane->restore, 2}, &name, 1);
}

void own_messages_end_wait(struct gateway_lane *lane)
{
    byte_buffer_move(&lane->output, &lane->late_replies);
    byte_buffer_deinit(&lane->late_replies);
}
