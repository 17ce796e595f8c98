/* gateway_order.c: the flights of all connections leave in the order of their arrival, also after a failover.
 *
 * Input is numbered as it arrives. A flight has the number of its last request, or of its first subscription.
 * It stands in one line until it is sent, and passes a flight that waits only if the two do not conflict.
 *
 * Libraries do not wait for the reply to SUBSCRIBE. So these requests, and UNSUBSCRIBE too, count even while
 * they stand behind their lane's flight. A later flight that uses data waits until SUBSCRIBE is sent. One
 * that may publish waits until both are answered: only then would its message reach the subscriber through a
 * failover, too. UNSUBSCRIBE waits until the earlier flights are sent that may publish on its channels.
 *
 * In an outage, writes count behind their lane's flight too: see gateway_backlog.c.
 *
 * Everything waits only for lower numbers, so there is no deadlock.
 */
#include "allocate.h"
#include "commands_pubsub.h"
#include "gateway_internal.h"
#include "minimum.h"

#include <stdlib.h>
#include <string.h>

enum { RESENDING_MS = 1000 };

/* ---- arrivals ---- */

/* Its number. A job that goes back comes before all others. */
static uint64_t number_of_input(const struct gateway_lane *lane, size_t size)
{
    return lane->puts_back ? 0 : input_arrival(lane, size).number;
}

bool order_has_seen_outage(const struct gateway_lane *lane, size_t size)
{
    return number_of_input(lane, size) <= lane->gateway->order.outage_number;
}

void order_note_input(struct gateway_lane *lane, size_t size)
{
    struct lane_order *own = &lane->order;
    own->unseen_bytes += size;
    own->received_bytes += size;
    own->is_described &= !flight_restores(&lane->flight);
    const struct arrival arrival = {++lane->gateway->order.last_number, lane->gateway->now_ms,
                                    own->received_bytes};
    byte_buffer_append(&own->arrivals, &arrival, sizeof arrival);
}

/* ---- subscriptions that are not answered ---- */

/* From 0, of its unanswered ones. Its number is UINT64_MAX if it has fewer. */
static struct pending_subscription subscription_at(const struct gateway_lane *lane, size_t place)
{
    struct pending_subscription pending = {.number = UINT64_MAX};
    if (place < order_subscriptions_count(lane)) {
        memcpy(&pending, byte_buffer_front(&lane->order.pending) + place * sizeof pending, sizeof pending);
    }
    return pending;
}

void order_note_subscription(struct gateway_lane *lane, const struct resp_parser *parser, size_t end)
{
    struct gateway_order *all = &lane->gateway->order;
    if (order_subscriptions_count(lane) == 0) {
        TAILQ_INSERT_TAIL(&all->subscribing, lane, order.of_subscribing);
        lane->order.may_hear_of_writes = false;
    }
    lane->order.may_hear_of_writes |= footprint_names_events(parser->arguments, parser->arguments_count);
    const struct pending_subscription pending = {
        number_of_input(lane, end),
        command_unsubscribes(command_find(parser->arguments[0].bytes, parser->arguments[0].size))};
    byte_buffer_append(&lane->order.pending, &pending, sizeof pending);
}

void order_end_subscriptions(struct gateway_lane *lane, size_t count)
{
    byte_buffer_consume(&lane->order.pending, count * sizeof(struct pending_subscription));
    if (count > 0 && order_subscriptions_count(lane) == 0) {
        TAILQ_REMOVE(&lane->gateway->order.subscribing, lane, order.of_subscribing);
        byte_buffer_deinit(&lane->order.pending);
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
            order_note_subscription(lane, &own->parser, input.size - own->unseen_bytes + size);
        }
        own->unseen_bytes -= size;
    }
    resp_parser_deinit(&own->parser);
}

/* ---- the line ---- */

static void order_leave_line(struct gateway_lane *lane)
{
    if (lane->order.is_in_line) {
        lane->order.is_in_line = false;
        TAILQ_REMOVE(&lane->gateway->order.line, lane, order.of_line);
        footprint_clear(&lane->order.footprint);
    }
}

