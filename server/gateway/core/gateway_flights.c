/* gateway_flights.c: which requests go to the node together, and how they leave.
 *
 * After a failover, a request is either found in the log or sent again. It can be sent again only if no
 * write behind it has run. So whatever stands before a write in its flight must go through the log, or be
 * foreseen (gateway_foreseen.c). Any other request is followed by no write. Nothing follows one that changes
 * the state of its connection, or blocks, or an EXEC that may have to be completed at the next
 * node (gateway_locals.c). But subscriptions follow each other, even into a flight that has left.
 *
 * A subscriber's flight may end sooner: see gateway_own_messages.c.
 */
#include "allocate.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "once.h"
#include "request_sizes.h"
#include "transaction_rows.h"

#include <string.h>

enum {
    FLIGHT_BYTES_MAX = 1 << 20, /* unless it has one request */
    PACKED_BYTES = 12 * 1024,   /* a node always has memory for such a request */
};

/* ---- making one ---- */

/* Returns the size of the next request; 0: there is none yet, or the lane has ended. */
static size_t parse_next(struct gateway_lane *lane)
{
    size_t at, size = 0;
    lane->parser.is_stranger = lane_is_stranger(lane);
    while ((at = lane->flight.unanswered_bytes) < byte_buffer_size(&lane->input)) {
        const enum resp_parser_result result = resp_parser_feed(
            &lane->parser, byte_buffer_front(&lane->input) + at, byte_buffer_size(&lane->input) - at, &size);
        if (result == RESP_PARSER_NEED_MORE ||
            (result == RESP_PARSER_REQUEST && lane->parser.arguments_count > 0)) {
            return result == RESP_PARSER_REQUEST ? size : 0;
        }
        if (at > 0) { /* the next flight comes to it again */
            resp_parser_deinit(&lane->parser);
            resp_parser_init(&lane->parser, &REQUEST_LIMITS);
            return 0;
        }
        if (result == RESP_PARSER_REQUEST) {
            byte_buffer_consume(&lane->input, size);
            continue;
        }
        if (result == RESP_PARSER_ERROR) {
            reply_error_format(&(struct reply){&lane->output, 2}, "ERR %s", lane->parser.error);
        }
        lane_end(lane);
    }
    return 0;
}

static struct flight_request describe(const struct gateway_lane *lane, size_t size)
{
    const struct flight *flight = &lane->flight;
    const struct argument *arguments = lane->parser.arguments;
    const struct command_call call = {command_find(arguments[0].bytes, arguments[0].size), arguments,
                                      lane->parser.arguments_count, 0};
    struct flight_request request = {
        .size = (uint32_t)size,
        .subscribes = request_subscribes(call.command),
        .mode = flight->head.count == 0 ? lane->mode : flight->requests[flight->head.count - 1].mode};
    request.traits = request_traits_find(&request.mode, &call);
    request.pops = request_pops(&call, request.traits);
    foreseen_describe(lane, &call, &request);
    own_messages_describe(lane, &call, &request);
    if (lane->state.is_silent) {
        request.traits |= REQUEST_IS_SILENT;
    }
    request.ends_watch = lane->state.watched_bytes > 0 && request.mode.of_exec == 0 && call.command != NULL &&
                         (call.command->opcode == OPCODE_exec || once_is(call.command));
    if (request.ends_watch) {
        request.traits |= REQUEST_CHANGES_STATE; /* also an EXEC without MULTI, if it is refused */
    }
    return request;
}

static void add(struct gateway_lane *lane, struct flight_request request)
{
    struct flight *flight = &lane->flight;
    const bool only_publishes =
        (flight->head.count == 0 ? lane->repeat.count == 0
                                 : (flight->head.flags & FLIGHT_ONLY_PUBLISHES) != 0) &&
        request_is_publish(request.traits);
    assert((flight->stage == FLIGHT_IS_NEW || request.subscribes) && !flight_restores(flight));
    flight->subscriptions_count += request.subscribes;
    if (flight->subscriptions_count > order_subscriptions_count(lane)) {
        order_note_subscription(lane, &lane->parser, (size_t)flight->unanswered_bytes + request.size);
    }
    if ((request.traits & REQUEST_WRITES) != 0) {
        flight->has_write = true;
        flight->head.logged_count =
            (uint16_t)(flight->head.count + ((request.traits & REQUEST_PUBLISHES) != 0));
    }
    flight->requests = allocate_reserve(flight->requests, &flight->capacity, flight->head.count + 1,
                                        sizeof *flight->requests);
    flight->requests[flight->head.count++] = request;
    if (request.own_message == OWN_MESSAGE_OF_SCRIPT && flight->script_end == 0) {
        flight->script_end = flight->head.count;
    }
    flight->head.flags = (request.traits & REQUEST_CHANGES_STATE) != 0 ? FLIGHT_ASKS_STATE
                         : only_publishes                              ? FLIGHT_ONLY_PUBLISHES
                                                                       : 0;
    flight->head.bytes += request.size;
    flight->unanswered_bytes += request.size;
    flight->unsent_bytes += request.size;
}

