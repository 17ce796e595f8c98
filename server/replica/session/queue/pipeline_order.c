/* pipeline_order.c: the states of a request, and the rule that orders a pipeline.
 *
 *                        .--------- a local command, an error, a redirect -----------.
 *                        |                                                           v
 *     arrival --> QUEUED-+--> PROPOSED ----------- its entry is applied ---------> DONE
 *                        |     ^  ^  |                                               ^
 *                        |     1  2  '-- 3 --> STREAMING --- the last part leaves ---+
 *                        |     |  |              ^                                   |
 *                        +-----|- READING -- 3 --'                                   |
 *                        |     |     '------------ it has run -----------------------+
 *                        +--> SCRIPT ------------- it has only read -----------------+
 *                        '--> DELAYED ------------ RAFT LOG has its entries ---------'
 *
 * 1. The script has written, or has seen the writes of scripts that are not committed yet.
 * 2. The read has met an expired key, which only the log may remove.
 * 3. It takes long, or its reply is large. Large replies of SCRIPT and DELAYED go there too.
 *
 * A timeout leads from any state to DONE. A request that has certainly had no effect goes back to QUEUED:
 * when its entry is lost, users have changed, a pop has found nothing, or a login's delay is over. From DONE
 * only a SELECT goes back (databases.c). client_move_slot() checks each transition.
 *
 * Requests begin in their order, and replies leave in it. In between many are in flight. The rule:
 *
 *     A request waits while an earlier one may still change what it needs, or see what it changes,
 *     unless both go the same way.
 *
 * There are three ways, and each keeps the order by itself: the log, the queue of reads and scripts on this
 * node, and the link that takes scripts to the leader. pipeline_order_allows() has the rule for each step.
 * Nothing at all passes a barrier: a request that may block, an upload, a pause, or one after which the
 * database is not known yet.
 *
 * A request is also checked when it arrives. So nothing is even read behind one that changes those checks: a
 * login, a subscription, a setting, or an EXEC that changes its connection. Nor is anything read behind a
 * subscriber's request that may publish to itself: its own message must come before all later replies. Its
 * scripts and writes need no such wait: their messages and keyspace events are put between the replies
 * (subscribers_follow_reply()).
 *
 * To save the wait, a request may take the way of its neighbours: see riding_reads.h and joined_commands.h.
 * The order between different connections is in writes_in_flight.h.
 */
#include "pipeline_order.h"

#include "command_rows.h"
#include "minimum.h"
#include "node_bytes.h"
#include "replica_state.h"
#include "transaction_walk.h"

/* They run even if their client disconnects, and other scripts wait meanwhile. */
enum { FORWARDED_SCRIPTS_MAX = 100 };

void pipeline_order_note(struct replica_client *client, uint64_t number, enum pipeline_mark mark)
{
    client->marks[mark] = mark == MARK_UNKNOWN ? max_u64(client->marks[mark], number + 1) : number + 1;
}

void pipeline_order_note_plan(struct replica_client *client, uint64_t number, struct request_plan plan)
{
    /* A SELECT in an EXEC counts only if that is carried out. */
    if ((plan.needs & NEEDS_EVENT) != 0 ||
        ((plan.changes & CHANGES_DATABASE) != 0 && plan.route != ROUTE_LOCAL)) {
        pipeline_order_note(client, number, MARK_BARRIER);
    }
    if ((plan.changes & CHANGES_RIGHTS) != 0) {
        pipeline_order_note(client, number, MARK_RIGHTS);
    }
}

/* ---- what stops the input ---- */

static bool names_own_user(const struct replica_client *client, const struct command_call *call)
{
    for (uint32_t i = 2; i < call->count && client->info.user != NULL; i++) {
        if (argument_is_same(call->arguments[i], argument_of_text(client->info.user))) {
            return true;
        }
    }
    return false;
}

/* Outside a transaction, CLIENT and its like run before anything behind them begins. */
static bool changes_checks(const struct replica_client *client, const struct command_call *call)
{
    const struct command *command = call->command;

    switch (command->opcode) {
    case COMMAND_OPCODE_LED_CONFIG:
    case COMMAND_OPCODE_CLUSTER_CONFIG:
    case OPCODE_gateway:
        return true;
    case COMMAND_OPCODE_LED_ACL:
        return names_own_user(client, call);
    case OPCODE_exec:
        return client->transaction.changes_checks;
    default:
        return (command->flags & (COMMAND_SUBSCRIBES | COMMAND_NO_AUTH)) != 0 ||
               ((command->opcode == OPCODE_config || client->transaction.is_open) &&
                command_arity_fits(command->arity, call->count) &&
                (request_plan_make(call).changes & (CHANGES_CONNECTION | CHANGES_NODE)) != 0);
    }
}

void pipeline_order_note_arrival(struct replica_client *client, const struct command_call *call)
{
    const struct command *command = call->command;
    const bool is_about_data = (command->flags & COMMAND_LOCAL) == 0 && command->subcommands == NULL;

    if (is_about_data || !changes_checks(client, call)) {
        return;
    }
    client->transaction.changes_checks = client->transaction.is_open;
    if (!client->transaction.is_open || command->opcode == OPCODE_exec ||
        (command->flags & COMMAND_NO_AUTH) != 0) {
        pipeline_order_note(client, client->end_slot, MARK_INPUT);
    }
}

