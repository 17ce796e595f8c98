/* gateway_multi.c: a MULTI does not begin a transaction that its caller has given up.
 *
 * Some libraries put a connection back into their pool after a timeout. If its MULTI ran after the outage,
 * all later writes would get QUEUED, and never run. The gateway does not know the caller's timeout. So:
 *
 * - In an outage, the gateway answers a MULTI at once. The request stays in its flight, and the node's reply
 *   is dropped. If the node refuses it, the flight ends there (NOTE_REFUSED), and so does the connection.
 * - A MULTI that has waited in an outage without a reply runs only if its EXEC (or DISCARD) has come. Then
 *   the transaction ends. Otherwise the connection is closed. So the gateway sends a MULTI without its EXEC
 *   only when all earlier requests are answered: until then it can still hold it back. A connection that
 *   watches keys is never closed, because its library would send the transaction again without the WATCH.
 */
#include "gateway_internal.h"

/* From the last earlier reply on. The client may await that reply, or room for a large transaction. */
enum { EXEC_WAIT_MS = 1000 };

/* The node would refuse a MULTI of these, or its reply would not be sent. */
static bool awaits_ok(const struct gateway_lane *lane, const struct flight_request *request)
{
    return !lane_is_stranger(lane) && (request->traits & REQUEST_IS_SILENT) == 0 &&
           (lane->state.protocol == 3 || lane->state.subscriptions_count == 0);
}

/* A connection that has opened in the outage has not heard from a node whether it needs a password. */
static bool is_logged_in(const struct gateway_lane *lane)
{
    return lane->has_logged_in || (lane->gateway->id != 0 && !lane->gateway->has_asked_for_login);
}

/* Searches the lane's input behind a MULTI, from *at on, and moves *at to where a later search may go on. */
static bool finds_exec(struct gateway_lane *lane, size_t *at)
{
    struct argument rest = {byte_buffer_front(&lane->input) + *at, byte_buffer_size(&lane->input) - *at};
    struct request_mode mode = {.of_exec = REQUEST_IS_EXEC};
    struct command_call call;
    while (request_traits_try_parse(&lane->gateway->parser, &rest, &call)) {
        (void)request_traits_find(&mode, &call);
        if (mode.of_exec == 0) {
            return true;
        }
        *at = byte_buffer_size(&lane->input) - rest.size;
    }
    return false;
}

/* ---- the early reply ---- */

static bool flight_opens_multi(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    if (flight->answered_count > 0 || flight->exec_due_ms != 0 || lane->whole_bytes > 0 ||
        !awaits_ok(lane, &flight->requests[0])) {
        return false;
    }
    for (uint32_t i = 0; i < flight->head.count; i++) {
        if (flight->requests[i].mode.of_exec == 0) {
            return false; /* the first request is no MULTI, or its EXEC has come with it */
        }
    }
    return true;
}

/* The same while its connection is restored. One that has waited in an earlier outage may be given up. */
static bool input_opens_multi(struct gateway_lane *lane)
{
    const struct input_cursor begin = input_begin(lane);
    struct input_cursor cursor = begin;
    unsigned traits;
    if (lane->puts_back || !input_next(lane, &cursor, &(struct command_call){0}, &traits) ||
        cursor.mode.of_exec == 0) {
        return false;
    }
    size_t end = cursor.at - begin.at;
    return !order_has_seen_outage(lane, end) && !finds_exec(lane, &end) &&
           awaits_ok(lane, &(struct flight_request){.traits = lane->state.is_silent ? REQUEST_IS_SILENT
                                                                                    : (uint16_t)traits});
}

void multi_maybe_answer(struct gateway_lane *lane)
{
    if (lane->gateway->numbers.is_ready || lane->has_answered_multi || !flight_is_on(&lane->flight) ||
        lane->mode.of_exec != 0 || own_messages_are_awaited(lane) || !is_logged_in(lane) ||
        !(flight_restores(&lane->flight) ? input_opens_multi(lane) : flight_opens_multi(lane))) {
        return;
    }
    lane->has_answered_multi = true;
    byte_buffer_append(&lane->output, "+OK\r\n", sizeof "+OK\r\n" - 1);
}

/* ---- a MULTI that has waited ---- */

bool multi_has_to_wait(struct gateway_lane *lane, const struct flight_request *request)
{
    const struct flight *flight = &lane->flight;
    const bool is_first = flight->head.count == 0;
    const struct request_mode before = is_first ? lane->mode : flight->requests[flight->head.count - 1].mode;
    size_t end = (size_t)flight->unanswered_bytes + request->size;
    if (before.of_exec != 0 || request->mode.of_exec == 0 || (is_first && lane->has_answered_multi) ||
        lane->state.watched_bytes > 0) {
        return false;
    }
    return (!is_first || order_has_seen_outage(lane, end)) && awaits_ok(lane, request) &&
           !finds_exec(lane, &end);
}

void multi_await_exec(struct gateway_lane *lane)
{
    assert(lane->flight.head.count == 1);
    lane->flight.exec_due_ms = lane->gateway->now_ms + EXEC_WAIT_MS;
    lane->flight.searched_bytes = lane->flight.unanswered_bytes;
}

void multi_tick(struct gateway *gateway)
{
    for (struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.line), *next; lane != NULL; lane = next) {
        struct flight *flight = &lane->flight;
        next = TAILQ_NEXT(lane, order.of_line);
        if (flight->exec_due_ms == 0) {
            continue;
        }
        if (lane_is_stranger(lane) || finds_exec(lane, &flight->searched_bytes)) {
            flight->exec_due_ms = 0;
            lane_mark_due(lane);
        } else if (gateway->now_ms >= flight->exec_due_ms) {
            lane_drop(lane);
        }
    }
}
