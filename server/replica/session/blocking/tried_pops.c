/* tried_pops.c: see tried_pops.h. */
#include "tried_pops.h"

#include "application.h"
#include "blocked.h"
#include "map_pace.h"
#include "membership.h"
#include "minimum.h"
#include "pop_room.h"
#include "replica_state.h"
#include "ticket_reports.h"
#include "tickets.h"

enum { KEYS_MAX = 64 };

struct client_tried_pops {
    uint64_t empty_end; /* the number behind its last pop that has tried in vain */
    uint64_t ends_ms;   /* the timeout of the one in flight */
};

/* ---- which requests go ---- */

/* Otherwise blocking.c knows what to do. */
static bool may_try(const struct replica *replica, const struct replica_client *client)
{
    return replica->raft != NULL && client->wait == NULL && !blocked_is_gone(client) &&
           !replica->shutting_down && (client->info.is_plain || replica_leads(replica)) &&
           tickets_can_be_followed(replica) && !pop_room_is_full(replica);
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
    if (requester.number == client->first_slot || client_must_log(client, requester.number) ||
        requester.number < tried->empty_end || transaction_is(call->command) ||
        (call->command->flags & COMMAND_WRITE) == 0 || !may_try(replica, client)) {
        return false;
    }
    struct pop_content content = {.database = call->database};
    /* Behind a write it shares that entry. Otherwise a try that finds nothing would cost one. */
    if (pop_content_read_command(&content, call) != NULL || content.pop.keys_count > KEYS_MAX ||
        (client->proposed_count == 0 && !has_any_key(replica, &content))) {
        return false;
    }
    tried->ends_ms = content.pop.timeout_ms == 0 ? UINT64_MAX : replica->now_ms + content.pop.timeout_ms;
    struct slot *slot = client_slot(client, requester.number);
    struct ticket_news news = tickets_describe(client, login, false);
    news.only_tries = true;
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
    ticket_reports_await_reply(client, ticket_reports_add(client->replica, slot->ticket));
    client->lane.ticket = slot->ticket;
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
    if (slot->ticket != 0) {
        patience_start(replica, slot);
        slot->ticket = 0;
    }
}

/* Its client is gone, or has closed its side. A gateway takes the items, and returns them itself. */
static bool gives_items_back(struct requester requester, const struct applied_pop *pop)
{
    const struct replica_client *client = requester.client;
    if (waiters_find(client->replica->waiters, pop->content.ticket) == NULL) {
        return false;
    }
    return find_open_ticket(client->replica, client_slot(client, requester.number)) == NULL ||
           (blocked_is_gone(client) && !client_is_lane(client) &&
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
        client_drop_behind(replica, client, requester.number);
        client->closing = client->lane.is_unanswered = true;
        client_finish_slot(replica, client, requester.number);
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
        for (uint64_t n = client->first_slot; n < client->end_slot; n++) {
            struct own_ticket *ticket = find_open_ticket(replica, client_slot(client, n));
            if (ticket != NULL && client_slot(client, n)->state == SLOT_PROPOSED) {
                ticket_reports_set_fate(replica, ticket, TICKET_ABANDONED);
            }
        }
    }
}

const struct feature tried_pops_feature = {.client_bytes = sizeof(struct client_tried_pops), .tick = tick};
