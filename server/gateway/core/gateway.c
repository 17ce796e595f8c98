/* gateway.c: the turn of a gateway, and the frames that it gets. See gateway.h. */
#include "gateway.h"

#include "allocate.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "request_sizes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    SEARCH_TURN_MS = 10,
    RELEASE_MS = 1000,
    RELEASED_LANES_MAX = 512, /* in one frame */
    PAUSE_MS_MIN = 250,       /* between two turns: the process itself stood still */
    BACKLOG_MS = 1000,        /* after that, what it reads may be old */
    LINE_BYTES_MAX = 16 * 1024,
    FRAME_BYTES_MAX = GATEWAY_KEPT_BYTES_MAX + (1 << 20),
};

struct gateway *gateway_create(const struct gateway_options *options, const struct gateway_io *io,
                               uint64_t now_ms)
{
    struct gateway *gateway = allocate(sizeof *gateway);
    *gateway = (struct gateway){.options = *options,
                                .io = *io,
                                .now_ms = now_ms,
                                .ready_ms = now_ms,
                                .candidates_count = options->nodes_count};
    for (uint32_t i = 0; i < options->nodes_count; i++) {
        gateway->candidates[i].address = options->nodes[i];
    }
    memcpy(gateway->cluster_id, options->members.cluster_id, sizeof gateway->cluster_id);
    memcpy(gateway->origin, options->members.origin, sizeof gateway->origin);
    members_add(gateway, &options->members);
    TAILQ_INIT(&gateway->all);
    TAILQ_INIT(&gateway->due);
    TAILQ_INIT(&gateway->sending);
    TAILQ_INIT(&gateway->lines[LINE_OF_REPLIES].waiting);
    TAILQ_INIT(&gateway->lines[LINE_OF_REQUESTS].waiting);
    TAILQ_INIT(&gateway->order.subscribing);
    TAILQ_INIT(&gateway->order.line);
    TAILQ_INIT(&gateway->order.backlogged);
    TAILQ_INIT(&gateway->cached.by_age);
    seen_flights_init(&gateway->seen);
    resp_parser_init(&gateway->parser, &REQUEST_LIMITS);
    return gateway;
}

void gateway_destroy(struct gateway *gateway)
{
    nodes_close_all(gateway);
    while (!TAILQ_EMPTY(&gateway->all)) {
        lane_free(TAILQ_FIRST(&gateway->all));
    }
    seen_flights_clear(&gateway->seen);
    resp_parser_deinit(&gateway->parser);
    free(gateway->order.backlog_writes.by_hash);
    free(gateway->slots);
    free(gateway);
}

const struct gateway_numbers *gateway_numbers(const struct gateway *gateway)
{
    return &gateway->numbers;
}

void gateway_set_time(struct gateway *gateway, uint64_t now_ms)
{
    const uint64_t passed_ms = now_ms - gateway->now_ms;
    if (passed_ms >= PAUSE_MS_MIN) {
        FOR_EACH_LANE (lane, gateway) {
            libraries_end_silence(lane);
        }
    }
    gateway->now_ms = now_ms;
    if (passed_ms >= PAUSE_MS_MIN) { /* that is no fault of the cluster */
        gateway->ready_ms += passed_ms;
        gateway->woken_ms = now_ms;
        waking_begin(gateway);
        if (gateway->node != NULL) {
            gateway->node->heard_ms += passed_ms;
        }
    }
}

/* ---- from a node ---- */

static bool take_for_lane(struct gateway_lane *lane, struct frame frame)
{
    lane_mark_due(lane);
    if ((lane->flight.head.flags & FLIGHT_ONLY_PUBLISHES) != 0) {
        lane_move_to_front(lane); /* its next message can travel while the subscribers get this one */
    }
    if (frame.kind == FRAME_DATA) {
        if (!answers_take(lane, frame.body)) { /* to send its requests again would give the same */
            lane->gateway->io.log(lane->gateway->io.context, true, "client-dropped", NULL,
                                  "its replies cannot be read");
            lane_drop(lane);
        } else if (lane->has_missed_messages) {
            outage_maybe_close_subscriber(lane);
        }
    } else if (frame.kind == FRAME_GO) {
        lane->flight.stage = lane->flight.stage == FLIGHT_AWAITS_GO ? FLIGHT_HAS_LEFT : lane->flight.stage;
    } else if (frame.kind == FRAME_NEEDS_LOGIN) {
        lane->needs_login = lane->gateway->has_asked_for_login = true;
        if (!flight_is_on(&lane->flight)) {
            lane_drop_flight(lane);
        }
    } else if (frame.kind == FRAME_CLOSE) {
        lane->at_node = LANE_CLOSED;
        answers_pass_rest(lane);
        lane_end(lane);
    } else {
        return false;
    }
    return true;
}

