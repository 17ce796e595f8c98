/* gateway_backlog.c: in an outage, the writes behind a flight keep their place in the order of arrival.
 *
 * A library may give such a write up, and write a newer value on another connection. The old write must not
 * undo that one. So a lane with such a backlog stays in the line (gateway_order.c) when its flight has left,
 * and later writes to its keys wait. The gateway notices an outage only after some time. So the same holds
 * behind a flight that has had no answer for a moment.
 *
 * A lane has one flight at a time. So connections whose writes take turns need a round trip for each write,
 * and the backlog of a long outage would take minutes. Only its first flights keep the exact order. Later,
 * all lanes send the same slice of time together. Unless round trips are slow, it is shorter than any
 * library's timeout. Many short backlogs would take as long as one long backlog. So a write also loses its
 * exact place once it has waited EXACT_MS_MAX in the line.
 */
#include "gateway_internal.h"
#include "minimum.h"

enum {
    SLICE_MS = 200,
    EXACT_MS = 250,
    EXACT_FLIGHTS = 16, /* after an outage */
    EXACT_MS_MAX = 2000,
    LOOK_MS = 10,
};

/* Of the last input that keeps its place. */
static uint64_t last_ordered(const struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    return !gateway->numbers.is_ready ? UINT64_MAX
                                      : max_u64(order_last_delayed(gateway), lane->backlog.stalled_number);
}

static bool is_ordered(const struct gateway_lane *lane, size_t size)
{
    return !lane->puts_back && byte_buffer_size(&lane->input) >= size &&
           input_arrival(lane, size).number <= last_ordered(lane);
}

/* Behind a blocking command, the client itself has chosen to wait. */
static bool has_backlog(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    return flight_is_on(flight) && !flight_restores(flight) && !flight_blocks(flight) &&
           !lane_is_stranger(lane) && byte_buffer_size(&lane->input) > flight->unanswered_bytes;
}

/* For how long the cluster has served, and not answered its flight. */
static uint64_t unanswered_ms(const struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    return lane->flight.is_held
               ? 0
               : gateway->now_ms -
                     max_u64(max_u64(lane->waiting_since_ms, lane->flight.left_ms), gateway->unready_ms);
}

/* ---- its keys ---- */

/* Goes on where it has stopped. A transaction writes with its EXEC. */
static void note_writes(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    struct lane_backlog *own = &lane->backlog;
    const struct input_cursor begin = input_begin(lane);
    struct command_call call;
    if (!own->has_cursor || lane->order.received_bytes - own->cursor.at > byte_buffer_size(&lane->input)) {
        own->cursor = begin;
        own->has_cursor = true;
        footprint_clear(&own->footprint);
        for (struct argument rest = argument_of_buffer(&lane->prepared);
             request_traits_try_parse(&gateway->parser, &rest, &call);) {
            footprint_add(&own->footprint, &call);
        }
    }
    own->has_blocked &= own->cursor.at != begin.at;
    for (unsigned traits; !own->has_blocked && input_next(lane, &own->cursor, &call, &traits);) {
        footprint_add(&own->footprint, &call);
        own->has_blocked = (traits & REQUEST_BLOCKS) != 0;
        if (own->cursor.mode.of_exec != 0) {
            continue;
        }
        if (footprint_writes(&own->footprint)) {
            own->write_number = input_arrival(lane, own->cursor.at - begin.at).number;
            footprint_note_writes(&gateway->order.backlog_writes, &own->footprint, own->write_number);
        }
        footprint_clear(&own->footprint);
    }
}

/* A flight that the cluster leaves unanswered though it serves is paused or slow. Nobody waits for that. */
uint64_t backlog_find_place(struct gateway_lane *lane)
{
    const size_t first = (size_t)lane->flight.unanswered_bytes + 1;
    if (!has_backlog(lane) || !is_ordered(lane, first) || lane_takes_no_replies(lane) ||
        unanswered_ms(lane) >= 2 * lane->gateway->options.node_timeout_ms) {
        return 0;
    }
    const uint64_t number = input_arrival(lane, first).number;
    note_writes(lane);
    return lane->backlog.write_number >= number ? number : 0;
}

/* ---- its flights ---- */

