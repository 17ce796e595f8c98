/* dispatch.c: what happens to a request.
 *
 * Most local commands run when all earlier requests of their connection are answered. Writes go into a batch
 * on the leader. Other nodes redirect them, or let them wait while no leader is known. Reads are
 * linearizable: they wait for a read index, or take a place in a log entry.
 *
 * The order within a connection:
 * - Reads and messages among writes take places in the log (riding_reads.h). If they cannot, a write waits
 *   for the reads before it, and a read for the writes.
 * - Commands among scripts share their round (joined_commands.h), or wait for them.
 * - Commands behind a blocking pop wait for it.
 * - Nothing new is proposed while commands of another term are undecided. They might come back behind it.
 */
#include "dispatch.h"

#include "access.h"
#include "admission.h"
#include "all_clients.h"
#include "allocate.h"
#include "audit.h"
#include "backup.h"
#include "blocking.h"
#include "caches.h"
#include "client.h"
#include "client_description.h"
#include "command_local.h"
#include "command_rows.h"
#include "databases.h"
#include "disk_waits.h"
#include "dry_runs.h"
#include "gateway_frames.h"
#include "held_logins.h"
#include "late_messages.h"
#include "late_writes.h"
#include "local_command.h"
#include "log_export.h"
#include "login.h"
#include "membership_change.h"
#include "monitors.h"
#include "old_rights.h"
#include "old_rules.h"
#include "patience.h"
#include "pause.h"
#include "provisional_logins.h"
#include "read_rounds.h"
#include "reads.h"
#include "redirect.h"
#include "repair_waits.h"
#include "replica_state.h"
#include "request_memory.h"
#include "riding_reads.h"
#include "role_ports.h"
#include "running_ahead.h"
#include "script_guess.h"
#include "scripting.h"
#include "shared_state.h"
#include "standby.h"
#include "statistics.h"
#include "subscribers.h"
#include "tracking.h"
#include "tracking_commands.h"
#include "transaction_walk.h"
#include "tried_pops.h"
#include "uploads.h"
#include "write_preflight.h"
#include "writes_in_flight.h"

#include <stdlib.h>
#include <string.h>

static enum begin_result redirect(struct replica *replica, const struct request *request);
static enum begin_result begin_read(struct replica *replica, const struct request *request);
static enum begin_result await_read_index(struct replica *replica, const struct request *request);

static enum begin_result await_users(enum users_wait wait)
{
    return wait == USERS_WAIT_BRIEFLY ? WAIT_ORDER : WAIT_LEADER;
}

/* ---- local commands ------------------------------------------------------------------------------ */

/* RAFT ADD and its like run on the leader. */
static enum begin_result begin_change(struct replica *replica, const struct request *request,
                                      const struct command_change *change, struct reply *reply)
{
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (!replica_leads(replica)) {
        return redirect(replica, request);
    }
    audit_order(replica, &request->client->info, request->call.command, request->call.arguments,
                request->call.count);
    membership_change_run(replica, change, reply);
    client_finish_slot(replica, request->client, request->number);
    return BEGUN;
}

/* The answer is a stream, and not written here. */
static enum begin_result begin_backup(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    const char *obstacle = NULL;
    if (client_is_lane(client)) {
        client_answer_error(replica, client, request->number,
                            "ERR a backup cannot go through a gateway: connect to a node");
        return BEGUN;
    }
    if (client_has_closed_gate(client)) {
        return WAIT_ORDER; /* earlier replies must leave first */
    }
    const struct backup_client asks = {&client->info, client->connection, &client->backup_index};
    switch (backup_begin(replica, &asks, &obstacle)) {
    case BACKUP_WAITS:
        return WAIT_ORDER;
    case BACKUP_REFUSED:
        client_answer_error(replica, client, request->number, obstacle);
        return BEGUN;
    case BACKUP_BEGUN:
        break;
    }
    client_drop_behind(replica, client, request->number);
    client->closing = true;
    client_finish_slot(replica, client, request->number);
    return BEGUN;
}

/* It waits outside of its client's queue. */
static void leave_queue(struct replica *replica, const struct request *request)
{
    struct slot *slot = client_slot(request->client, request->number);
    dispatch_keep(slot, request);
    patience_begin(replica, slot);
    slot->read_begun_ms = slot->waiting_since_ms;
    slot->state = SLOT_READING;
    request->client->reading_count++;
}