void order_forget_input(struct gateway_lane *lane)
{
    order_end_subscriptions(lane, order_subscriptions_count(lane));
    resp_parser_deinit(&lane->order.parser);
    byte_buffer_deinit(&lane->order.arrivals);
    lane->order.unseen_bytes = 0;
    order_leave_line(lane);
    backlog_forget(lane);
}

static void join_line(struct gateway_lane *lane, uint64_t number)
{
    struct lanes *line = &lane->gateway->order.line;
    struct lane_order *own = &lane->order;
    struct gateway_lane *next = own->is_in_line ? TAILQ_NEXT(lane, order.of_line) : NULL;
    order_leave_line(lane);
    struct gateway_lane *before =
        next != NULL && next->order.number > number ? next : TAILQ_LAST(line, lanes);
    while (before != NULL && before->order.number > number) {
        before = TAILQ_PREV(before, lanes, order.of_line);
    }
    own->number = number;
    own->is_in_line = true;
    own->is_described = false;
    if (before == NULL) {
        TAILQ_INSERT_HEAD(line, lane, order.of_line);
    } else {
        TAILQ_INSERT_AFTER(line, before, lane, order.of_line);
    }
}

void order_note_flight(struct gateway_lane *lane)
{
    input_drop_old_arrivals(lane);
    if (flight_is_on(&lane->flight)) {
        lane->flight.is_held = true;
        join_line(lane, min_u64(number_of_input(lane, lane->flight.unanswered_bytes),
                                subscription_at(lane, 0).number));
        lane->order.flight_number = lane->order.number;
    } else {
        order_leave_line(lane);
    }
}

void order_keep_place(struct gateway_lane *lane)
{
    backlog_update(lane);
    if (lane->order.is_in_line) {
        return;
    }
    if (flight_restores(&lane->flight) && byte_buffer_size(&lane->input) > 0) {
        join_line(lane, number_of_input(lane, 1));
    } else if (backlog_find_place(lane) != 0) {
        join_line(lane, lane->order.number);
    }
}

/* A request of this number is still waiting. If it came in an outage, newer ones may wait because of that. */
static void maybe_prolong_outage(struct gateway *gateway, uint64_t number)
{
    if (number != 0 && number <= gateway->order.outage_number) {
        gateway->order.draining_number = gateway->order.last_number;
        gateway->order.draining_ms = gateway->now_ms;
    }
}

/* A lane with a backlog keeps its place until it has made its next flight, later in this turn. */
void order_end_flight(struct gateway_lane *lane)
{
    lane->order.is_described = false;
    backlog_end_flight(lane);
    if ((lane->flight.requests[lane->flight.head.count - 1].traits & REQUEST_BLOCKS) == 0) {
        maybe_prolong_outage(lane->gateway, lane->order.flight_number);
    }
    if (byte_buffer_size(&lane->input) == 0) {
        order_leave_line(lane);
    }
}

bool order_lets_gather(const struct gateway_lane *lane, const struct flight_request *request)
{
    const struct flight *flight = &lane->flight;
    const size_t size = request->size;
    const struct gateway_lane *next = lane->order.is_in_line ? TAILQ_NEXT(lane, order.of_line) : NULL;
    if (flight->subscriptions_count > 0) {
        const struct argument name = lane->parser.arguments[0];
        return !command_unsubscribes(command_find(name.bytes, name.size)) ||
               number_of_input(lane, flight->unanswered_bytes + size) == subscription_at(lane, 0).number;
    }
    if (flight->head.count == 0 || lane->repeat.count > 0) {
        return true;
    }
    if (lane->backlog.is_leaving && !flight->has_write &&
        flight->requests[flight->head.count - 1].mode.of_exec != 0) {
        return true; /* only a whole transaction can get errors, and keep its connection */
    }
    if (lane->backlog.is_leaving && (flight->has_write || (request->traits & REQUEST_WRITES) != 0)) {
        return backlog_lets_gather(lane, flight->unanswered_bytes + size);
    }
    return next == NULL || number_of_input(lane, flight->unanswered_bytes + size) <= next->order.number;
}

struct numbered_lane {
    uint64_t number;
    struct gateway_lane *lane;
};

