/* ticket_reports.c: see ticket_reports.h. */
#include "ticket_reports.h"

#include "allocate.h"
#include "batch.h"
#include "blocked.h"
#include "membership.h"
#include "minimum.h"
#include "peers.h"
#include "pop_room.h"
#include "replica_state.h"
#include "settling.h"

#include <stdlib.h>

enum {
    /* For so long a confirmation waits for a pop that takes it along. */
    CONFIRM_IN_DOUBT_MS = 10,      /* the job comes again if this node dies meanwhile */
    CONFIRM_MS = 1000,             /* it only frees memory */
    LARGE_REPLY_BYTES = 64 * 1024, /* ... but much of it */
    AGAIN_MS = 200,
    UNSENT_MS_MAX = 1000, /* that a node which stops waits for a worker to read its job */
    REPORT_TICKETS_MAX = 100 * 1000,
};

struct ticket_reports {
    struct hash_chains by_number;
    struct own_tickets confirmed, ended; /* not reported yet; `ended` has all other fates */
    struct own_tickets confirmed_on_way, ended_on_way;
    struct own_tickets kept; /* TICKET_OPEN, by `kept_until_ms` */
    uint64_t seen;           /* the sequence in the last report that has claimed */
    uint64_t term;           /* of what is on its way */
    uint64_t confirm_ms;     /* when `confirmed` needs a report */
    uint64_t again_ms;       /* when what is on its way is sent again; UINT64_MAX: never */
};

struct client_ticket_reports {
    struct own_tickets unsent; /* TICKET_OPEN: their replies are in its output, or will be */
};

static void move_to(struct own_ticket *ticket, struct own_tickets *list)
{
    if (ticket->list != NULL) {
        TAILQ_REMOVE(ticket->list, ticket, of_list);
    }
    ticket->list = list;
    if (list != NULL) {
        TAILQ_INSERT_TAIL(list, ticket, of_list);
    }
}

struct own_ticket *ticket_reports_add(struct replica *replica, uint64_t number)
{
    struct own_ticket *ticket = allocate_zeroed(1, sizeof *ticket);
    hash_chains_add(&replica->sessions->ticket_reports->by_number, &ticket->link, number);
    return ticket;
}

struct own_ticket *ticket_reports_find(const struct replica *replica, uint64_t number)
{
    struct hash_link *link = hash_chains_first(&replica->sessions->ticket_reports->by_number, number);
    return link == NULL ? NULL : HASH_CHAINS_ITEM(link, struct own_ticket, link);
}

void ticket_reports_remove(struct replica *replica, struct own_ticket *ticket)
{
    assert(ticket->blocked == NULL);
    move_to(ticket, NULL);
    hash_chains_remove(&replica->sessions->ticket_reports->by_number, &ticket->link);
    free(ticket);
}

const struct pop_waiter *ticket_reports_waiter(const struct replica *replica, const struct own_ticket *ticket)
{
    return waiters_find(replica->waiters, (struct ticket){replica->process_id, ticket->link.hash});
}

void ticket_reports_set_fate(struct replica *replica, struct own_ticket *ticket, enum ticket_fate fate)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    assert(ticket->fate == TICKET_OPEN || ticket->fate == TICKET_CANCELLED);
    assert(fate != TICKET_OPEN && (fate == TICKET_CANCELLED) == (ticket->blocked != NULL));
    ticket->fate = fate;
    if (fate != TICKET_CONFIRMED) {
        move_to(ticket, &reports->ended);
        replica->sessions->has_leavers = true;
        return;
    }
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
    const bool is_urgent =
        waiter != NULL && (waiter->is_in_doubt || byte_buffer_size(&waiter->reply) > LARGE_REPLY_BYTES);
    const uint64_t due_ms = replica->now_ms + (is_urgent ? CONFIRM_IN_DOUBT_MS : CONFIRM_MS);
    reports->confirm_ms = TAILQ_EMPTY(&reports->confirmed) ? due_ms : min_u64(reports->confirm_ms, due_ms);
    move_to(ticket, &reports->confirmed);
}

/* ---- between two requests ---- */

void ticket_reports_keep(struct replica *replica, struct own_ticket *ticket, uint64_t until_ms)
{
    assert(ticket->is_in_line && ticket->fate == TICKET_OPEN);
    ticket->blocked->ticket = NULL;
    ticket->blocked = NULL;
    ticket->kept_until_ms = until_ms;
    move_to(ticket, &replica->sessions->ticket_reports->kept);
}

struct own_ticket *ticket_reports_find_kept(const struct replica *replica, uint64_t number)
{
    struct own_ticket *ticket = ticket_reports_find(replica, number);
    return ticket != NULL && ticket->list == &replica->sessions->ticket_reports->kept ? ticket : NULL;
}