static enum begin_result hold(struct replica *replica, const struct request *request)
{
    leave_queue(replica, request);
    held_logins_add(replica, (struct requester){request->client, request->number});
    return BEGUN;
}

static enum begin_result begin_log(struct replica *replica, const struct request *request,
                                   const struct command_local *local)
{
    struct replica_client *client = request->client;
    if (!log_export_is_ready(client, local->log.first)) {
        return WAIT_ORDER;
    }
    leave_queue(replica, request);
    log_export_answer(client, request->number, local->log.behind_ms);
    return BEGUN;
}

static enum begin_result begin_local(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (request->number != client->first_slot || client_output_is_full(replica, client, false)) {
        return WAIT_ORDER;
    }
    if (disk_waits_hold(replica, client, &request->call) || all_clients_hold(client, &request->call)) {
        return WAIT_ORDER;
    }
    enum users_wait wait = login_has_password(&request->call) ? login_hold(client)
                                                              : old_rights_hold_local(client, &request->call);
    if (wait != USERS_ARE_KNOWN) {
        return await_users(wait);
    }
    if (old_rights_may_mislead(client, &request->call) || shared_state_may_mislead(client, &request->call) ||
        tracking_may_mislead(client, request->call.command)) {
        return await_read_index(replica, request);
    }
    struct reply reply = {client_reply_target(client, request->number), client->info.protocol};
    struct request_memory memory;
    request_memory_init(&memory, replica_request_bytes_max(replica),
                        reply.out == NULL ? 0 : byte_buffer_size(reply.out));
    struct command_context context = command_call_context(COMMAND_AS_LOCAL, &request->call, &reply, NULL, 0);
    struct command_local local;
    context.session.selection = &client->info.selection;
    context.memory = &memory;
    client->next_slot++; /* it does not wait any more, and INFO says so */
    local_command_fill(client, &context, &local);
    client->next_slot--;
    statistics_run(replica, &context, &client->info);
    if (context.outcome >= COMMAND_NEEDS_READ_INDEX) {
        return context.outcome == COMMAND_IS_HELD ? hold(replica, request)
                                                  : await_read_index(replica, request);
    }
    monitors_follow(replica, client);
    monitors_tell(replica, client, &request->call);
    if (local.change.kind != COMMAND_CHANGE_NONE) {
        return begin_change(replica, request, &local.change, &reply);
    }
    if (local.wants_backup || local.log.is_wanted) {
        wait = old_rights_hold_export(client);
        return wait != USERS_ARE_KNOWN ? await_users(wait)
               : local.wants_backup    ? begin_backup(replica, request)
                                       : begin_log(replica, request, &local);
    }
    if (local.close_client) {
        client_drop_behind(replica, client, request->number);
        client->closing = true;
    }
    client_finish_slot(replica, client, request->number);
    return BEGUN;
}

/* ---- redirects ----------------------------------------------------------------------------------- */

static enum begin_result redirect(struct replica *replica, const struct request *request)
{
    char text[REDIRECT_BYTES_MAX];
    if (!redirect_write(request->client, request->call.command, request->call.arguments, request->call.count,
                        text)) {
        return WAIT_LEADER;
    }
    replica->statistics->counts.redirects_total++;
    client_answer_error(replica, request->client, request->number, text);
    return BEGUN;
}

/* ---- writes and reads ---------------------------------------------------------------------------- */

/* Cluster clients send CONFIG SET and CLIENT UNPAUSE to every node, and messages to any. */
static bool may_travel(const struct request *request)
{
    return request->client->info.is_plain || request->call.command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG ||
           command_shares(request->call.command) || (request->call.command->flags & COMMAND_PUBLISHES) != 0 ||
           client_slot(request->client, request->number)->only_publishes;
}

/* A replica of Redis Cluster answers SCRIPT and ACL itself, and after READONLY all scripts that do not
 * write. */
static bool script_may_travel(const struct request *request)
{
    return may_travel(request) || request->client->info.readonly || !redirect_has_key(&request->call);
}

