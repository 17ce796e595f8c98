/* gateway_failover.c: what becomes of the lanes and their requests when the node is lost. */
#include "gateway_internal.h"

#include <string.h>

#define REPLY_REFUSED "-ERR the command was refused by a node that has failed since\r\n"
#define REPLY_ABORTED "-EXECABORT Transaction discarded because of previous errors.\r\n"
#define REPLY_DROPPED                                                                                        \
    "-DONE the command was carried out, but its reply was too large to keep through a failover\r\n"
#define REPLY_DOWN "-CLUSTERDOWN The cluster is down, or the gateway cannot reach it: see its log\r\n"
#define REPLY_LIBRARY_DOWN                                                                                   \
    "-CLUSTERDOWN The cluster is down, and Redisson would give up soon. " REPLY_ADVICE "\r\n"
#define REPLY_LIBRARY_UNKNOWN                                                                                \
    "-UNKNOWN the write may or may not have happened; do not retry it blindly. " REPLY_ADVICE "\r\n"

void failover_begin(struct gateway *gateway)
{
    assert(!gateway_is_attached(gateway));
    byte_buffer_deinit(&gateway->frames);
    gateway->receipt = gateway->last_receipt = (struct frame_receipt){0};
    caches_flush_all(gateway);
    FOR_EACH_LANE (lane, gateway) {
        messages_begin_failover(lane);
        lane_leave_node(lane);
        if (flight_restores(&lane->flight)) {
            lane_drop_flight(lane);
        }
        if (!lane_state_can_move(lane) && !(flight_is_on(&lane->flight) && lane->flight.has_write)) {
            lane_drop(lane);
        }
        lane_mark_due(lane);
    }
}

/* Of a request that its node has not refused on arrival. */
static const char *deduce_reply(unsigned traits)
{
    if ((traits & REQUEST_PREPARES) == 0) {
        return (traits & REQUEST_IS_EXEC) != 0 ? REPLY_ABORTED : REPLY_REFUSED;
    }
    if ((traits & REQUEST_IS_IGNORED) != 0) {
        return "-ERR MULTI and WATCH are not allowed inside MULTI\r\n";
    }
    return (traits & REQUEST_IS_QUEUED) != 0 ? "+QUEUED\r\n" : "+OK\r\n";
}

/* Answers the first request with a reply that the cluster has kept, or that follows from one. */
static void give_kept(struct gateway_lane *lane, struct argument reply)
{
    const bool waits = own_messages_precede_next(lane);
    const size_t before = byte_buffer_size(&lane->output);
    answers_give(lane, reply);
    if (waits) {
        own_messages_hold_output(lane, before);
    }
}

/* A later write has run, but no reply to this request is kept. If the node had refused it on arrival,
 * the flight would have ended there (NOTE_REFUSED). */
static void answer_passed(struct gateway_lane *lane)
{
    const unsigned traits = flight_next_traits(&lane->flight);
    struct byte_buffer reply = {0};
    if ((traits & REQUEST_IS_FORESEEN) != 0) {
        foreseen_write_reply(lane, &reply);
    } else {
        give_kept(lane, argument_of_text(deduce_reply(traits)));
        return;
    }
    give_kept(lane, argument_of_buffer(&reply));
    byte_buffer_deinit(&reply);
}

bool failover_take_kept(struct gateway_lane *lane, struct argument body)
{
    const struct flight *flight = &lane->flight;
    struct argument reply;
    uint64_t number;
    uint32_t place;
    if (!frame_take_fixed(&body, &number, sizeof number)) {
        return false;
    }
    const bool is_awaited = number == flight->head.number && flight->stage == FLIGHT_HAS_LEFT;
    while (frame_take_kept(&body, &place, &reply)) {
        if (is_awaited && place < flight->head.count && flight->answered_count <= place &&
            (flight->requests[place].traits & REQUEST_IS_QUEUED) != 0) {
            lane_drop(lane); /* the node has refused its MULTI, and gone on */
        }
        while (is_awaited && place < flight->head.count && flight->answered_count <= place &&
               !locals_are_asked(lane)) {
            lane->gateway->numbers.recovered_total++;
            const unsigned traits = flight_next_traits(flight);
            if (request_may_publish(traits) || (traits & REQUEST_CHANGES_STATE) != 0) { /* as ACL SETUSER */
                lane->holds_output = lane->gateway->holds_output = true;
            }
            if (flight->answered_count < place) {
                answer_passed(lane);
            } else if (!locals_begin(lane, reply)) {
                give_kept(lane, reply.size > 0 ? reply : argument_of_text(REPLY_DROPPED));
            }
        }
    }
    return body.size == 0;
}