static int compare_lanes(const void *one, const void *other)
{
    const struct numbered_lane *a = one, *b = other;
    return a->number == b->number ? a->lane->number - b->lane->number : a->number < b->number ? -1 : 1;
}

void order_begin_resending(struct gateway *gateway)
{
    struct numbered_lane *lanes = allocate((gateway->slots_count + 1) * sizeof *lanes);
    size_t count = 0;
    FOR_EACH_LANE (lane, gateway) {
        order_leave_line(lane);
        if (byte_buffer_size(&lane->input) > 0) {
            lanes[count++] = (struct numbered_lane){
                max_u64(lane->puts_back ? 0 : lane->order.flight_number, number_of_input(lane, 1)), lane};
        }
    }
    qsort(lanes, count, sizeof *lanes, compare_lanes);
    for (size_t i = 0; i < count; i++) {
        join_line(lanes[i].lane, lanes[i].number);
    }
    free(lanes);
    gateway->order.resending_until_ms = gateway->now_ms + RESENDING_MS;
}

/* ---- who may leave ---- */

static void describe(struct gateway_lane *lane, struct argument requests)
{
    struct command_call call;
    while (request_traits_try_parse(&lane->gateway->parser, &requests, &call)) {
        footprint_add(&lane->order.footprint, &call);
    }
}

/* Of its flight. While its connection is restored: of all that waits for that. */
static const struct footprint *footprint_of(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    if (!lane->order.is_described && !lane_is_stranger(lane)) {
        bool may_exec = flight_restores(flight);
        for (uint32_t i = 0; i < flight->head.count && !may_exec; i++) {
            may_exec = (flight->requests[i].traits & REQUEST_IS_EXEC) != 0;
        }
        lane->order.is_described = true;
        footprint_clear(&lane->order.footprint);
        describe(lane, may_exec ? argument_of_buffer(&lane->prepared) : (struct argument){0});
        describe(lane, (struct argument){byte_buffer_front(&lane->input), flight_restores(flight)
                                                                              ? byte_buffer_size(&lane->input)
                                                                              : flight->unanswered_bytes});
    }
    return &lane->order.footprint;
}

/* The lowest number for which each kind of request has to wait. */
struct awaited {
    uint64_t by_all, by_writes, by_messages, by_unsubscribing;
};

static struct awaited find_awaited(const struct gateway *gateway)
{
    struct awaited first = {UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX};
    for (const struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.subscribing); lane != NULL;
         lane = TAILQ_NEXT(lane, order.of_subscribing)) {
        const struct flight *flight = &lane->flight;
        if (lane_is_stranger(lane) || flight_blocks(flight) || flight->exec_due_ms != 0 ||
            lane_takes_no_replies(lane)) {
            continue; /* its own client decides how long its subscriptions take */
        }
        first.by_messages = min_u64(first.by_messages, subscription_at(lane, 0).number);
        if (lane->order.may_hear_of_writes) {
            first.by_writes = min_u64(first.by_writes, subscription_at(lane, 0).number);
        }
        if (!flight->has_write) { /* which may be paused, while reads go on */
            size_t unsent = flight->unsent_bytes == 0 ? flight->subscriptions_count : 0;
            while (subscription_at(lane, unsent).unsubscribes) {
                unsent++;
            }
            first.by_all = min_u64(first.by_all, subscription_at(lane, unsent).number);
        }
    }
    return first;
}

/* What stays in front of a place in the line. */
struct ahead {
    struct awaited first;
    struct footprint_sum *flights; /* NULL: there are none */
    uint64_t backlog_number;       /* at which the first backlog begins */
    uint64_t backlog_ms;           /* what has arrived before may pass all backlogs */
};

static bool is_behind_backlog(const struct gateway_lane *lane, const struct ahead *ahead)
{
    return ahead->backlog_number <= lane->order.number &&
           input_arrival(lane, lane->flight.unanswered_bytes).ms >= ahead->backlog_ms;
}

