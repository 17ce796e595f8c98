/* lanes.c: see lanes.h. */
#include "lanes.h"

#include "allocate.h"
#include "ended_subscriptions.h"
#include "lane_opening.h"
#include "lane_state.h"
#include "late_writes.h"
#include "logged_way.h"
#include "minimum.h"
#include "request_sizes.h"
#include "shortcut.h"
#include "subscribers.h"
#include "ticket_reports.h"

#include <stdlib.h>
#include <string.h>

enum {
    LANES_MAX = 200000,                 /* of a node */
    LINK_OUTPUT_BYTES_MAX = 256 * 1024, /* then replies wait in their lanes */
};

void lanes_mark_ready(struct node_lane *lane)
{
    if (!lane->is_ready) {
        lane->is_ready = true;
        TAILQ_INSERT_TAIL(&lane->link->ready, lane, of_ready);
    }
}

static void send_signal(const struct gateway_link *link, enum frame_kind kind, uint16_t lane)
{
    link_send_frame(link, kind, lane, (struct argument){0});
}

/* ---- memory for flights ---- */

static bool is_large(const struct node_lane *lane)
{
    return lane->flight.bytes > COMMAND_REQUEST_BYTES_MAX;
}

static void reserve(struct node_lane *lane, uint32_t bytes)
{
    uint64_t *all =
        is_large(lane) ? &lane->client->replica->large_requests.bytes : &links_of(lane->link)->reserved_bytes;
    assert(lane->reserved_bytes <= *all);
    *all += (uint64_t)bytes - lane->reserved_bytes;
    lane->reserved_bytes = bytes;
}

void lanes_admit(struct replica *replica)
{
    struct links *links = replica->sessions->links;
    replica->large_requests.lane_waits = false;
    for (struct node_lane *lane = TAILQ_FIRST(&links->asking), *next; lane != NULL; lane = next) {
        const uint64_t others = is_large(lane) ? replica->large_requests.bytes : links->reserved_bytes;
        next = TAILQ_NEXT(lane, of_waiting);
        if (!request_sizes_have_room(replica_request_bytes_max(replica), others, lane->flight.bytes, false)) {
            replica->large_requests.lane_waits |= is_large(lane);
        } else if (replica_client_wants_input(replica, lane->client)) {
            reserve(lane, lane->flight.bytes);
            lane_wait_in(lane, NULL);
            send_signal(lane->link, FRAME_GO, lane->client->lane.mark.lane);
        }
    }
}

/* ---- requests ---- */

/* If a repeated MULTI is refused, the commands behind it must not run. */
bool lanes_expect_request(const struct node_lane *lane)
{
    const struct replica_client *client = lane->client;
    if (client->end_slot - client->lane.first_slot >= lane->flight.count) {
        return false;
    }
    if ((lane->flight.flags & FLIGHT_RESTORES) == 0 || client->transaction.is_open) {
        return true;
    }
    const struct command *command =
        command_find(lane->parser.arguments[0].bytes, lane->parser.arguments[0].size);
    return command != NULL && (command->flags & (COMMAND_LOCAL | COMMAND_PUBLISHES)) == COMMAND_LOCAL;
}

void lanes_note_refusal(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    const struct command *command = client->info.last_command;
    const bool is_local =
        command != NULL &&
        (command->flags & (COMMAND_LOCAL | COMMAND_SUBSCRIBES | COMMAND_PUBLISHES)) == COMMAND_LOCAL;
    const uint64_t end = client->end_slot + 1;
    if ((lane->flight.flags & FLIGHT_MAY_END_EARLY) != 0 && end != client->lane.state_end &&
        end - client->lane.first_slot <= lane->flight.count &&
        (is_local || client_must_log(client, client->end_slot))) {
        lane->ends_early = true;
        lane->flight.count = (uint32_t)(end - client->lane.first_slot);
        client->lane.state_end = end;
    }
}