void ticket_reports_resume(struct own_ticket *ticket, struct blocked *blocked)
{
    assert(ticket->blocked == NULL && blocked->ticket == NULL);
    move_to(ticket, NULL);
    ticket->blocked = blocked;
    blocked->ticket = ticket;
}

static void withdraw_kept_until(struct replica *replica, uint64_t until_ms)
{
    struct own_ticket *first;
    while ((first = TAILQ_FIRST(&replica->sessions->ticket_reports->kept)) != NULL &&
           first->kept_until_ms <= until_ms) {
        ticket_reports_set_fate(replica, first, TICKET_WITHDRAWN);
    }
}

void ticket_reports_withdraw_kept(struct replica *replica)
{
    withdraw_kept_until(replica, UINT64_MAX);
}

/* ---- replies ---- */

void ticket_reports_await_reply(struct replica_client *client, struct own_ticket *ticket)
{
    assert(ticket->blocked == NULL);
    ticket->fate = TICKET_OPEN;
    ticket->reply_end = UINT64_MAX;
    move_to(ticket, &client->ticket_reports->unsent);
    client->tells_of_sent = true;
}

/* A gateway of 0.5.0 sends writes behind a pop, and could not repeat it once they have run. So that item
 * stays out, and the gateway finds it among its kept replies. */
void ticket_reports_await_socket(struct replica_client *client, const struct slot *slot)
{
    struct own_ticket *ticket = ticket_reports_find(client->replica, slot->ticket);
    if (ticket == NULL || ticket->list != &client->ticket_reports->unsent || !client_takes_replies(client)) {
        return;
    }
    if (slot->is_silent || client_must_log(client, client->first_slot)) {
        ticket_reports_set_fate(client->replica, ticket, TICKET_CONFIRMED);
    } else {
        ticket->reply_end =
            client->sent_bytes + client_mail_bytes(client) + byte_buffer_size(&client->output);
    }
}

static void note_sent(struct replica *replica, struct replica_client *client)
{
    struct own_ticket *first;
    while ((first = TAILQ_FIRST(&client->ticket_reports->unsent)) != NULL &&
           first->reply_end <= client->sent_bytes) {
        ticket_reports_set_fate(replica, first, TICKET_CONFIRMED);
    }
    client->tells_of_sent = first != NULL;
}

static void on_open(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    TAILQ_INIT(&client->ticket_reports->unsent);
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    const uint64_t doubted_bytes = replica->options.puts_doubts_back ? 0 : client->doubted_bytes;
    struct own_ticket *first;
    while ((first = TAILQ_FIRST(&client->ticket_reports->unsent)) != NULL) {
        const bool counts_as_sent = first->reply_end <= client->sent_bytes + doubted_bytes;
        ticket_reports_set_fate(replica, first, counts_as_sent ? TICKET_CONFIRMED : TICKET_ABANDONED);
    }
}

/* ---- reports ---- */

/* The sequence that this process has to report: of its last offer, or of a verdict. 0: none. A removed node
 * would not see what it claims. */
static uint64_t sequence_to_report(const struct replica *replica)
{
    const struct pop_process *own = waiters_find_process(replica->waiters, replica->process_id);
    if (own == NULL || replica->membership->left) {
        return 0;
    }
    const struct pop_waiter *last = TAILQ_LAST(&own->offers, pop_offers);
    return max_u64(last == NULL ? 0 : last->taken, waiters_are_late(own) ? own->late : 0);
}

uint64_t ticket_reports_claimed(const struct replica *replica)
{
    return replica->sessions->ticket_reports->seen;
}

static bool awaits_log(const struct replica *replica)
{
    const struct ticket_reports *reports = replica->sessions->ticket_reports;
    return !TAILQ_EMPTY(&reports->ended_on_way) || !TAILQ_EMPTY(&reports->confirmed_on_way) ||
           sequence_to_report(replica) != 0;
}

static void note_on_way(const struct replica *replica, struct ticket_reports *reports)
{
    if (reports->again_ms == UINT64_MAX) {
        reports->again_ms = replica->now_ms + min_u64(AGAIN_MS, replica->options.election_timeout_ms / 2);
        reports->term = raft_get_term(replica->raft);
    }
}

static uint64_t again_ms(const struct replica *replica)
{
    const struct ticket_reports *reports = replica->sessions->ticket_reports;
    if (reports->again_ms == UINT64_MAX || !awaits_log(replica)) {
        return UINT64_MAX;
    }
    return reports->term == raft_get_term(replica->raft) ? reports->again_ms : replica->now_ms;
}

