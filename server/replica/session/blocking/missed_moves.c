/* missed_moves.c: see missed_moves.h. */
#include "missed_moves.h"

#include "replica_state.h"
#include "statistics.h"
#include "ticket_reports.h"

struct client_missed_moves {
    uint64_t ticket;          /* the number of the one that has timed out; 0: none */
    struct byte_buffer reply; /* empty: it has missed nothing so far */
};

/* NULL: it has none, or that has left the table. */
static struct own_ticket *find_ticket(const struct replica_client *client)
{
    const uint64_t number = client->missed_moves->ticket;
    return number == 0 ? NULL : ticket_reports_find(client->replica, number);
}

void missed_moves_forget(struct replica *replica, struct replica_client *client)
{
    (void)replica;
    struct own_ticket *ticket = find_ticket(client);
    if (ticket != NULL) {
        ticket->timed_out = NULL;
    }
    client->missed_moves->ticket = 0;
    byte_buffer_deinit(&client->missed_moves->reply);
}

void missed_moves_expect(struct blocked *blocked)
{
    struct replica_client *client = blocked->client;
    missed_moves_forget(client->replica, client);
    if (blocked->is_move) {
        client->missed_moves->ticket = blocked->ticket->link.hash;
        blocked->ticket->timed_out = client;
    }
}

bool missed_moves_are_possible(const struct replica_client *client)
{
    return find_ticket(client) != NULL;
}

bool missed_moves_answer(struct replica_client *client)
{
    struct byte_buffer reply = client->missed_moves->reply;
    if (byte_buffer_size(&reply) == 0) {
        return false;
    }
    client->missed_moves->reply = (struct byte_buffer){0};
    if (client->replica->has_monitors) {
        blocked_tell_monitors(client, client->first_slot);
    }
    statistics_note_reply(client->replica, client_slot(client, client->first_slot)->command, &reply);
    blocked_answer(client, client->first_slot, &reply);
    byte_buffer_deinit(&reply);
    return true;
}

static void note_move(struct replica *replica, const struct pop_waiter *waiter)
{
    const struct ticket name = waiter->member.ticket;
    const struct own_ticket *ticket =
        name.process_id == replica->process_id ? ticket_reports_find(replica, name.number) : NULL;
    if (ticket != NULL && ticket->timed_out != NULL) {
        struct byte_buffer *reply = &ticket->timed_out->missed_moves->reply;
        assert(byte_buffer_size(reply) == 0);
        byte_buffer_append(reply, byte_buffer_front(&waiter->reply), byte_buffer_size(&waiter->reply));
    }
}

static void start(struct replica *replica)
{
    replica->waiters->note_move = note_move;
}

const struct feature missed_moves_feature = {
    .client_bytes = sizeof(struct client_missed_moves), .start = start, .close = missed_moves_forget};
