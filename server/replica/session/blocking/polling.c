/* polling.c: see polling.h. */
#include "polling.h"

#include "clocks.h"
#include "group_delivery.h"
#include "map_pace.h"
#include "missed_moves.h"
#include "replica_state.h"
#include "rules.h"
#include "storage_hash.h"
#include "ticket_reports.h"

enum { ASK_AGAIN_MS = 200, READ_INDEX_MS_MAX = 100 };

struct polling {
    uint64_t asked_ms; /* for a read index, last */
};

struct client_polling {
    uint64_t ticket; /* the number of the one that was kept at its last timeout; 0: none */
};

/* The order of the keys does not count: Sidekiq shuffles them. Never 0. */
static uint64_t hash_command(const struct replica *replica, const struct command_call *call,
                             const struct blocking_pop *pop)
{
    const uint64_t seed = replica->process_id + call->command->opcode;
    uint64_t of_keys = 0, of_rest = seed;
    for (const struct argument *word = call->arguments + 1; word < call->arguments + call->count; word++) {
        if (word >= pop->keys && word < pop->keys + pop->keys_count) {
            of_keys += storage_hash_chain(seed, word->bytes, word->size);
        } else {
            of_rest = storage_hash_chain(of_rest, word->bytes, word->size);
        }
    }
    return (of_keys ^ of_rest) | 1;
}

/* Otherwise it would get an error for a key's type, or make its consumer again. */
static bool would_only_wait(struct replica *replica, const struct pop_content *content)
{
    const struct command_context now = {.map = replica->map, .log_time_ms = clocks_stamp_ms(replica)};
    struct map_task nobody_waits = {0}, *before = map_set_task(replica->map, &nobody_waits);
    bool waits = true;
    for (uint32_t i = 0; i < content->pop.keys_count && waits; i++) {
        const struct argument *key = &content->pop.keys[i];
        waits =
            content->read.has_group
                ? group_delivery_has_consumer(&now, content->database, key, &content->read)
                : !map_look(replica->map, content->database, key->bytes, key->size, &(struct map_value){0});
    }
    (void)map_set_task(replica->map, before);
    return waits && nobody_waits.stop == TASK_GOES_ON;
}

static bool may_resume(const struct blocked *blocked, const struct own_ticket *ticket,
                       const struct pop_content *content)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
    return blocked->polls && waiter != NULL && waiter->state == POP_WAITING && !replica->is_within_entry &&
           (client->info.is_plain || replica_leads(replica)) &&
           client_mark(client, client->first_slot).place == command_codec_mark(waiter->encoded).place &&
           would_only_wait(replica, content);
}

/* NULL: it has none, or not any more. */
static struct own_ticket *take_kept(const struct replica_client *client)
{
    const uint64_t number = client->polling->ticket;
    client->polling->ticket = 0;
    return number == 0 ? NULL : ticket_reports_find_kept(client->replica, number);
}

/* Its last request was the same, and has timed out. */
static bool asks_again(const struct blocked *blocked)
{
    const struct last_timeout *last = &blocked->client->blocking->last_timeout;
    return blocked->command_hash == last->command_hash && blocked->client->first_slot == last->slot + 1;
}

static bool is_poll(const struct blocked *blocked)
{
    return asks_again(blocked) &&
           blocked->wait.begun_ms <= blocked->client->blocking->last_timeout.ms + ASK_AGAIN_MS;
}