static enum begin_result begin_write(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (client_is_fenced(replica, client) || client_output_is_full(replica, client, false)) {
        return WAIT_ORDER;
    }
    struct slot *slot = client_slot(client, request->number);
    if ((request->call.command->flags & COMMAND_MAY_CHANGE_NOTHING) != 0 &&
        dry_runs_are_worth_it(client, request->number, &request->call)) {
        if (writes_in_flight_hold_dry_run(client, slot)) {
            return WAIT_LEADER; /* so its time runs */
        }
        if (!slot->needs_entry) {
            return client_output_is_full(replica, client, true) ? WAIT_ORDER
                                                                : await_read_index(replica, request);
        }
    }
    if (client->reading_count > 0 && request->number != client->first_slot) {
        riding_reads_take_back(replica, request);
        return WAIT_ORDER;
    }
    if (!replica_leads(replica) && !may_travel(request)) {
        return redirect(replica, request);
    }
    if (writes_in_flight_hold_write(client, request->number)) {
        return WAIT_LEADER;
    }
    enum begin_result result;
    return write_preflight_holds(replica, request, &result) ? result : dispatch_write(replica, request);
}

static enum begin_result begin_blocking(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct ticketed_pop pop;
    const struct requester requester = {client, request->number};
    dispatch_keep(client_slot(client, request->number), request);
    if (client_must_log(client, request->number) && byte_buffer_size(&client->output) > GATEWAY_CHUNK_BYTES) {
        /* Its item could not go back from here, so a gateway of 0.5.0 takes the earlier ones first. */
        return WAIT_ORDER;
    }
    if (tried_pops_begin(requester, access_login(client), &request->call, &pop)) {
        const enum begin_result result =
            begin_write(replica, &(struct request){client, request->number, pop.call});
        tried_pops_end_begin(requester);
        if (result == BEGUN) {
            return BEGUN;
        }
    }
    if (request->number != client->first_slot) {
        return WAIT_ORDER;
    }
    const enum blocking_step step =
        blocking_begin(replica, client, access_login(client), &request->call, &pop);
    if (step == BLOCKING_READS) {
        return begin_read(replica, request);
    }
    if (step == BLOCKING_POPS) {
        return begin_write(replica, &(struct request){client, request->number, pop.call});
    }
    return step == BLOCKING_IS_OVER ? BEGUN : step == BLOCKING_WAITS ? WAIT_ORDER : WAIT_LEADER;
}

static enum begin_result await_read_index(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct slot *slot = client_slot(client, request->number);
    const raft_node_id leader = raft_leader(replica->raft);
    if (leader == RAFT_NODE_NONE || (leader == replica->options.node_id && !replica_leads(replica))) {
        return WAIT_LEADER; /* in the second case, this node is handing over */
    }
    leave_queue(replica, request);
    slot->is_unconfirmed = command_runs_script(request->call.command) && replica_leads(replica) &&
                           script_guess_choose_path(client, request->number);
    if (slot->is_unconfirmed) {
        scripting_take_place(client, request->number);
        reads_add_unconfirmed(replica, client, request->number);
    } else {
        writes_in_flight_note_reading(replica, slot);
        read_rounds_add(replica, client, request->number);
    }
    return BEGUN;
}

static enum begin_result begin_read(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (client_is_fenced(replica, client) || client_output_is_full(replica, client, true)) {
        return WAIT_ORDER;
    }
    struct slot *slot = client_slot(client, request->number);
    bool leads = replica_leads(replica);
    enum begin_result result = WAIT_ORDER;
    if (riding_reads_try(replica, request, &result) || client->proposed_count > 0) {
        return result;
    }
    if (!leads && !client->info.readonly && !client->info.is_plain && redirect_has_key(&request->call)) {
        return redirect(replica, request);
    }
    if (slot->awaited.latest != 0 && writes_in_flight_hold_read(client, slot)) {
        return WAIT_LEADER; /* so its time runs */
    }
    if (!leads && reads_may_be_stale(client, request->call.command)) {
        if (request->number != client->first_slot || old_rights_hold_open_read(client)) {
            return WAIT_ORDER;
        }
        dispatch_keep(slot, request);
        patience_begin(replica, slot);
        slot->state = SLOT_READING;
        client->reading_count++;
        reads_add_stale(replica, client, request->number);
        return BEGUN;
    }
    return await_read_index(replica, request);
}

