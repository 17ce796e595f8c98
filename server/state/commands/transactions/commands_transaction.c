/* commands_transaction.c: MULTI and its like. What stands between MULTI and EXEC is gathered by the session
 * (server/replica/session/queue/transaction.c), and comes here as one command: all of it happens, or nothing.
 */
#include "transaction_walk.h"

#include "command_local.h"
#include "commands_import.h"
#include "import_row.h"
#include "item_limits.h"
#include "json_cache.h"
#include "key_access.h"
#include "large_replies.h"
#include "map_pace.h"
#include "once.h"
#include "request_memory.h"
#include "transaction_rows.h"

#include <string.h>

/* ---- the commands inside ------------------------------------------------------------------------- */

/* The newest rules that a command inside needs. */
uint32_t command_rules_of_transaction(const struct argument *arguments, uint32_t count)
{
    uint32_t rules = 0;
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    while (transaction_walk_next(&walk)) {
        const uint32_t needed = command_rules_needed(walk.call.command, walk.call.arguments, walk.call.count);
        rules = needed > rules ? needed : rules;
    }
    return rules;
}

/* ---- all of it ----------------------------------------------------------------------------------- */

/* `items`: the limits that it shares with others (item_limits.h); NULL: it has its own. */
static void run_one(struct command_context *context, const struct transaction_walk *walk,
                    struct command_items *items)
{
    struct command_context inner = *context;
    if ((walk->call.command->flags & COMMAND_READ) != 0 && context->reply->out == NULL &&
        context->session.run_inside == NULL) {
        return; /* nobody hears of it */
    }
    inner.command = walk->call.command;
    inner.arguments = walk->call.arguments;
    inner.arguments_count = walk->call.count;
    inner.database = walk->call.database;
    inner.counts.keys_found = inner.counts.keys_missed = inner.counts.keys_removed = 0;
    inner.items = items != NULL ? *items : (struct command_items){0};
    if (context->session.run_inside != NULL) {
        context->session.run_inside(&inner);
    } else if ((walk->call.command->flags & (COMMAND_LOCAL | COMMAND_PUBLISHES)) != COMMAND_LOCAL) {
        command_run(&inner); /* other local commands only matter to who waits for them */
    }
    if (items != NULL) {
        *items = inner.items;
    }
    if (inner.outcome >= COMMAND_MUST_BLOCK) {
        command_end_as(context, inner.outcome);
    }
    context->counts.keys_found += inner.counts.keys_found;
    context->counts.keys_missed += inner.counts.keys_missed;
    context->counts.keys_removed += inner.counts.keys_removed;
    (void)map_yield(context->map);
}

static bool takes_long(const struct command_call *call)
{
    const struct command *command = call->command;
    return (command->flags & (COMMAND_READ | COMMAND_LOCAL)) != 0 && (command->flags & COMMAND_FAST) == 0 &&
           (!command_has_keys(command) || command_is_local(command, call->arguments, call->count));
}

/* What the commands before have done. */
struct done {
    uint64_t work_without_keys, work_of_elements, work_of_strings; /* in map_work_bytes() */
    struct command_items of_writes, of_kept_reads;
};

/* For a read, whose reply may differ between nodes. `work` is what those of its kind before have done. */
static void run_within(struct command_context *context, const struct transaction_walk *walk, uint64_t *work,
                       uint64_t work_max)
{
    const uint64_t work_before = map_work_bytes(context->map);
    if (*work > work_max) {
        reply_error(context->reply, "ERR the transaction has taken too long before this command");
    } else {
        run_one(context, walk, NULL);
    }
    *work += map_work_bytes(context->map) - work_before;
}

/* How long KEYS, INFO and their like take does not depend on keys that they name. All of them together may
 * take as long as one KEYS. Other reads are limited by their work, too. The reads that ONCE keeps
 * share the limits of one command. Under older rules so do the writes. */
