/* client_check.c: what must hold of a client between two turns. The rules stand beside the fields in
 * client.h. */
#include "client.h"

static void check_slot(const struct replica_client *client, uint64_t number)
{
    const struct slot *slot = client_slot(client, number);
    const bool is_first = number == client->first_slot;
    assert(!is_first || slot->is_silent || byte_buffer_size(&slot->reply) == 0);
    assert(slot->command != NULL || slot->state == SLOT_DONE);
    switch (slot->state) {
    case SLOT_QUEUED:
        assert(slot->encoded != NULL && number >= client->next_slot && slot->ticket == 0);
        break;
    case SLOT_PROPOSED:
        assert(slot->was_begun);
        assert((slot->encoded != NULL) ==
               (command_runs_script(slot->command) || slot->detour == DETOUR_UPLOAD || slot->ticket != 0 ||
                client->wait != NULL));
        break;
    case SLOT_READING:
    case SLOT_SCRIPT:
    case SLOT_DELAYED:
        assert(slot->encoded != NULL && slot->was_begun);
        assert((slot->state == SLOT_SCRIPT) == (slot->plan.route == ROUTE_SCRIPT));
        break;
    case SLOT_STREAMING:
        assert(slot->was_begun);
        break;
    case SLOT_DONE:
        assert(slot->encoded == NULL && !is_first);
        break;
    }
}

static void check_requests(const struct replica_client *client)
{
    uint64_t bytes = 0, counts[SLOT_DONE + 1] = {0};
    assert(client->first_slot <= client->next_slot && client->next_slot <= client->end_slot);
    assert(client->end_slot - client->first_slot <= client->slots_capacity);
    for (uint64_t number = client->first_slot; number < client->end_slot; number++) {
        check_slot(client, number);
        bytes += client_slot(client, number)->bytes;
        counts[client_slot(client, number)->state]++;
    }
    assert(bytes == client->pending_bytes);
    assert(counts[SLOT_PROPOSED] == client->proposed_count && counts[SLOT_STREAMING] == client->long_count);
    assert(counts[SLOT_READING] + counts[SLOT_SCRIPT] + counts[SLOT_STREAMING] + counts[SLOT_DELAYED] ==
           client->unlogged_count);
    assert(!client->forwards_scripts || client->proposed_count > 0);
    /* No request is forgotten. */
    assert(counts[SLOT_QUEUED] == 0 || client->parked || client->wait != NULL || client->cut_off ||
           client_slot(client, client->first_slot)->state != SLOT_QUEUED);
    const struct client_wait *wait = client->wait;
    if (wait == NULL) {
        assert(client->patient_until_ms == 0 || client->kind != CLIENT_LOCAL);
    } else {
        const enum slot_state first = client_slot(client, client->first_slot)->state;
        assert(!wait->is_asleep || (first == SLOT_QUEUED && wait->kind != WAITS_NOT_YET));
        assert(client->unlogged_count == (first != SLOT_QUEUED && first != SLOT_PROPOSED) &&
               client->proposed_count == (first == SLOT_PROPOSED));
    }
}

void client_check(const struct replica_client *client)
{
    assert(client->open && (client->closing || !client->cut_off));
    assert(client->kind == CLIENT_LOCAL || client->connection == NULL);
    assert(client->kind == CLIENT_REMOTE || client->origin.process_id == 0);
    assert(client->gathered_counted >= byte_buffer_size(&client->transaction.commands));
    assert(client->output_counted == byte_buffer_size(&client->output));
    assert(!client->cut_off || client->output_counted + client_mail_bytes(client) == 0);
    check_requests(client);
}
