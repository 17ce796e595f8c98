/* running_ahead.c: see running_ahead.h. */
#include "running_ahead.h"

#include "client.h"
#include "command_rows.h"
#include "commands_databases.h"
#include "local_command.h"
#include "replica_state.h"
#include "statistics.h"
#include "transaction_walk.h"

struct client_running_ahead {
    uint64_t orders_end; /* the number behind its last request that may change its rights, or pause it */
};

const struct feature running_ahead_feature = {.client_bytes = sizeof(struct client_running_ahead)};

void running_ahead_note(struct replica_client *client, uint64_t number)
{
    const struct command *command = client_slot(client, number)->command;
    if (command_runs_script(command) &&
        (transaction_is(command) || command->subcommands != NULL || command_shares(command))) {
        client->running_ahead->orders_end = number + 1;
    }
}

static void run(struct replica *replica, const struct request *request)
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
}

bool running_ahead_try_echo(struct replica *replica, const struct request *request)
{
    const struct replica_client *client = request->client;
    const uint16_t opcode = request->call.command->opcode;
    if ((opcode != OPCODE_ping && opcode != OPCODE_echo) || request->number == client->first_slot ||
        replica->has_monitors || client->first_slot < client->running_ahead->orders_end ||
        client->info.tracking.is_on || client_info_is_subscriber(&client->info) || /* pushes come before it */
        client_output_is_full(replica, client, false)) {
        return false;
    }
    run(replica, request);
    return true;
}

bool running_ahead_try_select(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct selection chosen;
    if (replica->has_monitors || !command_selects(&request->call, &chosen)) {
        return false;
    }
    struct slot *slot = client_slot(client, request->number);
    slot->ran_ahead = true;
    slot->database_before = client->info.selection.database;
    slot->database = chosen.database;
    client->ahead_end = request->number + 1;
    run(replica, request);
    return true;
}
