/* polling.c: see polling.h. */
#include "polling.h"

#include "deferred_polls.h"
#include "minimum.h"
#include "replica_state.h"
#include "rules.h"
#include "storage_hash.h"
#include "ticket_reports.h"

enum { ASK_AGAIN_MS = 200 };

struct polling {
    uint64_t term; /* whose leader was told of all that poll */
    TAILQ_HEAD(, client_polling) pausing;
};

struct client_polling {
    uint64_t ticket; /* the number of the one that was kept at its last timeout; 0: none */
    uint64_t serial; /* of the message with its last change */
    bool has_several_keys;
    uint64_t pausing; /* the number of the ticket that is being paused; 0: it is not in that list */
    uint64_t index;   /* of the receipt for that; UINT64_MAX: none has come */
    struct replica_client *client;
    TAILQ_ENTRY(client_polling) of_pausing;
};

/* ---- its next request ---- */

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

static bool may_resume(const struct blocked *blocked, const struct own_ticket *ticket)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
    return blocked->polls && waiter != NULL && waiter->state == POP_WAITING && !replica->is_within_entry &&
           (client->info.is_plain || replica_leads(replica)) &&
           client_mark(client, client->first_slot).place == command_codec_mark(waiter->encoded).place;
}

/* NULL: it has none, or not any more. */
static struct own_ticket *take_kept(const struct replica_client *client)
{
    const uint64_t number = client->polling->ticket;
    client->polling->ticket = 0;
    return number == 0 ? NULL : ticket_reports_find_kept(client->replica, number);
}

/* Its last request was the same, and has just timed out. */
static bool is_poll(const struct blocked *blocked)
{
    const struct last_timeout *last = &blocked->client->blocking->last_timeout;
    return blocked->command_hash == last->command_hash && blocked->client->first_slot == last->slot + 1 &&
           blocked->wait.begun_ms <= last->ms + ASK_AGAIN_MS;
}

static struct ticket name_of(const struct blocked *blocked)
{
    return (struct ticket){blocked->client->replica->process_id, blocked->ticket->link.hash};
}

/* Without a receipt by then, its timer cancels the ticket. */
static uint64_t receipt_due_ms(const struct replica *replica)
{
    return replica->now_ms + replica->options.election_timeout_ms / 2;
}

static void send_resume(const struct blocked *blocked)
{
    struct replica_client *client = blocked->client;
    const uint8_t *command = client_slot(client, client->first_slot)->encoded;
    const struct poll_change change = {
        .ticket = name_of(blocked),
        .rank = blocked->rank,
        .flight = client_mark(client, client->first_slot).flight,
        .command_bytes = client->polling->has_several_keys ? (uint32_t)command_codec_whole_size(command) : 0,
    };
    client->polling->serial = deferred_polls_send(client->replica, &change, command);
}

bool polling_try_resume(struct blocked *blocked, const struct command_call *call)
{
    struct replica_client *client = blocked->client;
    struct replica *replica = client->replica;
    struct pop_content content = {.database = call->database};
    if (transaction_is(call->command) || rules_in_force(replica) < COMMAND_RULES_VERSION_OF_EXACT_TIMEOUTS ||
        pop_content_read_command(&content, call) != NULL) {
        return false;
    }
    blocked->command_hash = hash_command(replica, call, &content.pop);
    blocked->polls = blocked->ends_ms != UINT64_MAX && is_poll(blocked);
    client->polling->has_several_keys = content.pop.keys_count > 1;
    struct own_ticket *ticket = take_kept(client);
    if (ticket == NULL) {
        return false;
    }
    if (!may_resume(blocked, ticket)) {
        ticket_reports_set_fate(replica, ticket, TICKET_WITHDRAWN);
        return false;
    }
    ticket_reports_resume(ticket, blocked);
    blocked->wait.was_sent = blocked->needs_pop = true;
    blocked_sleep_for_items(blocked);
    send_resume(blocked);
    blocked_look_at(
        blocked, min_u64(receipt_due_ms(replica), blocked->awaits_idle ? replica->now_ms : blocked->ends_ms));
    if (replica->has_monitors) {
        blocked_tell_monitors(client, client->first_slot);
    }
    return true;
}

/* ---- its timeout ---- */

/* Nothing is taken for it, and nothing but its timeout ends its wait. */
static bool only_waits(const struct blocked *blocked)
{
    const struct replica *replica = blocked->client->replica;
    const struct own_ticket *ticket = blocked->ticket;
    const struct pop_waiter *waiter = ticket_reports_waiter(replica, ticket);
    return blocked->unblocking == BLOCKED_GOES_ON && !blocked_is_gone(blocked->client) &&
           ticket->fate == TICKET_OPEN && !ticket->is_revoked && waiter != NULL &&
           waiter->state == POP_WAITING;
}

static bool is_pausing(const struct blocked *blocked)
{
    return blocked != NULL && blocked->ticket != NULL &&
           blocked->ticket->link.hash == blocked->client->polling->pausing;
}

bool polling_may_pause(const struct blocked *blocked)
{
    const struct replica *replica = blocked->client->replica;
    return blocked->polls && replica->now_ms >= blocked->ends_ms && !is_pausing(blocked) &&
           only_waits(blocked) && !replica->shutting_down;
}