void failover_release_output(struct gateway *gateway)
{
    if (!gateway->holds_output) {
        return;
    }
    gateway->holds_output = false;
    FOR_EACH_LANE (lane, gateway) {
        if (lane->holds_output) {
            lane->holds_output = false;
            lane_mark_due(lane);
        }
    }
}

uint32_t failover_count_in_doubt(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    uint32_t count = lane->repeat.count;
    for (uint32_t i = flight->answered_count;
         i < flight->head.count && flight->stage == FLIGHT_HAS_LEFT && flight->has_write; i++) {
        if ((flight->requests[i].traits & (REQUEST_WRITES | REQUEST_TAKES_JOB)) == REQUEST_WRITES) {
            count = i + 1 - flight->answered_count;
        }
    }
    return count;
}

static struct argument choose_error(const struct gateway_lane *lane, bool is_in_doubt)
{
    if (lane->gets_library_errors) {
        lane->gateway->numbers.overdue_total++;
        return argument_of_text(is_in_doubt ? REPLY_LIBRARY_UNKNOWN : REPLY_LIBRARY_DOWN);
    }
    return argument_of_text(is_in_doubt ? REPLY_UNKNOWN : REPLY_DOWN);
}

void failover_refuse_rest(struct gateway_lane *lane)
{
    struct gateway *gateway = lane->gateway;
    const uint32_t count = failover_count_in_doubt(lane);
    own_messages_end_wait(lane);
    if (lane->is_sent_away || lane->connection == NULL || lane->state.is_silent || lane->puts_back ||
        locals_are_asked(lane)) {
        return;
    }
    struct argument rest = argument_of_buffer(&lane->input);
    struct request_mode mode = lane->mode;
    struct command_call call;
    for (uint32_t i = 0; request_traits_try_parse(&gateway->parser, &rest, &call); i++) {
        const unsigned traits = request_traits_find(&mode, &call);
        const struct argument reply = choose_error(lane, i < count);
        const bool is_silent = (traits & REQUEST_IS_SILENT) != 0 || (i == 0 && lane->has_answered_multi);
        byte_buffer_append(&lane->output, reply.bytes, is_silent ? 0 : reply.size);
        gateway->numbers.unknown_total += i < count && (traits & REQUEST_WRITES) != 0;
        gateway->numbers.refused_total += i >= count && (traits & REQUEST_PREPARES) == 0;
    }
}

/* Before its connection is closed, since libraries resend what has no reply. Some resend a whole pipeline if
 * a reply is missing, or if the first is -CLUSTERDOWN. */
static void answer_doubts(struct gateway_lane *lane)
{
    if (failover_count_in_doubt(lane) > 0) {
        failover_refuse_rest(lane);
    }
}

void gateway_give_up(struct gateway *gateway)
{
    failover_release_output(gateway);
    FOR_EACH_LANE (lane, gateway) {
        answer_doubts(lane);
        lane_drop(lane);
    }
}

/* The commands behind a failed MULTI must not run alone, so they fail with it. False: the end of the
 * transaction is not in this flight, or its client would see no error. */
static bool fail_until_exec(struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    uint32_t end = flight->answered_count;

    while (end < flight->head.count && flight->requests[end].mode.of_exec != 0) {
        end++;
    }
    if (end == flight->head.count || lane->state.is_silent) {
        return false;
    }
    const bool is_in_doubt = failover_count_in_doubt(lane) > 0;
    while (flight->answered_count < end) {
        answers_give(lane, choose_error(lane, is_in_doubt));
    }
    return true;
}

