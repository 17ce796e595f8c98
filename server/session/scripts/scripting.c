/* scripting.c: clients' scripts, run on the leader before the log, in rounds (script_rounds.c), and over
 * several turns if need be (script_turns.c).
 *
 * The log gets what a script did: the writes that it called, as one transaction, with its reply. So nothing
 * but the leader has to run Lua, and whatever a script does, it is done once.
 *
 * A script that only read is answered at once, like a read, unless it saw a draft: what it saw is not
 * committed.
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "access.h"
#include "acl.h"

#include "batch.h"
#include "bus_message.h"
#include "disk_space.h"
#include "monitors.h"
#include "patience.h"
#include "replica_state.h"
#include "statistics.h"

#include "allocate.h"
#include "command_codec.h"
#include "command_text.h"
#include "script_commands.h"
#include "storage_hash.h"
#include "transaction_walk.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(SCRIPT_OUTPUT_BYTES_MAX + COMMAND_REQUEST_BYTES_MAX + 1024 * 1024 < BUS_FRAME_BYTES_MAX,
               "an entry with as many bytes as entry-bytes may have, and one more script");

struct scripting *scripting_create(void)
{
    struct scripting *scripting = allocate_zeroed(1, sizeof *scripting);
    scripting->engine = script_engine_create();
    scripting->fiber = fiber_create();
    script_state_init(&scripting->state);
    return scripting;
}

void scripting_destroy(struct scripting *scripting)
{
    if (scripting == NULL) {
        return;
    }
    fiber_destroy(scripting->fiber);
    script_engine_destroy(scripting->engine);
    script_state_deinit(&scripting->state);
    users_ahead_forget(&scripting->users_ahead);
    byte_buffer_deinit(&scripting->writes.commands);
    byte_buffer_deinit(&scripting->transaction.commands);
    free(scripting);
}

/* The scripts as this node knows them now. While a script runs or the map is within an entry, they stay as
 * they were. */
static struct script_store *newest_scripts(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    const bool is_ahead = byte_buffer_size(&scripting->state.ahead) > 0 && replica_leads(replica);
    if (replica->map != NULL && !replica->is_within_entry && !is_ahead && !scripting->job.is_paused) {
        const struct map_row row = map_get_row(replica->map, MAP_ROW_SCRIPTS);
        script_state_follow(&scripting->state, &row);
    }
    return &scripting->state.store;
}

bool scripting_only_reads(struct replica *replica, const struct argument *arguments, uint32_t count)
{
    if (scripting_is_busy(replica)) {
        return false; /* the engine is in use; it is asked again */
    }
    const struct script_commands commands = {.engine = replica->sessions->scripting->engine,
                                             .store = newest_scripts(replica)};
    const struct script_request request = {.arguments = arguments, .count = count};
    return script_commands_only_reads(&commands, &request);
}

void scripting_fill_view(struct replica *replica, struct node_view *view)
{
    const struct script_store *store = newest_scripts(replica);
    view->scripts_count = store->texts.count;
    view->functions_count = store->functions_count;
    view->libraries_count = store->libraries_count;
    view->scripts_bytes = store->texts.bytes;
    view->functions_bytes = store->bytes - store->texts.bytes;
}

/* Another one for each script of each process. */
static uint64_t next_seed(struct scripting *scripting)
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

void scripting_run_one(struct scripting *scripting, const struct argument *arguments, uint32_t count,
                       struct reply *reply)
{
    script_output_clear(&scripting->writes);
    scripting->call_error[0] = '\0';
    scripting->script_selection = scripting->selection;
    const struct script_host host = script_calls_host(scripting);
    const struct script_commands commands = {
        .engine = scripting->engine,
        .store = &scripting->state.store,
        .host = &host,
        .growth_refusal = refuse_growth(scripting->replica, &arguments[0]),
        .seed = next_seed(scripting),
        .in_cluster = !scripting->client->info.is_plain,
    };
    const struct script_request request = {arguments, count, reply};
    struct byte_buffer change = {0};
    if (command_find(arguments[0].bytes, arguments[0].size)->subcommands == NULL) {
        scripting->running = (struct running_script){arguments, count, scripting->replica->now_ms};
        script_commands_run(&commands, &request);
        scripting->running.count = 0;
        return;
    }
    script_commands_manage(&commands, &request, &change);
    if (byte_buffer_size(&change) > 0) {
        const struct script_state_entry entry = script_state_change(&scripting->state, &change);
        script_calls_keep(scripting, &entry);
    }
    byte_buffer_deinit(&change);
}