/* It may hold a password. */
static void drop_input(struct node_lane *lane)
{
    if (byte_buffer_size(&lane->input) > 0) {
        explicit_bzero(lane->input.bytes + lane->input.start, byte_buffer_size(&lane->input));
    }
    byte_buffer_deinit(&lane->input);
    lane->missing_bytes = 0;
    lane->is_held = false;
}

/* True: the request that is arriving is too large, and is skipped. */
static bool maybe_skip(struct node_lane *lane)
{
    struct resp_parser *parser = &lane->parser;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error =
        parser->skipping
            ? NULL
            : request_sizes_refuse_early(replica_request_bytes_max(lane->client->replica), parser, buffer);
    if (error == NULL) {
        return false;
    }
    lane->refusal = allocate_format("%s", error);
    resp_parser_skip(parser);
    return true;
}

/* False: more bytes are needed, or the client takes none now. */
static bool parse_next(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    struct replica *replica = client->replica;
    const struct client_read read = replica->sessions->read_request(
        client, &lane->parser, argument_of_buffer(&lane->input), &lane->input);

    byte_buffer_consume(&lane->input, read.bytes);
    lane->link->had_secret |= read.had_password;
    lane->is_held = read.result == CLIENT_READ_HELD;
    if (read.result == CLIENT_READ_FORBIDDEN) {
        client_cut_off(replica, client);
    } else if (read.result == CLIENT_READ_REQUEST && lane->refusal != NULL) {
        replica->sessions->refuse_request(replica, client, lane->refusal);
        free(lane->refusal);
        lane->refusal = NULL;
    }
    return read.result == CLIENT_READ_NEEDS_MORE ? maybe_skip(lane) : !lane->is_held;
}

static void parse(struct node_lane *lane)
{
    enum { IDLE_INPUT_BYTES = 4096 };
    lane->is_held = false;
    while (!lane->ends_early && byte_buffer_size(&lane->input) > 0 && parse_next(lane)) {
        lane->client->info.query_bytes = byte_buffer_size(&lane->input);
    }
    lane->link->had_secret |= lane->ends_early;
    if (lane->missing_bytes == 0 && byte_buffer_size(&lane->input) == 0 && !is_large(lane)) {
        reserve(lane, 0);
    }
    byte_buffer_trim(&lane->input, IDLE_INPUT_BYTES);
}

void lanes_parse_held(struct links *links)
{
    struct node_lane *lane;
    while ((lane = TAILQ_FIRST(&links->held)) != NULL) {
        lane_wait_in(lane, NULL);
        parse(lane);
    }
}

/* ---- frames ---- */

static bool open_lane(struct gateway_link *link, struct frame frame)
{
    const uint32_t capacity = link->lanes_capacity;
    struct lane_opening opening;
    if (!lane_opening_read(&opening, frame)) {
        return false;
    }
    if (links_of(link)->lanes_count == LANES_MAX) {
        send_signal(link, FRAME_CLOSE, frame.lane);
        return true;
    }
    assert(link->is.id != 0 && links_of(link)->lanes_count < LANES_MAX);
    const struct client_info info = lane_opening_describe(link->client, link->is.id, &opening);
    link->lanes =
        allocate_reserve(link->lanes, &link->lanes_capacity, frame.lane + 1u, sizeof(struct node_lane *));
    memset(link->lanes + capacity, 0, (link->lanes_capacity - capacity) * sizeof(struct node_lane *));
    struct node_lane *lane = link->lanes[frame.lane] = allocate(sizeof *lane);
    struct replica_client *client = replica_client_open(link->client->replica, &info, NULL);
    *lane = (struct node_lane){.link = link,
                               .client = client,
                               .watched_bytes = opening.watched.size,
                               .credit_bytes = GATEWAY_WINDOW_BYTES,
                               .narrow_bytes = UINT64_MAX};
    resp_parser_init(&lane->parser, &REQUEST_LIMITS);
    client->lane = (struct client_lane){
        .own = lane,
        .link = link->client,
        .mark = {.gateway = link->is.id, .generation = link->is.generation, .lane = frame.lane}};
    client->subscribers->subscriber.ended = &lane->ended_subscriptions;
    links_of(link)->lanes_count++;
    lane_opening_admit(client, &opening, &lane->login);
    if (client->info.is_stranger) {
        send_signal(link, FRAME_NEEDS_LOGIN, frame.lane);
    }
    return true;
}