/* Later requests must not run in a state that they do not expect, as in another database. */
void failover_fail_request(struct gateway_lane *lane)
{
    if (locals_are_asked(lane) || own_messages_are_awaited(lane)) {
        answer_doubts(lane);
        lane_drop(lane);
        return;
    }
    const struct request_mode next = lane->flight.requests[lane->flight.answered_count].mode;
    /* CLIENT REPLY SKIP shows no reply, and MULTI has had its OK. Both are repeated at the next node. */
    if (next.skips_reply || (lane->has_answered_multi && failover_count_in_doubt(lane) == 0)) {
        answers_give(lane, argument_of_text("+OK\r\n"));
        return;
    }
    if (lane->mode.of_exec == 0 && next.of_exec != 0 && !fail_until_exec(lane)) {
        failover_refuse_rest(lane);
        lane_drop(lane);
        return;
    }
    const unsigned traits = flight_next_traits(&lane->flight);
    const bool prepares_doubt = (traits & REQUEST_PREPARES) != 0 && failover_count_in_doubt(lane) > 0;
    const bool is_in_doubt =
        lane->repeat.count > 0 || (lane->flight.stage == FLIGHT_HAS_LEFT && (traits & REQUEST_WRITES) != 0);
    lane->gateway->numbers.unknown_total += is_in_doubt;
    lane->gateway->numbers.refused_total += !is_in_doubt && (traits & REQUEST_PREPARES) == 0;
    answers_give(lane, choose_error(lane, is_in_doubt || prepares_doubt));
    if ((traits & (REQUEST_CHANGES_STATE | REQUEST_SELECTS)) != 0) {
        answer_doubts(lane);
        lane_drop(lane);
    }
}

/* What an application has given up on is not sent again: its library may be repeating it on a new
 * connection. */
static bool can_go_on(const struct gateway_lane *lane)
{
    const struct flight *flight = &lane->flight;
    const bool was_sent = flight_is_on(flight) && flight->stage == FLIGHT_HAS_LEFT;
    return lane_state_can_move(lane) && (!lane->has_given_up || lane->puts_back) &&
           !(was_sent && (flight->requests[flight->head.count - 1].traits & REQUEST_IS_NOT_REPEATED) != 0);
}

/* Only a cluster that knows the gateway can check a token, or go on with messages. */
static bool needs_old_cluster(const struct gateway_lane *lane)
{
    return lane->messages.place.index != 0 || lane->repeat.count > 0 ||
           (lane->has_logged_in && byte_buffer_size(&lane->token) > 0);
}

void failover_end(struct gateway *gateway, bool is_known)
{
    if (!is_known) {
        seen_flights_clear(&gateway->seen);
    }
    FOR_EACH_LANE (lane, gateway) {
        const struct flight *flight = &lane->flight;
        assert(lane->at_node == LANE_CLOSED && !flight_restores(flight));
        while (!is_known && flight_has_sent_write(flight) &&
               flight->answered_count <= flight->head.logged_count) {
            failover_fail_request(lane);
        }
        if (!can_go_on(lane) || (!is_known && needs_old_cluster(lane))) {
            lane_drop(lane);
        }
        shortcut_prepare_repeat(lane);
        if (!is_known) {
            byte_buffer_deinit(&lane->token);
            lane->rank = (struct wait_rank){0};
        }
        gateway->numbers.resent_total +=
            flight->stage == FLIGHT_HAS_LEFT ? flight->head.count - flight->answered_count : 0;
        lane_drop_flight(lane);
        lane->needs_restore = true;
        flights_open_lane(lane); /* all before any flight: CLIENT TRACKING may name another one */
        lane_mark_due(lane);
    }
    order_begin_resending(gateway);
}

void failover_send_away(struct gateway_lane *lane)
{
    own_messages_end_wait(lane);
    answer_doubts(lane);
    if (!flight_has_sent_write(&lane->flight) || locals_are_asked(lane) ||
        lane->gateway->life != GATEWAY_RUNS) {
        lane_drop(lane);
    } else if (!lane->is_sent_away) {
        lane->gateway->numbers.dropped_clients_total += !lane->has_left;
        lane->is_sent_away = lane->has_left = lane->has_given_up = true;
        lane_mark_due(lane);
    }
}
