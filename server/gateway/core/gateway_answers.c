/* gateway_answers.c: passes replies on to the application.
 *
 * A reply leaves only when it is whole, and the note that ends its request has come. Otherwise it could
 * come a second time after a failover.
 */
#include "gateway_internal.h"
#include "request_sizes.h"

#include <string.h>

/* A large reply is not copied. */
static void pass_whole(struct gateway_lane *lane)
{
    assert(lane->whole_bytes <= byte_buffer_size(&lane->replies));
    const size_t size = lane->whole_bytes;
    if (byte_buffer_size(&lane->output) == 0) {
        lane->client_moved_ms = lane->gateway->now_ms;
    }
    lane->messages.is_unsure = false;
    lane_end_turn(lane);
    if (size > GATEWAY_WINDOW_BYTES && byte_buffer_size(&lane->output) == 0) {
        byte_buffer_move(&lane->output, &lane->replies);
        byte_buffer_append(&lane->replies, byte_buffer_front(&lane->output) + size,
                           byte_buffer_size(&lane->output) - size);
        lane->output.end = lane->output.start + size;
    } else {
        byte_buffer_append(&lane->output, byte_buffer_front(&lane->replies), size);
        byte_buffer_consume(&lane->replies, size);
    }
    lane->whole_bytes = 0;
}

static void drop_whole(struct gateway_lane *lane)
{
    byte_buffer_consume(&lane->replies, lane->whole_bytes);
    lane->whole_bytes = 0;
}

void answers_pass_rest(struct gateway_lane *lane)
{
    if (!flight_restores(&lane->flight) && !locals_are_asked(lane)) {
        pass_whole(lane);
    }
}

/* ---- the end of a request ---- */

/* MULTI was refused, so the requests behind it stand alone. */
static void undo_multi(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    for (uint32_t i = flight->answered_count; i < flight->head.count && flight->requests[i].mode.of_exec != 0;
         i++) {
        lane->has_lost_state |= (flight->head.flags & FLIGHT_MAY_END_EARLY) == 0 &&
                                (flight->requests[i].mode.of_exec & REQUEST_CHANGES_STATE) != 0;
        flight->requests[i].traits = REQUEST_WRITES;
        flight->requests[i].mode.of_exec = 0;
    }
}

/* Its traits were found as if it would succeed. */
static void follow_error(struct gateway_lane *lane)
{
    struct flight_request *request = &lane->flight.requests[lane->flight.answered_count];
    request->mode.skips_reply = false;
    if (lane->mode.of_exec == 0) {
        undo_multi(lane);
        if (lane->mode.skips_reply) { /* the SKIP before it is used up */
            request->traits &= (uint16_t)~REQUEST_PREPARES;
        }
    } else if ((request->traits & (REQUEST_IS_EXEC | REQUEST_PREPARES)) == 0) { /* DISCARD */
        request->mode = lane->mode;
        request->traits = REQUEST_PREPARES | REQUEST_IS_QUEUED;
    }
}

static bool is_unknown(const uint8_t *reply, size_t size)
{
    return size >= strlen(REPLY_UNKNOWN) && memcmp(reply, REPLY_UNKNOWN, strlen(REPLY_UNKNOWN)) == 0;
}

/* The message may have taken the shortcut at the last node. */
static void doubt_refusal(struct gateway_lane *lane)
{
    const uint8_t *front = byte_buffer_front(&lane->replies);
    if (lane->whole_bytes > 0 && front[0] == '-' && !is_unknown(front, lane->whole_bytes)) {
        const size_t size = (size_t)((const uint8_t *)memchr(front, '\n', lane->whole_bytes) - front) + 1;
        byte_buffer_consume(&lane->replies, size);
        lane->whole_bytes -= size;
        byte_buffer_append(&lane->output, REPLY_UNKNOWN, strlen(REPLY_UNKNOWN));
        lane->gateway->numbers.unknown_total++;
    }
}