/* It is well-formed, not in a transaction, and its reply tells whether it has succeeded. */
static bool is_plain_subscription(const struct flight_request *request)
{
    return request->subscribes && request->traits == REQUEST_CHANGES_STATE;
}

static bool may_follow_subscription(const struct flight *flight, const struct flight_request *request)
{
    return is_plain_subscription(&flight->requests[flight->head.count - 1]) && is_plain_subscription(request);
}

static void gather(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    bool takes_writes = true;
    size_t size;
    const uint32_t count_max = lane->repeat.count > 0          ? lane->repeat.count
                               : lane->flight_requests_max > 0 ? lane->flight_requests_max
                                                               : GATEWAY_FLIGHT_REQUESTS_MAX;
    while (flight->head.count < count_max && (size = parse_next(lane)) > 0) {
        const struct flight_request request = describe(lane, size);
        if (libraries_is_overdue(lane, &request, flight->unanswered_bytes)) {
            if (flight->head.count > 0) {
                return;
            }
            answers_refuse_pop(lane, &request);
            continue;
        }
        const size_t bytes_max =
            (flight->head.flags & FLIGHT_ONLY_PUBLISHES) != 0 ? GATEWAY_SHORTCUT_BYTES_MAX : FLIGHT_BYTES_MAX;
        if ((flight->head.count > 0 && flight->head.bytes + size > bytes_max) ||
            !order_lets_gather(lane, &request) || !own_messages_let_gather(lane, &request) ||
            (flight->subscriptions_count > 0 && !may_follow_subscription(flight, &request)) ||
            ((request.traits & REQUEST_WRITES) != 0 &&
             (!takes_writes || ((request.traits & REQUEST_BLOCKS) != 0 && lane->has_left)))) {
            return;
        }
        if (multi_has_to_wait(lane, &request)) {
            if (flight->head.count == 0) {
                add(lane, request);
                multi_await_exec(lane);
            }
            return;
        }
        add(lane, request);
        if (request_ends_flight(request.traits) && !request.subscribes) {
            return;
        }
        takes_writes =
            takes_writes &&
            (request.traits & (REQUEST_PREPARES | REQUEST_MAY_BE_LOGGED | REQUEST_IS_FORESEEN)) != 0;
    }
}

static void gather_state(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    flight->awaits_messages = !lane->needs_restore;
    lane->needs_restore = false;
    if (flight->awaits_messages) {
        own_messages_write_request(lane);
    }
    flight->head.count = flight->awaits_messages ? 1 : lane_state_write(lane);
    flight->head.flags = flight->head.count > 0 ? FLIGHT_RESTORES : 0;
    flight->unsent_bytes = flight->head.bytes = (uint32_t)byte_buffer_size(&lane->restore);
    flight->setup_count = flight->head.count - lane_state_count_queued(lane);
}

static void begin(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    *flight = (struct flight){.requests = flight->requests, .capacity = flight->capacity};
    if (lane->needs_restore || (own_messages_are_awaited(lane) && lane->at_node == LANE_OPEN)) {
        gather_state(lane);
    }
    if (flight_is_on(flight)) {
        return;
    }
    if (!lane_is_abandoned(lane)) { /* else they could undo what the application has written since */
        backlog_begin_flight(lane);
        gather(lane);
        lane->flight_requests_max =
            flight_is_on(flight)
                ? (uint32_t)min_u64(UINT64_C(8) * lane->flight_requests_max, GATEWAY_FLIGHT_REQUESTS_MAX)
                : 0;
    }
    order_note_flight(lane);
    if (!flight_is_on(flight) && lane->has_left) {
        lane_end(lane);
    }
}