static void maybe_end_restoring(struct node_lane *lane)
{
    if (lane->restores) {
        lane->restores = false;
        lane_opening_end(lane->client);
    }
}

static bool begin_flight(struct node_lane *lane, struct argument body)
{
    struct replica_client *client = lane->client;
    struct frame_flight flight;
    if (client->first_slot != client->end_slot || lane->missing_bytes > 0 ||
        byte_buffer_size(&lane->input) > 0 || !frame_take_fixed(&body, &flight, sizeof flight) ||
        (flight.count > GATEWAY_FLIGHT_REQUESTS_MAX && (flight.flags & FLIGHT_RESTORES) == 0)) {
        return false;
    }
    reserve(lane, 0);
    shortcut_forget(lane);
    ended_subscriptions_note_sent(lane); /* a slow subscriber may never get there in flush() */
    maybe_end_restoring(lane);
    lane->restores = (flight.flags & FLIGHT_RESTORES) != 0;
    if (lane->restores && lane->flight.number == 0) {
        lane_opening_restore(client, lane->login.grants);
    }
    lane->flight = flight;
    lane->ends_early = false;
    lane->missing_bytes = flight.bytes;
    lane->narrow_bytes = (flight.flags & FLIGHT_IS_NARROW) != 0 ? GATEWAY_NARROW_BYTES : UINT64_MAX;
    if (byte_buffer_size(&client->output) > 0 ||
        client_mail_bytes(client) > 0) { /* it may have been narrow */
        lanes_mark_ready(lane);
    }
    client->info.last_command_ms = client->replica->now_ms;
    client->lane.mark.flight = flight.number;
    client->lane.first_slot = client->end_slot;
    client->lane.logged_end = client->end_slot + flight.logged_count;
    client->lane.state_end = (flight.flags & FLIGHT_ASKS_STATE) != 0 ? client->end_slot + flight.count : 0;
    client->lane.waited_ms = flight.waited_ms;
    client->lane.rank = (struct wait_rank){0};
    client->lane.takes_rank = (flight.flags & FLIGHT_HAS_RANK) != 0 &&
                              frame_take_fixed(&body, &client->lane.rank, sizeof client->lane.rank);
    client->lane.puts_back = (flight.flags & FLIGHT_PUTS_BACK) != 0;
    client->lane.may_return_job = client->has_hung_up || client->lane.puts_back;
    lane_wait_in(lane, flight.bytes > GATEWAY_SMALL_FLIGHT_BYTES ? &links_of(lane->link)->asking : NULL);
    return true;
}

static bool may_take_shortcut(const struct frame_flight *flight)
{
    return (flight->flags & (FLIGHT_ONLY_PUBLISHES | FLIGHT_RESTORES)) == FLIGHT_ONLY_PUBLISHES &&
           flight->bytes <= GATEWAY_SHORTCUT_BYTES_MAX && flight->count > 0;
}

static bool take_data(struct node_lane *lane, struct argument data)
{
    if (data.size > lane->missing_bytes || lane->waits_in == &links_of(lane->link)->asking) {
        return false;
    }
    lane->missing_bytes -= (uint32_t)data.size;
    lane->client->info.last_command_ms = lane->client->replica->now_ms;
    byte_buffer_append(&lane->input, data.bytes, data.size);
    if (!may_take_shortcut(&lane->flight) ||
        (data.size > 0 && lane->missing_bytes == 0 && !shortcut_holds(lane))) {
        parse(lane);
    }
    return true;
}

