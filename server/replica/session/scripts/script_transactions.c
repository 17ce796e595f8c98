/* script_transactions.c: an EXEC that contains a script, or a write while keys are watched, or that may take
 * too much (write_preflight.c); or a command among the scripts of a pipeline (joined_commands.h).
 *
 * It runs as a script does: on the leader, with nothing in the log that is not applied. So what is watched is
 * compared with the very state that the transaction will meet, and nobody else has to compare anything.
 *
 * The log gets the same transaction. Only its scripts are replaced by what each of them did. The other
 * commands run on the draft for the sake of the scripts behind them, and give their replies when the entry is
 * applied, on the node that the client is connected to: some are about the connection. A write that has
 * failed at a limit is replaced by its error, as if a script had answered that.
 */
#include "scripting_internal.h"

#include "admission.h"
#include "client.h"
#include "disk_space.h"
#include "modules.h"
#include "monitors.h"
#include "rules.h"
#include "scripting.h"
#include "statistics.h"

#include "cluster_settings.h"
#include "command_rows.h"
#include "commands_databases.h"
#include "commands_import.h"
#include "once.h"
#include "transaction_walk.h"

#include <stdlib.h>

static void run_script(struct scripting *scripting, const struct transaction_walk *walk)
{
    struct byte_buffer answer = {0};
    /* ONCE keeps answers as RESP3. */
    struct reply reply = {.out = &answer,
                          .protocol = scripting->is_once ? 3 : scripting->client->info.protocol};
    const struct command *effects = command_by_opcode(COMMAND_OPCODE_EFFECTS);
    scripting_run_inside(scripting, walk, &reply);
    struct argument *arguments = transaction_arguments(
        effects, (struct argument){.bytes = byte_buffer_front(&answer), .size = byte_buffer_size(&answer)},
        byte_buffer_front(&scripting->writes.commands), scripting->writes.count);
    const struct command_call call = {effects, arguments, scripting->writes.count + TRANSACTION_FIRST_COMMAND,
                                      walk->call.database};
    script_output_add(&scripting->transaction, &call);
    free(arguments);
    byte_buffer_deinit(&answer);
}

/* For the last command of the log's transaction. */
static void replace_by_error(struct scripting *scripting, const struct command_call *call,
                             struct argument error)
{
    const struct command *effects = command_by_opcode(COMMAND_OPCODE_EFFECTS);
    const struct argument arguments[TRANSACTION_FIRST_COMMAND] = {command_name_argument(effects), error};
    scripting->transaction.commands.end -= command_call_size(call);
    scripting->transaction.count--;
    script_output_add(&scripting->transaction,
                      &(struct command_call){effects, arguments, TRANSACTION_FIRST_COMMAND, call->database});
}

/* Nobody gets `replies`, but they count for the memory of the EXEC. */
static void run_on_draft(struct scripting *scripting, const struct transaction_walk *walk,
                         struct byte_buffer *replies)
{
    const bool is_write = (walk->call.command->flags & COMMAND_WRITE) != 0;
    struct reply reply = {.out = replies, .protocol = scripting->client->info.protocol};
    struct command_context context = script_calls_context(scripting, &walk->call, &reply);
    const size_t begin = byte_buffer_size(replies);
    command_run(&context);
    /* The entry may replace older rules, and their limits. An import keeps errors with their keys. */
    if (is_write && context.write.met_limit && context.refusal != NULL && !scripting->is_step &&
        rules_in_force(scripting->replica) >= COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES) {
        replace_by_error(
            scripting, &walk->call,
            (struct argument){byte_buffer_front(replies) + begin, byte_buffer_size(replies) - begin});
        if (scripting->client->kind != CLIENT_REMOTE) { /* another node counts the error in the entry */
            statistics_note_refusal(scripting->replica, walk->call.command, context.refusal);
        }
    }
    script_calls_check_limits(scripting, &context);
    scripting->has_written = scripting->has_written || is_write;
}

