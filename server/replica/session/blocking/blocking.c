/* blocking.c: clients that wait for items: BLPOP and its like.
 *
 * A blocking command is a write with a ticket. If it finds nothing, its client sleeps, and tickets.h brings
 * the reply. XREAD is a read: see blocked_reads.h.
 *
 * - A blocking command begins when all before it are answered, and nothing behind it begins until it is.
 *   But a pop first tries along with the requests before it (tried_pops.h).
 * - Its time ends only while no pop or claim is in flight.
 * - A client that has closed its side is gone. What was taken for it goes back.
 */
#include "blocking.h"

#include "application.h"
#include "blocked_reads.h"
#include "membership.h"
#include "minimum.h"
#include "polling.h"
#include "pop_room.h"
#include "replica.h"
#include "replica_state.h"
#include "tickets.h"
#include "tried_pops.h"
#include "waiters.h"

enum {
    KEYS_MAX = 10 * 1000, /* that one command waits for */
    SHED_LOOK_MS = 100,
};

/* ---- the end of waiting -------------------------------------------------------------------------- */

/* Its request is answered, or its client is gone. */
static void end_wait(struct replica *replica, struct replica_client *client)
{
    struct blocked *blocked = blocked_of(client);
    if (blocked != NULL) {
        assert(replica->sessions->blocking->count > 0);
        tickets_abandon(blocked);
        blocked_reads_end(blocked);
        blocked_look_at(blocked, UINT64_MAX);
        client_end_wait(replica, client);
        replica->sessions->blocking->count--;
    }
}

bool replica_client_asks_for_items(const struct replica_client *client)
{
    return client->first_slot < client->blocking->pops_end;
}

bool blocking_unblock(struct replica *replica, struct replica_client *client, bool with_error)
{
    struct blocked *blocked = blocked_of(client);
    if (blocked == NULL || blocked->unblocking != BLOCKED_GOES_ON) {
        return false;
    }
    blocked->unblocking = with_error ? BLOCKED_ENDS_WITH_ERROR : BLOCKED_ENDS_WITH_NIL;
    client->patient_until_ms = 0;
    replica->sessions->has_leavers = true;
    blocked_look_at(blocked, replica->now_ms);
    replica_wake(replica);
    return true;
}

/* ---- the beginning ------------------------------------------------------------------------------- */

static struct blocked *begin_wait(struct replica *replica, struct replica_client *client, uint64_t timeout_ms)
{
    struct blocked *blocked = &client->blocking->blocked;
    assert(client->wait == NULL && blocked->ticket == NULL);
    const uint64_t waited_ms = client->first_slot == client->lane.first_slot ? client->lane.waited_ms : 0;
    const uint64_t left_ms = timeout_ms - min_u64(timeout_ms, waited_ms);
    *blocked = (struct blocked){
        .wait = {.begun_ms = replica->now_ms, .end = end_wait},
        .client = client,
        .rank = client->lane.rank,
        .ends_ms = timeout_ms == 0 ? UINT64_MAX : replica->now_ms + left_ms + 1, /* now is rounded down */
    };
    client->wait = &blocked->wait;
    replica->sessions->blocking->count++;
    return blocked;
}

/* False: the command is wrong, and is answered. */
static bool begin_wait_for_items(struct replica *replica, struct replica_client *client,
                                 const struct command_call *call)
{
    struct slot *slot = client_slot(client, client->first_slot);
    struct ticketed_pop pop;
    struct pop_content content;
    pop_ticket_write(&pop, (struct ticket){0}, &(struct ticket_news){0}, call, slot->encoded);
    const char *error = pop_ticket_read(&content, &pop.call);
    pop_ticket_end(&content);
    if (error != NULL || content.pop.keys_count > KEYS_MAX) {
        client_answer_error(replica, client, client->first_slot,
                            error != NULL ? error : "ERR too many keys: a command can wait for 10000");
        return false;
    }
    client_count_slot(replica, client, slot,
                      slot->bytes + (size_t)content.pop.keys_count * WAITERS_PLACE_BYTES);
    struct blocked *blocked = begin_wait(replica, client, content.pop.timeout_ms);
    blocked->awaits_idle = content.read.has_group && content.read.wish.claim_idle_ms != STREAM_CLAIMS_NOTHING;
    if ((call->command->flags & COMMAND_READ) != 0) {
        blocked_reads_begin(blocked);
    }
    client->patient_until_ms = client->info.is_plain ? blocked->ends_ms : 0;
    return true;
}

bool blocking_start_time(struct replica_client *client, const struct command_call *call)
{
    return client->wait != NULL || begin_wait_for_items(client->replica, client, call);
}

