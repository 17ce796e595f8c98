/* gateway_check.c: what must hold of a gateway between two turns. The rules stand beside the fields in
 * gateway_internal.h. */
#include "gateway_internal.h"

static void check_requests(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    uint64_t bytes = 0;
    assert(flight->head.count <= flight->capacity && flight->head.count <= GATEWAY_FLIGHT_REQUESTS_MAX);
    for (uint32_t i = flight->answered_count; i < flight->head.count; i++) {
        assert(!request_ends_flight(flight->requests[i].traits) || i + 1 == flight->head.count ||
               flight->requests[i].subscribes);
        assert(flight->requests[i].subscribes == (i + flight->subscriptions_count >= flight->head.count));
        bytes += flight->requests[i].size;
    }
    assert(lane->repeat.count == 0 || lane->repeat.count == flight->head.count - flight->answered_count);
    assert(bytes == flight->unanswered_bytes && bytes <= byte_buffer_size(&lane->input));
    assert(flight->head.logged_count <= flight->head.count &&
           (flight->has_write || flight->head.logged_count == 0));
    assert(!flight->has_write || flight->stage == FLIGHT_IS_NEW ||
           lane->gateway->slots[lane->number].kept_flight == flight->head.number);
}

static void check_flight(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    assert(flight->answered_count <= flight->head.count && flight->unsent_bytes <= flight->head.bytes);
    assert(flight->subscriptions_count <= order_subscriptions_count(lane));
    if (!flight_is_on(flight)) {
        assert(order_subscriptions_count(lane) == 0 && !lane->order.is_in_line);
        return;
    }
    assert((flight->stage == FLIGHT_IS_NEW) == (flight->head.number == 0));
    assert(flight->head.number < lane->gateway->last_flight + GATEWAY_FLIGHT_TRIES);
    assert(flight->stage == FLIGHT_HAS_LEFT || flight->unsent_bytes == flight->head.bytes);
    if (flight_restores(flight)) {
        assert(flight->head.bytes == byte_buffer_size(&lane->restore) && !flight->has_write);
        assert(flight->setup_count + lane->prepared_count >= flight->head.count);
    } else {
        check_requests(lane);
    }
}

static void check_lane(const struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    assert(lane->number < gateway->slots_count && gateway->slots[lane->number].lane == lane);
    assert(lane->has_left ||
           (lane->connection != NULL && !lane->has_given_up && !lane->has_hung_up && !lane->puts_back));
    assert(lane->at_node == LANE_CLOSED || gateway_is_attached(gateway));
    assert(lane->at_node != LANE_CLOSING || lane->is_over);
    assert(lane->whole_bytes <= byte_buffer_size(&lane->replies));
    assert(lane->state.watched_bytes <= byte_buffer_size(&lane->state_bytes));
    assert(locals_are_asked(lane) == (byte_buffer_size(&lane->is_asked) > 0));
    if (lane->is_over) {
        assert(!flight_is_on(&lane->flight) && byte_buffer_size(&lane->input) == 0 &&
               !locals_are_asked(lane));
        return;
    }
    assert((lane->prepared_count == 0) == (byte_buffer_size(&lane->prepared) == 0));
    assert(!lane->has_answered_multi || lane->mode.of_exec == 0);
    assert(!locals_are_asked(lane) || (lane->mode.of_exec & REQUEST_HAS_LOCALS) != 0);
    /* No flight is forgotten. */
    assert(!gateway_is_attached(gateway) || !flight_is_on(&lane->flight) || lane->flight.unsent_bytes == 0 ||
           lane->flight.stage == FLIGHT_AWAITS_GO || (lane->flight.is_held && lane->order.is_in_line) ||
           lane->list == &gateway->sending);
    check_flight(lane);
}

static void check_nodes(const struct gateway *gateway)
{
    assert(gateway->node == NULL || gateway->node->stage >= NODE_ATTACHES);
    assert(!gateway->numbers.is_ready || gateway_is_attached(gateway));
    for (uint32_t i = 0; i < sizeof gateway->candidates / sizeof *gateway->candidates; i++) {
        const struct gateway_node *node = gateway->candidates[i].node;
        assert(node == NULL ||
               (i < gateway->candidates_count && node->place == i && node->stage < NODE_ATTACHES));
    }
}

void gateway_check(const struct gateway *gateway)
{
    uint64_t slots_count = 0, clients = 0, memory_bytes = 0, promised_bytes = 0;
    check_nodes(gateway);
    assert(TAILQ_EMPTY(&gateway->due) && byte_buffer_size(&gateway->frames) == 0);
    assert(gateway->released_flight <= gateway->last_flight);
    FOR_EACH_LANE (lane, gateway) {
        check_lane(lane);
        slots_count++;
        clients += lane->connection != NULL;
        memory_bytes += lane->counted_bytes;
        promised_bytes += lane->is_promised ? GATEWAY_WINDOW_BYTES : 0;
    }
    for (uint32_t next = gateway->first_free; next != 0; next = gateway->slots[next - 1].next_free) {
        assert(gateway->slots[next - 1].lane == NULL && slots_count < gateway->slots_count);
        slots_count++;
    }
    assert(slots_count == gateway->slots_count && clients == gateway->numbers.clients);
    assert(memory_bytes == gateway->numbers.memory_bytes && promised_bytes == gateway->promised_bytes);
}
