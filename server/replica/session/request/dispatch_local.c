/* dispatch_local.c: see dispatch_local.h. */
#include "dispatch_local.h"

#include "all_nodes.h"
#include "audit.h"
#include "backup.h"
#include "checkpoint.h"
#include "command_local.h"
#include "databases.h"
#include "disk_waits.h"
#include "held_logins.h"
#include "local_command.h"
#include "log_export.h"
#include "login.h"
#include "membership_change.h"
#include "monitors.h"
#include "replica_state.h"
#include "request_memory.h"
#include "shared_state.h"
#include "statistics.h"
#include "tracking.h"
#include "tracking_commands.h"

/* RAFT ADD and its like run on the leader. */
static enum wait_reason begin_change(struct replica *replica, const struct request *request,
                                     const struct command_change *change, struct reply *reply)
{
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (!replica_leads(replica)) {
        return request_redirect(replica, request);
    }
    audit_order(replica, &request->client->info, request->call.command, request->call.arguments,
                request->call.count);
    membership_change_run(replica, change, reply);
    client_finish_slot(replica, request->client, request->number);
    return BEGUN;
}

/* The answer is a stream, and not written here. */
static enum wait_reason begin_backup(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    const char *obstacle = NULL;
    if (client_is_lane(client)) {
        client_answer_error(replica, client, request->number,
                            "ERR a backup cannot go through a gateway: connect to a node");
        return BEGUN;
    }
    if (client_has_closed_gate(client)) {
        return WAIT_MESSAGES; /* earlier replies must leave first */
    }
    const struct backup_client asks = {&client->info, client->connection, &client->backup_index};
    switch (backup_begin(replica, &asks, &obstacle)) {
    case BACKUP_WAITS:
        return WAIT_DISKS;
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

static enum wait_reason delay_login(struct replica *replica, const struct request *request)
{
    request_leave_queue(request, SLOT_DELAYED);
    held_logins_add(replica, (struct requester){request->client, request->number});
    return BEGUN;
}

static enum wait_reason begin_log(const struct request *request, const struct command_local *local)
{
    struct replica_client *client = request->client;
    if (!log_export_is_ready(client, local->log.first)) {
        return WAIT_ENTRIES;
    }
    request_leave_queue(request, SLOT_DELAYED);
    log_export_answer(client, request->number, local->log.behind_ms);
    return BEGUN;
}

/* The reply to so many arguments may take all of request-memory, as in COMMAND DOCS. So may the changes of a
 * large write, until a checkpoint has written them, and the next turns have freed them. */
static bool awaits_memory(struct replica *replica, const struct command_call *call, enum wait_reason *reason)
{
    enum { HARMLESS_ARGUMENTS_MAX = 1024 };
    const struct map *map = replica->map;
    if (call->count <= HARMLESS_ARGUMENTS_MAX || replica->raft == NULL || map == NULL) {
        return false;
    }
    if (map_has_retired_memory(map)) {
        replica_wake(replica);
        *reason = WAIT_TURN;
        return true;
    }
    *reason = WAIT_DISKS;
    return replica->checkpointing->is_out && (map_frozen_is_oversized(map) || map_is_full(map));
}

static enum wait_reason run_in_turn(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    enum wait_reason reason;

    if (disk_waits_hold(replica, client, &request->call)) {
        return WAIT_DISKS;
    }
    if (awaits_memory(replica, &request->call, &reason)) {
        return reason;
    }
    if (all_nodes_hold(client, &request->call)) {
        return WAIT_NODES;
    }
    enum users_wait wait = login_has_password(&request->call) ? login_hold(client)
                                                              : old_rights_hold_local(client, &request->call);
    if (wait != USERS_ARE_KNOWN) {
        return request_await_users(wait);
    }
    if (old_rights_may_mislead(client, &request->call) || shared_state_may_mislead(client, &request->call) ||
        tracking_may_mislead(client, request->call.command)) {
        return request_await_read_index(replica, request);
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
        return context.outcome == COMMAND_IS_HELD ? delay_login(replica, request)
                                                  : request_await_read_index(replica, request);
    }
    monitors_follow(replica, client);
    monitors_tell(replica, client, &request->call);
    if (local.change.kind != COMMAND_CHANGE_NONE) {
        return begin_change(replica, request, &local.change, &reply);
    }
    if (local.wants_backup || local.log.is_wanted) {
        wait = old_rights_hold_export(client);
        return wait != USERS_ARE_KNOWN ? request_await_users(wait)
               : local.wants_backup    ? begin_backup(replica, request)
                                       : begin_log(request, &local);
    }
    if (local.offsite.is_told) {
        log_export_note_offsite(client, local.offsite.is_archive, (uint64_t)local.offsite.ms);
    }
    if (local.close_client) {
        client_drop_behind(replica, client, request->number);
        client->closing = true;
    }
    client_finish_slot(replica, client, request->number);
    return BEGUN;
}

/* Its reply still leaves in its turn. */
static enum wait_reason run_ahead(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct reply reply = {client_reply_target(client, request->number), client->info.protocol};
    struct command_context context = command_call_context(COMMAND_AS_LOCAL, &request->call, &reply, NULL, 0);
    struct command_local local;

    context.session.selection = &client->info.selection;
    local_command_fill(client, &context, &local);
    context.counts.capitals = client_begin_run(client, request->number);
    statistics_run(replica, &context, &client->info);
    client_finish_slot(replica, client, request->number);
    return BEGUN;
}

/* Those that need nothing run at once, so that the requests behind them can share an entry with those
 * before. */
enum wait_reason dispatch_local(struct replica *replica, const struct request *request)
{
    const struct request_plan plan = request->slot->plan;

    if (request_may(request, STEP_CACHING) &&
        tracking_commands_answer_ahead(request->client, request->number, &request->call)) {
        return BEGUN;
    }
    if (client_output_is_full(replica, request->client, false)) {
        return WAIT_OUTPUT;
    }
    if (request_may(request, STEP_ALONE)) {
        return run_in_turn(replica, request);
    }
    if (plan.changes == CHANGES_DATABASE && request_may(request, STEP_SELECT)) {
        databases_note_ahead(request->client, request->number, &request->call);
        return run_ahead(replica, request);
    }
    return plan.needs == 0 && plan.changes == 0 && request_may(request, STEP_ECHO)
               ? run_ahead(replica, request)
               : WAIT_ORDER;
}