static void run_script(struct command_context *context)
{
    const struct replica_client *client = context->session;
    scripting_run_one(client->replica->sessions->scripting, context->arguments, context->arguments_count,
                      context->reply);
}

/* If it runs for another node, it counts there. */
static void run_counted(struct scripting *scripting, struct command_context *context)
{
    const struct replica_client *client = scripting->client;
    context->run_script = run_script;
    context->counted_error = scripting->call_error;
    context->capitals = client->shown_capitals;
    context->counts_elsewhere = client->origin.process_id != 0;
    if (scripting->job.was_counted) {
        command_run(context);
    } else {
        statistics_run(scripting->replica, context, &client->info);
    }
}

void scripting_run_inside(struct scripting *scripting, const struct transaction_walk *walk,
                          struct reply *reply)
{
    struct command_context context = script_calls_context(scripting, &walk->call, reply);
    run_counted(scripting, &context);
}

static void propose_seed(struct replica *replica, const struct scripting *scripting)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SEED);
    const uint64_t seed = htole64(scripting->round.draws.seed);
    const struct argument arguments[] = {command_name_argument(command),
                                         {.bytes = (const uint8_t *)&seed, .size = sizeof seed}};
    batch_add_script(replica, (struct requester){0}, (struct script_origin){0},
                     &(struct command_call){command, arguments, 2, 0}, scripting->round.clock_ms, false);
}

/* It is a part of the next entry. */
static void propose(struct replica *replica, struct replica_client *client, uint64_t number,
                    const struct command *command, struct argument reply, const struct script_output *output)
{
    const struct scripting *scripting = replica->sessions->scripting;
    const bool is_for_other = client->origin.process_id != 0;
    const struct requester requester = {is_for_other ? NULL : client, is_for_other ? 0 : number};
    struct argument *arguments =
        transaction_arguments(command, reply, byte_buffer_front(&output->commands), output->count);
    if (!is_for_other) {
        patience_begin(replica, client_slot(client, number));
    }
    const struct command_call call = {command, arguments, output->count + TRANSACTION_FIRST_COMMAND,
                                      client->info.selection.database};
    const bool has_drawn = scripting->round.draws.of_writes > 0 && !scripting->was_stopped;
    if (has_drawn && scripting->round.draws.are_counted) {
        propose_seed(replica, scripting);
    }
    batch_add_script(replica, requester, client->origin, &call, scripting->round.clock_ms,
                     has_drawn && !scripting->round.draws.are_counted);
    if (is_for_other) {
        client_finish_slot(replica, client, number);
    } else {
        client_note_proposed(replica, client, number);
        client->round = scripting->round.number;
        client->round_end = number + 1;
    }
    free(arguments);
}

static void answer_now(struct replica *replica, struct replica_client *client, uint64_t number,
                       const struct byte_buffer *answer)
{
    struct byte_buffer *out = client_reply_target(client, number);
    if (out != NULL) {
        byte_buffer_append(out, byte_buffer_front(answer), byte_buffer_size(answer));
    }
    client_finish_slot(replica, client, number);
    client_maybe_free(replica, client); /* it may have gone while it ran */
}