static void end_pause(struct replica *replica, struct client_polling *own)
{
    if (own->pausing != 0) {
        own->pausing = 0;
        TAILQ_REMOVE(&replica->sessions->polling->pausing, own, of_pausing);
    }
}

static void send_pause(const struct blocked *blocked)
{
    struct replica_client *client = blocked->client;
    client->polling->index = UINT64_MAX;
    client->polling->serial = deferred_polls_send(
        client->replica, &(struct poll_change){name_of(blocked), .is_paused = true}, NULL);
    client->replica->sessions->freshness.wants_to_know = true;
}

void polling_pause(struct blocked *blocked)
{
    struct replica *replica = blocked->client->replica;
    struct client_polling *own = blocked->client->polling;
    end_pause(replica, own);
    own->client = blocked->client;
    own->pausing = blocked->ticket->link.hash;
    TAILQ_INSERT_TAIL(&replica->sessions->polling->pausing, own, of_pausing);
    send_pause(blocked);
    blocked_look_at(blocked, receipt_due_ms(replica));
}

static void maybe_time_out(struct replica *replica, struct client_polling *own)
{
    struct blocked *blocked = blocked_of(own->client);
    if (!is_pausing(blocked) || blocked->ticket->fate != TICKET_OPEN) {
        end_pause(replica, own);
    } else if (replica->sessions->freshness.known_ms >= blocked->ends_ms &&
               map_get_meta(replica->map)->applied_index >= own->index && only_waits(blocked)) {
        own->ticket = own->pausing;
        end_pause(replica, own);
        ticket_reports_keep(replica, blocked->ticket, replica->now_ms + ASK_AGAIN_MS);
        blocked_time_out(own->client);
    }
}

/* ---- the leader ---- */

static void take_receipt(struct replica *replica, const struct polls_head *head,
                         const struct poll_change *change)
{
    struct own_ticket *ticket = change->ticket.process_id == replica->process_id
                                    ? ticket_reports_find(replica, change->ticket.number)
                                    : NULL;
    if (ticket == NULL || ticket->blocked == NULL || ticket->fate != TICKET_OPEN) {
        return;
    }
    struct blocked *blocked = ticket->blocked;
    const bool is_latest = blocked->client->polling->serial == head->serial;
    if (change->is_refused) {
        ticket_reports_set_fate(replica, ticket, TICKET_CANCELLED);
    } else if (is_latest && change->is_paused) {
        blocked->client->polling->index = head->index;
    } else if (is_latest && !is_pausing(blocked)) {
        blocked_set_rank(blocked, change->rank);
        blocked_sleep_on(blocked);
    }
}

static void take_receipts(struct replica *replica)
{
    struct argument rest = argument_of_buffer(&replica->deferred_polls->receipts), changes;
    struct polls_head head;
    struct poll_change change;
    const uint8_t *command;
    while (deferred_polls_read(&rest, &head, &changes)) {
        while (poll_changes_take(&changes, &change, &command)) {
            take_receipt(replica, &head, &change);
        }
    }
    byte_buffer_deinit(&replica->deferred_polls->receipts);
}

static void tell_new_leader(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        const struct blocked *blocked = blocked_of(client);
        if (blocked != NULL && blocked->polls && blocked->ticket != NULL && blocked->ticket->is_in_line &&
            blocked->ticket->fate == TICKET_OPEN) {
            (is_pausing(blocked) ? send_pause : send_resume)(blocked);
        }
    }
}

static void tick(struct replica *replica)
{
    struct polling *polling = replica->sessions->polling;
    if (replica->raft == NULL) {
        return;
    }
    take_receipts(replica);
    if (polling->term != raft_get_term(replica->raft) && raft_leader(replica->raft) != RAFT_NODE_NONE) {
        polling->term = raft_get_term(replica->raft);
        tell_new_leader(replica);
    }
    for (struct client_polling *own = TAILQ_FIRST(&polling->pausing), *next; own != NULL; own = next) {
        next = TAILQ_NEXT(own, of_pausing);
        maybe_time_out(replica, own);
    }
}

/* Changes and receipts may come up at the very end of a turn. */
static bool is_busy(const struct replica *replica)
{
    const struct deferred_polls *polls = replica->deferred_polls;
    return byte_buffer_size(&polls->receipts) > 0 ||
           (byte_buffer_size(&polls->unsent) > 0 && raft_leader(replica->raft) != RAFT_NODE_NONE);
}

static void start(struct replica *replica)
{
    TAILQ_INIT(&replica->sessions->polling->pausing);
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    struct own_ticket *ticket = take_kept(client);
    if (ticket != NULL) {
        ticket_reports_set_fate(replica, ticket, TICKET_WITHDRAWN);
    }
    end_pause(replica, client->polling);
}

const struct feature polling_feature = {
    .node_bytes = sizeof(struct polling),
    .client_bytes = sizeof(struct client_polling),
    .start = start,
    .close = on_close,
    .tick = tick,
    .end_turn = tick,
    .is_busy = is_busy,
    .note_users = ticket_reports_withdraw_kept,
};
