/* gateway_outage.c: how long the lanes wait while the gateway finds no leader.
 *
 * By default no request gets an error, since an error ends many applications. A connection is closed only if
 * a write that was never sent has waited for long: its library may have given it up, and it must not run
 * much later. With `outage-timeout`, and for Redisson, requests get errors instead.
 *
 * What an application has given up does not begin. If a node has it already, the gateway leaves that node.
 * The fence at the next one then tells whether it has run.
 */
#include "gateway_internal.h"
#include "minimum.h"

#include <string.h>

enum {
    LOOK_MS = 10,
    SILENT_MS = 200,           /* two pings have had no answer */
    REDISSON_ERRORS_MS = 2000, /* it gives up after 3 s */
    BLOCKED_MS = 60 * 1000,
};

uint64_t outage_leave_ms(const struct gateway *gateway)
{
    const struct gateway_options *options = &gateway->options;
    const uint64_t errors_ms = options->outage_timeout_ms != 0 ? options->outage_timeout_ms : UINT64_MAX;
    return max_u64(options->node_timeout_ms, min_u64(options->leave_after_ms, errors_ms));
}

/* ---- closing connections ---- */

static bool is_in_multi(const struct gateway_lane *lane)
{
    return lane->mode.of_exec != 0 || lane->has_answered_multi;
}

static bool is_in_transaction(const struct gateway_lane *lane)
{
    return is_in_multi(lane) || lane->state.watched_bytes > 0;
}

/* Its caller may have given up, and nobody would read the job that it takes after the outage. A nil in its
 * place would claim that the queue was empty. */
static bool has_blocked_too_long(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    const uint64_t in_outage_ms = gateway->now_ms - max_u64(lane->waiting_since_ms, gateway->ready_ms);
    if ((flight_next_traits(&lane->flight) & REQUEST_BLOCKS) == 0 || in_outage_ms < BLOCKED_MS) {
        return false;
    }
    struct argument input = argument_of_buffer(&lane->input);
    const struct command_call call = request_traits_parse(&gateway->parser, &input);
    return gateway->now_ms - lane->waiting_since_ms >= request_timeout_ms(&call);
}

/* Goes on where it has stopped, unless a request has been answered since. */
static const struct waiting_requests *survey(struct gateway_lane *lane)
{
    struct waiting_requests *own = &lane->waiting;
    const struct input_cursor begin = input_begin(lane);
    struct command_call call;
    if (own->begin != begin.at) {
        *own = (struct waiting_requests){.begin = begin.at, .cursor = begin};
    }
    for (unsigned traits; input_next(lane, &own->cursor, &call, &traits);) {
        const uint64_t arrival_ms = input_arrival(lane, own->cursor.at - begin.at).ms;
        if ((traits & REQUEST_WRITES) != 0) {
            const uint64_t blocks_ms = (traits & REQUEST_BLOCKS) != 0 ? request_timeout_ms(&call) : 0;
            const uint64_t wait_ms = max_u64(lane->gateway->options.close_after_ms, blocks_ms);
            const uint64_t due_ms = arrival_ms + min_u64(wait_ms, UINT64_MAX - arrival_ms);
            own->due_ms = own->due_ms == 0 ? due_ms : min_u64(own->due_ms, due_ms);
        }
        own->has_transaction |= own->cursor.mode.of_exec != 0;
    }
    return own;
}

/* After a close, Lettuce sends the rest of a transaction without its MULTI, and ioredis without its WATCH.
 * RQ marks its job as failed. */
static bool has_waited_too_long(struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    const uint64_t close_after_ms = gateway->options.close_after_ms;
    const bool blocks = (flight_next_traits(&lane->flight) & REQUEST_BLOCKS) != 0;
    if (!(blocks ? has_blocked_too_long(lane) : gateway->now_ms - lane->waiting_since_ms >= close_after_ms) ||
        failover_count_in_doubt(lane) > 0) {
        return false;
    }
    if (lane->has_left) { /* probes must not fill max-clients */
        return true;
    }
    const struct waiting_requests *waiting = survey(lane);
    return !is_in_transaction(lane) && waiting->due_ms != 0 &&
           (blocks || gateway->now_ms >= waiting->due_ms) && !waiting->has_transaction;
}

static void maybe_send_away(struct gateway_lane *lane)
{
    const bool stops = lane->gateway->life != GATEWAY_RUNS;
    if (lane->has_given_up ? stops || !flight_has_sent_write(&lane->flight) : has_waited_too_long(lane)) {
        failover_send_away(lane);
    }
}

static bool is_worker(struct gateway_lane *lane)
{
    struct input_cursor cursor = input_begin(lane);
    unsigned traits = lane->is_worker ? REQUEST_TAKES_JOB : 0;
    if (lane->is_over || lane->has_left || is_in_transaction(lane)) {
        return false;
    }
    (void)input_next(lane, &cursor, &(struct command_call){0}, &traits);
    return (traits & REQUEST_TAKES_JOB) != 0;
}