/* The log must hold what it wrote, and its reply. An error keeps what was written, as in Redis. */
static void limit_script(struct scripting *scripting, struct byte_buffer *answer, struct reply *reply)
{
    const size_t bytes = script_output_size(&scripting->writes) + byte_buffer_size(answer);
    const char *error = NULL;
    if (scripting->wait.waiter.has_missed && !scripting->was_stopped) { /* it has ended by itself since */
        scripting->excess = scripting->job.is_killed ? "ERR Script killed by user with SCRIPT KILL..."
                                                     : "ERR " SCRIPT_TIME_OVER;
    }
    if (scripting->excess != NULL) {
        scripting->was_stopped = true;
        error = scripting->excess;
    } else if (bytes > SCRIPT_OUTPUT_BYTES_MAX) {
        error = "ERR The script's reply is too large: 22 MiB are possible, with what it wrote. That is "
                "carried out.";
    }
    if (error != NULL) {
        byte_buffer_consume(answer, byte_buffer_size(answer));
        reply_error(reply, error);
    }
}

/* Gives a change of users to the log. */
static void change_users(struct scripting *scripting, const struct argument_list *arguments,
                         const struct byte_buffer *change)
{
    struct byte_buffer bytes = {0};
    const bool replaces =
        users_ahead_add(&scripting->users_ahead, scripting->client, arguments, change, &bytes);
    const struct script_state_entry entry = {
        .opcode = replaces ? COMMAND_OPCODE_REPLACE_USERS : COMMAND_OPCODE_ADD_USERS,
        .bytes = {.bytes = byte_buffer_front(&bytes), .size = byte_buffer_size(&bytes)}};
    script_calls_keep(scripting, &entry);
    scripting->changes_users = true;
    byte_buffer_deinit(&bytes);
}

static void run_command(struct scripting *scripting)
{
    struct replica *replica = scripting->replica;
    struct script_job *job = &scripting->job;
    const struct command_call call = {job->command, job->arguments.items, job->arguments.count,
                                      scripting->selection.database};
    if (!job->was_counted) {
        monitors_tell(replica, scripting->client, &call);
    }
    struct command_context context = script_calls_context(scripting, &call, &job->reply);
    struct byte_buffer change = {0};
    context.run_acl = acl_run;
    context.users_change = &change;
    context.users = users_ahead_store(&scripting->users_ahead, replica);
    run_counted(scripting, &context);
    if (byte_buffer_size(&change) > 0) {
        change_users(scripting, &job->arguments, &change);
    }
    byte_buffer_deinit(&change);
    if (job->command->subcommands == NULL) {
        limit_script(scripting, &job->answer, &job->reply);
    }
}

void scripting_run_job(void *context)
{
    struct scripting *scripting = context;
    struct script_job *job = &scripting->job;
    (void)client_begin_run(scripting->client, job->number);
    scripting->round.draws.seed = next_seed(scripting);
    scripting->round.draws.of_writes = 0;
    /* All is applied, so these are the newest users. */
    const char *refusal = access_refuses(scripting->client, job->command, job->arguments.items,
                                         job->arguments.count, RIGHTS_AT_COMMAND);
    if (refusal != NULL) {
        statistics_note_refusal(scripting->replica, job->command, refusal);
        reply_error(&job->reply, refusal);
    } else if (transaction_is(job->command)) {
        job->is_exec = script_transactions_run(scripting, &job->arguments, &job->reply);
    } else {
        run_command(scripting);
    }
}

/* Nothing of what it asked was done: it is run again, or forgotten if its client is gone. */
static void give_back_request(struct replica *replica, struct replica_client *client, uint64_t number)
{
    if (client->open) {
        client_requeue_slot(replica, client, number, NULL);
    } else {
        client_finish_slot(replica, client, number);
        client_maybe_free(replica, client);
    }
}