/* The request that was the last may be answered already. Then it still ends with the state. */
static bool append_request(struct node_lane *lane, struct argument request)
{
    struct frame_flight *flight = &lane->flight;
    if ((flight->flags & (FLIGHT_ASKS_STATE | FLIGHT_RESTORES | FLIGHT_ONLY_PUBLISHES)) !=
            FLIGHT_ASKS_STATE ||
        lane->missing_bytes > 0 || flight->count >= GATEWAY_FLIGHT_REQUESTS_MAX ||
        flight->bytes + request.size > GATEWAY_SMALL_FLIGHT_BYTES) {
        return false;
    }
    lanes_maybe_send_state(lane);
    lane->missing_bytes = (uint32_t)request.size;
    flight->bytes += lane->missing_bytes;
    flight->count++;
    lane->client->lane.state_end = lane->client->lane.first_slot + flight->count;
    return take_data(lane, request);
}

bool lanes_take_frame(struct gateway_link *link, struct frame frame)
{
    struct node_lane *lane = frame.lane < link->lanes_capacity ? link->lanes[frame.lane] : NULL;
    uint32_t credit;
    if (frame.kind == FRAME_OPEN || frame.kind == FRAME_OLD_OPEN) {
        return lane == NULL && open_lane(link, frame);
    }
    if (lane != NULL && lane->ends_early &&
        (frame.kind == FRAME_APPEND || (frame.kind == FRAME_DATA && frame.body.size > 0))) {
        link->had_secret = true; /* perhaps */
        return true;
    }
    if (frame.kind == FRAME_APPEND) {
        return lane == NULL || lane->client->closing || append_request(lane, frame.body);
    }
    if (lane == NULL) {
        return frame.kind >= FRAME_DATA && frame.kind <= FRAME_HANG_UP; /* it has crossed our FRAME_CLOSE */
    }
    struct replica_client *client = lane->client;
    if (frame.kind == FRAME_DATA || frame.kind == FRAME_FLIGHT) {
        return client->closing || (frame.kind == FRAME_DATA ? take_data : begin_flight)(lane, frame.body);
    }
    if (frame.kind == FRAME_CLOSE) {
        replica_client_close(client->replica, client);
    } else if (frame.kind == FRAME_HANG_UP) {
        if (frame.body.size > 0 && frame.body.bytes[0] == HANG_UP_HAS_GIVEN_UP) {
            late_writes_give_up(client);
        }
        client->has_hung_up = true;
        client_mark_ready(client->replica, client);
    } else if (frame.kind == FRAME_CREDIT && frame_take_fixed(&frame.body, &credit, sizeof credit)) {
        lane->credit_bytes += credit;
        lane->narrow_bytes = UINT64_MAX;
        lanes_mark_ready(lane);
    } else {
        return false;
    }
    return true;
}

/* ---- replies ---- */

/* Returns how many bytes are left. */
static size_t send_replies(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    const struct byte_buffer *output = replica_client_output(client);
    const size_t size =
        min_u64(min_u64(byte_buffer_size(output), lane_allowed_bytes(lane)), GATEWAY_CHUNK_BYTES);
    if (size > 0) {
        frame_write(&lane->link->client->output, FRAME_DATA, client->lane.mark.lane,
                    byte_buffer_front(output), size);
        lane->credit_bytes -= size;
        lane->narrow_bytes -= size;
        replica_client_sent(client->replica, client, size);
    }
    return byte_buffer_size(replica_client_output(client));
}

static bool is_answered(const struct node_lane *lane)
{
    const struct replica_client *client = lane->client;
    return client->first_slot == client->lane.first_slot + lane->flight.count && !client->cut_off;
}

/* What it has only while it is restored must not go into a token. */
static void maybe_send_token(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    const bool is_restored = lane->login.account == 0 || (lane->flight.number != 0 && !lane->restores);
    if (lane->link->has_key && is_restored && client->long_count == 0 && !client->closing) {
        lane_token_maybe_send(client, &lane->login);
    }
}