uint64_t ticket_reports_take_confirmed(struct replica *replica)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    struct own_ticket *first = TAILQ_FIRST(&reports->confirmed);
    if (first == NULL) {
        return 0;
    }
    move_to(first, &reports->confirmed_on_way);
    note_on_way(replica, reports);
    return first->link.hash;
}

static uint64_t report_ms(const struct replica *replica)
{
    const struct ticket_reports *reports = replica->sessions->ticket_reports;
    if (reports->by_number.count == 0 || !settling_can_send(replica)) {
        return UINT64_MAX;
    }
    const bool has_confirmed = !TAILQ_EMPTY(&reports->confirmed);
    if (sequence_to_report(replica) > reports->seen || !TAILQ_EMPTY(&reports->ended) ||
        (has_confirmed && (replica->shutting_down || pop_room_is_full(replica)))) {
        return replica->now_ms;
    }
    return min_u64(has_confirmed ? reports->confirm_ms : UINT64_MAX, again_ms(replica));
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct own_ticket *kept = TAILQ_FIRST(&replica->sessions->ticket_reports->kept);
    return min_u64(kept == NULL ? UINT64_MAX : kept->kept_until_ms, report_ms(replica));
}

static void add_all(struct byte_buffer *report, const struct own_tickets *list)
{
    for (const struct own_ticket *ticket = TAILQ_FIRST(list);
         ticket != NULL && byte_buffer_size(report) / SETTLEMENT_TICKET_BYTES < REPORT_TICKETS_MAX;
         ticket = TAILQ_NEXT(ticket, of_list)) {
        settlement_add(report, ticket->fate, ticket->link.hash);
    }
}

static void add_new(struct byte_buffer *report, struct own_tickets *list, struct own_tickets *on_way)
{
    add_all(report, list);
    while (!TAILQ_EMPTY(list)) {
        move_to(TAILQ_FIRST(list), on_way);
    }
}

static void send_report(struct replica *replica)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    const bool repeats = again_ms(replica) <= replica->now_ms;
    const bool claims = sequence_to_report(replica) > (repeats ? 0 : reports->seen);
    struct byte_buffer report = {0};
    reports->seen = claims ? replica->waiters->sequence : reports->seen;
    settlement_begin(&report, SETTLEMENT_REPORT, replica->process_id, claims ? reports->seen : 0);
    if (repeats || claims) { /* nothing is claimed for those who have left, even if their report was lost */
        add_all(&report, &reports->ended_on_way);
    }
    if (repeats) {
        add_all(&report, &reports->confirmed_on_way);
        reports->again_ms = UINT64_MAX;
    }
    add_new(&report, &reports->ended, &reports->ended_on_way);
    add_new(&report, &reports->confirmed, &reports->confirmed_on_way);
    note_on_way(replica, reports);
    settling_send(replica, &report);
    byte_buffer_deinit(&report);
}

/* A node that stops has to return their jobs while it is still heard. */
static void cut_off_slow_workers(struct replica *replica)
{
    const uint64_t grace_ms = min_u64(UNSENT_MS_MAX, replica->options.election_timeout_ms);
    if (replica->now_ms < replica->input_ends_ms || replica->now_ms - replica->input_ends_ms < grace_ms) {
        return;
    }
    FOR_EACH_CLIENT (client, replica) {
        if (!TAILQ_EMPTY(&client->ticket_reports->unsent) && !client->cut_off) {
            client_cut_off(replica, client);
        }
    }
}

static void tick(struct replica *replica)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    withdraw_kept_until(replica, replica->shutting_down ? UINT64_MAX : replica->now_ms);
    replica->sessions->has_leavers = false;
    if (reports->again_ms != UINT64_MAX && !awaits_log(replica)) {
        reports->again_ms = UINT64_MAX;
    }
    if (report_ms(replica) <= replica->now_ms) {
        send_report(replica);
    }
    cut_off_slow_workers(replica);
}

/* These could serve the waiters of this node without a claim. */
static bool has_writes_in_flight(const struct replica *replica)
{
    const struct batch *batch = replica->batches->in_flight.first;
    while (batch != NULL && batch->clients_writes == 0 && batch->origin.end == 0) {
        batch = batch->next;
    }
    return batch != NULL;
}

/* Without the report of one of them, a job could be lost or come again. */
static bool has_job_at_stake(const struct replica *replica, const struct own_tickets *list)
{
    for (const struct own_ticket *ticket = TAILQ_FIRST(list); ticket != NULL;
         ticket = TAILQ_NEXT(ticket, of_list)) {
        const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
        const bool may_be_claimed =
            waiter == NULL || waiter->state != POP_WAITING || has_writes_in_flight(replica);
        if (ticket->fate == TICKET_CONFIRMED ? waiter != NULL && waiter->is_in_doubt : may_be_claimed) {
            return true;
        }
    }
    return false;
}