/* ---- what is in flight before a request ---- */

static bool is_behind(const struct replica_client *client, uint64_t number, enum pipeline_mark mark)
{
    return client->first_slot < client->marks[mark] && client->marks[mark] <= number;
}

/* Their entries may be lost. They would then be proposed again, behind later requests. */
static bool has_entries_of_old_term(const struct replica_client *client)
{
    return client->proposed_count > 0 && client->proposed_term != raft_get_term(client->replica->raft);
}

static bool are_all_in_log(const struct replica_client *client, uint64_t number)
{
    return (client->unlogged_count == 0 || number == client->first_slot) && !client->forwards_scripts;
}

/* The EXEC of a client may have to be tried again, or change what its connection may do. */
static bool is_forwarded_alone(const struct slot *slot)
{
    return transaction_is(slot->command) && slot->detour != DETOUR_WITH_SCRIPTS;
}

static bool go_way_of_scripts(const struct replica_client *client, uint64_t number)
{
    const struct slot *before = client_slot(client, client_open_before(client, number));

    if (replica_leads(client->replica)) {
        return before->state != SLOT_PROPOSED && (before->command->flags & COMMAND_LOCAL) == 0;
    }
    return before->state == SLOT_PROPOSED && client->forwards_scripts && before->plan.route == ROUTE_SCRIPT &&
           !is_forwarded_alone(before) && before->command->opcode != COMMAND_OPCODE_LED_ACL &&
           client->proposed_count < FORWARDED_SCRIPTS_MAX;
}

static bool allows_script(const struct replica_client *client, uint64_t number)
{
    const struct slot *slot = client_slot(client, number);

    if (number == client->first_slot) {
        return !client->forwards_scripts;
    }
    /* A setting for all nodes takes an entry of its own, so others would wait for a long pipeline of them. */
    return !command_shares(slot->command) && (replica_leads(client->replica) || !is_forwarded_alone(slot)) &&
           go_way_of_scripts(client, number);
}

/* A push that an earlier request causes must come before the next reply. */
static bool gets_pushes(const struct replica_client *client)
{
    return client->info.tracking.is_on || client_info_is_subscriber(&client->info);
}

/* A monitor would see a command that runs ahead too early. */
static bool may_run_ahead(const struct replica_client *client, uint64_t number)
{
    return !client->replica->has_monitors && !is_behind(client, number, MARK_RIGHTS);
}

static bool follows_write(const struct replica_client *client, uint64_t number)
{
    return number != client->first_slot && are_all_in_log(client, number) &&
           client_slot(client, client_open_before(client, number))->plan.route != ROUTE_SCRIPT;
}

/* ---- the rule ---- */

bool pipeline_order_allows(const struct replica_client *client, uint64_t number, enum pipeline_step step)
{
    switch (step) {
    case STEP_ANY:
        return !is_behind(client, number, MARK_BARRIER) &&
               (client->wait == NULL || number == client->first_slot);
    case STEP_ALONE:
        return number == client->first_slot;
    case STEP_ECHO:
        return may_run_ahead(client, number) && !gets_pushes(client);
    case STEP_SELECT: /* requests in the log have their database with them */
        return may_run_ahead(client, number) && are_all_in_log(client, number);
    case STEP_CACHING:
        return may_run_ahead(client, number) || number == client->first_slot;
    case STEP_SHOW:
        return !client->replica->has_monitors || number == client->first_slot;
    case STEP_PLACE: /* a subscriber gets earlier messages before the reply to its own */
        return follows_write(client, number) && !client_info_is_subscriber(&client->info);
    case STEP_LOG:
        return are_all_in_log(client, number) && !has_entries_of_old_term(client);
    case STEP_READ:
        return client->proposed_count == 0;
    case STEP_SCRIPT:
        return allows_script(client, number) && !has_entries_of_old_term(client);
    case STEP_JOIN:
        return number == client->first_slot || go_way_of_scripts(client, number);
    case STEP_MEASURE:
        return !is_behind(client, number, MARK_LARGE_MOVE);
    case STEP_LOG_MESSAGE:
        return !is_behind(client, number, MARK_BUS_MESSAGE);
    case STEP_READ_IN_LOG:
        return !has_entries_of_old_term(client);
    }
    return false;
}

bool pipeline_order_allows_input(const struct replica_client *client)
{
    return !is_behind(client, client->end_slot, MARK_INPUT);
}

bool pipeline_order_allows_retry(const struct replica_client *client, uint64_t number)
{
    uint64_t next = number + 1;

    if (client->marks[MARK_UNKNOWN] > number) {
        return false;
    }
    while (next < client->next_slot && client_slot(client, next)->state == SLOT_DONE) {
        next++;
    }
    /* A script behind it goes on in their round, and may be running already. */
    return next == client->next_slot ||
           (client->proposed_count == 1 && client_slot(client, next)->state != SLOT_SCRIPT);
}