/* It travels with what it has to know of its client, and with the keys that are watched. */
static enum begin_result forward_script(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct byte_buffer none = {0};
    struct byte_buffer *watched =
        client_exec_has_watched(client, request->number) ? &client->transaction.watched : &none;
    struct request whole = *request;
    if (client_is_fenced(replica, client)) {
        return WAIT_ORDER;
    }
    if (byte_buffer_size(watched) > 0 && replica->is_within_entry) {
        replica->wakes_between_entries = true; /* what the leader has to look at begins there */
        return WAIT_ORDER;
    }
    struct argument *arguments = allocate((request->call.count + (size_t)1) * sizeof *arguments);
    memcpy(arguments, request->call.arguments, request->call.count * sizeof *arguments);
    if (transaction_is(request->call.command)) {
        transaction_note_puts(replica->map, watched, map_moment(replica->map));
        arguments[1] =
            (struct argument){.bytes = byte_buffer_front(watched), .size = byte_buffer_size(watched)};
    }
    struct byte_buffer description = {0};
    client_description_write(&description, client, request->number);
    arguments[request->call.count] =
        (struct argument){.bytes = byte_buffer_front(&description), .size = byte_buffer_size(&description)};
    dispatch_keep(client_slot(client, request->number), request);
    whole.call.arguments = arguments;
    whole.call.count++;
    const enum begin_result result = dispatch_forward(replica, &whole, false);
    byte_buffer_deinit(&description);
    free(arguments);
    client->scripting->script_travels = client->proposed_count > 0;
    return result;
}

/* It runs on the leader, and sees all earlier requests of its connection. */
static enum begin_result begin_script(struct replica *replica, const struct request *request)
{
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (!replica_leads(replica) && !script_may_travel(request)) {
        return redirect(replica, request);
    }
    if (request->number != request->client->first_slot &&
        !scripting_may_follow(replica, request->client, request->number)) {
        return WAIT_ORDER;
    }
    if (writes_in_flight_hold_script(request->client, request->number)) {
        return WAIT_LEADER;
    }
    if (replica->caches->holds_writes && request->client->kind != CLIENT_REMOTE &&
        (request->call.command->flags & COMMAND_ONLY_READS) == 0 && !command_shares(request->call.command)) {
        return WAIT_ROOM;
    }
    if (!replica_leads(replica)) {
        return forward_script(replica, request);
    }
    if (request->client->kind == CLIENT_REMOTE) { /* whatever comes of it has to be in the log */
        return await_read_index(replica, request);
    }
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal = admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    if (client_is_fenced(replica, request->client) || client_output_is_full(replica, request->client, true)) {
        return WAIT_ORDER;
    }
    return await_read_index(replica, request);
}

static bool is_behind_write(const struct request *request)
{
    const struct replica_client *client = request->client;
    return client->proposed_count > 0 && client->reading_count == 0 &&
           client->first_slot < client->writes_end && client->writes_end <= request->number;
}

/* PUBLISH and TIME take a place in the log as a read does. SELECT runs at
 * once. So the writes behind them need not wait. But a subscriber gets earlier messages before the reply to
 * its own. */
static enum begin_result begin_local_behind_write(struct replica *replica, const struct request *request)
{
    const uint16_t opcode = request->call.command->opcode;
    if (((request->call.command->flags & COMMAND_PUBLISHES) != 0 || opcode == OPCODE_time) &&
        !client_info_is_subscriber(&request->client->info)) {
        return begin_read(replica, request);
    }
    return running_ahead_try_select(replica, request) ? BEGUN : WAIT_ORDER;
}

static enum begin_result begin_by_kind(struct replica *replica, const struct request *request, bool needs_log)
{
    struct replica_client *client = request->client;
    if (running_ahead_try_echo(replica, request)) {
        return BEGUN;
    }
    client->scripting->script_travels = client->scripting->script_travels && client->proposed_count > 0;
    if ((client->scripting->script_travels &&
         !scripting_may_follow(replica, request->client, request->number)) ||
        uploads_hold_later(client) || !databases_are_known(client, request->number)) {
        return WAIT_ORDER;
    }
    if (command_runs_script(request->call.command)) {
        return begin_script(replica, request);
    }
    if (needs_log ||
        (client_must_log(client, request->number) && command_may_be_logged(request->call.command))) {
        return begin_write(replica, request);
    }
    if (command_is_local(request->call.command, request->call.arguments, request->call.count)) {
        if (tracking_commands_answer_ahead(client, request->number, &request->call)) {
            return BEGUN;
        }
        return is_behind_write(request) ? begin_local_behind_write(replica, request)
                                        : begin_local(replica, request);
    }
    if ((request->call.command->flags & COMMAND_WRITE) != 0) {
        if (replica->sessions->has_leavers) {
            replica_wake(replica);
            return WAIT_ORDER;
        }
        client->writes_end = request->number + 1;
        return pop_ticket_is_needed(&request->call) ? begin_blocking(replica, request)
                                                    : begin_write(replica, request);
    }
    return pop_ticket_may_wait(&request->call) ? begin_blocking(replica, request)
                                               : begin_read(replica, request);
}

