/* arrival.c: a request has come. What can be said at once is its answer, in its turn; the rest is begun
 * (dispatch.c), or waits in a transaction.
 */
#include "arrival.h"

#include "access.h"
#include "acl_commands.h"
#include "admin_advice.h"
#include "cluster_settings.h"
#include "command_rows.h"
#include "command_text.h"
#include "disk_space.h"
#include "hidden_request.h"
#include "lanes.h"
#include "late_writes.h"
#include "links.h"
#include "logged_way.h"
#include "modules.h"
#include "monitors.h"
#include "old_rights.h"
#include "once.h"
#include "patience.h"
#include "pipeline.h"
#include "pipeline_order.h"
#include "reads.h"
#include "replica.h"
#include "replica_state.h"
#include "request_sizes.h"
#include "role_ports.h"
#include "rules.h"
#include "scripting.h"
#include "sentinel.h"
#include "sentinel_access.h"
#include "shared_state.h"
#include "statistics.h"
#include "subscribers.h"
#include "tracking_commands.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXEC_REFUSED "EXECABORT Transaction discarded because of: "

/* `answer`: the text of an error, or "+OK" and the like. */
static void answer_at_arrival(struct replica *replica, struct replica_client *client, const char *answer)
{
    if (client->link != NULL) { /* it gets only frames */
        client_cut_off(replica, client);
        return;
    }
    if (answer[0] != '+') {
        client_maybe_spare_error(replica, client, answer);
    }
    if (answer[0] != '+' && client_is_lane(client)) {
        lanes_note_refusal(client->lane.own);
    }
    client_push_slot(replica, client, NULL, 0)->ends_watch =
        strncmp(answer, EXEC_REFUSED, strlen(EXEC_REFUSED)) == 0;
    uint64_t number = client->end_slot - 1;
    if (client->next_slot == number) {
        client->next_slot = client->end_slot;
    }
    struct reply reply = {client_reply_target(client, number), client->info.protocol};
    if (answer[0] == '+') {
        reply_simple(&reply, answer + 1);
    } else {
        statistics_note_refusal(replica, NULL, answer);
        reply_error(&reply, answer);
    }
    client_finish_slot(replica, client, number);
}

/* Which users a request is judged by. */
enum users_known {
    USERS_OF_NOW,  /* those of this node, which may be old */
    USERS_NEWEST,  /* at least as new as the request */
    USERS_UNKNOWN, /* nobody could tell in time whether the client was given the right */
};

/* It waits until this node knows the newest users, or for its turn if monitors will see it. */
static const char COMES_AGAIN[] = "";

/* As in Redis, this comes after the command's form, and before what its words mean. */
static const char *judge_rights(struct replica_client *client, const struct command *command,
                                const struct argument *arguments, uint32_t count, enum users_known users,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const char *error = command_validate_form(command, arguments, count, buffer);
    const bool is_login = client->info.is_stranger && (command->flags & COMMAND_NO_AUTH) != 0;
    if (error != NULL || is_login) {
        return error != NULL ? error : replica_denial(client->replica, client->info.is_from_afar);
    }
    struct command_call call = {command, arguments, count, 0};
    call.database = access_guess_database(client, call);
    if (access_allows(client, &call)) {
        return NULL;
    }
    if (users == USERS_OF_NOW && old_rights_may_lack_some(client, client->replica->now_ms)) {
        return COMES_AGAIN;
    }
    return users == USERS_UNKNOWN ? admin_advice_explain_down(client, &call, buffer)
                                  : access_refuses(client, &call, RIGHTS_AT_COMMAND);
}

/* As in Redis: a subcommand that is not known counts for nobody. */
static void note_rejected(struct replica *replica, const struct command *command,
                          const struct argument *arguments, uint32_t count)
{
    const bool has_subcommand = command->subcommands != NULL && count > 1;
    const struct command_subcommand *subcommand =
        has_subcommand ? command_find_subcommand(command, &arguments[1]) : NULL;
    if (!has_subcommand || subcommand != NULL) {
        statistics_count(replica, command, subcommand)->rejected++;
    }
}