/* Only the last request of a flight changes the watched keys. It adds some, or drops all. */
void lanes_maybe_send_state(struct node_lane *lane)
{
    if (lane->client->lane.state_end == 0 || !is_answered(lane)) {
        return;
    }
    if (lane->ends_early) {
        drop_input(lane);
        lane->client->lane.state_end = 0;
        byte_buffer_append(&lane->client->output, &(char){NOTE_REFUSED}, 1);
        client_count_output(lane->client->replica, lane->client);
        return;
    }
    const size_t size = byte_buffer_size(&lane->client->transaction.watched);
    const bool adds = size >= lane->watched_bytes;
    maybe_send_token(lane);
    lane->client->lane.state_end = 0;
    lane_state_send(lane->client, adds ? lane->watched_bytes : 0);
    lane->watched_bytes = size;
}

static void flush(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    if (is_answered(lane)) {
        reserve(lane, 0);
        shortcut_forget(lane);
        maybe_end_restoring(lane);
        lanes_maybe_send_state(lane);
    }
    if (client->lane.state_end == 0) {
        maybe_send_token(lane);
    }
    const size_t left = client->cut_off ? 0 : send_replies(lane);
    if (left == 0 && replica_client_is_closing(client)) {
        replica_client_close(client->replica, client);
        return;
    }
    if (byte_buffer_size(&lane->ended_subscriptions) > 0 && !lane_is_behind(client)) {
        ended_subscriptions_note_sent(lane);
    }
    if (left > 0 && lane_allowed_bytes(lane) > 0) {
        lanes_mark_ready(lane);
    }
    if (lane->is_held && replica_client_wants_input(client->replica, client)) {
        lane_wait_in(lane, &links_of(lane->link)->held);
    }
}

bool lanes_can_flush(const struct gateway_link *link)
{
    return !TAILQ_EMPTY(&link->ready) && !link->client->closing &&
           byte_buffer_size(&link->client->output) < LINK_OUTPUT_BYTES_MAX;
}

/* The log may have given its last pop an item, which has yet to go back. A gateway that changes its node
 * before that finds the item among its kept replies. So it has to keep the lane until then. */
static bool may_hold_item(const struct node_lane *lane)
{
    const struct own_ticket *ticket = ticket_reports_find(lane->link->client->replica, lane->ticket);
    return ticket != NULL && ticket->fate != TICKET_CONFIRMED;
}

static void finish(struct node_lane *lane)
{
    send_signal(lane->link, FRAME_CLOSE, lane->number);
    ended_subscriptions_note_sent(lane);
    links_of(lane->link)->lanes_count--;
    lane_wait_in(lane, NULL);
    free(lane);
}

/* In their order, so that a turn looks at only one that has to wait. */
static void finish_ended(struct gateway_link *link, bool is_link_gone)
{
    for (struct node_lane *lane = TAILQ_FIRST(&link->ended), *next;
         lane != NULL && (is_link_gone || !may_hold_item(lane)); lane = next) {
        next = TAILQ_NEXT(lane, of_waiting);
        finish(lane);
    }
}

void lanes_flush(struct gateway_link *link)
{
    finish_ended(link, false);
    while (lanes_can_flush(link)) {
        struct node_lane *lane = TAILQ_FIRST(&link->ready);
        assert(lane->is_ready && lane->link == link);
        TAILQ_REMOVE(&link->ready, lane, of_ready);
        lane->is_ready = false;
        flush(lane);
        link_note_output(link);
    }
}

void lanes_mark_all_ready(struct gateway_link *link)
{
    for (uint32_t i = 0; i < link->lanes_capacity; i++) {
        if (link->lanes[i] != NULL) {
            lanes_mark_ready(link->lanes[i]);
        }
    }
}

/* ---- the end ---- */

void lanes_free(struct node_lane *lane)
{
    struct gateway_link *link = lane->link;
    lane->number = lane->client->lane.mark.lane;
    lane->ticket = lane->client->lane.ticket;
    assert(link->lanes[lane->number] == lane && links_of(link)->lanes_count > 0);
    subscribers_unsubscribe_all(lane->client);
    lane->client->subscribers->subscriber.ended = NULL;
    link->lanes[lane->number] = NULL;
    lane->client->lane.link = NULL;
    if (lane->is_ready) {
        TAILQ_REMOVE(&link->ready, lane, of_ready);
    }
    lane_wait_in(lane, &link->ended);
    reserve(lane, 0);
    shortcut_forget(lane);
    resp_parser_deinit(&lane->parser);
    byte_buffer_deinit(&lane->input);
    free(lane->refusal);
    lane->client = NULL;
    if (!may_hold_item(lane)) {
        finish(lane);
    }
}

