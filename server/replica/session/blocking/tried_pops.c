/* tried_pops.c: see tried_pops.h. */
#include "tried_pops.h"

#include "application.h"
#include "batch.h"
#include "blocked.h"
#include "forwarding.h"
#include "map_pace.h"
#include "membership.h"
#include "minimum.h"
#include "pop_room.h"
#include "replica_state.h"
#include "rules.h"
#include "ticket_reports.h"
#include "tickets.h"

enum {
    CHAIN_BYTES_MAX = 512 * 1024, /* of its client's requests */
    CHAIN_LENGTH_MIN = 8,
    RECENT_REQUESTS = 1024, /* a connection that has sent something behind a pop may do so again */
    KEYS_MAX = 64,
};

struct client_tried_pops {
    uint64_t followed_end; /* the number behind its last request that arrived behind a pop; 0: none has */
    uint64_t empty_end;    /* ... behind its last pop that has tried in vain */
    uint64_t broken_at;    /* its first unanswered request when a chain came back last, plus 1; 0: never */
    uint64_t ends_ms;      /* the latest timeout of the pops in flight */
};

/* ---- which requests go ---- */

bool tried_pops_note(struct replica_client *client, uint64_t number)
{
    struct client_tried_pops *tried = client->tried_pops;
    if (client->first_slot < client->blocking->pops_end) {
        tried->followed_end = number + 1;
    }
    return number == client->first_slot && tried->followed_end != 0 &&
           number < tried->followed_end + RECENT_REQUESTS;
}

/* A chain is only as long as what has gone well since the last one broke. Otherwise a long pipeline of pops
 * that often wait would be written to the log again and again. */
static bool is_too_long(const struct replica_client *client, uint64_t number)
{
    const uint64_t broken_at = client->tried_pops->broken_at;
    return client->chain.bytes + client_slot(client, number)->bytes > CHAIN_BYTES_MAX ||
           (broken_at != 0 &&
            number - client->chain.begin >= max_u64(CHAIN_LENGTH_MIN, client->first_slot + 1 - broken_at));
}

bool tried_pops_hold(const struct replica_client *client, uint64_t number)
{
    const struct replica *replica = client->replica;
    const struct slot *slot = client_slot(client, number);
    if (number == client->first_slot || !client_is_chained(client, number) ||
        command_runs_script(slot->command) || slot->has_order || is_too_long(client, number)) {
        return true;
    }
    const struct requester last =
        replica_leads(replica) ? batch_last_requester(replica) : forwarding_last_requester(replica);
    return last.client != client || last.number != client_open_before(client, number);
}

/* Otherwise blocking.c knows what to do. */
static bool may_try(const struct replica *replica, const struct replica_client *client)
{
    return replica->raft != NULL && client->wait == NULL && !blocked_is_gone(client) &&
           !replica->shutting_down && (client->info.is_plain || replica_leads(replica)) &&
           rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_CHAINS && tickets_can_be_followed(replica) &&
           !pop_room_is_full(replica) && !ticket_reports_has_kept(replica);
}

/* The end of a connection is read after its last requests. By then a chain would have taken a job. */
static bool has_just_left(const struct replica *replica, const struct replica_client *client)
{
    return client->chain.begin == 0 && client->connection != NULL && replica->io.has_hung_up != NULL &&
           replica->io.has_hung_up(client->info.file_descriptor);
}

static bool has_any_key(struct replica *replica, const struct pop_content *content)
{
    if (replica->is_within_command) {
        return false;
    }
    struct map_task nobody_waits = {0}, *before = map_set_task(replica->map, &nobody_waits);
    bool has = false;
    for (uint32_t i = 0; i < content->pop.keys_count && !has; i++) {
        const struct argument *key = &content->pop.keys[i];
        has = map_look(replica->map, content->database, key->bytes, key->size, &(struct map_value){0});
    }
    (void)map_set_task(replica->map, before);
    return has;
}

bool tried_pops_begin(struct requester requester, struct ticket_login login, const struct command_call *call,
                      struct ticketed_pop *pop)
{
    struct replica_client *client = requester.client;
    struct replica *replica = client->replica;
    struct client_tried_pops *tried = client->tried_pops;
    if (client->end_slot - client->first_slot == 1 || requester.number < tried->empty_end ||
        transaction_is(call->command) || (call->command->flags & COMMAND_WRITE) == 0 ||
        !may_try(replica, client)) {
        return false;
    }
    struct pop_content content = {.database = call->database};
    /* Behind a write it shares that entry. Otherwise a try that finds nothing would cost one. */
    if (pop_content_read_command(&content, call) != NULL || content.pop.keys_count > KEYS_MAX ||
        (client->proposed_count == 0 && !has_any_key(replica, &content)) || has_just_left(replica, client)) {
        return false;
    }
    const uint64_t ends_ms =
        content.pop.timeout_ms == 0 ? UINT64_MAX : replica->now_ms + content.pop.timeout_ms;
    tried->ends_ms = max_u64(client->chain.begin == 0 ? 0 : tried->ends_ms, ends_ms);
    struct slot *slot = client_slot(client, requester.number);
    struct ticket_news news = tickets_describe(client, login, false);
    news.only_tries = true;
    news.is_final = client_must_log(client, requester.number);
    slot->ticket = ++replica->sessions->blocking->last_number;
    pop_ticket_write(pop, (struct ticket){replica->process_id, slot->ticket}, &news, call, slot->encoded);
    return true;
}

