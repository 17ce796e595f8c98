/* tickets.c: see tickets.h. */
#include "tickets.h"

#include "clocks.h"
#include "group_delivery.h"
#include "map_pace.h"
#include "membership.h"
#include "minimum.h"
#include "patience.h"
#include "polling.h"
#include "pop_room.h"
#include "replica_state.h"
#include "rules.h"
#include "snapshot.h"
#include "statistics.h"
#include "ticket_reports.h"

enum { LOOK_MS = 100 }; /* while a timeout waits for the log */

bool tickets_can_be_followed(const struct replica *replica)
{
    return replica->snapshots->state == SNAPSHOT_NONE &&
           members_find_const(&replica->membership->members, replica->options.node_id) != NULL;
}

struct ticket_news tickets_describe(const struct replica_client *client, struct ticket_login login,
                                    bool polls)
{
    struct replica *replica = client->replica;
    return (struct ticket_news){
        .polls = polls,
        .has_rank = rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_EXACT_TIMEOUTS,
        .puts_back = replica->options.puts_doubts_back != 0 && !client_is_lane(client),
        .protocol = (uint8_t)client->info.protocol,
        .node_id = replica->options.node_id,
        .led_term = replica_leads(replica) && !polls ? raft_get_term(replica->raft) : 0,
        .confirmed = ticket_reports_take_confirmed(replica),
        .login = login,
        .room_bytes = pop_room_bytes(replica),
    };
}

uint64_t tickets_draw(struct blocked *blocked)
{
    struct replica *replica = blocked->client->replica;
    if (blocked->ticket == NULL) {
        blocked->ticket = ticket_reports_add(replica, ++replica->sessions->blocking->last_number);
        blocked->ticket->blocked = blocked;
    }
    assert(!blocked->ticket->is_in_line && blocked->ticket->fate == TICKET_OPEN);
    blocked->wait.was_sent = false; /* an earlier try is in no log */
    blocked->client->lane.ticket = blocked->ticket->link.hash;
    return blocked->ticket->link.hash;
}

bool tickets_is_in_line(const struct blocked *blocked)
{
    return blocked->ticket != NULL && blocked->ticket->is_in_line;
}

bool tickets_has_offer(const struct blocked *blocked)
{
    const struct pop_waiter *waiter =
        tickets_is_in_line(blocked) ? ticket_reports_waiter(blocked->client->replica, blocked->ticket) : NULL;
    return waiter != NULL && waiter->state != POP_WAITING;
}

static struct own_ticket *take_ticket(struct blocked *blocked)
{
    struct own_ticket *ticket = blocked->ticket;
    assert(ticket->blocked == blocked);
    blocked->ticket = NULL;
    ticket->blocked = NULL;
    return ticket;
}

void tickets_abandon(struct blocked *blocked)
{
    if (blocked->ticket != NULL && blocked->wait.was_sent) {
        const bool still_waits = tickets_is_in_line(blocked) && !tickets_has_offer(blocked);
        ticket_reports_set_fate(blocked->client->replica, take_ticket(blocked),
                                still_waits ? TICKET_WITHDRAWN : TICKET_ABANDONED);
    } else if (blocked->ticket != NULL) {
        ticket_reports_remove(blocked->client->replica, take_ticket(blocked));
    }
}

static void deliver(struct blocked *blocked, const struct byte_buffer *reply)
{
    struct replica_client *client = blocked->client;
    struct own_ticket *ticket = take_ticket(blocked);
    if (ticket_reports_waiter(client->replica, ticket) == NULL) {
        ticket_reports_remove(client->replica, ticket);
    } else {
        client_slot(client, client->first_slot)->ticket = ticket->link.hash;
        ticket_reports_await_reply(client, ticket);
    }
    blocked_answer(client, client->first_slot, reply);
}