static void end_request(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    assert(flight_is_on(flight) && !flight_restores(flight) && !locals_are_asked(lane));
    const struct flight_request *request = &flight->requests[flight->answered_count];
    assert(request->size <= flight->unanswered_bytes &&
           flight->unanswered_bytes <= byte_buffer_size(&lane->input));
    const struct argument bytes = {byte_buffer_front(&lane->input), request->size};
    if (lane->has_error) {
        follow_error(lane);
    }
    if (lane->has_error && lane->puts_back) {
        lane->gateway->io.log(lane->gateway->io.context, true, "item-lost", NULL,
                              "its worker has left, and the push that returns it was refused");
    }
    if (lane->has_error && lane->repeat.count > 0) {
        doubt_refusal(lane);
    }
    lane->gateway->numbers.requests_total++;
    lane->mode = request->mode;
    lane->is_worker = (request->traits & REQUEST_TAKES_JOB) != 0;
    lane->needs_login &= lane->has_error || (request->traits & REQUEST_CHANGES_STATE) != 0;
    libraries_note_answered(lane, bytes, request->traits);
    lane_state_follow(lane, bytes, request->traits, lane->has_error);
    if ((request->traits & REQUEST_SELECTS) != 0 && lane->has_error) {
        lane->selected = 0;
    } else if ((request->traits & REQUEST_SELECTS) != 0) {
        lane_state_select(lane, request->database);
    }
    lane->has_error = lane->has_answered_multi = false;
    if ((request->traits & REQUEST_BLOCKS) != 0) {
        lane->rank = (struct wait_rank){0};
    }
    if (lane->has_left && lane->is_worker && returns_maybe_begin(lane, bytes)) {
        drop_whole(lane);
        return;
    }
    if (lane->is_sent_away || lane->puts_back) {
        drop_whole(lane);
    } else {
        pass_whole(lane);
    }
    byte_buffer_consume(&lane->input, request->size);
    flight->unanswered_bytes -= request->size;
    flight->subscriptions_count -= request->subscribes;
    order_end_subscriptions(lane, request->subscribes);
    flight->answered_count++;
    lane->repeat.count -= lane->repeat.count > 0;
    lane->waiting_since_ms = flight_is_on(flight) ? lane->gateway->now_ms : 0;
    if (!flight_is_on(flight)) {
        order_end_flight(lane);
        if (lane->timing.arrived_ns != 0) {
            meter_note_flight(lane);
        }
    }
}

static void end_restoring_request(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    assert(flight_is_on(flight) && flight_restores(flight));
    if (lane->has_error && flight->answered_count < flight->setup_count) {
        lane_drop(lane);
        return;
    }
    lane->has_error = false;
    drop_whole(lane);
    lane->messages.is_unsure = false;
    if (++flight->answered_count == flight->head.count) {
        messages_note_loss(lane);
        lane->messages.lost_ms = 0;
        if (flight->awaits_messages) {
            own_messages_end_wait(lane);
        }
        lane_drop_flight(lane);
        if (lane->cache.listens && !own_messages_are_awaited(lane)) { /* these may be replies to reads */
            caches_flush(lane);
        }
    }
}

void answers_give(struct gateway_lane *lane, struct argument reply)
{
    const unsigned traits = flight_next_traits(&lane->flight);
    assert(reply.size > 0 && lane->at_node == LANE_CLOSED && byte_buffer_size(&lane->replies) == 0);
    if ((traits & REQUEST_IS_EXEC) != 0) {
        lane_state_end_exec(lane, reply.size > 1 && reply.bytes[0] == '*' && reply.bytes[1] != '-');
    } else if (lane->flight.requests[lane->flight.answered_count].ends_watch) {
        lane_state_end_exec(lane, false);
    }
    lane->has_error = reply.bytes[0] == '-';
    lane->whole_bytes = (traits & REQUEST_IS_SILENT) != 0 || lane->has_answered_multi ? 0 : reply.size;
    byte_buffer_append(&lane->replies, reply.bytes, lane->whole_bytes);
    end_request(lane);
    lane_mark_due(lane);
}

