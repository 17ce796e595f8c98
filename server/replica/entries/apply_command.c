/* apply_command.c: see apply_command.h. */
#include "apply_command.h"

#include "apply_marked.h"
#include "apply_waiters.h"
#include "batch.h"
#include "look_ahead.h"
#include "modules.h"
#include "repair.h"
#include "replica_state.h"
#include "request_memory.h"
#include "skips.h"
#include "statistics.h"
#include "transaction_walk.h"
#include "waiters.h"

enum { REPLY_KEEP_BYTES = 64 * 1024 };

/* `out`: where its reply belongs. */
static void end_request(struct replica *replica, struct requester requester,
                        const struct command_context *context, struct byte_buffer *out)
{
    const bool is_large = byte_buffer_size(&replica->application->reply) > REQUESTER_REPLY_BYTES_MAX ||
                          replica->application->deferred.end > 0;
    if (out != NULL && !is_large) {
        byte_buffer_move(out, &replica->application->reply);
    }
    if (context->outcome == COMMAND_GOES_BACK) {
        replica->requesters->give_back(replica, requester, NULL);
        return;
    }
    const bool is_own = replica->application->batch != NULL;
    if ((replica->has_monitors || replica->key_listeners_count > 0 ||
         (!is_own && transaction_is(context->command))) &&
        !replica->application->is_skipped) {
        const struct command_call call = command_call_as_run(context);
        replica->requesters->was_run(replica, requester, &call, is_own);
    }
    if (is_large) {
        replica->requesters->answer_in_parts(requester.client, requester.number, &replica->application->reply,
                                             &replica->application->deferred);
    } else {
        replica->requesters->end_answer(replica, requester);
    }
}

static inline void run_counted(struct replica *replica, struct command_context *context,
                               const struct client_info *info, bool is_counted)
{
    if (replica->application->is_skipped) {
        reply_error(context->reply, SKIPS_ERROR);
    } else if ((context->command->flags & COMMAND_LOCAL) != 0 && context->session.run_inside != NULL) {
        context->session.run_inside(context); /* a PUBLISH that rides in the entry */
    } else if (modules_matter(context->command) && modules_reply_refusal(context)) {
        replica->application->is_skipped = true;
        if (info != NULL) {
            statistics_note_refusal(replica, NULL, "ERR");
        }
    } else if (is_counted) {
        statistics_run(replica, context, info);
    } else {
        command_run(context);
    }
}

/* A read that meets damage waits for a repair, with all that follows it. If no repair is in sight, only the
 * read fails: it has changed nothing. A quick read first runs again as a long read. */
static void maybe_fail_read(struct replica *replica, struct command_context *context, bool is_read)
{
    struct application *application = replica->application;
    struct map_task *task = &application->task.map;
    if (!is_read || !task->has_met_damage) {
        return;
    }
    if (repair_is_in_sight(replica)) {
        replica->repair->is_stuck_at_read = true;
        return;
    }
    replica->is_within_command = replica->is_stuck = false;
    if (!task->is_quick) {
        byte_buffer_consume(&application->reply, byte_buffer_size(&application->reply));
        reply_error(context->reply, replica_task_error(replica, task));
        context->outcome = COMMAND_DONE;
    }
    task->stop = task->is_quick ? TASK_TOO_LONG : TASK_GOES_ON;
    task->has_met_damage = false;
}

static void run_on_map(struct replica *replica, struct command_context *context,
                       const struct client_info *info, bool is_counted, struct applied_pop *pop)
{
    struct application *application = replica->application;
    replica->is_within_command = true;
    (void)map_set_task(replica->map, &application->task.map);
    application->events.fed.has_first_ids = 0;
    application->events.note_expiry = apply_waiters_note_expiry;
    application->events.note_change =
        replica->key_listeners_count > 0 || replica->waiters->bytes > 0 ? apply_waiters_note_change : NULL;
    if (pop == NULL && (application->mark.flags & LANE_MARK_PUTS_BACK) != 0) {
        const struct returned_key returned = apply_waiters_begin_return(replica, context);
        run_counted(replica, context, info, is_counted);
        held_items_end_return(replica->waiters, context, &returned);
    } else if (pop == NULL || apply_waiters_begin_pop(replica, context, pop)) {
        run_counted(replica, context, info, is_counted);
    }
    if (!application->is_skipped || pop != NULL) { /* a skipped pop still has a ticket to settle */
        apply_waiters_end_command(replica, context, pop, application->entry.id.term);
    }
    if (application->mark.gateway != 0) {
        apply_marked_keep(replica, context, pop);
    }
    (void)map_set_task(replica->map, NULL);
    replica->is_within_command = replica->is_stuck = application->task.map.stop == TASK_ABANDONED;
}

