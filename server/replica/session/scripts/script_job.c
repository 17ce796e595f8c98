/* script_job.c: a job from its beginning to its end: its client is answered, or the log gets what it did. */
#include "scripting.h"
#include "scripting_internal.h"

#include "access.h"
#include "acl.h"
#include "batch.h"
#include "command_local.h"
#include "counted_calls.h"
#include "deferred_polls.h"
#include "gateway_table.h"
#include "map_pace.h"
#include "monitors.h"
#include "old_rights.h"
#include "patience.h"
#include "pipeline_order.h"
#include "replica_state.h"
#include "script_guess.h"
#include "script_reads.h"
#include "skips.h"
#include "statistics.h"

#include <endian.h>
#include <stdlib.h>

static void propose_seed(struct replica *replica, const struct scripting *scripting)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_SEED);
    const uint64_t seed = htole64(scripting->round.draws.seed);
    const struct argument arguments[] = {command_name_argument(command),
                                         {.bytes = (const uint8_t *)&seed, .size = sizeof seed}};
    batch_add_script(replica, (struct requester){0}, (struct script_origin){0},
                     &(struct command_call){command, arguments, 2, 0}, scripting->round.clock_ms);
}

void script_job_propose(struct replica *replica, struct replica_client *client, uint64_t number,
                        const struct command *command, struct argument reply,
                        const struct script_output *output)
{
    struct scripting *scripting = replica->sessions->scripting;
    const bool is_for_other = client->kind == CLIENT_REMOTE;
    assert(scripting->round.is_on && transaction_is(command));
    const struct requester requester = {is_for_other ? NULL : client, is_for_other ? 0 : number};
    struct argument *arguments =
        transaction_arguments(command, reply, byte_buffer_front(&output->commands), output->count);
    if (!is_for_other) {
        patience_begin(replica, client_slot(client, number));
    }
    const struct command_call call = {command, arguments, output->count + TRANSACTION_FIRST_COMMAND,
                                      client->info.selection.database};
    if (scripting->round.draws.of_writes > 0 && !scripting->was_stopped) {
        propose_seed(replica, scripting);
    }
    if (output->count > 0 && skips_will_cover(replica, &call)) {
        scripting->round.is_over = true; /* the draft has writes that the map will not get */
    }
    struct script_origin origin = client->origin;
    origin.mark = client_mark(client, number);
    origin.mark.flags |= output->count > 0 ? LANE_MARK_WAS_CHECKED : 0;
    batch_add_script(replica, requester, origin, &call, scripting->round.clock_ms);
    if (is_for_other) {
        client_finish_slot(replica, client, number);
    } else {
        client_note_proposed(replica, client, number);
        client->scripting->round = scripting->round.number;
        client->scripting->round_end = number + 1;
        if (scripting->has_shared) { /* later requests are judged by the new settings */
            pipeline_order_note(client, number, MARK_BARRIER);
        } else if (client->next_slot < client->end_slot) {
            replica_wake(replica); /* what is behind it may follow it into the log */
        }
    }
    free(arguments);
}