void tickets_on_pop(struct blocked *blocked, const struct byte_buffer *reply)
{
    if (blocked->ticket == NULL ||
        (reply == NULL && blocked->was_dropped && blocked->ends_ms == UINT64_MAX)) {
        blocked_disconnect(blocked->client); /* it could wait for ever for a signal that it has missed */
    } else if (reply != NULL) {
        deliver(blocked, reply);
    } else {
        const struct pop_waiter *waiter = ticket_reports_waiter(blocked->client->replica, blocked->ticket);
        if (waiter != NULL && waiter->has_rank) {
            blocked_set_rank(blocked, waiter->member.rank);
        }
        blocked->ticket->is_in_line = true;
        blocked->needs_pop = false;
        blocked_fall_asleep(blocked);
    }
}

/* It has no ticket any more. If it has time left, it asks again or is redirected. */
static void leave_line(struct blocked *blocked)
{
    assert(blocked->ticket == NULL && blocked->wait.is_asleep);
    if (blocked_may_time_out(blocked)) {
        blocked_time_out(blocked->client);
    } else {
        blocked_look_at(blocked, blocked->ends_ms);
        blocked_wake(blocked);
    }
}

static bool has_lost_right(const struct own_ticket *ticket, const struct pop_waiter *waiter)
{
    return ticket->is_revoked && (waiter->state == POP_WAITING || waiter->taken > ticket->allowed_until);
}

/* Its request begins again, and is refused. It gets no nil, because an item may have been taken for it. */
static void withdraw(struct blocked *blocked)
{
    ticket_reports_set_fate(blocked->client->replica, take_ticket(blocked), TICKET_WITHDRAWN);
    blocked->needs_pop = true;
    leave_line(blocked);
}

void tickets_revoke(struct blocked *blocked, uint64_t sequence)
{
    struct own_ticket *ticket = blocked->ticket;
    const struct pop_waiter *waiter = ticket_reports_waiter(blocked->client->replica, ticket);
    ticket->allowed_until = ticket->is_revoked ? min_u64(ticket->allowed_until, sequence) : sequence;
    ticket->is_revoked = true;
    if (waiter != NULL && !blocked_is_gone(blocked->client) && has_lost_right(ticket, waiter)) {
        withdraw(blocked);
    }
}

static void follow_in_line(struct blocked *blocked, const struct pop_waiter *waiter)
{
    struct replica_client *client = blocked->client;
    if (waiter == NULL) {
        blocked->was_dropped = blocked->ticket->fate != TICKET_CANCELLED &&
                               !client->replica->waiters->asks_again && !client_is_lane(client);
        ticket_reports_remove(client->replica, take_ticket(blocked));
        leave_line(blocked);
    } else if (blocked_is_gone(client)) {
        blocked_disconnect(client);
    } else if (has_lost_right(blocked->ticket, waiter)) {
        withdraw(blocked);
    } else if (waiter->state == POP_CLAIMED) {
        const struct slot *slot = client_slot(client, client->first_slot);
        statistics_note_reply(client->replica, slot->command, &waiter->reply);
        statistics_note_served(client->replica, &client->info, slot->encoded, slot->capitals,
                               byte_buffer_size(&waiter->reply));
        deliver(blocked, &waiter->reply);
    }
}

void tickets_follow(struct replica *replica, struct ticket name)
{
    if (name.process_id != replica->process_id || map_task_is_stopped(replica->map)) {
        return;
    }
    struct own_ticket *ticket = ticket_reports_find(replica, name.number);
    const struct pop_waiter *waiter = waiters_find(replica->waiters, name);
    if (ticket == NULL && waiter != NULL) { /* its report has overtaken its pop */
        ticket_reports_set_fate(replica, ticket_reports_add(replica, name.number), TICKET_ABANDONED);
    } else if (ticket != NULL && ticket->blocked == NULL && waiter == NULL) {
        ticket_reports_remove(replica, ticket);
    } else if (ticket != NULL && ticket->blocked != NULL && ticket->is_in_line) {
        follow_in_line(ticket->blocked, waiter);
    }
}

/* No write tells that a pending entry has become idle. So the node looks, and the client then asks again. It
 * also does if a page is missing. */
