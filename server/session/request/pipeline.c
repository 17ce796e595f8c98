/* pipeline.c: the requests of a connection begin in their order. One that cannot begin parks its client.
 *
 * -CLUSTERDOWN is sent only for commands that were certainly not appended (cluster contract, rule 5),
 * when their time is over.
 */
#include "pipeline.h"

#include "answer_times.h"
#include "blocking.h"
#include "client.h"
#include "databases.h"
#include "dispatch.h"
#include "patience.h"
#include "pop_ticket.h"
#include "redirect.h"
#include "replica_state.h"
#include "returning_clients.h"
#include "transaction_walk.h"

#include <stdlib.h>

enum {
    SHARE_BYTES = 64 * 1024, /* that one client may begin before it is the turn of others */
};

/* The command at next_slot waits. If neither earlier requests nor a missing leader are the reason, the client
 * itself is, so the command's time begins anew. */
static void keep_waiting(struct replica *replica, struct replica_client *client, struct slot *slot,
                         enum begin_result why)
{
    if (why != WAIT_LEADER && client->next_slot == client->first_slot) {
        slot->waiting_since_ms = replica->now_ms;
        slot->was_begun = false;
        if (client_output_is_full(replica, client, true)) {
            slot->arrived_ns = 0; /* the client takes no replies: that is not the cluster's time */
        }
    }
    client->awaits_room = why == WAIT_ROOM;
    client_mark_parked(replica, client);
}

/* Begins requests of about `bytes_max` bytes at most. */
static void begin_requests(struct replica *replica, struct replica_client *client, size_t bytes_max)
{
    char problem[REDIRECT_BYTES_MAX];
    size_t bytes = 0;
    while (client_takes_replies(client) && arrival_repeat(replica, client) &&
           client->next_slot < client->end_slot) {
        uint64_t number = client->next_slot;
        struct slot *slot = client_slot(client, number);
        if (slot->state != SLOT_QUEUED) {
            client->next_slot++;
            continue;
        }
        if (blocking_holds(client, number)) {
            return;
        }
        if (bytes >= bytes_max) {
            client_mark_parked(replica, client);
            replica_wake(replica, WAKE_ORDER);
            return;
        }
        if (patience_is_over(replica, client)) {
            client_answer_error(replica, client, number, redirect_explain_down(client, problem));
            continue;
        }
        databases_choose(client, slot);
        /* The arguments of a local command, and what the log tells of, must live longer than its slot. */
        const bool is_local = (slot->command->flags & COMMAND_LOCAL) != 0 && number == client->first_slot;
        uint8_t *held = is_local || slot->has_order ? client_copy_encoded(slot) : NULL;
        const struct argument_list *arguments =
            client_decode(replica, slot->command, held == NULL ? slot->encoded : held);
        const uint8_t database = client->info.selection.database;
        const struct request request = {
            client, number, {slot->command, arguments->items, arguments->count, database}};
        bytes += slot->bytes;
        enum begin_result result = dispatch_begin(replica, &request);
        free(held);
        if (result == BEGUN) {
            if (client->next_slot == number) {
                client->next_slot = number + 1;
            }
            continue;
        }
        if (result == WAIT_LEADER && patience_with_leader_is_over(replica, client)) {
            client_answer_error(replica, client, number, redirect_explain_down(client, problem));
            continue;
        }
        keep_waiting(replica, client, slot, result);
        if (result == WAIT_ROOM && bytes == slot->bytes && replica->sessions->parked_next_one == NULL) {
            replica->sessions->parked_next_one = client;
        }
        return;
    }
}

void pipelines_resume(struct replica *replica)
{
    if (replica->wakes == 0 && replica->now_ms < replica->sessions->parked_next_ms) {
        return;
    }
    replica->wakes = 0;
    replica->sessions->parked_next_ms = UINT64_MAX;
    struct replica_client *client = clients_take_parked(replica);
    while (client != NULL) {
        struct replica_client *next = client->parked_next;
        const bool is_alone = next == NULL && replica->sessions->parked_first == NULL;
        client->parked = false;
        begin_requests(replica, client, is_alone ? SIZE_MAX : SHARE_BYTES);
        client_maybe_free(replica, client);
        client = next;
    }
}

void pipeline_add(struct replica *replica, struct replica_client *client, const struct command *command,
                  const struct argument *arguments, uint32_t count)
{
    bool is_next = client->next_slot == client->end_slot && client->blocked == NULL;
    struct slot *slot = client_push_slot(replica, client);
    uint64_t number = client->end_slot - 1;
    const uint8_t database = client->info.selection.database;
    const struct request request = {client, number, {command, arguments, count, database}};
    size_t bytes = sizeof *slot + command_call_size(&request.call);
    assert(bytes <= UINT32_MAX);
    slot->command = command;
    slot->bytes = (uint32_t)bytes;
    slot->arrived_ns = answer_times_begin(replica);
    client->pending_bytes += bytes;
    replica->pending_bytes += bytes;
    replica->returning_clients->arrived++;
    slot->state = SLOT_QUEUED;
    slot->ends_watch = transaction_is(command) && client->transaction.has_watched;
    slot->has_order = command_clears(command) || command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG ||
                      (transaction_is(command) && client->transaction.has_clear);
    slot->selects = transaction_is(command) && client->transaction.has_select;
    client->pops_end = pop_ticket_is_needed(&request.call) ? client->end_slot : client->pops_end;
    /* The client may do this: arrival.c has looked. Whether it may do a transaction is still to be judged. */
    slot->judged = transaction_is(command) ? 0 : client->access.version;
    enum begin_result result = is_next ? dispatch_begin(replica, &request) : WAIT_ORDER;
    if (result == BEGUN) {
        if (client->next_slot == number) {
            client->next_slot = number + 1;
        }
        return;
    }
    slot = client_slot(client, number);
    dispatch_keep(slot, &request);
    if (is_next) {
        keep_waiting(replica, client, slot, result);
    }
}