void answers_refuse_pop(struct gateway_lane *lane, const struct flight_request *request)
{
    struct reply reply = {own_messages_are_awaited(lane) ? &lane->late_replies : &lane->output,
                          lane->state.protocol == 3 ? 3 : 2};
    assert(request->pops && !flight_is_on(&lane->flight));
    pass_whole(lane); /* messages that came while it was in a flight */
    if ((request->traits & REQUEST_BLOCKS) != 0) {
        reply_null_array(&reply);
    } else {
        reply_error(&reply,
                    "TRYAGAIN the pop was not executed: it has waited too long in an outage. " REPLY_ADVICE);
    }
    byte_buffer_consume(&lane->input, request->size);
    lane->gateway->numbers.requests_total++;
    lane->gateway->numbers.overdue_total++;
    lane->is_worker = (request->traits & REQUEST_TAKES_JOB) != 0;
    lane->rank = (struct wait_rank){0};
    lane->timing = (struct lane_timing){0};
    lane->waiting_since_ms = 0;
}

/* ---- what comes from the node ---- */

/* The next request was sent whole. */
static bool awaits_answer(const struct flight *flight)
{
    return flight_is_on(flight) && flight->stage == FLIGHT_HAS_LEFT &&
           (flight_restores(flight) ||
            flight->unsent_bytes <= flight->unanswered_bytes - flight->requests[flight->answered_count].size);
}

static bool is_blocking_request(struct argument bytes)
{
    struct resp_parser parser;
    size_t size = 0;
    resp_parser_init(&parser, &REQUEST_LIMITS);
    bool is_one = bytes.size > 0 &&
                  resp_parser_feed(&parser, bytes.bytes, bytes.size, &size) == RESP_PARSER_REQUEST &&
                  size == bytes.size && parser.arguments_count > 0;
    if (is_one) {
        const struct command_call call = request_traits_parse(&parser, &bytes);
        is_one = request_traits_find(&(struct request_mode){0}, &call) == REQUEST_BLOCKS;
    }
    resp_parser_deinit(&parser);
    return is_one;
}

static bool rewrite(struct gateway_lane *lane, struct argument note)
{
    const struct argument request = reply_scanner_content(note);
    struct flight *flight = &lane->flight;
    struct byte_buffer input = {0};
    if (!is_blocking_request(request)) {
        return false;
    }
    if ((flight_next_traits(flight) & (REQUEST_BLOCKS | REQUEST_WRITES)) == REQUEST_BLOCKS) {
        byte_buffer_consume(&lane->input, flight->unanswered_bytes);
        byte_buffer_append(&input, request.bytes, request.size);
        byte_buffer_move(&input, &lane->input);
        byte_buffer_deinit(&lane->input);
        lane->input = input;
        flight->unanswered_bytes = flight->requests[flight->answered_count].size = (uint32_t)request.size;
    }
    return true;
}

static bool take_note(struct gateway_lane *lane, struct argument note)
{
    const uint8_t kind = note.bytes[0];
    if (!awaits_answer(&lane->flight) ||
        (kind != NOTE_ANSWERED && !(kind == NOTE_REWRITTEN ? rewrite : lane_state_take_note)(lane, note))) {
        return false;
    }
    if (kind == NOTE_REWRITTEN) {
        pass_whole(lane);
    } else if (flight_restores(&lane->flight)) {
        end_restoring_request(lane);
    } else if (locals_are_asked(lane) && !locals_complete(lane)) {
        lane_drop(lane);
    } else {
        const size_t before = lane->subscriptions.by_name.count;
        end_request(lane);
        if (kind == NOTE_ANSWERED) { /* only the last subscription of a flight comes with the state */
            lane->state.subscriptions_count += (uint32_t)(lane->subscriptions.by_name.count - before);
        }
    }
    byte_buffer_consume(&lane->replies, lane->is_over ? 0 : note.size);
    return true;
}