/* As in Redis, it is said before a command waits for EXEC. Of ONCE only EXEC can tell: it may be repeated. */
static bool is_too_much_to_gather(const struct replica_client *client, const struct command *command)
{
    return client->transaction.is_open && (command->flags & COMMAND_GROWS) != 0 &&
           !client->transaction.is_once && !once_is(command) && disk_space_is_over_maxmemory(client->replica);
}

static const char *refuse_sizes(const struct replica_client *client, struct command_call call,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const bool has_inner = once_is(call.command) && !client->transaction.is_open;
    if (has_inner) {
        call = once_unwrap(call);
    }
    return request_sizes_refuse(replica_write_bytes_max(client->replica), &call,
                                has_inner || client->transaction.is_open, buffer);
}

/* Of a command that the client has the right to send. */
static const char *find_objection(struct replica_client *client, const struct command_call *call,
                                  char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct command *command = call->command;
    const struct argument *arguments = call->arguments;
    const uint32_t count = call->count;
    const char *error = NULL;
    if (role_ports_forbid(client, call)) {
        error = command_validate_form(command, arguments, count, buffer);
        return error != NULL ? error : ROLE_PORTS_READONLY_ERROR;
    }
    if (client->subscribers->uses_channels) {
        error = subscribers_refuse(client, command, arguments, count, buffer);
    }
    if (error == NULL) {
        error = client->transaction.is_open ? command_validate_form(command, arguments, count, buffer)
                                            : command_validate(command, arguments, count, buffer);
    }
    if (error == NULL && (request_sizes_matter(command, arguments, count) || command->cost == COST_ONCE)) {
        error = refuse_sizes(client, *call, buffer);
    }
    if (error == NULL && client->sentinel->wants_none) {
        error = sentinel_access_refuses(client, command, arguments, count);
    }
    if (error == NULL && client->replica->options.busy_reply_ms != 0) {
        error = scripting_refuses_as_busy(client, command, arguments, count);
    }
    if (error == NULL && is_too_much_to_gather(client, command)) {
        error = ERROR_MAXMEMORY;
    }
    return error;
}

/* Its module is off, as far as this node knows. Or the node knows nothing yet; or the request is a probe,
 * whose sender goes by the kind of error. */
static inline bool may_be_hidden(const struct replica *replica, struct command_call call)
{
    return modules_have(call.command) &&
           (modules_hide(replica->map, call.command) || rules_in_force(replica) < call.command->rules ||
            !command_arity_fits(call.command->arity, call.count));
}

/* A stale read goes by the setting that came with its data. It is refused by that only if there is no leader
 * to ask. */
static bool takes_stale_setting(const struct replica_client *client, const struct command *command)
{
    const struct replica *replica = client->replica;
    const uint64_t applied = replica->map == NULL ? 0 : map_get_meta(replica->map)->applied_index;
    return replica->raft != NULL && !replica_leads(replica) && applied > 0 &&
           applied >= replica->started_commit && (command->flags & COMMAND_READ) != 0 &&
           reads_may_be_stale(client, command) &&
           !(modules_hide(replica->map, command) && replica_has_fresh_leader(replica));
}

/* As with rights, nobody else is refused by a setting that may be old. */
static const char *judge_module(struct replica_client *client, struct command_call call,
                                enum users_known users, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    users = takes_stale_setting(client, call.command) ? USERS_NEWEST : users;
    if (users == USERS_OF_NOW && old_rights_may_lack_some(client, client->replica->now_ms)) {
        return COMES_AGAIN;
    }
    if (users == USERS_UNKNOWN || client->replica->raft == NULL) {
        return REPLICA_CLUSTERDOWN_ERROR;
    }
    return modules_hide(client->replica->map, call.command)
               ? command_unknown_error(call.arguments, call.count, buffer)
               : NULL;
}