enum blocking_step blocking_begin(struct replica *replica, struct replica_client *client,
                                  struct ticket_login login, const struct command_call *call,
                                  struct ticketed_pop *pop)
{
    if (blocked_is_gone(client)) {
        blocked_disconnect(client);
        return BLOCKING_IS_OVER;
    }
    if (!blocking_start_time(client, call)) {
        return BLOCKING_IS_OVER;
    }
    struct blocked *blocked = blocked_of(client);
    assert(!tickets_is_in_line(blocked));
    if (client_is_blocked(client) && blocked_may_time_out(blocked)) { /* its pop was lost, or held up */
        blocked_time_out(client);
        return BLOCKING_IS_OVER;
    }
    if (blocked->only_reads) {
        return BLOCKING_READS;
    }
    if (client->info.is_plain && !tickets_can_be_followed(replica)) {
        replica->sessions->blocking->holds_pops = true;
        return BLOCKING_AWAITS_CLUSTER;
    }
    if (polling_try_resume(blocked, call) || pop_room_holds(replica)) {
        return BLOCKING_WAITS;
    }
    const uint64_t number = tickets_draw(blocked);
    struct ticket_news news = tickets_describe(client, login, blocked->polls);
    news.rank = blocked->rank;
    pop_ticket_write(pop, (struct ticket){replica->process_id, number}, &news, call,
                     client_slot(client, client->first_slot)->encoded);
    return BLOCKING_POPS;
}

bool blocking_sleep(struct replica *replica, struct replica_client *client, uint64_t timeout_ms, uint64_t ms)
{
    if (blocked_is_gone(client) || (client->wait != NULL && blocked_time_is_over(blocked_of(client)))) {
        return false;
    }
    struct blocked *blocked =
        client->wait != NULL ? blocked_of(client) : begin_wait(replica, client, timeout_ms);
    assert(blocked->wait.kind != WAITS_FOR_ITEMS && blocked->ticket == NULL);
    blocked->wait.kind = WAITS_FOR_DISKS;
    blocked->wait.is_asleep = true;
    blocked_look_at(blocked, min_u64(replica->now_ms + ms, blocked->ends_ms));
    return true;
}

/* ---- what the log says --------------------------------------------------------------------------- */

/* Such a reply is not kept among the waiters. It leaves as that of LPOP does. */
static bool has_deferred_value(const struct replica *replica)
{
    return byte_buffer_size(&replica->application->deferred) > 0;
}

/* NULL: the requester does not take the result, and is seen to. A client that has only closed its side still
 * gets a reply that cannot be undone. */
static struct blocked *find_taker(struct replica *replica, struct requester requester,
                                  const struct applied_pop *pop)
{
    struct replica_client *client = requester.client;
    assert(pop->has_command && !pop->content.news.is_v8);
    if (blocked_is_gone(client) &&
        (!client->open || pop->reply == NULL ||
         (!has_deferred_value(replica) &&
          pop_ticket_reply_has_items(&pop->content, byte_buffer_front(pop->reply))))) {
        blocked_disconnect(client);
        return NULL;
    }
    if (pop->is_void) {
        client_requeue_slot(replica, client, requester.number, NULL);
        return NULL;
    }
    if (replica->has_monitors && !client_is_blocked(client)) {
        blocked_tell_monitors(client, client->first_slot);
    }
    return blocked_of(client);
}

void blocking_on_pop(struct replica *replica, struct requester requester, const struct applied_pop *pop)
{
    if (requester.client != NULL && pop->content.news.only_tries) {
        tried_pops_on_pop(requester, pop);
        requester.client = NULL;
    }
    struct blocked *taker = requester.client == NULL ? NULL : find_taker(replica, requester, pop);
    if (taker != NULL && pop->reply != NULL && has_deferred_value(replica)) {
        end_wait(replica, requester.client);
        replica->requesters->answer_in_parts(requester.client, requester.number, &replica->application->reply,
                                             &replica->application->deferred);
    } else if (taker != NULL) {
        tickets_on_pop(taker, pop->reply);
    }
    tickets_follow(replica, pop->content.ticket);
    if (requester.client != NULL) {
        client_maybe_free(replica, requester.client);
    }
}

/* ---- once in a round ----------------------------------------------------------------------------- */

static void on_due(struct blocked *blocked)
{
    const bool ends_here =
        blocked->wait.kind == WAITS_FOR_ITEMS ||
        (blocked->wait.kind == WAITS_FOR_DISKS && blocked->unblocking >= BLOCKED_ENDS_WITH_ERROR);
    if (tickets_is_in_line(blocked)) {
        tickets_on_due(blocked);
    } else if (ends_here && blocked_may_time_out(blocked) && !blocked_has_pop_in_flight(blocked) &&
               !blocked->client->is_paused) {
        blocked_time_out(blocked->client);
    } else {
        blocked_wake(blocked); /* a pop is redirected; WAIT looks again, or answers */
    }
}