static void run_limited(struct command_context *context, const struct transaction_walk *walk,
                        struct done *done)
{
    enum { WORK_WITHOUT_KEYS_MAX = 64 * 1024 * 1024, WORK_OF_ELEMENTS_MAX = 1 << 30 };
    const uint64_t work_of_strings_max = UINT64_C(4) << 30;
    const uint64_t flags = walk->call.command->flags;
    if (context->mode == COMMAND_ON_VIEW) { /* it holds up nobody */
        run_one(context, walk, NULL);
        return;
    }
    if (takes_long(&walk->call)) {
        run_within(context, walk, &done->work_without_keys, WORK_WITHOUT_KEYS_MAX);
    } else if ((flags & COMMAND_WRITE) != 0) {
        run_one(context, walk, command_may_be_large(context->map) ? NULL : &done->of_writes);
    } else if (context->write.keeps_reply) {
        run_one(context, walk, &done->of_kept_reads);
    } else if ((flags & COMMAND_COLLECTION) != 0 || walk->call.command->cost == COST_PAYLOAD) {
        run_within(context, walk, &done->work_of_elements, WORK_OF_ELEMENTS_MAX);
    } else if ((flags & COMMAND_READ) != 0) {
        run_within(context, walk, &done->work_of_strings, work_of_strings_max);
    } else {
        run_one(context, walk, NULL);
    }
}

static void carry_out(struct command_context *context)
{
    struct byte_buffer *out = context->reply->out;
    const size_t begin = out == NULL ? 0 : byte_buffer_size(out);
    struct transaction_walk walk = transaction_begin_walk(context->arguments, context->arguments_count);
    struct done done = {0};
    const bool is_limited =
        context->memory != NULL && !context->write.keeps_reply && !context->write.may_block;
    const uint64_t bytes_max = is_limited ? context->memory->bytes_max : COMMAND_REPLY_BYTES_MAX;
    if (!context->session.replies_alone) {
        reply_array(context->reply, walk.left);
    }
    while (transaction_walk_next(&walk)) {
        run_limited(context, &walk, &done);
        large_reply_maybe_send(context);
        if (context->outcome == COMMAND_MET_DUE_KEY ||
            ((context->command->flags & COMMAND_WRITE) == 0 && !items_may_work(context, 0))) {
            transaction_end_walk(&walk);
            break;
        }
        if (out != NULL && context->reply->out != NULL && !context->session.replies_alone &&
            byte_buffer_size(out) - begin > bytes_max) {
            context->reply->out = NULL; /* the rest is done, and not told */
        }
    }
    if (out != NULL && context->reply->out == NULL) {
        context->reply->out = out;
        out->end = out->start + begin;
        reply_error_format(context->reply,
                           "ERR the transaction was carried out, but its replies have more than %u MiB%s",
                           (unsigned)(bytes_max >> 20), is_limited ? " (request-memory)" : "");
    }
}

/* Every node needs the answer, for it becomes a part of the map. */
static void carry_out_once(struct command_context *context, const struct once *once)
{
    const uint64_t digest = map_digest(context->map);
    struct byte_buffer answer = {0};
    struct reply kept = {.out = &answer, .protocol = REPLY_PROTOCOL_KEPT}, *reply = context->reply;
    context->reply = &kept;
    context->write.keeps_reply = true;
    carry_out(context);
    context->reply = reply;
    if (context->outcome != COMMAND_MUST_BLOCK) {
        once_keep(context, once, &answer, map_digest(context->map) != digest);
    }
    byte_buffer_deinit(&answer);
}

/* Each command has limits of its own. Every node looks at the replies of writes, because the map keeps their
 * errors. The answer is the number of these. */
static void carry_out_step(struct command_context *context)
{
    struct byte_buffer answer = {0};
    struct reply own = {.protocol = 2}, *reply = context->reply;
    struct request_memory *memory = context->memory;
    struct transaction_walk walk = transaction_begin_walk(context->arguments, context->arguments_count);
    int64_t errors_count = 0;
    context->reply = &own;
    context->memory = NULL;
    context->write.passes_import = true;
    while (transaction_walk_next(&walk)) {
        const struct command_call *call = &walk.call;
        own.out = command_is_local(call->command, call->arguments, call->count) ? NULL : &answer;
        if ((call->command->flags & COMMAND_READ) == 0) {
            run_one(context, &walk, NULL);
        }
        errors_count += import_maybe_keep_error(context->map, call, &answer);
        byte_buffer_consume(&answer, byte_buffer_size(&answer));
    }
    context->reply = reply;
    context->memory = memory;
    reply_integer(reply, errors_count);
    byte_buffer_deinit(&answer);
}

