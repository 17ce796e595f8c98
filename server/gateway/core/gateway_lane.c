/* gateway_lane.c: the life of a lane, and its side towards the application. */
#include "allocate.h"
#include "gateway_internal.h"
#include "request_sizes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    INPUT_AHEAD_BYTES = 2 << 20,
    OUTAGE_AHEAD_BYTES = 32 << 20, /* the end of a connection comes behind its requests */
    IDLE_BUFFER_BYTES = 4096,
    IDLE_REQUESTS = 64,
    TIMEOUT_MS_MIN = 50, /* an application that leaves sooner never meant to wait */
};

void lane_leave_line(struct gateway_lane *lane, enum memory_line kind)
{
    if (lane->is_in_line[kind]) {
        lane->is_in_line[kind] = false;
        TAILQ_REMOVE(&lane->gateway->lines[kind].waiting, lane, of_line[kind]);
    }
}

void lane_end_turn(struct gateway_lane *lane)
{
    for (int kind = 0; kind < MEMORY_LINES; kind++) {
        struct line_of_lanes *line = &lane->gateway->lines[kind];
        if (line->first == lane) {
            line->first = NULL;
            line->turn_ms = lane->gateway->now_ms;
            lane_mark_due(lane);
        }
    }
}

struct gateway_lane *gateway_client_open(struct gateway *gateway, const struct gateway_peer *peer,
                                         void *connection)
{
    if (gateway->numbers.clients >= gateway->options.clients_max || gateway->life != GATEWAY_RUNS ||
        (gateway->first_free == 0 && gateway->slots_count == GATEWAY_LANES_MAX)) {
        return NULL;
    }
    if (gateway->first_free == 0) {
        gateway->slots = allocate_reserve(gateway->slots, &gateway->slots_capacity, gateway->slots_count + 1,
                                          sizeof *gateway->slots);
        gateway->slots[gateway->slots_count] = (struct lane_slot){0};
        gateway->first_free = ++gateway->slots_count;
    }
    struct gateway_lane *lane = allocate(sizeof *lane);
    *lane = (struct gateway_lane){
        .gateway = gateway,
        .connection = connection,
        .number = (uint16_t)(gateway->first_free - 1),
        .open = {.serial = (uint32_t)(++gateway->numbers.clients_total % GATEWAY_SERIALS),
                 .port = peer->port != 0 ? peer->port : (uint16_t)gateway->first_free},
        .peer = *peer,
        .created_ms = gateway->now_ms,
        .quiet_since_ms = gateway->now_ms};
    assert(gateway->slots[lane->number].lane == NULL);
    gateway->slots[lane->number].lane = lane;
    gateway->first_free = gateway->slots[lane->number].next_free;
    gateway->numbers.clients++;
    resp_parser_init(&lane->parser, &REQUEST_LIMITS);
    resp_parser_init(&lane->order.parser, &REQUEST_LIMITS);
    TAILQ_INSERT_TAIL(&gateway->all, lane, of_all);
    lane_mark_due(lane);
    return lane;
}

static size_t input_ahead_bytes(const struct gateway_lane *lane)
{
    return byte_buffer_size(&lane->input) - lane->flight.unanswered_bytes;
}

/* An application may send a whole pipeline before it reads. So it is held back only while it takes its
 * replies. A worker is always read, to notice when it leaves. */
bool gateway_client_wants_input(const struct gateway_lane *lane)
{
    if (lane->has_left || flight_blocks(&lane->flight)) {
        return !lane->has_left;
    }
    const struct gateway *gateway = lane->gateway;
    const bool reads_far =
        !gateway->numbers.is_ready && gateway->numbers.memory_bytes < gateway->options.memory_bytes_max / 4;
    return !lane->is_in_line[LINE_OF_REQUESTS] &&
           (!flight_is_on(&lane->flight) || lane->flight.exec_due_ms != 0 ||
            byte_buffer_size(&lane->output) > 0 ||
            input_ahead_bytes(lane) < (reads_far ? OUTAGE_AHEAD_BYTES : INPUT_AHEAD_BYTES));
}

bool gateway_client_drops_input(const struct gateway_lane *lane)
{
    return lane->is_over || lane->has_left;
}

void gateway_client_input(struct gateway_lane *lane, const uint8_t *bytes, size_t size)
{
    if (!gateway_client_drops_input(lane)) {
        if (meter_wants_input(&lane->gateway->meter, &lane->timing)) {
            meter_time_input(lane);
        }
        libraries_note_input(lane);
        byte_buffer_append(&lane->input, bytes, size);
        order_note_input(lane, size);
        lane->arrival_ms = lane->client_moved_ms = lane->quiet_since_ms = lane->gateway->now_ms;
        lane_mark_due(lane);
    }
}

/* A long pipeline takes time to arrive. Its application has not waited if it closes right behind it. */
void gateway_client_end_of_input(struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    const bool was_quiet = !lane->is_unread && gateway->now_ms - lane->quiet_since_ms >= TIMEOUT_MS_MIN;
    libraries_end_silence(lane);
    if (!lane->has_left && gateway->life == GATEWAY_RUNS && lane->waiting_since_ms != 0 &&
        gateway->now_ms - lane->waiting_since_ms >= TIMEOUT_MS_MIN &&
        (was_quiet || input_ahead_bytes(lane) < INPUT_AHEAD_BYTES)) {
        lane->was_quiet = was_quiet;
        lane->has_given_up = true;
        lane->given_up_wait_ms = lane->waiting_since_ms;
    }
    lane->has_left = true;
    lane_mark_due(lane);
}