static void take_pong(struct gateway *gateway, struct argument body)
{
    struct frame_pong pong = {0};
    memcpy(&pong, body.bytes, min_u64(body.size, sizeof pong));
    if (frame_take_fixed(&body, &pong, sizeof pong)) {
        meter_take_echo(gateway, body);
    }
    gateway->node->is_in_contact = pong.can_serve != 0;
    if (gateway->now_ms - gateway->woken_ms > BACKLOG_MS) {
        gateway->linked_ms = gateway->now_ms;
    }
    probe_note_logins(gateway, pong.logins);
    if (pong.is_announcing == 0) {
        failover_release_output(gateway);
    }
}

static bool take_frame(struct gateway *gateway, struct frame frame)
{
    struct gateway_lane *lane = frame.lane < gateway->slots_count ? gateway->slots[frame.lane].lane : NULL;
    if (!gateway_is_attached(gateway)) {
        return frame.kind == FRAME_KEPT && (lane == NULL || failover_take_kept(lane, frame.body));
    }
    if (frame.kind == FRAME_PONG) {
        take_pong(gateway, frame.body);
    } else if (frame.kind == FRAME_PLACE) {
        return messages_take_place(gateway, frame.body);
    } else if (frame.kind == FRAME_MESSAGES) {
        return shortcut_take_messages(gateway, frame);
    } else if (frame.kind == FRAME_NODES) {
        char *line = allocate_copy(frame.body.bytes, frame.body.size);
        members_learn(gateway, line);
        probe_note_members(gateway, line);
        free(line);
    } else {
        return lane != NULL && lane->at_node != LANE_CLOSED && take_for_lane(lane, frame);
    }
    return true;
}

static const char BROKEN[] =
    "what it sends cannot be read: is it a client port of kvd, and is TLS on at both ends?";

static const char *take_attached(struct gateway *gateway, struct argument body)
{
    uint32_t id, level;
    if (!frame_take_fixed(&body, &id, sizeof id)) {
        return BROKEN;
    }
    if (!frame_take_fixed(&body, &level, sizeof level) || level < GATEWAY_LEVEL) {
        return "this node is older than kvd 0.6.0: upgrade the nodes before the gateways";
    }
    nodes_note_attached(gateway, id);
    return NULL;
}

/* NULL, or why the node cannot be used. */
static const char *take_input(struct gateway_node *node)
{
    while (node->stage < NODE_SENDS_KEPT) {
        char *line = (char *)node->input.bytes + node->input.start;
        char *end = memmem(line, byte_buffer_size(&node->input), "\r\n", 2);
        if (end == NULL) {
            return byte_buffer_size(&node->input) > LINE_BYTES_MAX ? BROKEN : NULL;
        }
        *end = '\0';
        const char *problem = nodes_take_line(node, line);
        if (problem != NULL) {
            return problem;
        }
        byte_buffer_consume(&node->input, (size_t)(end - line) + 2);
    }
    struct argument rest = argument_of_buffer(&node->input);
    struct frame frame;
    while (frame_take(&rest, &frame)) {
        const char *problem = frame.kind == FRAME_ATTACHED && !gateway_is_attached(node->gateway)
                                  ? take_attached(node->gateway, frame.body)
                              : take_frame(node->gateway, frame) ? NULL
                                                                 : BROKEN;
        if (problem != NULL) {
            return problem;
        }
    }
    byte_buffer_consume(&node->input, byte_buffer_size(&node->input) - rest.size);
    byte_buffer_shrink(&node->input, GATEWAY_WINDOW_BYTES);
    return rest.size > FRAME_BYTES_MAX ? BROKEN : NULL;
}

void gateway_node_input(struct gateway_node *node, const uint8_t *bytes, size_t size)
{
    byte_buffer_append(&node->input, bytes, size);
    node->heard_ms = node->gateway->now_ms;
    const char *problem = size == 0 ? NULL : take_input(node);
    if (problem != NULL) {
        gateway_node_broken(node, problem);
    }
}

struct byte_buffer *gateway_node_output(struct gateway_node *node)
{
    return &node->output;
}

/* ---- the turn ---- */