/* False for the last node of a cluster that is stopped. */
static bool can_be_heard(const struct replica *replica)
{
    bool has_peer = false;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        has_peer = has_peer || replica->peers->list[i].dialled;
    }
    return has_peer || replica_can_propose(replica);
}

bool ticket_reports_are_due(const struct replica *replica)
{
    const struct ticket_reports *reports = replica->sessions->ticket_reports;
    if (reports->by_number.count == 0) {
        return false;
    }
    FOR_EACH_CLIENT (client, replica) {
        if (!TAILQ_EMPTY(&client->ticket_reports->unsent)) {
            return true;
        }
    }
    if ((replica_leads(replica) || replica_has_fresh_leader(replica)) && !replica->membership->left) {
        return true; /* it takes only a moment */
    }
    return can_be_heard(replica) &&
           (has_job_at_stake(replica, &reports->ended) || has_job_at_stake(replica, &reports->ended_on_way) ||
            has_job_at_stake(replica, &reports->confirmed) ||
            has_job_at_stake(replica, &reports->confirmed_on_way));
}

static void start(struct replica *replica)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    TAILQ_INIT(&reports->kept);
    TAILQ_INIT(&reports->ended);
    TAILQ_INIT(&reports->ended_on_way);
    TAILQ_INIT(&reports->confirmed);
    TAILQ_INIT(&reports->confirmed_on_way);
    reports->again_ms = UINT64_MAX;
}

static void remove_all(struct replica *replica, struct own_tickets *list)
{
    for (struct own_ticket *ticket = TAILQ_FIRST(list), *next; ticket != NULL; ticket = next) {
        next = TAILQ_NEXT(ticket, of_list);
        ticket_reports_remove(replica, ticket);
    }
}

static void destroy(struct replica *replica)
{
    struct ticket_reports *reports = replica->sessions->ticket_reports;
    remove_all(replica, &reports->kept);
    remove_all(replica, &reports->ended);
    remove_all(replica, &reports->ended_on_way);
    remove_all(replica, &reports->confirmed);
    remove_all(replica, &reports->confirmed_on_way);
    assert(reports->by_number.count == 0);
}

/* `fates`: a bit for each that belongs there. Returns how many of them have no request. */
static uint64_t check_list(const struct replica *replica, const struct own_tickets *list, unsigned fates)
{
    uint64_t count = 0;
    for (const struct own_ticket *ticket = TAILQ_FIRST(list); ticket != NULL;
         ticket = TAILQ_NEXT(ticket, of_list)) {
        assert(ticket->list == list && (fates >> ticket->fate & 1) != 0);
        assert(ticket_reports_find(replica, ticket->link.hash) == ticket);
        assert((ticket->blocked != NULL) == (ticket->fate == TICKET_CANCELLED));
        count += ticket->blocked == NULL;
    }
    return count;
}

/* No ticket is forgotten: it has a request, or is on a list. */
static void check(const struct replica *replica)
{
    const struct ticket_reports *reports = replica->sessions->ticket_reports;
    const unsigned ended = 1u << TICKET_CANCELLED | 1u << TICKET_ABANDONED | 1u << TICKET_WITHDRAWN;
    uint64_t count = check_list(replica, &reports->kept, 1u << TICKET_OPEN) +
                     check_list(replica, &reports->ended, ended) +
                     check_list(replica, &reports->ended_on_way, ended) +
                     check_list(replica, &reports->confirmed, 1u << TICKET_CONFIRMED) +
                     check_list(replica, &reports->confirmed_on_way, 1u << TICKET_CONFIRMED);
    FOR_EACH_CLIENT (client, replica) {
        assert(TAILQ_EMPTY(&client->ticket_reports->unsent) || client->tells_of_sent);
        count += check_list(replica, &client->ticket_reports->unsent, 1u << TICKET_OPEN);
        count += client->wait != NULL && blocked_of(client)->ticket != NULL;
    }
    assert(count == reports->by_number.count);
}

const struct feature ticket_reports_feature = {
    .node_bytes = sizeof(struct ticket_reports),
    .client_bytes = sizeof(struct client_ticket_reports),
    .start = start,
    .destroy = destroy,
    .open = on_open,
    .close = on_close,
    .note_sent = note_sent,
    .tick = tick,
    .deadline_ms = deadline_ms,
    .check = check,
};
