/* apply_waiters.c: see apply_waiters.h. */
#include "apply_waiters.h"

#include "application.h"
#include "hand_over.h"
#include "put_back.h"
#include "replica_state.h"
#include "requester.h"
#include "rules.h"
#include "settlement.h"
#include "statistics.h"

bool apply_waiters_are_elsewhere(const struct replica *replica)
{
    FOR_EACH_PROCESS (process, replica->waiters) {
        if (process->id != replica->process_id) {
            return true;
        }
    }
    return false;
}

void apply_waiters_note_change(struct replica *replica, const struct key_change *change)
{
    ready_keys_note(&replica->waiters->ready, &replica->waiters->lines, change);
    if (change->kind == KEYS_FLUSHED) {
        waiters_note_flush(replica->waiters, change->database, change->database);
    } else if (change->kind == KEYS_ALL_FLUSHED) {
        waiters_note_flush(replica->waiters, 0, MAP_DATABASES - 1);
    }
    if (replica->key_listeners_count > 0) {
        replica->requesters->note_change(replica, change);
    }
}

void apply_waiters_note_expiry(struct replica *replica, uint8_t database, const struct argument *key,
                               uint64_t expiry_ms)
{
    waiters_note_expiry(replica->waiters, database, key, expiry_ms);
}

bool apply_waiters_begin_pop(struct replica *replica, struct command_context *context,
                             struct applied_pop *pop)
{
    const struct command_call call = command_call_of(context);
    pop->has_command = pop_ticket_read(&pop->content, &call) == NULL;
    pop->content.mark = replica->application->mark;
    pop->is_void = pop->content.news.is_v8 && rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_WAITERS;
    pop->runs = pop->has_command && !pop->is_void;
    if (pop->runs && !pop->content.news.is_v8) {
        const enum pop_admission admission = hand_over_admit(replica->waiters, context, &pop->content);
        pop->runs = admission == POP_RUNS;
        pop->is_void = admission == POP_COMES_AGAIN;
    }
    return pop->runs;
}

struct returned_key apply_waiters_begin_return(const struct replica *replica,
                                               const struct command_context *context)
{
    struct command_call push = command_call_of(context);
    struct argument_list arguments = {0};
    struct returned_key returned = {.database = push.database};
    const bool is_known =
        push.command->opcode != COMMAND_OPCODE_UPLOADED ||
        (push.count > 2 &&
         command_call_read(push.arguments[2].bytes, push.arguments[2].size, &arguments, &push) > 0);
    if (is_known && push.count > 1 && put_back_is_push(&push)) {
        returned.key = push.arguments[1];
        returned.expiry_ms = gateway_table_find_expiry(replica->gateways, &replica->application->mark);
        held_items_begin_return(context, &returned);
    }
    argument_list_deinit(&arguments);
    return returned;
}

static void note_try(struct application *application, const struct applied_pop *pop)
{
    uint64_t reply_bytes = 0;
    if (pop->reply != NULL && !pop->is_void) {
        reply_bytes = application->deferred.end > 0 ? CHAIN_REPLY_BYTES_MAX : byte_buffer_size(pop->reply);
    }
    apply_chains_note_pop(&application->chain, &application->mark, reply_bytes);
}

void apply_waiters_end_command(struct replica *replica, const struct command_context *context,
                               struct applied_pop *pop, uint64_t term)
{
    struct waiters *waiters = replica->waiters;
    if (replica->application->task.map.stop == TASK_ABANDONED) {
        return;
    }
    if (pop != NULL && pop->runs && !pop->content.news.is_v8) {
        pop->reply = hand_over_keep(waiters, context, &pop->content);
    } else if (pop != NULL) {
        pop->reply = context->outcome == COMMAND_MUST_BLOCK || byte_buffer_size(context->reply->out) == 0
                         ? NULL
                         : context->reply->out;
    } else if (context->command->opcode == COMMAND_OPCODE_SETTLE) {
        const uint64_t put_back_count = settlement_apply(waiters, context, term);
        replica->statistics->counts.items_put_back_total += replica_leads(replica) ? put_back_count : 0;
    } else if (context->command->opcode == COMMAND_OPCODE_GATEWAY && context->arguments_count == 2) {
        const uint32_t moved = gateway_table_change(replica->gateways, context->arguments[1]);
        if (moved != 0) {
            settlement_drop_gateway(waiters, context, moved);
        }
    }
    if (pop != NULL && pop->content.news.only_tries) {
        note_try(replica->application, pop);
    }
    if (ready_keys_are_left(&waiters->ready)) {
        hand_over_serve(waiters, context, term);
    }
}

bool apply_waiters_is_polling(const struct command_context *context, const struct argument *key,
                              struct argument group, struct argument consumer)
{
    return waiting_lines_have_poller(&context->session.replica->waiters->lines, context->database, key, group,
                                     consumer);
}