/* It has missed messages, and a close would neither hide the outcome of a write nor cut a transaction. */
static bool is_lost_subscriber(struct gateway_lane *lane)
{
    messages_note_loss(lane);
    return lane->has_missed_messages && !flight_has_sent_write(&lane->flight) && !is_in_multi(lane);
}

/* An application that loses its subscriber takes that for a restart of the server. If its worker's connection
 * went on, Celery would drop the next job that comes there. So that one closes too. */
static void close_subscriber(struct gateway_lane *subscriber)
{
    lane_drop(subscriber);
    FOR_EACH_LANE (lane, subscriber->gateway) {
        if (lane->login_hash != subscriber->login_hash ||
            strcmp(lane->peer.host, subscriber->peer.host) != 0) {
            continue;
        }
        if (is_lost_subscriber(lane)) {
            lane_drop(lane);
        } else if (is_worker(lane)) {
            failover_send_away(lane);
        }
    }
}

void outage_maybe_close_subscriber(struct gateway_lane *lane)
{
    if (is_lost_subscriber(lane)) {
        close_subscriber(lane);
    }
}

/* The kept replies have come. So no write is in doubt any more, unless the cluster had forgotten them. */
void outage_end(struct gateway *gateway, bool is_known)
{
    FOR_EACH_LANE (lane, gateway) {
        if (is_lost_subscriber(lane) || (is_known && lane->has_missed_messages && !is_in_multi(lane))) {
            close_subscriber(lane);
        }
    }
}

/* ---- errors ---- */

/* A MULTI that has had its OK waits for no reply. The first error behind it aborts the transaction. */
static bool awaits_error(struct gateway_lane *lane)
{
    if (!flight_is_on(&lane->flight) || (flight_next_traits(&lane->flight) & REQUEST_BLOCKS) != 0) {
        return false;
    }
    struct argument rest = argument_of_buffer(&lane->input);
    (void)request_traits_parse(&lane->gateway->parser, &rest);
    return !lane->has_answered_multi ||
           request_traits_try_parse(&lane->gateway->parser, &rest, &(struct command_call){0});
}

static void give_errors(struct gateway_lane *lane, bool is_for_library)
{
    lane->gets_library_errors = is_for_library;
    if (!is_in_transaction(lane) && has_blocked_too_long(lane)) {
        failover_send_away(lane);
    }
    while (awaits_error(lane)) {
        failover_fail_request(lane);
        flights_maybe_begin(lane);
    }
    lane->gets_library_errors = false;
}

/* ---- the turn ---- */

static void time_out(struct gateway_lane *lane)
{
    const struct gateway *gateway = lane->gateway;
    const struct flight *flight = &lane->flight;
    const bool is_redisson = libraries_is_redisson(lane);
    if (lane->has_left && flight->stage != FLIGHT_HAS_LEFT && flight_blocks(flight)) {
        lane_end(lane);
    }
    outage_maybe_close_subscriber(lane);
    if (lane->puts_back || !flight_is_on(flight)) { /* if requests wait, it has one again after this turn */
        return;
    }
    const uint64_t waited_ms = gateway->now_ms - max_u64(lane->waiting_since_ms, gateway->ready_ms);
    const bool gives_errors = gateway->options.outage_timeout_ms != 0;
    if (gives_errors && waited_ms >= gateway->options.outage_timeout_ms) {
        give_errors(lane, false);
    } else if (is_redisson && waited_ms >= REDISSON_ERRORS_MS) {
        give_errors(lane, true);
    } else if (!gives_errors && waited_ms >= outage_leave_ms(gateway)) {
        maybe_send_away(lane);
    }
}

/* True: a node has one of its writes, which must not begin any more. */
static bool look_at(struct gateway_lane *lane)
{
    if (!lane_has_spoilt_flight(lane)) {
        return false;
    }
    if (lane->flight.stage == FLIGHT_IS_NEW || (lane->at_node == LANE_OPEN && !lane->has_told_of_giving_up)) {
        lane_mark_due(lane);
    }
    return lane->flight.stage != FLIGHT_IS_NEW && lane->flight.has_write;
}

bool outage_tick(struct gateway *gateway)
{
    if (gateway_is_attached(gateway) && gateway->now_ms - gateway->node->heard_ms >= SILENT_MS) {
        gateway->silent_ms = gateway->now_ms;
    }
    if ((gateway->numbers.is_ready && gateway->silent_ms != gateway->now_ms) ||
        gateway->now_ms < gateway->outage_ms) {
        return false;
    }
    gateway->outage_ms = gateway->now_ms + LOOK_MS;
    const bool has_no_node =
        !gateway_is_attached(gateway) && gateway->now_ms - gateway->ready_ms >= outage_leave_ms(gateway);
    bool must_leave = false;
    if (has_no_node) {
        failover_release_output(gateway);
    }
    FOR_EACH_LANE (lane, gateway) {
        if (has_no_node) {
            time_out(lane);
        }
        must_leave |= look_at(lane);
    }
    return must_leave && gateway_is_attached(gateway) && !gateway->numbers.is_ready;
}