void tried_pops_end_begin(struct requester requester)
{
    struct replica_client *client = requester.client;
    if (requester.number < client->first_slot) {
        return; /* it was refused */
    }
    struct slot *slot = client_slot(client, requester.number);
    if (slot->state != SLOT_PROPOSED) {
        slot->ticket = 0;
        return;
    }
    client->chain.begin = client->chain.begin != 0 ? client->chain.begin : requester.number + 1;
    if (!client_must_log(client, requester.number)) {
        ticket_reports_await_reply(client, ticket_reports_add(client->replica, slot->ticket));
        client->lane.ticket = slot->ticket;
    }
}

bool tried_pops_are_patient(struct requester requester)
{
    const struct replica_client *client = requester.client;
    return client->info.is_plain && !blocked_is_gone(client) &&
           client->replica->now_ms < min_u64(client->tried_pops->ends_ms, client->replica->input_ends_ms);
}

/* ---- what becomes of them ---- */

/* NULL: it has none, or that is abandoned. */
static struct own_ticket *find_open_ticket(const struct replica *replica, const struct slot *slot)
{
    struct own_ticket *ticket = slot->ticket == 0 ? NULL : ticket_reports_find(replica, slot->ticket);
    return ticket != NULL && ticket->fate == TICKET_OPEN ? ticket : NULL;
}

void tried_pops_forget(struct requester requester, bool may_have_run)
{
    struct replica_client *client = requester.client;
    struct replica *replica = client->replica;
    struct slot *slot = client_slot(client, requester.number);
    struct own_ticket *ticket = find_open_ticket(replica, slot);
    if (ticket != NULL && may_have_run) {
        ticket_reports_set_fate(replica, ticket, TICKET_ABANDONED);
    } else if (ticket != NULL) {
        ticket_reports_remove(replica, ticket);
    }
    if (client_is_chained(client, requester.number)) {
        client->tried_pops->broken_at = client->first_slot + 1;
    }
    if (slot->ticket != 0) {
        slot->waiting_since_ms = replica->now_ms;
        slot->ticket = 0;
    }
}

/* The connection ends before the reply to this request. Later ones are in the log, and cannot be dropped. */
static void end_connection_at(struct replica_client *client, uint64_t number)
{
    if (!client_slot(client, number)->is_silent || !client->closing) {
        for (uint64_t later = number; later < client->end_slot; later++) {
            client_slot(client, later)->is_silent = true;
            byte_buffer_deinit(&client_slot(client, later)->reply);
        }
    }
    client->closing = client->lane.is_unanswered = true;
    client_finish_slot(client->replica, client, number);
}

/* Its client is gone, or has closed its side. A gateway takes the items, and returns them itself. The reply
 * to a write behind the pop must not be withheld, so neither is this one. */
static bool gives_items_back(struct requester requester, const struct applied_pop *pop)
{
    const struct replica_client *client = requester.client;
    if (waiters_find(client->replica->waiters, pop->content.ticket) == NULL) {
        return false;
    }
    return find_open_ticket(client->replica, client_slot(client, requester.number)) == NULL ||
           (blocked_is_gone(client) && !client_is_lane(client) &&
            client->writes_end <= requester.number + 1 &&
            pop_ticket_reply_has_items(&pop->content, byte_buffer_front(pop->reply)));
}

void tried_pops_on_pop(struct requester requester, const struct applied_pop *pop)
{
    struct replica_client *client = requester.client;
    struct replica *replica = client->replica;
    struct application *application = replica->application;
    if (pop->is_void || pop->reply == NULL) {
        client->tried_pops->empty_end = requester.number + 1;
        replica->requesters->give_back(replica, requester, NULL);
        return;
    }
    if (replica->has_monitors) {
        blocked_tell_monitors(client, requester.number);
    }
    if (gives_items_back(requester, pop)) {
        tried_pops_forget(requester, true);
        end_connection_at(client, requester.number);
    } else if (client->open && byte_buffer_size(&application->deferred) > 0) {
        replica->requesters->answer_in_parts(client, requester.number, &application->reply,
                                             &application->deferred);
    } else {
        blocked_answer(client, requester.number, pop->reply);
    }
    client_maybe_free(replica, client);
}

/* A removed node will not see its tries applied. */
static void tick(struct replica *replica)
{
    if (!replica->membership->left) {
        return;
    }
    FOR_EACH_CLIENT (client, replica) {
        for (uint64_t n = client->first_slot; client->chain.begin != 0 && n < client->end_slot; n++) {
            struct own_ticket *ticket = find_open_ticket(replica, client_slot(client, n));
            if (ticket != NULL && client_slot(client, n)->state == SLOT_PROPOSED) {
                ticket_reports_set_fate(replica, ticket, TICKET_ABANDONED);
            }
        }
    }
}

const struct feature tried_pops_feature = {.client_bytes = sizeof(struct client_tried_pops), .tick = tick};
