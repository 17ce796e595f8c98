/* client_lists.c: the lists that clients are on: whose connection has to hear something, whose requests wait
 * to begin, who monitors.
 */
#include "client.h"
#include "replica.h"
#include "replica_state.h"

void client_mark_ready(struct replica *replica, struct replica_client *client)
{
    if (client->ready || !client->open) {
        return;
    }
    client->ready = true;
    client->ready_next = NULL;
    if (replica->sessions->ready_last == NULL) {
        replica->sessions->ready_first = client;
    } else {
        replica->sessions->ready_last->ready_next = client;
    }
    replica->sessions->ready_last = client;
}

/* A plain client has nobody else to ask. */
uint64_t client_leader_wait_ms(const struct replica *replica, const struct replica_client *client)
{
    return client->info.is_plain ? replica->options.command_timeout_ms : replica->options.parking_ms;
}

void client_mark_parked(struct replica *replica, struct replica_client *client)
{
    if (!client->parked) {
        struct sessions *sessions = replica->sessions;
        client->parked = true;
        client->parked_next = NULL;
        *(sessions->parked_first == NULL ? &sessions->parked_first : &sessions->parked_last->parked_next) =
            client;
        sessions->parked_last = client;
    }
    /* Makes sure that the time-out of the waiting command is noticed. If an earlier request must be answered
     * first, this is called again when it is. */
    if (client->next_slot < client->end_slot && client->next_slot == client->first_slot) {
        uint64_t due_ms =
            client_slot(client, client->next_slot)->waiting_since_ms + client_leader_wait_ms(replica, client);
        due_ms = due_ms > client->patient_until_ms ? due_ms : client->patient_until_ms;
        if (due_ms < replica->sessions->parked_next_ms) {
            replica->sessions->parked_next_ms = due_ms;
        }
    }
}

struct replica_client *clients_take_parked(struct replica *replica)
{
    struct sessions *sessions = replica->sessions;
    struct replica_client *first = sessions->parked_first, *next_one = sessions->parked_next_one;
    if (next_one != NULL && next_one != first) { /* those before it had some the last time */
        struct replica_client *before = first;
        while (before->parked_next != next_one) {
            before = before->parked_next;
        }
        before->parked_next = NULL;
        sessions->parked_last->parked_next = first;
        first = next_one;
    }
    sessions->parked_first = sessions->parked_last = sessions->parked_next_one = NULL;
    return first;
}

void clients_announce_ready(struct replica *replica)
{
    while (replica->sessions->ready_first != NULL) {
        struct replica_client *client = replica->sessions->ready_first;
        replica->sessions->ready_first = client->ready_next;
        if (replica->sessions->ready_first == NULL) {
            replica->sessions->ready_last = NULL;
        }
        client->ready = false;
        if (client->open && client->connection != NULL) {
            replica->io.client_ready(replica->io.context, client, client->connection);
        }
    }
}

void client_give_new_time(const struct replica *replica, struct replica_client *client)
{
    for (uint64_t n = client->next_slot; n < client->end_slot; n++) {
        struct slot *slot = client_slot(client, n);
        slot->waiting_since_ms = replica->now_ms;
        slot->arrived_ns = 0;
    }
}

void client_end_blocking(struct replica *replica, struct replica_client *client)
{
    struct blocked *blocked = client->blocked;
    if (blocked_has_waited(blocked)) {
        client_give_new_time(replica, client);
    }
    waiting_lines_set_due(&replica->sessions->blocking.lines, blocked, replica->now_ms);
    blocked->client = NULL;
    client->blocked = NULL;
    client->patient_until_ms = 0;
}

/* ---- monitors ------------------------------------------------------------------------------------ */

void client_join_monitors(struct replica *replica, struct replica_client *client)
{
    client->is_told = true;
    client->monitors_next = replica->sessions->monitors_first;
    replica->sessions->monitors_first = client;
    replica->has_monitors = true;
}

void client_leave_monitors(struct replica *replica, struct replica_client *client)
{
    struct replica_client **link = &replica->sessions->monitors_first;
    while (client->is_told && *link != client) {
        link = &(*link)->monitors_next;
    }
    if (client->is_told) {
        *link = client->monitors_next;
    }
    client->is_told = false;
    replica->has_monitors = replica->sessions->monitors_first != NULL;
}

/* ---- the end ------------------------------------------------------------------------------------- */

void client_leave_lists(struct replica *replica, struct replica_client *client)
{
    client_leave_monitors(replica, client);
    if (client->blocked != NULL) {
        client_end_blocking(replica, client);
    }
    if (replica->sessions->errands == client) {
        replica->sessions->errands = NULL;
        client->patient_until_ms = 0;
    }
    replica->sessions->pause.clients_held -= client->is_held;
    client->is_held = false;
    /* Either list would lead to freed memory; both are short-lived, so taking it out by walking is cheap
     * enough. */
    if (client->ready) {
        struct replica_client **link = &replica->sessions->ready_first;
        struct replica_client *before = NULL;
        while (*link != client) {
            before = *link;
            link = &(*link)->ready_next;
        }
        *link = client->ready_next;
        if (replica->sessions->ready_last == client) {
            replica->sessions->ready_last = before;
        }
        client->ready = false;
    }
    if (client->parked) {
        struct sessions *sessions = replica->sessions;
        struct replica_client **link = &sessions->parked_first, *before = NULL;
        while (*link != client) {
            before = *link;
            link = &before->parked_next;
        }
        *link = client->parked_next;
        sessions->parked_last = sessions->parked_last == client ? before : sessions->parked_last;
        if (sessions->parked_next_one == client) {
            sessions->parked_next_one = client->parked_next;
        }
        client->parked = false;
    }
}