void lanes_close_all(struct gateway_link *link)
{
    bool has_subscribers = false;
    for (uint32_t i = 0; i < link->lanes_capacity; i++) {
        if (link->lanes[i] != NULL) {
            if (!has_subscribers && client_info_is_subscriber(&link->lanes[i]->client->info)) {
                has_subscribers = true;
                logged_way_note_lost_gateway(link->client->replica);
            }
            link->lanes[i]->client->subscribers->subscriber.ended = NULL; /* all messages are logged now */
            late_writes_give_up(link->lanes[i]->client);
            replica_client_close(link->client->replica, link->lanes[i]->client);
        }
    }
    assert(TAILQ_EMPTY(&link->ready));
    finish_ended(link, true);
    ended_subscriptions_note_closed(link);
    free(link->lanes);
}

/* ---- what must hold between two turns ---- */

static void check_lane(const struct node_lane *lane, const struct gateway_link *link, uint32_t number)
{
    const struct replica_client *client = lane->client;
    const struct lane_mark *mark = &client->lane.mark;
    assert(lane->link == link && client->lane.link == link->client && client->lane.own == lane);
    assert(client->open && client->link == NULL && client->info.is_plain);
    assert(mark->lane == number && mark->gateway == link->is.id && mark->generation == link->is.generation);
    assert(mark->flight == lane->flight.number && client->lane.first_slot <= client->first_slot);
    assert(lane->missing_bytes + byte_buffer_size(&lane->input) <= lane->flight.bytes);
    assert(lane->reserved_bytes == 0 || lane->reserved_bytes == lane->flight.bytes);
    assert(lane->waits_in != &links_of(link)->asking ||
           (lane->reserved_bytes == 0 && lane->missing_bytes == lane->flight.bytes));
    assert((lane->waits_in == &links_of(link)->shortcut.waiting) == (lane->shortcut.serial != 0));
    assert(!lane->is_held || byte_buffer_size(&lane->input) > 0);
}

static uint32_t count_waiting(const struct lane_list *list)
{
    uint32_t count = 0;
    for (const struct node_lane *lane = TAILQ_FIRST(list); lane != NULL;
         lane = TAILQ_NEXT(lane, of_waiting)) {
        assert(lane->waits_in == list);
        count++;
    }
    return count;
}

void lanes_check(const struct replica *replica)
{
    const struct links *links = replica->sessions->links;
    uint64_t lanes_count = 0, waiting_count = 0, reserved_bytes[2] = {0};
    FOR_EACH_LINK (link, replica) {
        uint32_t ready_count = 0;
        assert(link->client->open && link->client->link == link && !client_is_lane(link->client));
        assert(link->is.id != 0 || link->lanes_capacity == 0);
        for (uint32_t i = 0; i < link->lanes_capacity; i++) {
            const struct node_lane *lane = link->lanes[i];
            if (lane != NULL) {
                check_lane(lane, link, i);
                lanes_count++;
                ready_count += lane->is_ready;
                waiting_count += lane->waits_in != NULL;
                reserved_bytes[is_large(lane)] += lane->reserved_bytes;
            }
        }
        for (const struct node_lane *lane = TAILQ_FIRST(&link->ready); lane != NULL;
             lane = TAILQ_NEXT(lane, of_ready)) {
            ready_count--;
        }
        assert(ready_count == 0);
        lanes_count += count_waiting(&link->ended);
    }
    assert(lanes_count == links->lanes_count);
    assert(waiting_count == count_waiting(&links->held) + count_waiting(&links->asking) +
                                count_waiting(&links->shortcut.waiting));
    assert(reserved_bytes[0] == links->reserved_bytes && reserved_bytes[1] <= replica->large_requests.bytes);
    gateway_table_check(replica->gateways);
}
