/* gateway_order.c: no request passes a subscription that has arrived before it on another connection.
 *
 * Libraries do not wait for the reply to SUBSCRIBE. So the gateway numbers these requests, and UNSUBSCRIBE
 * too, as they arrive. A later flight that uses data waits until they are sent. One that may publish waits
 * until they are answered: only then would its message reach the subscriber through a failover, too.
 *
 * A flight waits only for lower numbers than those of its own lane, so there is no deadlock.
 */
#include "gateway_internal.h"
#include "minimum.h"

#include <string.h>

/* ---- subscriptions that are not answered ---- */

/* From 0, of its unanswered subscriptions. UINT64_MAX: it has fewer. */
static uint64_t number_at(const struct gateway_lane *lane, size_t place)
{
    uint64_t number = UINT64_MAX;
    if (place < order_subscriptions_count(lane)) {
        memcpy(&number, byte_buffer_front(&lane->order.numbers) + place * sizeof number, sizeof number);
    }
    return number;
}

/* The channels of keyspace events and invalidations begin with '_'. A pattern may match that. */
static bool may_hear_of_writes(const struct argument *words, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (words[i].size > 0 && strchr("_*?[\\", words[i].bytes[0]) != NULL) {
            return true;
        }
    }
    return false;
}

void order_note_subscription(struct gateway_lane *lane, const struct resp_parser *parser)
{
    struct gateway_order *all = &lane->gateway->order;
    if (order_subscriptions_count(lane) == 0) {
        TAILQ_INSERT_TAIL(&all->subscribing, lane, order.of_subscribing);
        lane->order.may_hear_of_writes = false;
    }
    lane->order.may_hear_of_writes |= may_hear_of_writes(parser->arguments, parser->arguments_count);
    byte_buffer_append(&lane->order.numbers, &all->next_number, sizeof all->next_number);
    all->next_number++;
}

void order_end_subscriptions(struct gateway_lane *lane, size_t count)
{
    byte_buffer_consume(&lane->order.numbers, count * sizeof(uint64_t));
    if (count > 0 && order_subscriptions_count(lane) == 0) {
        TAILQ_REMOVE(&lane->gateway->order.subscribing, lane, order.of_subscribing);
        byte_buffer_deinit(&lane->order.numbers);
    }
}

void order_look_ahead(struct gateway_lane *lane)
{
    struct lane_order *own = &lane->order;
    const struct argument input = argument_of_buffer(&lane->input);
    if (own->unseen_bytes > input.size - lane->flight.unanswered_bytes) { /* its flight has come further */
        own->unseen_bytes = input.size - lane->flight.unanswered_bytes;
        resp_parser_deinit(&own->parser);
    }
    while (own->unseen_bytes > 0 && flight_is_on(&lane->flight) && !own->is_broken &&
           !lane_is_stranger(lane)) {
        size_t size = 0;
        const enum resp_parser_result result = resp_parser_feed(
            &own->parser, input.bytes + input.size - own->unseen_bytes, own->unseen_bytes, &size);
        if (result != RESP_PARSER_REQUEST) {
            own->is_broken = result != RESP_PARSER_NEED_MORE;
            return;
        }
        const struct argument *words = own->parser.arguments;
        if (own->parser.arguments_count > 0 &&
            request_subscribes(command_find(words[0].bytes, words[0].size))) {
            order_note_subscription(lane, &own->parser);
        }
        own->unseen_bytes -= size;
    }
    resp_parser_deinit(&own->parser);
}

void order_forget_input(struct gateway_lane *lane)
{
    order_end_subscriptions(lane, order_subscriptions_count(lane));
    resp_parser_deinit(&lane->order.parser);
    lane->order.unseen_bytes = 0;
}

/* ---- flights that wait for them ---- */