enum polling_start polling_begin(struct blocked *blocked, const struct command_call *call)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    struct pop_content content = {.database = call->database};
    if (transaction_is(call->command) || rules_in_force(replica) < COMMAND_RULES_VERSION_OF_POLLING ||
        pop_content_read_command(&content, call) != NULL) {
        return POLLING_POPS;
    }
    blocked->command_hash = hash_command(replica, call, &content.pop);
    blocked->is_move = content.pop.destination != NULL;
    blocked->polls = blocked->ends_ms != UINT64_MAX && is_poll(blocked);
    struct own_ticket *ticket = take_kept(client);
    if (ticket != NULL && may_resume(blocked, ticket, &content)) {
        missed_moves_forget(replica, client);
        ticket_reports_resume(ticket, blocked, client_mark(client, client->first_slot).flight);
        blocked->wait.was_sent = true;
        blocked_sleep_for_items(blocked);
        return POLLING_RESUMES;
    }
    if (ticket != NULL) {
        ticket_reports_set_fate(replica, ticket, TICKET_WITHDRAWN);
    }
    if (asks_again(blocked) && missed_moves_are_possible(client)) {
        return POLLING_AWAITS_LOG;
    }
    if (asks_again(blocked) && missed_moves_answer(client)) {
        return POLLING_IS_OVER;
    }
    missed_moves_forget(replica, client);
    /* A move pushes. But workers that poll with moves would withdraw each other's tickets for ever. */
    if (blocked->is_move && !blocked->polls && ticket_reports_has_kept(replica)) {
        ticket_reports_withdraw_kept(replica);
        replica_wake(replica);
        return POLLING_WAITS;
    }
    return POLLING_POPS;
}

/* Otherwise a push that was acknowledged before the request may still be unknown here. */
static bool is_up_to_date(const struct blocked *blocked)
{
    return blocked->client->replica->sessions->freshness.known_ms > blocked->wait.begun_ms;
}

bool polling_may_keep_ticket(const struct blocked *blocked)
{
    const struct replica_client *client = blocked->client;
    const struct replica *replica = client->replica;
    const struct own_ticket *ticket = blocked->ticket;
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
    return blocked->polls && replica->now_ms >= blocked->ends_ms && blocked->unblocking == BLOCKED_GOES_ON &&
           !blocked_is_gone(client) && client->end_slot == client->first_slot + 1 &&
           ticket->fate == TICKET_OPEN && !ticket->is_revoked && waiter != NULL &&
           waiter->state == POP_WAITING && !replica->shutting_down &&
           (replica_leads(replica) || replica_has_fresh_leader(replica)) &&
           (is_up_to_date(blocked) || replica->now_ms < blocked->ends_ms + READ_INDEX_MS_MAX);
}

void polling_time_out(struct blocked *blocked)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    if (is_up_to_date(blocked)) {
        client->polling->ticket = blocked->ticket->link.hash;
        missed_moves_expect(blocked);
        ticket_reports_keep(replica, blocked->ticket, replica->now_ms + ASK_AGAIN_MS);
        blocked_time_out(client);
        return;
    }
    if (replica->sessions->polling->asked_ms <= blocked->wait.begun_ms ||
        replica->sessions->polling->asked_ms + READ_INDEX_MS_MAX <= replica->now_ms) {
        replica->sessions->polling->asked_ms = replica->now_ms;
        replica->sessions->freshness.wants_to_know = replica->sessions->freshness.is_awaited = true;
    }
    blocked_look_at(blocked, replica->now_ms + 1);
}

static void withdraw_own(struct replica *replica, struct replica_client *client)
{
    struct own_ticket *ticket = take_kept(client);
    if (ticket != NULL) {
        ticket_reports_set_fate(replica, ticket, TICKET_WITHDRAWN);
    }
}

/* The withdrawals come before the write in the log, so it serves nobody who has stopped asking. */
void polling_note_request(struct replica_client *client, const struct command_call *call)
{
    if (!ticket_reports_has_kept(client->replica) || client->kind == CLIENT_INTERNAL ||
        pop_ticket_may_wait(call)) {
        return;
    }
    if ((call->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0) {
        ticket_reports_withdraw_kept(client->replica);
    } else {
        withdraw_own(client->replica, client);
    }
}

const struct feature polling_feature = {.node_bytes = sizeof(struct polling),
                                        .client_bytes = sizeof(struct client_polling),
                                        .close = withdraw_own,
                                        .note_users = ticket_reports_withdraw_kept};