/* The clients of a gateway end with its connection. */
static enum begin_result drop(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (request->number != client->first_slot || client_is_lane(client)) {
        return WAIT_ORDER;
    }
    if (late_writes_are_dropped(client)) {
        client_answer_error(replica, client, request->number, REPLICA_CLUSTERDOWN_ERROR);
    } else {
        role_ports_drop_request(client);
    }
    return BEGUN;
}

static enum begin_result await_patiently(const struct request *request, enum users_wait wait)
{
    struct replica_client *client = request->client;
    if (request->number == client->first_slot && pop_ticket_is_needed(&request->call) &&
        access_allows(client, &request->call)) {
        dispatch_keep(client_slot(client, request->number), request);
        return blocking_start_time(client, &request->call) ? await_users(wait) : BEGUN;
    }
    return await_users(wait);
}

enum begin_result dispatch_begin(struct replica *replica, const struct request *request)
{
    if (late_writes_forbid(request->client, request->call.command) ||
        role_ports_is_outdated(request->client)) {
        return drop(replica, request);
    }
    if (late_writes_hold(request->client, request->call.command)) {
        return late_writes_is_out_of_touch(replica) ? WAIT_LEADER : WAIT_ORDER;
    }
    if (client_is_behind_try(request->client, request->number)) {
        return WAIT_ORDER;
    }
    if (repair_waits_hold(request->client, &request->call)) {
        const bool stays = may_travel(request) || !redirect_has_key(&request->call);
        return stays ? await_patiently(request, USERS_WAIT) : redirect(replica, request);
    }
    if (old_rules_hold(request->client, &request->call)) {
        return WAIT_LEADER;
    }
    if (standby_is_awaited(replica)) {
        return WAIT_ORDER;
    }
    const enum users_wait wait = request->client->access->provisional == NULL
                                     ? USERS_ARE_KNOWN
                                     : provisional_logins_hold(request->client, &request->call);
    if (wait != USERS_ARE_KNOWN) {
        return await_patiently(request, wait);
    }
    if (request->client->access->is_limited) {
        if (request->client->access->is_confined && !databases_are_known(request->client, request->number)) {
            return WAIT_ORDER;
        }
        if (old_rights_hold(request->client, request->number, &request->call)) {
            return WAIT_LEADER; /* who knows the newest users */
        }
        if (!access_judge(request->client, request->number, &request->call)) {
            return BEGUN;
        }
    }
    if (pause_holds(replica, request->client, &request->call)) {
        return WAIT_ORDER;
    }
    const bool uses_channels = request->client->subscribers->uses_channels;
    const bool needs_log =
        uses_channels && subscribers_need_log(request->client, request->number, &request->call);
    if (uses_channels && (writes_in_flight_hold_unsubscribe(request->client, request->number) ||
                          subscribers_hold(replica, request->client, request->call.command, needs_log))) {
        subscribers_note_waiting(request->client, request->number, &request->call);
        return subscribers_lack_leader(request->client) ? WAIT_LEADER : WAIT_ORDER;
    }
    if ((uses_channels || command_runs_script(request->call.command)) &&
        subscribers_are_ahead(request->client, request->number, &request->call)) {
        return WAIT_LEADER; /* so its time runs */
    }
    if (uses_channels && late_messages_hold(replica, request->call.command, needs_log)) {
        return WAIT_LEADER;
    }
    const bool has_order = client_slot(request->client, request->number)->has_order;
    const enum begin_result result = begin_by_kind(replica, request, needs_log);
    if (needs_log && request->number >= request->client->first_slot) {
        writes_in_flight_note_message(replica, client_slot(request->client, request->number));
    }
    if (has_order && request->number >= request->client->first_slot) {
        audit_begun(replica, request->client, request->number, &request->call);
    }
    return result;
}