void flights_maybe_begin(struct gateway_lane *lane)
{
    if (lane->flight.stage == FLIGHT_IS_NEW && lane_has_spoilt_flight(lane)) {
        lane_drop_flight(lane);
    }
    if (!flight_is_on(&lane->flight) && !lane->is_over) {
        begin(lane);
    }
    if (!flight_is_on(&lane->flight) || byte_buffer_size(&lane->input) == 0) {
        lane->waiting_since_ms = 0;
    } else if (lane->waiting_since_ms == 0) {
        lane->waiting_since_ms = lane->gateway->now_ms;
    }
    order_keep_place(lane);
    order_look_ahead(lane);
}

/* ---- sending ---- */

void flights_pack(struct gateway *gateway)
{
    const struct argument frames = argument_of_buffer(&gateway->frames);
    if (frames.size > 0) {
        assert(gateway_is_attached(gateway));
        reply_bulks(&(struct reply){&gateway->node->output, 2}, &frames, 1);
        byte_buffer_consume(&gateway->frames, frames.size);
        gateway->io.node_ready(gateway->io.context, gateway->node->connection);
    }
}

static void send_frame(const struct gateway_lane *lane, enum frame_kind kind, struct argument first,
                       struct argument rest)
{
    struct gateway *gateway = lane->gateway;
    if (byte_buffer_size(&gateway->frames) + first.size + rest.size > PACKED_BYTES) {
        flights_pack(gateway);
    }
    frame_write_two(&gateway->frames, kind, lane->number, first, rest);
}

static void send_bytes(const struct gateway_lane *lane, enum frame_kind kind, const void *bytes, size_t size)
{
    send_frame(lane, kind, (struct argument){bytes, size}, (struct argument){0});
}

void flights_open_lane(struct gateway_lane *lane)
{
    if (lane->at_node != LANE_CLOSED || lane->is_over) {
        return;
    }
    struct lane_origin origin = {.age_ms = lane->gateway->now_ms - lane->created_ms,
                                 .place = lane->messages.place,
                                 .token_bytes = (uint32_t)byte_buffer_size(&lane->token),
                                 .flags = lane->peer.flags};
    struct byte_buffer head = {0};
    memcpy(origin.host, lane->peer.host, sizeof origin.host);
    byte_buffer_append(&head, &lane->open, sizeof lane->open);
    byte_buffer_append(&head, &origin, sizeof origin);
    byte_buffer_append(&head, byte_buffer_front(&lane->token), origin.token_bytes);
    lane->at_node = LANE_OPEN;
    send_frame(lane, FRAME_OPEN, argument_of_buffer(&head),
               (struct argument){byte_buffer_front(&lane->state_bytes), lane->state.watched_bytes});
    byte_buffer_deinit(&head);
}

static void announce(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    struct flight *flight = &lane->flight;
    assert(lane->at_node == LANE_OPEN && flight_is_on(flight) && flight->unsent_bytes == flight->head.bytes);
    const bool repeats = lane->repeat.count > 0 && !flight_restores(flight);
    gateway->last_flight += repeats ? 0 : GATEWAY_FLIGHT_TRIES;
    flight->head.number = repeats ? lane->repeat.number : gateway->last_flight;
    if ((flight_next_traits(flight) & REQUEST_BLOCKS) != 0) {
        flight->head.waited_ms = (uint32_t)min_u64(gateway->now_ms - lane->waiting_since_ms, UINT32_MAX);
    }
    if (lane->state.is_tracking && !flight_restores(flight)) {
        caches_note_flight(lane);
    }
    if (flight->has_write) {
        gateway->slots[lane->number].kept_flight = flight->head.number;
        lane->open.has_written = true;
    }
    /* Thousands of workers may wait, and a window for each would leave none for others. */
    lane->is_narrow = flight_blocks(flight) || !memory_has_window(gateway);
    lane->narrow_bytes = 0;
    flight->head.flags =
        (uint16_t)((flight->head.flags & ~FLIGHT_IS_NARROW) | (lane->is_narrow ? FLIGHT_IS_NARROW : 0) |
                   (lane->puts_back ? FLIGHT_PUTS_BACK : 0) | (flight_blocks(flight) ? FLIGHT_HAS_RANK : 0));
    if (!repeats && !lane->puts_back &&
        (flight->head.flags & (FLIGHT_RESTORES | FLIGHT_ONLY_PUBLISHES)) == 0) {
        flight->head.flags |= FLIGHT_MAY_END_EARLY;
    }
    flight->stage = flight->head.bytes > GATEWAY_SMALL_FLIGHT_BYTES ? FLIGHT_AWAITS_GO : FLIGHT_HAS_LEFT;
    send_frame(
        lane, FRAME_FLIGHT, (struct argument){(const uint8_t *)&flight->head, sizeof flight->head},
        (struct argument){(const uint8_t *)&lane->rank, flight_blocks(flight) ? sizeof lane->rank : 0});
}