/* Tells its client, if it has one here. `out`: where the reply belongs. */
static void end_command(struct replica *replica, struct command_context *context, struct requester requester,
                        struct byte_buffer *out)
{
    struct map_task *task = &replica->application->task.map;
    if (task->stop == TASK_TOO_LONG) {
        task->stop = TASK_GOES_ON;
        if (requester.client != NULL) {
            replica->requesters->read_later(requester.client, requester.number, context);
        }
    } else if (context->outcome == COMMAND_MUST_BLOCK) {
        replica->requesters->block_read(replica, requester, context->reply, 0);
    } else if (requester.client != NULL) {
        end_request(replica, requester, context, out);
    }
}

static void clear_reply(struct application *application)
{
    byte_buffer_consume(&application->reply, byte_buffer_size(&application->reply));
    byte_buffer_trim(&application->reply, REPLY_KEEP_BYTES);
    if (application->deferred.end > 0) {
        byte_buffer_deinit(&application->deferred);
    }
}

/* A script counts when it runs, or by the leader's note (counted_calls.h). Of a pop or a large write, the
 * command inside counts; and ONCE, where it is answered. */
static bool is_counted_here(const struct application *application, const struct command_call *call,
                            const struct answer *answer)
{
    const uint16_t opcode = call->command->opcode;
    const bool has_client = answer->info != NULL;
    if (opcode == COMMAND_OPCODE_EFFECTS &&
        (application->batch != NULL || (has_client && !transaction_is(answer->sent)))) {
        return false;
    }
    return !answer->replies_alone && !command_is_internal_write(call->command) &&
           (has_client || application->mark.gateway == 0) &&
           (opcode != COMMAND_OPCODE_POP || (has_client && call->count > TRANSACTION_FIRST_COMMAND + 1));
}

static struct answer begin_answer(struct replica *replica, struct requester requester)
{
    return requester.client != NULL                  ? replica->requesters->begin_answer(replica, requester)
           : replica->application->mark.gateway != 0 ? apply_marked_answer(replica)
                                                     : (struct answer){.reply.protocol = 2};
}

bool apply_command(struct replica *replica, const struct command_call *call, struct requester requester,
                   uint32_t number, bool is_read)
{
    struct application *application = replica->application;
    const bool is_marked = application->mark.gateway != 0;
    struct answer answer = begin_answer(replica, requester);
    struct byte_buffer *out = answer.reply.out;
    const uint64_t pauses_count = application->task.map.pauses_count;
    const bool is_pop = call->command->opcode == COMMAND_OPCODE_POP; /* its reply may have to be undone */
    answer.reply.out = is_pop || is_marked || out != NULL ? &application->reply : NULL;
    struct request_memory memory;
    request_memory_init(&memory, replica_request_bytes_max(replica), 0);
    memory.is_in_log = true;
    struct command_context context = {
        .command = call->command,
        .arguments = call->arguments,
        .arguments_count = call->count,
        .reply = &answer.reply,
        .database = call->database,
        .map = replica->map,
        .log_time_ms = application->log_time_ms,
        .clock_ms = application->log_time_ms,
        .write.version = {.index = application->entry.id.index, .command = number},
        .write.deferred = is_read ? NULL : &application->deferred,
        .write.is_marked = is_marked,
        .write.draws = &application->draws,
        .write.may_block = is_read && answer.may_block,
        .write.has_waited = is_read && answer.has_waited,
        .write.events = is_read ? NULL : &application->events,
        .read.is_polling = apply_waiters_is_polling,
        .read.touches_nothing = is_read && answer.info != NULL && answer.info->no_touch,
        .session.watched = answer.watched,
        .session.selection = answer.selection,
        .session.run_inside = answer.run_inside,
        .counts.sent = answer.sent,
        .counts.capitals = answer.capitals,
        .memory = &memory,
        .session.replies_alone = answer.replies_alone,
        .session.has_changed_users = answer.has_changed_users,
        .session.replica = replica,
        .session.handle = answer.client,
        .session.uploaded = answer.uploaded,
        .encodings = replica->options.encodings,
    };

    application->task.map.is_quick = is_read && !answer.may_block && !transaction_has_local_command(call);
    struct applied_pop pop;
    run_on_map(replica, &context, answer.info, is_counted_here(application, call, &answer),
               is_pop ? &pop : NULL);
    maybe_fail_read(replica, &context, is_read);
    /* A script brings its reply. */
    const bool has_reply = !replica->is_stuck || call->command->opcode == COMMAND_OPCODE_EFFECTS;
    const bool has_paused = application->task.map.pauses_count != pauses_count;
    if (has_paused) {
        application->work_end = 0; /* reads get their turn before the next command */
        look_ahead_note_pause(replica);
    }
    if (is_pop) {
        if (has_reply) {
            replica->requesters->end_pop(replica, requester, &pop);
        }
        pop_ticket_end(&pop.content);
    } else if (has_reply) { /* after a pause the reply may belong elsewhere */
        out = has_paused && requester.client != NULL ? begin_answer(replica, requester).reply.out : out;
        end_command(replica, &context, requester, out);
    }
    clear_reply(application);
    application->is_skipped = false;
    return has_reply;
}