struct argument gateway_client_output(const struct gateway_lane *lane)
{
    return lane->holds_output ? (struct argument){0} : argument_of_buffer(&lane->output);
}

void gateway_client_sent(struct gateway_lane *lane, size_t size)
{
    byte_buffer_consume(&lane->output, size);
    if (lane->timing.is_answered) {
        meter_note_sent(lane);
    }
    lane->client_moved_ms = lane->gateway->now_ms;
    lane_count_memory(lane);
    if (lane_needs_credit(lane)) {
        lane_mark_due(lane);
    }
}

bool gateway_client_is_over(const struct gateway_lane *lane)
{
    return (lane->is_over || lane->is_sent_away) && byte_buffer_size(&lane->output) == 0;
}

void gateway_client_close(struct gateway_lane *lane)
{
    assert(lane->connection != NULL && lane->gateway->numbers.clients > 0);
    lane->connection = NULL;
    lane->gateway->numbers.clients--;
    gateway_client_end_of_input(lane);
}

void lane_leave_node(struct gateway_lane *lane)
{
    lane->at_node = LANE_CLOSED;
    lane->has_hung_up = lane->has_told_of_giving_up = false;
    lane->has_error = lane->needs_restore = lane->is_narrow = false;
    lane->whole_bytes = lane->credit_bytes = 0;
    lane->scanner = (struct reply_scanner){0};
    byte_buffer_deinit(&lane->replies);
}

void lane_drop_flight(struct gateway_lane *lane)
{
    free(lane->flight.requests);
    lane->flight = (struct flight){0};
    resp_parser_deinit(&lane->parser);
    resp_parser_init(&lane->parser, &REQUEST_LIMITS);
    byte_buffer_deinit(&lane->restore);
}

void lane_end(struct gateway_lane *lane)
{
    own_messages_end_wait(lane);
    byte_buffer_move(&lane->output, &lane->kept_exec); /* as it is, for nobody will complete it */
    byte_buffer_deinit(&lane->kept_exec);
    byte_buffer_deinit(&lane->is_asked);
    lane->is_over = true;
    lane->has_missed_messages = false;
    lane->whole_bytes = lane->repeat.count = 0;
    lane->state = (struct lane_state){0};
    lane_drop_flight(lane);
    order_forget_input(lane);
    byte_buffer_deinit(&lane->input);
    byte_buffer_deinit(&lane->replies);
    byte_buffer_deinit(&lane->state_bytes);
    byte_buffer_deinit(&lane->login);
    byte_buffer_deinit(&lane->token);
    messages_forget(lane);
    libraries_forget(lane);
    caches_forget(lane);
    byte_buffer_deinit(&lane->prepared);
    subscription_set_clear(&lane->subscriptions);
    lane_end_turn(lane);
    lane_leave_line(lane, LINE_OF_REPLIES);
    lane_leave_line(lane, LINE_OF_REQUESTS);
    lane_mark_due(lane);
}

void lane_drop(struct gateway_lane *lane)
{
    lane->gateway->numbers.dropped_clients_total += !lane->is_over && !lane->has_left;
    lane_end(lane);
}

void lane_count_memory(struct gateway_lane *lane)
{
    struct byte_buffer *const buffers[] = {&lane->input,    &lane->restore,        &lane->replies,
                                           &lane->output,   &lane->state_bytes,    &lane->login,
                                           &lane->prepared, &lane->kept_exec,      &lane->is_asked,
                                           &lane->token,    &lane->order.arrivals, &lane->late_replies};
    const bool is_idle = !flight_is_on(&lane->flight);
    if (is_idle && lane->flight.capacity > IDLE_REQUESTS) {
        free(lane->flight.requests);
        lane->flight = (struct flight){0};
    }
    size_t bytes = lane->subscriptions.bytes + resp_parser_memory_bytes(&lane->parser) +
                   resp_parser_memory_bytes(&lane->order.parser) + byte_buffer_size(&lane->order.pending) +
                   byte_buffer_size(&lane->order.footprint.keys) +
                   byte_buffer_size(&lane->backlog.footprint.keys) +
                   lane->flight.capacity * sizeof *lane->flight.requests;
    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
        if (buffers[i]->capacity > IDLE_BUFFER_BYTES) {
            byte_buffer_shrink(buffers[i], IDLE_BUFFER_BYTES);
        }
        bytes += byte_buffer_size(buffers[i]);
    }
    lane->gateway->numbers.memory_bytes += bytes - lane->counted_bytes;
    lane->counted_bytes = bytes;
    const bool is_promised = !is_idle && lane->flight.stage != FLIGHT_IS_NEW && !lane->is_narrow;
    lane->gateway->promised_bytes += ((uint64_t)is_promised - lane->is_promised) * GATEWAY_WINDOW_BYTES;
    lane->is_promised = is_promised;
}

void lane_free(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    assert(lane->connection == NULL && lane->at_node == LANE_CLOSED);
    lane_end(lane);
    lane_move_to(lane, NULL);
    TAILQ_REMOVE(&gateway->all, lane, of_all);
    gateway->slots[lane->number].lane = NULL;
    gateway->slots[lane->number].next_free = gateway->first_free;
    gateway->first_free = lane->number + 1u;
    gateway->numbers.memory_bytes -= lane->counted_bytes;
    gateway->promised_bytes -= lane->is_promised ? GATEWAY_WINDOW_BYTES : 0;
    resp_parser_deinit(&lane->parser);
    byte_buffer_deinit(&lane->output);
    free(lane);
}