static void send_some(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    if (flight->stage == FLIGHT_IS_NEW && flights_have_room(lane->gateway)) {
        announce(lane);
    }
    if (flight->stage == FLIGHT_HAS_LEFT && flights_have_room(lane->gateway)) {
        const uint8_t *end = flight_restores(flight)
                                 ? byte_buffer_front(&lane->restore) + flight->head.bytes
                                 : byte_buffer_front(&lane->input) + flight->unanswered_bytes;
        const uint32_t size = (uint32_t)min_u64(flight->unsent_bytes, PACKED_BYTES);
        send_bytes(lane, FRAME_DATA, end - flight->unsent_bytes, size);
        flight->unsent_bytes -= size;
    }
    if (flight->unsent_bytes > 0 && flight->stage != FLIGHT_AWAITS_GO) {
        lane_move_to(lane, &lane->gateway->sending);
    }
}

/* The reply to a subscription waits for all nodes, and behind the messages that its client has not read. */
static void append_subscriptions(struct gateway_lane *lane)
{
    struct flight *flight = &lane->flight;
    size_t size;
    while (flight->subscriptions_count > 0 && flight->subscriptions_count < order_subscriptions_count(lane) &&
           order_lets_append(lane) && flight->unsent_bytes == 0 &&
           flight->head.count < GATEWAY_FLIGHT_REQUESTS_MAX && (size = parse_next(lane)) > 0) {
        const struct flight_request request = describe(lane, size);
        if (!may_follow_subscription(flight, &request) || size > PACKED_BYTES ||
            flight->head.bytes + size > GATEWAY_SMALL_FLIGHT_BYTES) {
            return;
        }
        if (!flights_have_room(lane->gateway)) {
            lane_move_to(lane, &lane->gateway->sending);
            return;
        }
        send_bytes(lane, FRAME_APPEND, byte_buffer_front(&lane->input) + flight->unanswered_bytes, size);
        add(lane, request);
        flight->unsent_bytes = 0;
        flight->may_unsubscribe = false;
    }
}

/* The node gets whole requests only. Without this, its `timeout` would take a slow sender for idle. */
static void maybe_tell_of_input(struct gateway_lane *lane)
{
    enum { INTERVAL_MS = 250 };
    if (!flight_is_on(&lane->flight) && byte_buffer_size(&lane->input) > 0 &&
        lane->gateway->now_ms - lane->told_of_input_ms >= INTERVAL_MS) {
        lane->told_of_input_ms = lane->gateway->now_ms;
        send_bytes(lane, FRAME_DATA, NULL, 0);
    }
}

/* When the gateway stops, applications still wait for their replies. Only their blocking commands end. */
static void maybe_hang_up(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    const bool gives_up = lane->gateway->life == GATEWAY_RUNS ? flight_is_on(flight) : flight_blocks(flight);
    if (!lane->has_left || lane->puts_back || !gives_up || flight->is_held) {
        return;
    }
    const bool is_abandoned = lane_is_abandoned(lane);
    if (!lane->has_hung_up || (is_abandoned && !lane->has_told_of_giving_up)) {
        lane->has_hung_up = true;
        lane->has_told_of_giving_up = is_abandoned;
        send_bytes(lane, FRAME_HANG_UP, &(uint8_t){HANG_UP_HAS_GIVEN_UP}, is_abandoned ? 1 : 0);
    }
}

void flights_advance(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    flights_open_lane(lane);
    if (lane->at_node != LANE_OPEN) {
        return;
    }
    if (lane->is_over) {
        lane->at_node = LANE_CLOSING;
        send_bytes(lane, FRAME_CLOSE, NULL, 0);
        return;
    }
    if (flight->unsent_bytes > 0 && !flight->is_held) {
        send_some(lane);
    }
    append_subscriptions(lane);
    maybe_tell_of_input(lane);
    maybe_hang_up(lane);
    if (lane_needs_credit(lane) && byte_buffer_size(&lane->output) < GATEWAY_WINDOW_BYTES &&
        memory_admits(lane, LINE_OF_REPLIES)) {
        send_bytes(lane, FRAME_CREDIT, &lane->credit_bytes, sizeof lane->credit_bytes);
        lane->credit_bytes = 0;
        lane->is_narrow = false;
    }
}