bool arrival_would_begin(struct replica_client *client, const struct command_call *call)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    return (client->access->provisional == NULL || !old_rights_matter(client->replica)) &&
           !client->transaction.is_open && !may_be_hidden(client->replica, once_unwrap(*call)) &&
           find_objection(client, call, buffer) == NULL &&
           (!client->access->is_limited || access_allows(client, call));
}

/* Why the command is neither carried out nor gathered: the text of an error, or NULL. */
static const char *find_refusal(struct replica *replica, struct replica_client *client,
                                const struct command *command, const struct argument *arguments,
                                uint32_t count, enum users_known users, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    if (command == NULL || (client->info.is_sentinel && !sentinel_access_knows(command))) {
        return command_unknown_error(arguments, count, buffer);
    }
    const struct command_call inner = once_unwrap((struct command_call){command, arguments, count, 0});
    const char *error = may_be_hidden(replica, inner) ? judge_module(client, inner, users, buffer) : NULL;
    if (error != NULL) {
        return error;
    }
    error =
        !client->access->is_limited ? NULL : judge_rights(client, command, arguments, count, users, buffer);
    if (error == NULL && !client_took_shortcut(client)) {
        error = find_objection(client, &(struct command_call){command, arguments, count, 0}, buffer);
    }
    if (error != NULL && error != COMES_AGAIN) {
        note_rejected(replica, command, arguments, count);
    }
    if (error != NULL) {
        return error;
    }
    const bool is_local = (command->flags & COMMAND_LOCAL) != 0; /* those of this group are */
    return is_local && client->info.is_plain && command->group == GROUP_CLUSTER
               ? "ERR This instance has cluster support disabled"
               : NULL;
}

/* An EXEC that is refused itself ends its transaction. Earlier requests may still need the watched keys, so
 * they are forgotten only when its reply leaves. */
static const char *refuse_exec(struct replica *replica, struct replica_client *client, const char *error,
                               char buffer[COMMAND_ERROR_BYTES_MAX])
{
    char reason[COMMAND_ERROR_BYTES_MAX - sizeof EXEC_REFUSED];
    (void)snprintf(reason, sizeof reason, "%s", error + (strncmp(error, "ERR ", 4) == 0 ? 4 : 0));
    (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX, EXEC_REFUSED "%s", reason);
    transaction_reset(&client->transaction);
    pipeline_order_note(client, client->end_slot, MARK_INPUT);
    client_count_gathered(replica, client);
    return buffer;
}

/* The client's own bytes have a limit of their own, which may be higher. Each client keeps a small share, so
 * that one large transaction does not fail all others. */
static bool lacks_room_to_queue(const struct replica *replica, const struct replica_client *client,
                                const struct command *command, const struct argument *arguments,
                                uint32_t count)
{
    const uint64_t limit = replica->options.pending_bytes_max;
    const uint16_t opcode = command->opcode;
    return replica->sessions->gathered_bytes - client->gathered_counted > limit && opcode != OPCODE_exec &&
           opcode != OPCODE_discard && opcode != OPCODE_reset && opcode != OPCODE_quit &&
           client->gathered_counted + command_codec_size(arguments + 1, count - 1) >
               limit / 4 / replica->sessions->clients_count;
}

/* If one of these is answered on arrival, it counts as a call. */
static bool is_never_queued(const struct command *command)
{
    const uint16_t opcode = command->opcode;
    return opcode == OPCODE_multi || opcode == OPCODE_exec || opcode == OPCODE_discard ||
           opcode == OPCODE_watch;
}

/* Monitors are told on arrival of a misplaced command: EXEC or DISCARD outside a transaction, MULTI or WATCH
 * inside one. The same goes for what drops a transaction: RESET, QUIT, or an EXEC that is refused. */