static bool has_to_wait(struct gateway_lane *lane, const struct ahead *ahead)
{
    const struct awaited *first = &ahead->first;
    const uint64_t number = lane->order.number;
    if (ahead->flights == NULL && ahead->backlog_number > number && first->by_messages >= number) {
        return false;
    }
    const struct footprint *own = footprint_of(lane);
    return (own->uses_data && first->by_all < number) ||
           (footprint_writes(own) && first->by_writes < number) ||
           (footprint_may_publish(own) && first->by_messages < number) ||
           (ahead->flights != NULL && footprint_conflicts(own, ahead->flights)) ||
           (is_behind_backlog(lane, ahead) &&
            footprint_follows_write(own, &lane->gateway->order.backlog_writes, ahead->backlog_number));
}

/* Scripts may push to keys that they do not declare, and blocked clients have to be back in line before that.
 * So at first nothing passes a flight that is about to be sent again. */
static void stay_ahead(struct gateway_lane *lane, struct ahead *ahead, bool is_resending)
{
    const struct footprint *own = footprint_of(lane);
    if (ahead->flights == NULL) {
        ahead->flights = allocate_zeroed(1, sizeof *ahead->flights);
    }
    footprint_sum_add(ahead->flights, own);
    if (footprint_may_publish(own) || footprint_writes(own)) {
        ahead->first.by_unsubscribing = min_u64(ahead->first.by_unsubscribing, lane->order.number);
    }
    if (is_resending && own->uses_data && !lane->flight.is_held) {
        ahead->first.by_all = min_u64(ahead->first.by_all, lane->order.number);
    }
}

bool order_lets_append(const struct gateway_lane *lane)
{
    const struct pending_subscription next = subscription_at(lane, lane->flight.subscriptions_count);
    return !next.unsubscribes || lane->flight.may_unsubscribe ||
           next.number <= lane->gateway->order.unsubscribing_max;
}

/* False: no lane has waited for that. */
static bool let_unsubscribe(struct gateway *gateway, uint64_t number_max)
{
    bool has_waited = false;
    for (struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.subscribing); lane != NULL;
         lane = TAILQ_NEXT(lane, order.of_subscribing)) {
        if (!order_lets_append(lane) &&
            subscription_at(lane, lane->flight.subscriptions_count).number <= number_max) {
            lane_mark_due(lane);
            has_waited = true;
        }
    }
    gateway->order.unsubscribing_max = number_max;
    return has_waited;
}

/* Its flight holds up nobody any more. A large one leaves in pieces, and keeps its place only for a while,
 * and only if it is sent again or belongs to a backlog. */
static bool is_gone(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    return !flight->is_held && !flight_restores(flight) &&
           (flight->unsent_bytes == 0 ||
            lane->gateway->now_ms >= max_u64(lane->gateway->order.resending_until_ms,
                                             lane->backlog.is_leaving ? flight->left_ms + RESENDING_MS : 0));
}

static bool stays_ahead(const struct gateway_lane *lane)
{
    return lane->flight.is_held || !(is_gone(lane) || lane_takes_no_replies(lane));
}

/* Whether the request behind its flight conflicts with these. */
static bool next_conflicts(struct gateway_lane *lane, const struct footprint_sum *earlier)
{
    const uint32_t at = lane->flight.unanswered_bytes;
    struct argument rest = {byte_buffer_front(&lane->input) + at, byte_buffer_size(&lane->input) - at};
    struct footprint own = {0};
    struct command_call call;
    if (!request_traits_try_parse(&lane->gateway->parser, &rest, &call) ||
        !command_unsubscribes(call.command)) {
        return true;
    }
    footprint_add(&own, &call);
    const bool conflicts = footprint_conflicts(&own, earlier);
    footprint_clear(&own);
    return conflicts;
}

/* The UNSUBSCRIBEs up to this number that still wait pass the flights that cannot publish on their channels.
 * Otherwise they would hold up the SUBSCRIBEs behind them, and these would hold up all reads. False: none
 * passes. */