static bool finds_idle_entry(const struct blocked *blocked)
{
    struct replica *replica = blocked->client->replica;
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, blocked->ticket);
    if (waiter == NULL || replica->is_within_command) {
        return false;
    }
    const struct command_context now = {.map = replica->map, .log_time_ms = clocks_stamp_ms(replica)};
    struct map_task nobody_waits = {0}, *before = map_set_task(replica->map, &nobody_waits);
    bool finds = false;
    for (uint32_t i = 0; i < waiter->member.places_count && !finds; i++) {
        const struct waiting_place *place = &waiter->member.places[i];
        finds = place->type == MAP_VALUE_STREAM &&
                group_delivery_is_due(&now, place->line->database, &place->line->key, &waiter->member.wish);
    }
    (void)map_set_task(replica->map, before);
    return finds || nobody_waits.stop != TASK_GOES_ON;
}

void tickets_on_due(struct blocked *blocked)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    assert(tickets_is_in_line(blocked));
    const bool is_cancelled = blocked->ticket->fate == TICKET_CANCELLED;
    if (blocked->awaits_idle && !is_cancelled && !blocked_time_is_over(blocked) &&
        !blocked_is_misplaced(blocked) && !finds_idle_entry(blocked)) {
        blocked_sleep_on(blocked);
    } else if (polling_may_pause(blocked)) {
        polling_pause(blocked);
    } else if (!is_cancelled) {
        ticket_reports_set_fate(replica, blocked->ticket, TICKET_CANCELLED);
        patience_give_new_time(replica, client);
        blocked_look_at(blocked, replica->now_ms + LOOK_MS);
    } else if (patience_due_ms(replica, client, client->first_slot) > replica->now_ms) {
        blocked_look_at(blocked, replica->now_ms + LOOK_MS);
    } else {
        replica->statistics->counts.unknown_total++;
        client_answer_error(replica, client, client->first_slot, REPLICA_UNKNOWN_ERROR);
    }
}

/* The entries that it covers were not applied here. */
static void note_snapshot(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        struct blocked *blocked = blocked_of(client);
        if (blocked != NULL && tickets_is_in_line(blocked)) {
            follow_in_line(blocked, ticket_reports_waiter(replica, blocked->ticket));
        }
    }
    ticket_reports_withdraw_kept(replica);
    FOR_EACH_WAITER (waiter, replica->waiters) {
        tickets_follow(replica, waiter->member.ticket);
    }
}

static void start(struct replica *replica)
{
    replica->waiters->note_ticket = tickets_follow;
    replica->waiters->listener = replica;
}

static void check_ticket(const struct replica *replica, const struct blocked *blocked)
{
    const struct own_ticket *ticket = blocked->ticket;
    assert(ticket->blocked == blocked && ticket_reports_find(replica, ticket->link.hash) == ticket);
    assert(ticket->fate == (ticket->list == NULL ? TICKET_OPEN : TICKET_CANCELLED));
    assert(ticket->is_in_line || (ticket->fate == TICKET_OPEN && !ticket->is_revoked));
    assert(ticket->is_in_line == blocked->wait.is_asleep);
    if (ticket->is_in_line && !replica->is_within_command) {
        const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
        assert(waiter != NULL && waiter->state != POP_CLAIMED);
        assert(!has_lost_right(ticket, waiter) || blocked_is_gone(blocked->client));
    }
}

/* The table and this node's tickets agree, unless a command is paused. */
static void tickets_check(const struct replica *replica)
{
    waiters_check(replica->waiters);
    FOR_EACH_CLIENT (client, replica) {
        if (client->wait != NULL && blocked_of(client)->ticket != NULL) {
            check_ticket(replica, blocked_of(client));
        }
    }
    if (!replica->is_within_command) {
        assert(!ready_keys_are_left(&replica->waiters->ready));
        FOR_EACH_WAITER (waiter, replica->waiters) {
            const struct ticket name = waiter->member.ticket;
            assert(name.process_id != replica->process_id ||
                   ticket_reports_find(replica, name.number) != NULL);
        }
    }
}

const struct feature tickets_feature = {
    .start = start, .note_snapshot = note_snapshot, .check = tickets_check};
