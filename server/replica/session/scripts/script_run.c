/* script_run.c: runs one EVAL, FCALL, SCRIPT or FUNCTION of the job, on the draft. */
#include "scripting_internal.h"

#include "command_local.h"
#include "command_text.h"
#include "counted_calls.h"
#include "disk_space.h"
#include "replica_state.h"
#include "role_ports.h"
#include "script_commands.h"
#include "statistics.h"
#include "storage_hash.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

uint64_t script_run_next_seed(struct scripting *scripting)
{
    const uint64_t number = htole64(++scripting->seeds_count);
    return storage_hash_key(scripting->replica->process_id, (const uint8_t *)&number, sizeof number);
}

/* As in Redis, maxmemory does not hold for SCRIPT LOAD: clients need it for scripts that remove keys. */
static const char *refuse_growth(const struct replica *replica, const struct argument *name)
{
    return disk_space_is_over_maxmemory(replica) && command_word_is(name, "function")
               ? ERROR_MAXMEMORY
               : disk_space_refuses_growth(replica);
}

/* `error`: the script's reply if that is an error, else NULL. Redis never stops a script halfway for lack of
 * room. kvd has to, so it undoes the script and its transaction. It also takes back the messages of a script
 * that ends with READONLY at a replica's port, because libraries send that script again. */
static void end_script(struct scripting *scripting, const char *error)
{
    if (error != NULL && scripting->lack_of_room != NULL && scripting->has_written &&
        scripting->excess == NULL) {
        (void)snprintf(scripting->output_error, sizeof scripting->output_error,
                       "%s. Nothing was carried out.", scripting->lack_of_room);
        scripting->excess = scripting->output_error;
    }
    if (error != NULL && scripting->has_written && scripting->excess == NULL &&
        script_calls_are_at_replica(scripting) && strncmp(error, "READONLY", strlen("READONLY")) == 0) {
        scripting->excess = ROLE_PORTS_READONLY_ERROR;
    }
    if (error != NULL && statistics_is_same_error(error, scripting->call_error)) {
        counted_calls_note_own_error(scripting, scripting->call_error);
    }
    shown_calls_record(scripting);
}

void scripting_run_one(struct scripting *scripting, const struct argument *arguments, uint32_t count,
                       struct reply *reply)
{
    assert(scripting->running.count == 0); /* no script calls another one */
    script_output_clear(&scripting->writes);
    scripting->call_error[0] = '\0';
    scripting->lack_of_room = NULL;
    scripting->script_selection = scripting->selection;
    const struct script_host host = script_calls_host(scripting);
    const struct script_commands commands = {
        .engine = scripting->engine,
        .store = &scripting->state.store,
        .unkept = sent_scripts_unkept(scripting),
        .host = &host,
        .growth_refusal = refuse_growth(scripting->replica, &arguments[0]),
        .seed = script_run_next_seed(scripting),
        .in_cluster = !scripting->client->info.is_plain,
    };
    const struct script_request request = {arguments, count, reply};
    struct byte_buffer change = {0};
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    if (command->subcommands == NULL) {
        scripting->running = (struct running_script){command, arguments, count, scripting->replica->now_ms};
        const size_t begin = byte_buffer_size(reply->out);
        script_commands_run(&commands, &request);
        scripting->running.count = 0;
        const char *text = (const char *)byte_buffer_front(reply->out) + begin;
        end_script(scripting, byte_buffer_size(reply->out) > begin && text[0] == '-' ? text + 1 : NULL);
        return;
    }
    script_commands_manage(&commands, &request, &change);
    if (byte_buffer_size(&change) > 0) {
        const struct script_state_entry entry = script_state_change(&scripting->state, &change);
        script_calls_keep(scripting, &entry);
        scripting->changes_scripts = true;
    }
    byte_buffer_deinit(&change);
}

static void run_script(struct command_context *context)
{
    const struct replica_client *client = context->session.handle;
    scripting_run_one(client->replica->sessions->scripting, context->arguments, context->arguments_count,
                      context->reply);
}

static void share(struct command_context *context, const struct command_call *change)
{
    const struct replica_client *client = context->session.handle;
    struct scripting *scripting = client->replica->sessions->scripting;
    script_output_add(&scripting->writes, change);
    scripting->has_written = scripting->changes_users = scripting->has_shared = true;
    context->local->has_shared = true;
}

static void prepare_sharing(struct scripting *scripting, struct command_context *context)
{
    struct replica *replica = scripting->replica;
    script_output_clear(&scripting->writes);
    replica->sessions->fill_local_command(scripting->client, context, context->local);
    context->local->share = share;
    context->local->sets_caches = scripting->sets_caches;
    context->local->cluster = replica->identity.cluster_id[0];
}

void script_run_counted(struct scripting *scripting, struct command_context *context)
{
    const struct replica_client *client = scripting->client;
    if (command_shares(context->command)) {
        prepare_sharing(scripting, context);
    }
    context->local->run_script = run_script;
    context->local->counted_error = scripting->call_error;
    context->counts.capitals = client->shown_capitals;
    if (scripting->job.was_counted) {
        command_run(context);
    } else if (client->kind == CLIENT_REMOTE) {
        const uint64_t ns = statistics_run_for_other_node(scripting->replica, context, &client->info);
        counted_calls_record(scripting, ns);
    } else {
        statistics_run(scripting->replica, context, &client->info);
    }
}

void scripting_run_inside(struct scripting *scripting, const struct transaction_walk *walk,
                          struct reply *reply)
{
    struct command_context context = script_calls_context(scripting, &walk->call, reply);
    context.local = &(struct command_local){0};
    script_run_counted(scripting, &context);
}
