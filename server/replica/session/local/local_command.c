/* local_command.c: what commands see that need neither the map nor the log, as CLIENT LIST and INFO. */
#include "local_command.h"

#include "acl.h"
#include "all_nodes.h"
#include "checkpoint.h"
#include "client.h"
#include "command_local.h"
#include "command_rows.h"
#include "compaction.h"
#include "copies.h"
#include "disk_waits.h"
#include "gateway_command.h"
#include "login.h"
#include "minimum.h"
#include "peers.h"
#include "pubsub.h"
#include "repair_log.h"
#include "replica_state.h"
#include "script_reads.h"
#include "sentinel.h"
#include "shared_settings.h"
#include "statistics.h"
#include "tracking.h"
#include "tracking_commands.h"
#include "versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *trust_log(struct replica_client *client)
{
    return repair_trust_log(client->replica);
}

static const char *compact(struct replica_client *client, bool cancels)
{
    struct replica *replica = client->replica;
    if (cancels) {
        compaction_cancel(replica);
    }
    return cancels ? NULL : compaction_begin(replica);
}

static void begin_checkpoint(struct replica_client *client)
{
    struct replica *replica = client->replica;
    checkpoint_ask(replica, copies_index_now(replica));
}

/* At most once in a turn: a pipeline of these would hold the loop. */
static void release_memory(struct replica_client *client)
{
    struct replica *replica = client->replica;
    if (replica->io.release_memory != NULL && replica->statistics->memory_released_ms != replica->now_ms) {
        replica->statistics->memory_released_ms = replica->now_ms;
        replica->io.release_memory(replica->io.context);
    }
}

static void hide_databases(struct node_view *view, const struct database_set *hidden)
{
    view->hidden_databases = *hidden;
    for (unsigned i = 0; i < NODE_VIEW_DATABASES; i++) {
        if (database_set_has(hidden, (uint8_t)i)) {
            view->key_count -= min_u64(view->key_count, view->databases[i].keys);
            view->databases[i] = (struct node_view_database){0};
        }
    }
}

/* The other nodes are named by ports of the same kind, which the client can reach too. */
static void name_standalone_ports(const struct replica_client *client, struct node_view *view)
{
    for (struct node_view_member *member = view->members; member < view->members + view->members_count;
         member++) {
        const struct bus_plain_address *address = sentinel_standalone_address(
            client->replica, &client->info, peers_find(client->replica, member->node_id));

        if (member->port == 0 && address != NULL) {
            (void)snprintf(member->host, sizeof member->host, "%s", address->host);
            member->port = address->port;
            member->is_tls_port = address->has_tls;
        }
    }
}

void local_command_fill(struct replica_client *client, struct command_context *context,
                        struct command_local *local)
{
    struct replica *replica = client->replica;
    if (client->first_slot < client->end_slot) {
        context->counts.capitals = client_begin_run(client, client->first_slot);
    }
    *local = (struct command_local){
        .client = client_describe(client),
        .copies = disk_waits_count(client, context->command),
        .is_up_to_date = context->mode != COMMAND_AS_LOCAL,
        .is_at_gateway = client_is_lane(client),
        .pubsub = &PUBSUB_FUNCTIONS,
        .begin_checkpoint = begin_checkpoint,
        .compact = compact,
        .trust_log = trust_log,
        .release_memory = release_memory,
        .run_tracking = tracking_commands_run,
        .run_gateway = gateway_command_run,
        .run_acl = acl_run,
        .log_in = login_run,
    };
    context->local = local;
    context->map = replica->map; /* for the settings of the cluster */
    context->session.handle = client;
    context->session.watched = &client->transaction.watched;
    const bool is_subcommand = (context->command->flags & COMMAND_LOCAL) == 0; /* MEMORY STATS */
    if ((context->command->flags & COMMAND_NEEDS_VIEW) != 0 || is_subcommand) {
        struct node_view *view = &replica->sessions->view;

        replica_fill_view(replica, client->info.listener, view);
        hide_databases(view, &client->info.hidden_databases);
        view->others = all_nodes_answers(client);
        view->reader = replica_client_as_reader(client);
        if (client->info.is_plain) {
            const char *port = strrchr(client->info.local_address, ':');

            view->is_plain = true;
            view->port = port == NULL ? 0 : (uint16_t)strtoul(port + 1, NULL, 10);
            view->is_sentinel = client->info.is_sentinel;
            view->is_replica =
                client->info.expects_replica || (client->info.expects_role && !replica_is_leader(replica));
            view->tells_role = client->info.expects_role;
            sentinel_fill_view(replica, &client->info, &view->sentinel);
            if (context->command->opcode == OPCODE_raft) {
                name_standalone_ports(client, view);
            }
        }
        local->node = view;
    } else if (context->command->opcode == OPCODE_sentinel) { /* the whole view walks all clients */
        sentinel_answer(replica, &client->info, &replica->sessions->view.sentinel);
        local->node = &replica->sessions->view;
    } else if (context->command->opcode == OPCODE_time) {
        replica->sessions->view.wall_clock_us = replica->io.wall_clock_us(replica->io.context);
        local->node = &replica->sessions->view;
    }
}

static void run_local(struct replica_client *client, struct command_context *context)
{
    const uint64_t begun_ns = statistics_clock_ns(client->replica);
    struct command_local local;
    local_command_fill(client, context, &local);
    statistics_run(client->replica, context, &client->info);
    context->local = NULL;
    client->closing |= local.close_client; /* the transaction still ends, and is answered */
    const uint64_t ns = statistics_clock_ns(client->replica) - begun_ns;
    map_add_work(client->replica->map, ns * MAP_WORK_BYTES_PER_US / 1000);
}

void local_command_run_inside(struct command_context *context)
{
    struct replica_client *client = context->session.handle;
    shared_settings_take(client->replica); /* the same transaction may have set some */
    context->counts.sent = NULL;
    const struct command_call call = command_call_of(context);
    if ((call.command->flags & COMMAND_READ) != 0 && context->reply->out == NULL) { /* it need not run */
        if (client->info.tracking.is_on) {
            script_reads_note(client, &call);
        }
    } else if (command_is_local(call.command, call.arguments, call.count)) {
        run_local(client, context);
        all_nodes_note_run_inside(client, &call);
    } else if (call.command->opcode == COMMAND_OPCODE_EFFECTS) {
        command_run(context); /* its script counts when it runs, or in counted_calls_take() */
    } else {
        statistics_run(client->replica, context, &client->info);
        context->counts.keys_found = context->counts.keys_missed = 0; /* they are counted */
        if (client->info.tracking.is_on && context->outcome != COMMAND_MET_DUE_KEY) {
            tracking_note_read(client, &call, context->mode != COMMAND_IN_ENTRY);
        }
    }
}