void script_job_answer(struct replica *replica, struct replica_client *client, uint64_t number,
                       const struct byte_buffer *answer)
{
    assert(client_slot(client, number)->state == SLOT_SCRIPT);
    old_rights_hold_reply(client, client_slot(client, number)->command);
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
    script_calls_check_disk(scripting);
    if (task_is_stopped(&scripting->task) && !scripting->was_stopped) { /* it has ended by itself since */
        scripting->excess = scripting->job.is_killed ? "ERR Script killed by user with SCRIPT KILL..."
                                                     : "ERR " SCRIPT_TIME_OVER;
    }
    if (scripting->excess != NULL) {
        scripting->was_stopped = true;
        error = scripting->excess;
    } else {
        error = script_output_refuse(scripting, bytes, "The script's reply is too large:",
                                     " are possible, with what it wrote. That is carried out.");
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
    context.local = &(struct command_local){.run_acl = acl_run,
                                            .users = users_ahead_store(&scripting->users_ahead, replica),
                                            .users_change = &change};
    script_run_counted(scripting, &context);
    if (byte_buffer_size(&change) > 0) {
        change_users(scripting, &job->arguments, &change);
    }
    byte_buffer_deinit(&change);
    if (job->command->subcommands == NULL) {
        limit_script(scripting, &job->answer, &job->reply);
    }
}

/* The next job of the round must not find the items that blocked clients will get. False: it would. */
static bool serve_waiters(struct scripting *scripting)
{
    struct replica *replica = scripting->replica;
    if (!ready_keys_are_left(&scripting->round.waiters.ready)) {
        return true;
    }
    if (scripting->was_stopped || scripting->job.is_lost || replica->is_within_entry ||
        !deferred_polls_allow_draft(replica)) {
        return false;
    }
    const struct command_call call = {.command = command_by_opcode(COMMAND_OPCODE_EFFECTS)};
    struct command_context context = script_calls_context(scripting, &call, NULL);
    struct map_task nobody_waits = {0}, *before = map_set_task(replica->map, &nobody_waits);
    const bool is_exact = hand_over_on_draft(replica->waiters, &context, &scripting->round.waiters);
    (void)map_set_task(replica->map, before);
    return is_exact && nobody_waits.stop == TASK_GOES_ON;
}

void scripting_run_job(void *context)
{
    struct scripting *scripting = context;
    struct script_job *job = &scripting->job;
    assert(scripting->writes.count == 0 && scripting->transaction.count == 0 && !scripting->has_written);
    (void)client_begin_run(scripting->client, job->number);
    job->records_reads = script_reads_are_wanted(scripting->client, job->number);
    scripting->round.draws.seed = script_run_next_seed(scripting);
    scripting->round.draws.of_writes = 0;
    /* All is applied, so these are the newest users. */
    const struct command_call call = {job->command, job->arguments.items, job->arguments.count,
                                      scripting->selection.database};
    const char *refusal = access_refuses(scripting->client, &call, RIGHTS_AT_COMMAND);
    const struct lane_mark mark = client_mark(scripting->client, job->number);
    if (!gateway_table_admits(scripting->replica->gateways, &mark)) { /* before others see its draft */
        client_send_gateway_away(scripting->replica, scripting->client);
        refusal = REPLICA_CLUSTERDOWN_ERROR;
    }
    if (refusal != NULL) {
        statistics_note_refusal(scripting->replica, job->command, refusal);
        reply_error(&job->reply, refusal);
    } else if (transaction_is(job->command)) {
        job->is_exec = script_transactions_run(scripting, &job->arguments, &job->reply);
    } else {
        run_command(scripting);
    }
    json_cache_clear(&scripting->json_cache);
    if (replica_fails_task(scripting->replica, &scripting->task.map)) { /* it has not seen what is there */
        job->is_exec = false;
        scripting->was_stopped = true;
        byte_buffer_consume(&job->answer, byte_buffer_size(&job->answer));
        reply_error(&job->reply, REPLICA_DAMAGED_ERROR);
    }
    scripting->round.lacks_pops = !serve_waiters(scripting);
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

/* Though it may not have written. If it came again with a read index, those behind it would wait. */
static bool needs_entry(const struct replica_client *client, uint64_t number)
{
    const struct slot *slot = client_slot(client, number);
    return client_must_log(client, number) ||
           (script_guess_skips_read_index(client, slot) && (slot->needs_entry || client->unlogged_count > 1));
}

/* An error, such as NOSCRIPT, says nothing about the script. */
static void note_outcome(const struct scripting *scripting)
{
    const struct script_job *job = &scripting->job;
    const bool has_failed = byte_buffer_size(&job->answer) > 0 && *byte_buffer_front(&job->answer) == '-';
    if (!job->is_lost && !has_failed) {
        const struct command_call call = {job->command, job->arguments.items, job->arguments.count, 0};
        script_guess_note(scripting->replica, &call, scripting->has_written);
    }
}

void scripting_end_job(struct scripting *scripting)
{
    struct replica *replica = scripting->replica;
    struct replica_client *client = scripting->client;
    struct script_job *job = &scripting->job;
    assert(!scripting->task.is_paused && scripting->running.count == 0);
    assert(!job->is_exec || transaction_is(job->command));
    const struct byte_buffer *answer = &job->answer;
    const bool is_for_other = client->kind == CLIENT_REMOTE;
    if (scripting->was_stopped) {
        script_output_clear(&scripting->writes);
    }
    counted_calls_end_job(scripting);
    const bool keeps_texts = sent_scripts_are_due(scripting);
    /* Another node hears of it by the log. What depends on a draft is told when that is committed. */
    const bool is_proposed = !job->is_lost && (job->is_exec || job->saw_draft || is_for_other ||
                                               keeps_texts || needs_entry(client, job->number) ||
                                               (scripting->has_written && !scripting->was_stopped));
    script_rounds_leave(replica, is_proposed);
    note_outcome(scripting);
    if (is_proposed) {
        const struct argument reply = {.bytes = byte_buffer_front(answer), .size = byte_buffer_size(answer)};
        script_job_propose(
            replica, client, job->number,
            command_by_opcode(job->is_exec ? COMMAND_OPCODE_TRANSACTION : COMMAND_OPCODE_EFFECTS),
            job->is_exec ? (struct argument){0} : reply,
            job->is_exec ? &scripting->transaction : &scripting->writes);
        if (scripting->changes_users) {
            batch_note_users_change(replica);
        }
        if (keeps_texts) {
            sent_scripts_propose(scripting);
        }
    } else if (job->is_lost) {
        give_back_request(replica, client, job->number);
    } else if (job->is_unconfirmed && !scripting->was_stopped) {
        client_slot(client, job->number)->guess = GUESS_HAS_READ;
        give_back_request(replica, client, job->number);
    } else {
        if (client->info.tracking.is_on) {
            script_reads_note_all(scripting);
        }
        script_job_answer(replica, client, job->number, answer);
    }
    script_output_clear(&scripting->writes);
    script_output_clear(&scripting->transaction);
    user_account_release(job->account);
    argument_list_deinit(&job->arguments);
    byte_buffer_deinit(&job->answer);
}
