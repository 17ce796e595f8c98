/* pipeline.c: the requests of a connection begin in their order. One that cannot begin parks its client.
 */
#include "pipeline.h"

#include "access.h"
#include "answer_times.h"
#include "blocking.h"
#include "client.h"
#include "joined_commands.h"
#include "pop_ticket.h"
#include "replica_state.h"
#include "returning_clients.h"
#include "riding_reads.h"
#include "running_ahead.h"
#include "script_guess.h"
#include "subscribers.h"
#include "transaction_walk.h"
#include "writes_in_flight.h"

/* The command at next_slot waits. If neither earlier requests nor a missing leader are the reason, the client
 * itself is, so the command's time begins anew. */
void pipeline_keep_waiting(struct replica *replica, struct replica_client *client, struct slot *slot,
                           enum begin_result why)
{
    if (why != WAIT_LEADER && client->next_slot == client->first_slot) {
        slot->waiting_since_ms = replica->now_ms;
        slot->was_begun = false;
        if (client_output_is_full(replica, client, true)) {
            slot->arrived_ns = 0; /* the client takes no replies: that is not the cluster's time */
        }
    }
    replica->sessions->has_parked_writes |=
        slot->write_serial != 0 && client->next_slot == client->first_slot;
    client->awaits_room = why == WAIT_ROOM;
    client_mark_parked(replica, client);
}

/* A stale XREAD that blocks is back in the queue already. */
void pipeline_note_begun(struct replica_client *client, uint64_t number)
{
    if (client->next_slot == number &&
        (number < client->first_slot || client_slot(client, number)->state != SLOT_QUEUED)) {
        client->next_slot = number + 1;
    }
}

/* It would use up pending-bytes, and so stop all other clients. Its connection counts its memory instead, and
 * is not read until it is answered. */
static void keep_large(struct replica *replica, struct slot *slot, const struct request *request)
{
    struct replica_client *client = request->client;
    client_count_slot(replica, client, slot, COMMAND_REQUEST_BYTES_MAX);
    client->holds_input = true;
    if ((slot->command->flags & COMMAND_TAKES_LARGE) != 0) {
        client_take_input(slot, client->lent, &request->call);
    }
    dispatch_keep(slot, request);
    client_mark_parked(replica, client);
    replica_wake(replica);
}

/* A pause may have just ended, or there may be room again. Then the parked writes begin first. */
static bool would_pass_parked_writes(const struct replica_client *client, const struct command *command)
{
    return client->replica->sessions->has_parked_writes && client->replica->is_woken &&
           client->kind == CLIENT_LOCAL && (command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0;
}

void pipeline_add(struct replica *replica, struct replica_client *client, const struct command *command,
                  const struct argument *arguments, uint32_t count)
{
    bool is_next = client->next_slot == client->end_slot && client->wait == NULL;
    const uint64_t number = client->end_slot;
    const uint8_t database = client->info.selection.database;
    const struct request request = {client, number, {command, arguments, count, database}};
    struct slot *slot =
        client_push_slot(replica, client, command, sizeof *slot + command_call_size(&request.call));
    slot->arrived_ns = answer_times_begin(replica);
    slot->arrival = (uint32_t)replica->returning_clients->arrived++;
    if (client->transaction.has_watched && !transaction_is(command)) {
        returning_clients_await_exec(replica);
    }
    slot->ends_watch = transaction_is(command) && client->transaction.has_watched;
    slot->has_order = (command->flags & COMMAND_CLEARS) != 0 ||
                      command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG ||
                      command->opcode == COMMAND_OPCODE_LED_CONFIG ||
                      (transaction_is(command) && client->transaction.has_clear);
    slot->caching = client->caching;
    slot->only_publishes = transaction_is(command) && client->transaction.only_publishes;
    slot->ends_silent = transaction_is(command) && client->silence.is_queued && !client->is_silent;
    client->awaits_exec = slot->ends_silent && number == client->first_slot;
    client->holds_input |= slot->ends_silent;
    slot->selects = transaction_is(command) && client->transaction.has_select;
    client->blocking->pops_end =
        pop_ticket_is_needed(&request.call) ? client->end_slot : client->blocking->pops_end;
    /* The client may do this: arrival.c has looked. A transaction is still to be judged, and so is the
     * database. */
    slot->judged = transaction_is(command) || client->access->is_confined ? 0 : client->access->version;
    if (client->kind == CLIENT_LOCAL && client->wait == NULL &&
        client->blocking->pops_end <= client->first_slot) {
        writes_in_flight_note(replica, slot, &request.call);
    }
    slot->only_reads = command_runs_script(command) && script_guess_only_reads(replica, &request.call);
    riding_reads_note(client, slot);
    running_ahead_note(client, number);
    const bool waits_for_scripts = joined_commands_note(client, number);
    if (client->lent != NULL) {
        keep_large(replica, slot, &request);
        return;
    }
    if (is_next && (waits_for_scripts || would_pass_parked_writes(client, command))) {
        client_mark_parked(replica, client);
        replica_wake(replica);
        is_next = false;
    }
    enum begin_result result = is_next ? dispatch_begin(replica, &request) : WAIT_ORDER;
    if (result == BEGUN) {
        pipeline_note_begun(client, number);
        return;
    }
    slot = client_slot(client, number);
    dispatch_keep(slot, &request);
    subscribers_note_waiting(client, number, &request.call);
    if (is_next) {
        pipeline_keep_waiting(replica, client, slot, result);
    }
}