/* SCRIPT KILL, CLIENT UNPAUSE and their like never wait: a subscription may be waiting for them. */
static void describe_flight(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    lane->order.traits = 0;
    lane->order.changes_data = false;
    for (uint32_t i = 0; i < flight->head.count && !flight_restores(flight); i++) {
        const uint16_t traits = flight->requests[i].traits;
        if ((traits & (REQUEST_MAY_BE_LOGGED | REQUEST_IS_EXEC | REQUEST_SEES_SUBSCRIBERS)) != 0) {
            lane->order.traits |= traits;
            lane->order.changes_data |= (traits & REQUEST_WRITES) != 0 && !request_is_publish(traits);
        }
    }
}

bool order_holds(struct gateway_lane *lane)
{
    struct gateway_order *all = &lane->gateway->order;
    struct flight *flight = &lane->flight;
    if (flight->order == FLIGHT_IS_UNCHECKED) {
        flight->order = FLIGHT_MAY_LEAVE;
        if (TAILQ_EMPTY(&all->subscribing) && TAILQ_EMPTY(&all->held)) {
            return false;
        }
        describe_flight(lane);
        if (lane->order.traits != 0) {
            flight->order = FLIGHT_IS_HELD;
            lane->order.awaited_end = min_u64(number_at(lane, 0), all->next_number);
            TAILQ_INSERT_TAIL(&all->held, lane, order.of_held);
        }
    }
    return flight->order == FLIGHT_IS_HELD;
}

void order_stop_holding(struct gateway_lane *lane)
{
    if (lane->flight.order == FLIGHT_IS_HELD) {
        lane->flight.order = FLIGHT_MAY_LEAVE;
        TAILQ_REMOVE(&lane->gateway->order.held, lane, order.of_held);
    }
}

/* Its own client decides how long its subscriptions take. */
static bool is_slow(const struct gateway_lane *lane)
{
    return lane_is_stranger(lane) || flight_blocks(&lane->flight) ||
           (lane_needs_credit(lane) && byte_buffer_size(&lane->output) >= GATEWAY_WINDOW_BYTES);
}

/* The lowest number for which each kind of request has to wait. */
struct awaited {
    uint64_t by_all, by_writes, by_messages;
};

static struct awaited find_awaited(const struct gateway *gateway)
{
    struct awaited first = {UINT64_MAX, UINT64_MAX, UINT64_MAX};
    for (const struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.subscribing); lane != NULL;
         lane = TAILQ_NEXT(lane, order.of_subscribing)) {
        const struct flight *flight = &lane->flight;
        if (is_slow(lane)) {
            continue;
        }
        first.by_messages = min_u64(first.by_messages, number_at(lane, 0));
        if (lane->order.may_hear_of_writes) {
            first.by_writes = min_u64(first.by_writes, number_at(lane, 0));
        }
        if (!flight->has_write) { /* which may be paused, while reads go on */
            const uint32_t sent_count = flight->unsent_bytes == 0 ? flight->subscriptions_count : 0;
            first.by_all = min_u64(first.by_all, number_at(lane, sent_count));
        }
    }
    return first;
}

bool order_release(struct gateway *gateway)
{
    if (TAILQ_EMPTY(&gateway->order.held) || !gateway_is_attached(gateway)) {
        return false;
    }
    struct awaited first = find_awaited(gateway);
    bool has_released = false;
    for (struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.held), *next; lane != NULL; lane = next) {
        const struct lane_order *own = &lane->order;
        const bool may_publish = request_may_publish(own->traits);
        const uint64_t by_kind = may_publish         ? first.by_messages
                                 : own->changes_data ? first.by_writes
                                                     : UINT64_MAX;
        next = TAILQ_NEXT(lane, order.of_held);
        if (min_u64(first.by_all, by_kind) >= own->awaited_end) {
            order_stop_holding(lane);
            lane_mark_due(lane);
            has_released = true;
        } else if (own->changes_data) { /* later requests must see what it writes */
            first.by_all = min_u64(first.by_all, own->awaited_end - 1);
        }
    }
    return has_released;
}