static const char *run_next(struct scripting *scripting, const struct transaction_walk *walk,
                            struct byte_buffer *replies)
{
    scripting->is_once = scripting->is_once || once_is(walk->call.command);
    monitors_tell(scripting->replica, scripting->client, &walk->call);
    scripting->job.records_reads |= walk->call.command->opcode == OPCODE_client; /* it may turn tracking on */
    scripting->selection.database = walk->call.database;
    if (command_runs_script(walk->call.command)) {
        scripting->job.has_no_timeout = false;
        run_script(scripting, walk);
    } else if (import_is_step(&walk->call)) {
        script_output_add(&scripting->transaction, &walk->call);
        scripting->is_step = scripting->has_written = true;
    } else {
        script_output_add(&scripting->transaction, &walk->call);
        /* With ONCE all nodes make the replies of reads, whatever they take. */
        if ((walk->call.command->flags & (COMMAND_WRITE | (scripting->is_once ? COMMAND_READ : 0))) != 0) {
            run_on_draft(scripting, walk, replies);
        }
    }
    (void)command_selects(&walk->call, &scripting->selection);
    scripting->sets_caches |= command_config_names_caches(&walk->call); /* which a draft does not show */
    /* Nor does it show that a module is off, so the next job needs a new draft. */
    scripting->has_shared |= walk->call.command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG &&
                             modules_are_named(walk->call.arguments, walk->call.count);
    script_time_maybe_pause(scripting);
    if (scripting->is_over_maxmemory) {
        return scripting->is_once ? ERROR_MAXMEMORY : ERROR_EXEC_MAXMEMORY;
    }
    if (scripting->was_stopped || !script_time_is_left(scripting)) {
        return scripting->job.is_killed
                   ? "ERR The transaction was killed with SCRIPT KILL. Nothing of it was carried out."
                   : "ERR The transaction ran for too long and was stopped. Nothing of it was carried out. "
                     "Let it do less at a time, or raise script-timeout.";
    }
    if (scripting->excess != NULL) {
        return scripting->excess;
    }
    return script_output_refuse(scripting, script_output_size(&scripting->transaction),
                                "The transaction's scripts wrote and answered more than", SCRIPT_DID_NOTHING);
}

bool script_transactions_run(struct scripting *scripting, const struct argument_list *arguments,
                             struct reply *reply)
{
    const struct command_call call = {command_by_opcode(COMMAND_OPCODE_LED_TRANSACTION), arguments->items,
                                      arguments->count, scripting->selection.database};
    struct command_context context = script_calls_context(scripting, &call, reply);
    struct byte_buffer none = {0};
    context.session.watched = client_exec_has_watched(scripting->client, scripting->job.number)
                                  ? &scripting->client->transaction.watched
                                  : &none;
    scripting->job.has_no_timeout = byte_buffer_size(context.session.watched) == 0; /* until a script comes */
    if (modules_reply_refusal(&context) || transaction_answer_again(&context) ||
        !transaction_can_compare(context.map, context.session.watched)) {
        return false;
    }
    /* A job that gave up on a page finds no key. It gets its error below. */
    if (!transaction_is_unchanged(&context) && !task_is_stopped(&scripting->task)) {
        if (!scripting->job.was_counted) {
            monitors_tell_multi(scripting->replica, scripting->client, call.database);
            monitors_tell_word(scripting->replica, scripting->client, call.database, "exec");
            if (scripting->client->kind != CLIENT_REMOTE) { /* another node counts it with the reply */
                statistics_note_done(scripting->replica, call.command);
            }
        }
        reply_null_array(reply);
        return false;
    }
    script_output_clear(&scripting->transaction);
    struct transaction_walk walk = transaction_begin_walk(arguments->items, arguments->count);
    struct byte_buffer replies = {0};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error = scripting->client->kind != CLIENT_REMOTE
                            ? NULL /* it was asked when the request came */
                            : admission_refuses(scripting->replica, &call, buffer);
    const bool is_alone = scripting_is_alone(scripting->client, scripting->job.number);
    if (!is_alone) {
        monitors_tell_multi(scripting->replica, scripting->client, call.database);
    }
    while (error == NULL && transaction_walk_next(&walk)) {
        error = run_next(scripting, &walk, &replies);
    }
    script_calls_check_disk(scripting);
    error = error != NULL ? error : scripting->excess;
    transaction_end_walk(&walk);
    byte_buffer_deinit(&replies);
    if (!is_alone) {
        monitors_tell_word(scripting->replica, scripting->client, scripting->selection.database, "exec");
    }
    if (error != NULL) {
        scripting->was_stopped = true;
        reply_error(reply, admission_word_refusal(error, is_alone));
    }
    return error == NULL;
}