void scripting_end_job(struct scripting *scripting)
{
    struct replica *replica = scripting->replica;
    struct replica_client *client = scripting->client;
    struct script_job *job = &scripting->job;
    const struct byte_buffer *answer = &job->answer;
    const bool is_for_other = client->origin.process_id != 0;
    if (scripting->was_stopped) {
        script_output_clear(&scripting->writes);
    }
    /* Another node hears of it by the log. What depends on a draft is told when that is committed. */
    const bool is_proposed = !job->is_lost && (job->is_exec || job->saw_draft || is_for_other ||
                                               (scripting->has_written && !scripting->was_stopped));
    script_rounds_leave(replica, is_proposed);
    client->scripts_write = is_proposed && scripting->has_written;
    if (is_proposed) {
        const struct argument reply = {.bytes = byte_buffer_front(answer), .size = byte_buffer_size(answer)};
        propose(replica, client, job->number,
                command_by_opcode(job->is_exec ? COMMAND_OPCODE_TRANSACTION : COMMAND_OPCODE_EFFECTS),
                job->is_exec ? (struct argument){0} : reply,
                job->is_exec ? &scripting->transaction : &scripting->writes);
        if (scripting->changes_users) {
            batch_note_users_change(replica);
        }
    } else if (job->is_lost) {
        give_back_request(replica, client, job->number);
    } else if (job->is_unconfirmed && !scripting->was_stopped) {
        client_slot(client, job->number)->was_counted = true;
        give_back_request(replica, client, job->number);
    } else {
        answer_now(replica, client, job->number, answer);
    }
    script_output_clear(&scripting->writes);
    script_output_clear(&scripting->transaction);
    user_account_release(job->account);
    argument_list_deinit(&job->arguments);
    byte_buffer_deinit(&job->answer);
}

/* The arguments of a request. They stay valid until it is answered, wherever the slot moves. */
static void read_arguments(const struct slot *slot, uint8_t room[SLOT_ROOM_BYTES],
                           struct argument_list *arguments)
{
    const uint8_t *encoded = slot->encoded;
    const size_t size = command_codec_whole_size(encoded);
    uint16_t opcode;
    if (size <= SLOT_ROOM_BYTES) {
        memcpy(room, encoded, size);
        encoded = room;
    }
    const size_t read = command_codec_read(encoded, size, &opcode, arguments);
    assert(read == size && arguments->items != NULL);
    arguments->items[0] = command_name_argument(slot->command);
}

/* SCRIPT KILL and its like, while a job is paused. */
static void run_beside_job(struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct scripting *scripting = replica->sessions->scripting;
    const struct slot *slot = client_slot(client, number);
    struct argument_list arguments = {0};
    struct byte_buffer answer = {0};
    struct reply reply = {.out = &answer, .protocol = client->info.protocol};
    uint8_t room[SLOT_ROOM_BYTES];
    read_arguments(slot, room, &arguments);
    const char *refusal =
        access_refuses(client, slot->command, arguments.items, arguments.count, RIGHTS_AT_COMMAND);
    const struct command_call call = {slot->command, arguments.items, arguments.count,
                                      client->info.selection.database};
    monitors_tell(replica, client, &call);
    if (refusal != NULL) {
        reply_error(&reply, refusal);
    } else {
        running_script_answer(scripting, &arguments.items[1], &reply);
    }
    if (client->origin.process_id != 0) { /* its node hears of it by the log */
        const struct argument told = {.bytes = byte_buffer_front(&answer), .size = byte_buffer_size(&answer)};
        const struct script_output nothing = {.count = 0};
        scripting->round.is_on = true;
        propose(replica, client, number, command_by_opcode(COMMAND_OPCODE_EFFECTS), told, &nothing);
    } else {
        answer_now(replica, client, number, &answer);
    }
    argument_list_deinit(&arguments);
    byte_buffer_deinit(&answer);
}

void scripting_run(struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct scripting *scripting = replica->sessions->scripting;
    const struct slot *slot = client_slot(client, number);
    if (scripting->job.is_paused) {
        run_beside_job(replica, client, number);
        return;
    }
    if (client->origin.process_id == 0) {
        transaction_note_puts(replica->map, &client->transaction.watched, map_moment(replica->map));
    }
    struct script_job *job = &scripting->job;
    *job = (struct script_job){
        .number = number,
        .command = slot->command,
        .was_counted = slot->was_counted,
        .is_unconfirmed = slot->is_unconfirmed,
        .saw_draft = script_rounds_enter(replica),
        .reply = {.out = &job->answer, .protocol = client->info.protocol},
    };
    read_arguments(slot, job->room, &job->arguments);
    if (client->access.account != NULL) {
        job->account = client->access.account;
        user_account_hold(job->account);
    }
    script_calls_begin(replica, client);
    scripting->selection = client->info.selection;
    script_turns_begin(scripting);
}