enum opening { OPENS_PLAINLY, OPENS_WITH_ONCE, OPENS_WITH_STEP, IS_ANSWERED };

/* The first command may decide that the others do not run. */
static enum opening read_opening(struct command_context *context, struct once *once)
{
    struct transaction_walk walk = transaction_begin_walk(context->arguments, context->arguments_count);
    const bool has_one = transaction_walk_next(&walk);
    enum opening opening = OPENS_PLAINLY;
    const char *error = NULL;
    if (has_one && once_is(walk.call.command)) {
        error = once_read(once, walk.call.arguments, walk.call.count);
        opening = error != NULL || once_answer(context, once) ? IS_ANSWERED : OPENS_WITH_ONCE;
        error = opening == OPENS_WITH_ONCE && import_row_follows(context->map) ? ERROR_IMPORT_FOLLOWS : error;
    } else if (has_one && import_is_step(&walk.call)) {
        error = import_refuses_step(context->map, &walk.call);
        opening = OPENS_WITH_STEP;
    }
    transaction_end_walk(&walk);
    if (error != NULL) {
        reply_error(context->reply, error);
    }
    return error != NULL || (opening != OPENS_PLAINLY && map_task_is_stopped(context->map)) ? IS_ANSWERED
                                                                                            : opening;
}

/* The scripts of a transaction share its cache. */
static void run_with_cache(struct command_context *context, command_function run)
{
    struct json_cache cache = {0}, *outer = context->write.json_cache;
    context->write.json_cache = outer != NULL ? outer : &cache;
    run(context);
    context->write.json_cache = outer;
    json_cache_clear(&cache);
}

static void open_and_carry_out(struct command_context *context)
{
    struct once once;
    context->write.deferred = NULL; /* a later command may change the value, or flush it */
    switch (read_opening(context, &once)) {
    case OPENS_PLAINLY:
        carry_out(context);
        break;
    case OPENS_WITH_ONCE:
        carry_out_once(context, &once);
        break;
    case OPENS_WITH_STEP:
        carry_out_step(context);
        break;
    case IS_ANSWERED:
        break;
    }
}

void command_transaction(struct command_context *context)
{
    run_with_cache(context, open_and_carry_out);
}

/* One command alone has its own reply, without an array around it. */
void command_ticketed_pop(struct command_context *context)
{
    struct transaction_walk walk = transaction_begin_walk(context->arguments, context->arguments_count);
    context->write.may_block = true;
    if (walk.left > 1) {
        command_transaction(context);
    } else if (transaction_walk_next(&walk)) {
        run_one(context, &walk, NULL);
    }
    transaction_end_walk(&walk);
}

bool transaction_answer_again(struct command_context *context)
{
    struct once once;
    return read_opening(context, &once) == IS_ANSWERED;
}

/* It is read on the node that holds what its connection watches. */
void command_read_transaction(struct command_context *context)
{
    if (transaction_is_unchanged(context)) {
        carry_out(context);
    } else if (context->outcome != COMMAND_MET_DUE_KEY) {
        command_end_as(context, COMMAND_STOPPED_BY_WATCH);
        reply_null_array(context->reply);
    }
}

/* ---- scripts ------------------------------------------------------------------------------------- */

static void run_effects(struct command_context *context)
{
    struct transaction_walk walk = transaction_begin_walk(context->arguments, context->arguments_count);
    while (transaction_walk_next(&walk)) {
        run_one(context, &walk, NULL);
    }
}

/* The script ran before, and its reply is known. */
void command_effects(struct command_context *context)
{
    struct byte_buffer *out = context->reply->out;
    context->reply->out = NULL;
    run_with_cache(context, run_effects);
    context->reply->out = out;
    command_end_as(context, context->arguments[1].size == 0 ? COMMAND_GOES_BACK : COMMAND_DONE);
    if (out != NULL) {
        byte_buffer_append(out, context->arguments[1].bytes, context->arguments[1].size);
    }
}

/* Scripts are run by the session (server/replica/session/scripts/scripting.c). */
void command_script_elsewhere(struct command_context *context)
{
    if (context->local != NULL && context->local->run_script != NULL) {
        context->local->run_script(context);
    } else {
        reply_error(context->reply, "ERR scripts cannot be run here");
    }
}