static bool is_shown_on_arrival(struct replica_client *client, const struct command_call *call,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const bool is_open = client->transaction.is_open;

    switch (call->command->opcode) {
    case OPCODE_exec:
        return !is_open || find_objection(client, call, buffer) != NULL ||
               (client->access->is_limited && !access_allows(client, call));
    case OPCODE_discard:
        return !is_open;
    case OPCODE_multi:
    case OPCODE_watch:
    case OPCODE_reset:
    case OPCODE_quit:
        return is_open;
    default:
        return false;
    }
}

/* The text of an error, "+OK" and the like, NULL: it is carried out; or COMES_AGAIN. */
static const char *judge(struct replica *replica, struct replica_client *client,
                         const struct command *command, const struct argument *arguments, uint32_t count,
                         enum users_known users, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const bool is_shown =
        replica->has_monitors && command != NULL &&
        is_shown_on_arrival(client, &(struct command_call){command, arguments, count, 0}, buffer);
    if (is_shown && !pipeline_order_allows(client, client->end_slot, STEP_SHOW)) {
        return COMES_AGAIN;
    }
    const char *error = find_refusal(replica, client, command, arguments, count, users, buffer);
    if (error == COMES_AGAIN) {
        return error;
    }
    if (is_shown && (error == NULL || command->opcode == OPCODE_exec)) {
        const struct command_call call = {command, arguments, count, client->info.selection.database};
        monitors_tell_arrival(replica, client, &call);
    }
    if (error != NULL) {
        client->transaction.is_aborted = client->transaction.is_open;
        return command != NULL && command->opcode == OPCODE_exec ? refuse_exec(replica, client, error, buffer)
                                                                 : error;
    }
    assert(command != NULL);
    const bool is_full = lacks_room_to_queue(replica, client, command, arguments, count);
    if (is_full && command->opcode == OPCODE_watch && !client->transaction.is_open) {
        error = "ERR too much waits for EXEC on this node: no more keys are watched";
    } else if (is_full && client->transaction.is_open) {
        transaction_reset(&client->transaction); /* there is room for others at once */
        client->transaction.is_open = client->transaction.is_aborted = true;
        error = "ERR too much waits for EXEC on this node: the transaction is refused";
    }
    if (error == NULL) {
        client->transaction.memory_bytes_max = replica_write_bytes_max(replica);
        error = transaction_take(&client->transaction, command, arguments, count);
    }
    if (error != NULL && is_never_queued(command)) {
        statistics_note_done(replica, command);
        statistics_count(replica, command, NULL)->failed += error[0] != '+';
        if (error[0] == '+') {
            monitors_note_multi(client);
        }
    }
    client_count_gathered(replica, client);
    return error;
}

static void arrive_transaction(struct replica *replica, struct replica_client *client)
{
    client->capitals = (client->capitals & 1) == 0 ? 0 : UINT32_MAX; /* so the commands inside are shown */
    const struct command *command;
    uint32_t count;
    struct transaction *transaction = &client->transaction;
    transaction->only_publishes =
        transaction->has_message && !transaction->has_write && !transaction->has_script &&
        (client_must_log(client, client->end_slot) || logged_way_is_needed(replica, NULL));
    transaction->has_write = transaction->has_write || transaction->only_publishes;
    struct argument *arguments = transaction_close(&client->transaction, &command, &count);
    if (client->transaction.has_select || client->info.selection.database != 0) {
        transaction_enter(client->transaction.commands.bytes, arguments, count, client->info.selection);
    }
    pipeline_add(replica, client, command, arguments, count);
    free(arguments);
}

static void note_command(struct client_info *info, const struct command *command,
                         const struct argument *arguments, uint32_t count)
{
    if (command != NULL) {
        info->last_command = command;
        info->last_subcommand = count > 1 ? command_find_subcommand(command, &arguments[1]) : NULL;
    }
}