/* The cluster may forget the replies of lanes that have not written for a second. */
static void release_replies(struct gateway *gateway)
{
    struct frame_release list[RELEASED_LANES_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < gateway->slots_count; i++) {
        struct lane_slot *slot = &gateway->slots[i];
        const bool is_awaited =
            slot->lane != NULL &&
            (slot->lane->puts_back ||
             (flight_is_on(&slot->lane->flight) && slot->lane->flight.head.number == slot->kept_flight));
        if (slot->kept_flight != 0 && slot->kept_flight <= gateway->released_flight && !is_awaited) {
            list[count++] = (struct frame_release){slot->kept_flight, i};
            slot->kept_flight = 0;
        }
        if (count == RELEASED_LANES_MAX || (count > 0 && i + 1 == gateway->slots_count)) {
            flights_pack(gateway);
            frame_write(&gateway->frames, FRAME_RELEASE, 0, list, count * sizeof *list);
            count = 0;
        }
    }
    gateway->released_flight = gateway->last_flight;
    gateway->release_ms = gateway->now_ms + RELEASE_MS;
}

static void advance(struct gateway *gateway, struct gateway_lane *lane)
{
    if (lane->connection == NULL) {
        byte_buffer_deinit(&lane->output);
    }
    flights_maybe_begin(lane);
    waking_maybe_refuse(lane);
    multi_maybe_answer(lane);
    lane_move_to(lane, NULL);
    if (gateway_is_attached(gateway)) {
        flights_advance(lane);
    }
    lane_count_memory(lane);
    (void)memory_admits(lane, LINE_OF_REQUESTS);
    lane->quiet_since_ms = lane->is_unread ? gateway->now_ms : lane->quiet_since_ms;
    lane->is_unread = !gateway_client_wants_input(lane);
    if (lane->connection != NULL) {
        gateway->io.client_ready(gateway->io.context, lane->connection);
    } else if (lane->is_over && lane->at_node == LANE_CLOSED) {
        lane_free(lane);
    }
    memory_enforce(gateway);
}

/* NULL: there is nothing to do. */
static struct gateway_lane *find_next(const struct gateway *gateway)
{
    return TAILQ_EMPTY(&gateway->due) && flights_have_room(gateway) ? TAILQ_FIRST(&gateway->sending)
                                                                    : TAILQ_FIRST(&gateway->due);
}

static void send_flight(struct gateway_lane *lane)
{
    flights_advance(lane);
    lane_count_memory(lane);
}

/* No flight leaves before all flights of this turn are known. New ones come before the rest of large ones. */
static void advance_all(struct gateway *gateway)
{
    bool has_moved;
    do {
        while (!TAILQ_EMPTY(&gateway->due)) {
            advance(gateway, TAILQ_FIRST(&gateway->due));
        }
        has_moved = order_release(gateway, send_flight);
        for (struct gateway_lane *lane; (lane = find_next(gateway)) != NULL; has_moved = true) {
            advance(gateway, lane);
        }
    } while (has_moved);
}

void gateway_end_turn(struct gateway *gateway)
{
    gateway->unready_ms = gateway->numbers.is_ready ? gateway->unready_ms : gateway->now_ms;
    nodes_tick(gateway);
    if (outage_tick(gateway)) {
        nodes_give_up(gateway);
    }
    caches_shrink(gateway);
    memory_tick(gateway);
    waking_tick(gateway);
    multi_tick(gateway);
    backlog_tick(gateway);
    advance_all(gateway);
    if (!gateway->numbers.is_ready) {
        gateway->order.outage_number = gateway->order.last_number;
    }
    shortcut_send_receipt(gateway);
    if (gateway->life == GATEWAY_STOPS && TAILQ_EMPTY(&gateway->all) &&
        (gateway->node == NULL || gateway_is_attached(gateway))) {
        gateway->life = GATEWAY_HAS_LEFT;
        if (gateway->node != NULL) {
            frame_write(&gateway->frames, FRAME_LEAVE, 0, NULL, 0);
        }
    }
    if (gateway_is_attached(gateway) && gateway->now_ms >= gateway->release_ms) {
        release_replies(gateway);
    }
    flights_pack(gateway);
}

uint64_t gateway_deadline_ms(const struct gateway *gateway)
{
    const uint64_t due_ms = gateway->numbers.is_ready && !gateway_is_waking(gateway)
                                ? gateway->ping_ms
                                : gateway->now_ms + SEARCH_TURN_MS;
    const bool can_send =
        find_next(gateway) != NULL || (gateway->order.needs_room && flights_have_room(gateway));
    return can_send ? gateway->now_ms : min_u64(due_ms, memory_deadline_ms(gateway));
}

void gateway_begin_stop(struct gateway *gateway)
{
    gateway->life = gateway->life == GATEWAY_RUNS ? GATEWAY_STOPS : gateway->life;
    FOR_EACH_LANE (lane, gateway) {
        gateway_client_end_of_input(lane);
    }
}

bool gateway_has_stopped(const struct gateway *gateway)
{
    return gateway->life == GATEWAY_HAS_LEFT && gateway->node == NULL;
}