void backlog_begin_flight(struct gateway_lane *lane)
{
    if (is_ordered(lane, 1)) {
        lane->backlog.is_leaving = true;
    } else {
        backlog_forget(lane);
    }
}

/* Whether a write of the lane that has arrived then keeps its exact place. */
static bool is_exact(const struct gateway_lane *lane, struct arrival arrival)
{
    const struct gateway *gateway = lane->gateway;
    const struct lane_backlog *own = &lane->backlog;
    return gateway->now_ms < max_u64(arrival.ms, gateway->unready_ms) + EXACT_MS_MAX &&
           (own->flights_count == 0 || gateway->now_ms - own->first_flight_ms < EXACT_MS ||
            (own->flights_count < EXACT_FLIGHTS && arrival.number <= gateway->order.outage_number));
}

static uint64_t slice_end_ms(const struct gateway_lane *lane, struct arrival arrival)
{
    uint64_t slice_ms = SLICE_MS;
    const uint64_t least_ms = is_exact(lane, arrival) ? 0 : 2 * lane->order.trip_ms;
    while (slice_ms < least_ms) { /* or the backlog would grow */
        slice_ms *= 2;
    }
    return (arrival.ms / slice_ms + 1) * slice_ms;
}

/* A flight has one place in the line. So in the exact order it ends where any other input has come between.
 * That may hold a write which is not in the line yet, such as one behind a blocking command. */
bool backlog_lets_gather(const struct gateway_lane *lane, size_t end)
{
    const struct arrival first = input_arrival(lane, lane->flight.requests[0].size);
    const struct arrival last = input_arrival(lane, end);
    return last.number == first.number ||
           (last.number <= last_ordered(lane) && last.ms < slice_end_ms(lane, first) &&
            (last.number <= input_arrival(lane, lane->flight.unanswered_bytes).number + 1 ||
             !is_exact(lane, first)));
}

/* A lone backlog takes turns with no other, so its exact place costs no round trips. */
uint64_t backlog_holds_from_ms(const struct gateway_lane *lane)
{
    const struct lanes *all = &lane->gateway->order.backlogged;
    const struct arrival first = input_arrival(lane, (size_t)lane->flight.unanswered_bytes + 1);
    return TAILQ_FIRST(all) == TAILQ_LAST(all, lanes) || is_exact(lane, first) ? 0
                                                                               : slice_end_ms(lane, first);
}

void backlog_end_flight(struct gateway_lane *lane)
{
    struct lane_backlog *own = &lane->backlog;
    const uint64_t now_ms = lane->gateway->now_ms, trip_ms = now_ms - lane->flight.left_ms;
    lane->order.trip_ms = min_u64(trip_ms, lane->order.last_trip_ms);
    lane->order.last_trip_ms = trip_ms;
    if (own->is_leaving && own->flights_count++ == 0) {
        own->first_flight_ms = now_ms;
    }
}

/* ---- which lanes have one ---- */

void backlog_forget(struct gateway_lane *lane)
{
    if (lane->backlog.is_listed) {
        TAILQ_REMOVE(&lane->gateway->order.backlogged, lane, backlog.of_backlogged);
    }
    footprint_clear(&lane->backlog.footprint);
    lane->backlog = (struct lane_backlog){0};
}

void backlog_update(struct gateway_lane *lane)
{
    struct lane_backlog *own = &lane->backlog;
    if (!own->is_listed && has_backlog(lane)) {
        own->is_listed = true;
        TAILQ_INSERT_TAIL(&lane->gateway->order.backlogged, lane, backlog.of_backlogged);
    }
}

/* A flight stalls only if it takes longer than the last ones. Otherwise all would, on a slow cluster. */
void backlog_tick(struct gateway *gateway)
{
    struct gateway_order *all = &gateway->order;
    if (gateway->now_ms < all->backlog_look_ms) {
        return;
    }
    all->backlog_look_ms = gateway->now_ms + LOOK_MS;
    for (struct gateway_lane *lane = TAILQ_FIRST(&all->backlogged); lane != NULL;
         lane = TAILQ_NEXT(lane, backlog.of_backlogged)) {
        if (has_backlog(lane) && unanswered_ms(lane) >= SLICE_MS + lane->order.trip_ms) {
            lane->backlog.stalled_number = all->last_number;
            lane_mark_due(lane);
        }
    }
}