/* Nothing behind it is read meanwhile: whether a transaction goes on depends on what becomes of it. */
static void come_again(struct replica *replica, struct replica_client *client, const struct command *command,
                       const struct argument *arguments, uint32_t count)
{
    const size_t size = command_codec_size(arguments + 1, count - 1);
    client->is_silent = silence_covers(&client->silence, NULL, 0);
    struct slot *slot = client_push_slot(replica, client, command, sizeof *slot + size);
    slot->judged = ACCESS_COMES_AGAIN;
    command_codec_write(client_keep_encoded(slot, size), command->opcode, arguments + 1, count - 1);
    pipeline_order_note(client, client->end_slot - 1, MARK_INPUT);
    client_mark_parked(replica, client);
}

/* The leader runs an ACL that changes users, and what is set for all nodes. A CONFIG that changes settings of
 * the cluster is a write. */
static const struct command *find_led(const struct replica_client *client, const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    if (opcode == OPCODE_config && command_config_is_for_cluster(call->arguments, call->count)) {
        return command_by_opcode(COMMAND_OPCODE_CLUSTER_CONFIG);
    }
    if (opcode == OPCODE_acl && acl_commands_changes(call->arguments, call->count)) {
        return command_by_opcode(COMMAND_OPCODE_LED_ACL);
    }
    const struct command *led = shared_state_find_led(client, call);
    return led != NULL ? led : call->command;
}

static void arrive(struct replica *replica, struct replica_client *client, const struct command *command,
                   const struct argument *arguments, uint32_t count, enum users_known users)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (command != NULL && command->subcommands != NULL) {
        command = find_led(client, &(struct command_call){command, arguments, count, 0});
    }
    if (command != NULL) {
        pipeline_order_note_arrival(client, &(struct command_call){command, arguments, count, 0});
    }
    const char *answer = judge(replica, client, command, arguments, count, users, buffer);
    if (command != NULL && answer == COMES_AGAIN) {
        come_again(replica, client, command, arguments, count);
        return;
    }
    client->is_silent = silence_covers(&client->silence, answer == NULL ? arguments : NULL, count);
    note_command(&client->info, command, arguments, count);
    if (answer != NULL) {
        if (answer[0] == '+') {
            silence_note_queued(&client->silence, arguments, count);
        }
        answer_at_arrival(replica, client, answer);
    } else if (!client->transaction.is_open) {
        if (client_is_lane(client) && client->info.last_subcommand != NULL &&
            tracking_commands_is_bad_caching(client, &(struct command_call){command, arguments, count, 0})) {
            lanes_note_refusal(client->lane.own);
        }
        pipeline_add(replica, client, command, arguments, count);
    } else {
        if (client->transaction.is_aborted) { /* EXEC says so itself */
            pipeline_add(replica, client, command, arguments, count);
        } else {
            arrive_transaction(replica, client);
        }
        transaction_reset(&client->transaction);
        client_count_gathered(replica, client);
    }
    if (client->caching != 0 || client->info.last_subcommand != NULL) {
        tracking_commands_note_arrival(client, &(struct command_call){command, arguments, count, 0},
                                       answer == NULL);
    }
}