static bool let_unsubscribe_pass(struct gateway *gateway, uint64_t number_max)
{
    struct byte_buffer waiting = {0};
    for (struct gateway_lane *lane = TAILQ_FIRST(&gateway->order.subscribing); lane != NULL;
         lane = TAILQ_NEXT(lane, order.of_subscribing)) {
        const struct numbered_lane one = {subscription_at(lane, lane->flight.subscriptions_count).number,
                                          lane};
        if (!order_lets_append(lane) && one.number <= number_max && lane->flight.subscriptions_count > 0) {
            byte_buffer_append(&waiting, &one, sizeof one);
        }
    }
    const size_t count = byte_buffer_size(&waiting) / sizeof(struct numbered_lane);
    if (count == 0) {
        return false;
    }
    struct numbered_lane *lanes = (void *)waiting.bytes;
    struct footprint_sum *earlier = allocate_zeroed(1, sizeof *earlier);
    struct gateway_lane *next = TAILQ_FIRST(&gateway->order.line);
    bool has_passed = false;
    qsort(lanes, count, sizeof *lanes, compare_lanes);
    for (size_t i = 0; i < count; i++) {
        for (; next != NULL && next->order.number < lanes[i].number; next = TAILQ_NEXT(next, order.of_line)) {
            if (stays_ahead(next)) {
                footprint_sum_add(earlier, footprint_of(next));
            }
        }
        if (!next_conflicts(lanes[i].lane, earlier)) {
            lanes[i].lane->flight.may_unsubscribe = has_passed = true;
            lane_mark_due(lanes[i].lane);
        }
    }
    free(earlier);
    byte_buffer_deinit(&waiting);
    return has_passed;
}

/* Its client has given up behind a backlog. If its writes stayed in the line, the next clients would give up
 * too, and the line would grow on a cluster that serves. */
static bool maybe_abandon(struct gateway_lane *lane)
{
    if (!lane->was_quiet || lane->was_held_up) {
        return false;
    }
    lane->was_held_up = true;
    lane_mark_due(lane);
    return true;
}

/* `number`: at which its backlog begins, or 0. */
static void keep_or_leave(struct gateway_lane *lane, uint64_t number, struct ahead *ahead, bool is_resending)
{
    if (number != 0) {
        ahead->backlog_number = min_u64(ahead->backlog_number, number);
        ahead->backlog_ms = min_u64(ahead->backlog_ms, backlog_holds_from_ms(lane));
        maybe_prolong_outage(lane->gateway, number);
    }
    if (number == 0 && is_gone(lane)) {
        order_leave_line(lane);
    } else if (stays_ahead(lane)) {
        stay_ahead(lane, ahead, is_resending);
    }
}

bool order_release(struct gateway *gateway, void (*send)(struct gateway_lane *lane))
{
    struct gateway_order *all = &gateway->order;
    const bool is_resending = gateway->now_ms < all->resending_until_ms;
    struct ahead ahead = {
        .first = find_awaited(gateway), .backlog_number = UINT64_MAX, .backlog_ms = UINT64_MAX};
    struct gateway_lane *lane = TAILQ_FIRST(&all->line);
    bool has_released = false;
    for (struct gateway_lane *next; lane != NULL && flights_have_room(gateway); lane = next) {
        struct flight *flight = &lane->flight;
        next = TAILQ_NEXT(lane, order.of_line);
        if (flight->is_held && libraries_has_overdue_flight(lane)) {
            lane_mark_due(lane); /* it makes another flight */
            has_released = true;
        } else if (flight->is_held && flight->exec_due_ms == 0 && !has_to_wait(lane, &ahead)) {
            flight->is_held = false;
            flight->left_ms = gateway->now_ms;
            has_released = true;
            send(lane);
        } else if (flight->is_held && ahead.backlog_number <= lane->order.number) {
            has_released |= maybe_abandon(lane);
        }
        const uint64_t backlog_number = backlog_find_place(lane);
        if (is_gone(lane) && backlog_number > lane->order.number) {
            join_line(lane, backlog_number); /* its backlog holds up only what has come after it */
            next = next == NULL || next->order.number > backlog_number ? lane : next;
        } else {
            keep_or_leave(lane, backlog_number, &ahead, is_resending);
        }
    }
    free(ahead.flights);
    all->needs_room = lane != NULL;
    const uint64_t reached = lane != NULL ? lane->order.number : all->last_number;
    has_released |= let_unsubscribe(gateway, min_u64(reached, ahead.first.by_unsubscribing));
    return let_unsubscribe_pass(gateway, reached) || has_released;
}