/* A pop or claim that is in flight ends first. But a removed node will not hear of that. */
static void send_away(struct replica *replica, struct replica_client *client)
{
    struct blocked *blocked = blocked_of(client);
    client->patient_until_ms = 0;
    if (replica->membership->left) {
        tickets_abandon(blocked);
    }
    if (blocked->wait.kind == WAITS_FOR_DISKS) {
        blocked->ends_ms = replica->now_ms; /* WAIT answers what it knows */
        blocked_wake(blocked);
    } else if (!blocked_has_pop_in_flight(blocked) &&
               (blocked_is_gone(client) || !tickets_has_offer(blocked))) {
        blocked_disconnect(client);
    }
}

/* Requests that wait may take half of the memory for all requests. Otherwise nobody could push any more. */
static void look_at_all(struct replica *replica, bool sheds, bool has_other_users)
{
    const uint64_t bytes_max = replica->options.pending_bytes_max / 2 / replica->sessions->clients_count;
    FOR_EACH_CLIENT (client, replica) {
        struct blocked *blocked = blocked_of(client);
        if (blocked == NULL) {
            continue;
        }
        if (replica->now_ms >= replica->input_ends_ms) {
            send_away(replica, client);
        } else if (sheds && blocked->wait.is_asleep && client->pending_bytes > bytes_max &&
                   !tickets_has_offer(blocked)) {
            blocked->unblocking = BLOCKED_IS_SHED;
            client->patient_until_ms = 0;
            blocked_look_at(blocked, replica->now_ms);
        } else if (blocked_is_misplaced(blocked)) {
            blocked_look_at(blocked, replica->now_ms);
        } else if (has_other_users && blocked->only_reads) {
            blocked_wake(blocked); /* it is judged again */
        }
    }
}

static void tick(struct replica *replica)
{
    struct blocking *blocking = replica->sessions->blocking;
    if (blocking->count == 0) {
        return;
    }
    const bool has_led = blocking->leads, has_other_users = replica->has_other_users;
    const bool sheds =
        replica->pending_bytes >= replica->options.pending_bytes_max && replica->now_ms >= blocking->shed_ms;
    blocking->leads = replica_leads(replica);
    blocking->shed_ms = sheds ? replica->now_ms + SHED_LOOK_MS : blocking->shed_ms;
    if (blocking->holds_pops && tickets_can_be_followed(replica)) {
        blocking->holds_pops = false;
        replica_wake(replica);
    }
    for (struct replica_client *client = TAILQ_FIRST(&replica->sessions->ready); client != NULL;
         client = TAILQ_NEXT(client, of_ready)) {
        if (client->wait != NULL && blocked_is_gone(client)) {
            send_away(replica, client);
        }
    }
    if (sheds || has_other_users || (has_led && !blocking->leads) ||
        replica->now_ms >= replica->input_ends_ms) {
        look_at_all(replica, sheds, has_other_users);
    }
    struct timer *due;
    while ((due = timers_take_due(&blocking->timers, replica->now_ms)) != NULL) {
        on_due(TIMERS_ITEM(due, struct blocked, timer));
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return timers_next_ms(&replica->sessions->blocking->timers);
}

static void check(const struct replica *replica)
{
    uint64_t count = 0;
    FOR_EACH_CLIENT (client, replica) {
        const struct blocked *blocked = blocked_of(client);
        if (blocked != NULL) {
            assert(blocked == &client->blocking->blocked && blocked->client == client);
            assert(blocked->wait.kind == WAITS_FOR_DISKS || replica_client_asks_for_items(client));
            assert(blocked->ticket == NULL ||
                   (!blocked->only_reads && blocked->wait.kind != WAITS_FOR_DISKS));
            /* Its timeout is not forgotten. */
            assert(!blocked->wait.is_asleep || blocked->ends_ms == UINT64_MAX || blocked->timer.place != 0 ||
                   blocked_is_gone(client));
            count++;
        }
    }
    assert(count == replica->sessions->blocking->count);
}

const struct feature blocking_feature = {
    .node_bytes = sizeof(struct blocking),
    .client_bytes = sizeof(struct client_blocking),
    .close = end_wait,
    .tick = tick,
    .end_turn = tick, /* for connections that end */
    .deadline_ms = deadline_ms,
    .check = check,
};