bool arrival_repeat(struct replica *replica, struct replica_client *client)
{
    const uint64_t number = client->next_slot;
    if (number == client->end_slot || client_slot(client, number)->judged != ACCESS_COMES_AGAIN) {
        return true;
    }
    const struct slot *slot = client_slot(client, number);
    if (!pipeline_order_allows(client, number, STEP_SHOW)) {
        client->waits_for = WAIT_ORDER;
        client_mark_parked(replica, client);
        return false;
    }
    client->waits_for = WAIT_USERS;
    const bool is_over = patience_with_leader_is_over(replica, client);
    if (!is_over && old_rights_may_lack_some(client, slot->waiting_since_ms)) {
        client_mark_parked(replica, client);
        return false;
    }
    const struct command *command = slot->command;
    uint8_t *encoded = client_copy_encoded(slot);
    struct argument_list arguments = {0};
    uint16_t opcode;
    (void)command_codec_read(encoded, command_codec_whole_size(encoded), &opcode, &arguments);
    arguments.items[0] = command_name_argument(command);
    client->silence.skips_next = slot->is_silent; /* as it was */
    client->capitals = slot->capitals;
    client_drop_behind(replica, client, number - 1);
    if (client->info.is_stranger && client->access->provisional == NULL) {
        access_welcome(replica, client); /* as if it had connected now */
    }
    arrive(replica, client, command, arguments.items, arguments.count,
           is_over ? USERS_UNKNOWN : USERS_NEWEST);
    argument_list_deinit(&arguments);
    free(encoded);
    return true;
}

bool replica_client_request(struct replica *replica, struct replica_client *client,
                            const struct argument *arguments, uint32_t count)
{
    assert(client->open && count > 0);
    if (client->closing || replica->stopping) {
        return false;
    }
    if (client->link != NULL) {
        return links_take_frames(client->link, arguments, count);
    }
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    statistics_note_request(replica);
    client->info.last_command_ms = replica->now_ms;
    client->capitals = command_capitals(&arguments[0]);
    if (command != NULL && (command->flags & (COMMAND_SUBSCRIBES | COMMAND_PUBLISHES)) != 0) {
        client->subscribers->uses_channels = true;
    }
    if (command != NULL && command->subcommands != NULL) {
        sentinel_access_note(client, command, arguments, count);
    }
    if (command == NULL || (command->secrets == SECRETS_NONE && (command->flags & COMMAND_NO_AUTH) == 0)) {
        arrive(replica, client, command, arguments, count, USERS_OF_NOW);
        return false;
    }
    struct hidden_request hidden;
    const bool is_hidden = hidden_request_make(&hidden, arguments, count);
    arguments = is_hidden ? hidden.arguments : arguments;
    count = is_hidden ? hidden.count : count;
    arrive(replica, client, command, arguments, count, USERS_OF_NOW);
    if (is_hidden) {
        hidden_request_deinit(&hidden);
    }
    return is_hidden || hidden.has_secret;
}

struct large_requests *replica_large_requests(struct replica *replica)
{
    return &replica->large_requests;
}

void replica_client_refuse_request(struct replica *replica, struct replica_client *client, const char *text)
{
    if (client->closing || replica->stopping) {
        return;
    }
    char line[256];
    (void)snprintf(line, sizeof line, "ERR %s", text);
    statistics_note_request(replica);
    client->info.last_command_ms = replica->now_ms;
    client->is_silent = silence_covers(&client->silence, NULL, 0);
    client->transaction.is_aborted = client->transaction.is_open;
    answer_at_arrival(replica, client, line);
    tracking_commands_note_arrival(client, &(struct command_call){0}, false);
}

static void answer_last(struct replica *replica, struct replica_client *client, const char *answer,
                        bool is_silent)
{
    if (client->closing) {
        return;
    }
    client->is_silent = is_silent;
    answer_at_arrival(replica, client, answer);
    client->closing = true;
    client_mark_ready(replica, client);
}

void replica_client_protocol_error(struct replica *replica, struct replica_client *client, const char *text)
{
    char line[256];
    (void)snprintf(line, sizeof line, "ERR %s", text);
    answer_last(replica, client, line, false);
}

void replica_client_deny(struct replica *replica, struct replica_client *client, const char *error)
{
    answer_last(replica, client, error, false);
}

void replica_client_hang_up(struct replica *replica, struct replica_client *client)
{
    late_writes_note_end(client);
    client->has_hung_up = true;
    client_mark_ready(replica, client);
}

void replica_client_end_of_input(struct replica *replica, struct replica_client *client)
{
    late_writes_note_end(client);
    answer_last(replica, client, "+", true);
}