/* The node has thrown the rest of the flight away. These requests begin the next one. */
static bool take_refusal(struct gateway_lane *lane, struct argument note)
{
    enum { NEXT_REQUESTS_MAX = 16 };
    if (!awaits_answer(&lane->flight) || (lane->flight.head.flags & FLIGHT_MAY_END_EARLY) == 0 ||
        locals_are_asked(lane)) {
        return false;
    }
    lane->has_error = true; /* even if it is silent */
    end_request(lane);
    lane_drop_flight(lane);
    lane->flight_requests_max = NEXT_REQUESTS_MAX;
    byte_buffer_consume(&lane->replies, lane->is_over ? 0 : note.size);
    return true;
}

/* Removes what follows the whole bytes. */
static void cut_out(struct gateway_lane *lane, size_t size)
{
    uint8_t *front = lane->replies.bytes + lane->replies.start;
    memmove(front + size, front, lane->whole_bytes);
    byte_buffer_consume(&lane->replies, size);
}

static void take_reply(struct gateway_lane *lane, struct argument reply)
{
    const struct flight *flight = &lane->flight;
    const bool has_place = lane->messages.next.subscription != 0;
    if (has_place && !messages_is_new(lane)) {
        cut_out(lane, reply.size);
        return;
    }
    const bool is_message =
        lane->whole_bytes == 0 &&
        (has_place || (reply.bytes[0] == '>' && (!flight_restores(flight) || flight->awaits_messages) &&
                       (flight_next_traits(flight) & REQUEST_CHANGES_STATE) == 0));
    if (lane->has_answered_multi && !is_message && flight_is_on(flight) && !flight_restores(flight)) {
        if (reply.bytes[0] == '-') {
            lane_drop(lane);
        } else {
            cut_out(lane, reply.size);
        }
        return;
    }
    lane->whole_bytes += reply.size;
    if (is_message || !flight_is_on(flight)) {
        pass_whole(lane);
    } else {
        lane->has_error |= reply.bytes[0] == '-';
    }
}

static bool take_rank(struct gateway_lane *lane, struct argument note)
{
    struct argument content = reply_scanner_content(note);
    const bool is_sound = frame_take_fixed(&content, &lane->rank, sizeof lane->rank);
    cut_out(lane, note.size);
    return is_sound;
}

static bool take_whole(struct gateway_lane *lane, struct argument next)
{
    switch (next.bytes[0]) {
    case NOTE_ANSWERED:
    case NOTE_STATE:
    case NOTE_MORE_STATE:
    case NOTE_REWRITTEN:
        return take_note(lane, next);
    case NOTE_REFUSED:
        return take_refusal(lane, next);
    case NOTE_PLACE:
        messages_take_note(lane, next);
        cut_out(lane, next.size);
        return true;
    case NOTE_RANK:
        return take_rank(lane, next);
    case NOTE_TOKEN:
        lane_state_take_token(lane, reply_scanner_content(next));
        cut_out(lane, next.size);
        return true;
    default:
        take_reply(lane, next);
        return true;
    }
}

bool answers_take(struct gateway_lane *lane, struct argument data)
{
    byte_buffer_append(&lane->replies, data.bytes, lane->is_over ? 0 : data.size);
    lane->credit_bytes += (uint32_t)data.size;
    lane->narrow_bytes += lane->is_narrow ? (uint32_t)data.size : 0;
    lane->arrival_ms = lane->gateway->now_ms;
    while (byte_buffer_size(&lane->replies) > lane->whole_bytes) {
        struct argument next = {byte_buffer_front(&lane->replies) + lane->whole_bytes,
                                byte_buffer_size(&lane->replies) - lane->whole_bytes};
        const enum reply_scan scan = reply_scanner_feed(&lane->scanner, next, &next.size);
        if (scan == REPLY_SCAN_NEEDS_MORE) {
            break;
        }
        if (scan == REPLY_SCAN_BROKEN || !take_whole(lane, next)) {
            return false;
        }
    }
    return true;
}
