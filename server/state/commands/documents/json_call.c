/* json_call.c: see json_call.h. */
#include "json_call.h"

#include "command_text.h"
#include "item_limits.h"
#include "json_rows.h"
#include "key_access.h"
#include "large_replies.h"
#include "map_pace.h"
#include "number_parse.h"
#include "request_memory.h"

#include <stdlib.h>

enum { LONG_WORK_MIN = 1 << 20 };

void json_call_begin(struct json_call *call, struct command_context *context)
{
    call->context = context;
    call->reply = context->reply;
    call->work = json_work_begin(map_pace(context->map), request_memory_left(context));
    /* The entry of a script may raise the rules. It must still do what the script has seen. */
    call->work.has_newer_rules = context->write.draws != NULL ? context->write.draws->has_newer_json
                                                              : command_has_newer_json(context->map);
    if (context->read.stream != NULL && context->memory != NULL) { /* long reads share the memory */
        call->work.kept_bytes = &context->memory->kept_bytes;
    }
    if (context->items.json_work > 0) { /* it shares the limit, and others may have used it up */
        call->work.done = context->items.json_work;
        (void)json_work_report(&call->work);
    }
    call->matches = (struct json_matches){0};
    call->edits = (struct json_edits){.work = &call->work};
    call->is_open = call->is_sending = false;
    call->given = (struct json_arguments){0};
    call->popped_bytes = 0;
    json_call_set_path(call, context->arguments_count > 2 ? context->arguments[2] : argument_of_text("."));
}

static void close_key(struct json_call *call)
{
    if (call->is_open) {
        json_document_close(&call->document);
        open_key_end(&call->key);
        map_release(call->context->map, call->mark);
        call->is_open = false;
    }
}

void json_call_store(struct json_call *call, const struct json_edits *edits)
{
    const struct command *command = call->context->command;
    if (edits->count > 0 && call->work.error == NULL) {
        json_edits_apply(edits, &call->document);
        open_key_save_as(&call->key, command->opcode == OPCODE_json_forget ? "json.del" : command->name);
    }
    close_key(call);
}

void json_call_end(struct json_call *call)
{
    struct command_context *context = call->context;
    if (call->edits.count > 0) {
        (void)json_edits_check(&call->edits, &call->document);
    }
    json_call_store(call, &call->edits);
    const char *error = call->work.error;
    /* On a draft, this keeps it out of the log: no node need take so long again to change nothing. */
    context->write.met_limit |= error != NULL && error != JSON_ERROR_MEMORY && error != JSON_ERROR_STOPPED &&
                                call->work.done > LONG_WORK_MIN;
    if (context->refusal == NULL) {
        context->refusal = error == JSON_ERROR_MEMORY    ? request_memory_exceed(context->memory)
                           : error == JSON_ERROR_STOPPED ? ERROR_ABANDONED
                                                         : error;
        if (call->work.has_newer_rules) {
            context->refused_at.line = call->work.line;
            context->refused_at.column = call->work.column;
        }
    }
    context->items.json_work = call->work.done + call->work.unreported;
    context->write.json_work = call->work.spent + call->work.unreported - call->work.saved;
    map_add_work(context->map, call->work.unreported - call->work.saved);
    json_edits_deinit(&call->edits);
    free(call->matches.values);
}

/* ---- arguments ---- */

void json_call_refuse_from(struct json_call *call, uint32_t position)
{
    if (position < call->context->arguments_count) {
        const struct argument *word = &call->context->arguments[position];
        json_call_fail(call, command_word_is(word, "format") ? "ERR kvd does not support the option FORMAT"
                             : command_word_is(word, "fpha") ? "ERR kvd does not support the option FPHA"
                                                             : ERROR_SYNTAX);
    }
}

int64_t json_call_integer(struct json_call *call, uint32_t position, int64_t absent)
{
    const struct argument *arguments = call->context->arguments;
    int64_t number = absent;
    if (position < call->context->arguments_count &&
        !number_parse_int64(arguments[position].bytes, arguments[position].size, &number)) {
        json_call_fail(call, ERROR_NOT_AN_INTEGER);
    }
    return number;
}

/* ---- the key and its matches ---- */

bool json_call_open(struct json_call *call, const struct argument *key)
{
    struct map_value value;
    close_key(call);
    call->mark = map_mark(call->context->map);
    const bool is_found = key_find(call->context, key, &value),
               is_there = is_found && value.type == MAP_VALUE_JSON;
    if (is_found && !is_there && call->context->command->opcode != OPCODE_json_mget) {
        json_call_fail(call, "WRONGTYPE Existing key has wrong Redis type");
    }
    if (is_there) {
        open_key_begin_found(&call->key, call->context, key, &value);
    } else {
        open_key_begin_new(&call->key, call->context, key, COLLECTION_JSON);
    }
    if (!collection_is_usable(&call->key.it)) {
        json_call_fail(call, JSON_ERROR_STOPPED);
    }
    json_document_open(&call->document, &call->work, &call->key.it);
    if (call->context->write.json_cache != NULL && call->work.has_newer_rules) {
        call->document.cached = json_cache_find(call->context->write.json_cache, &call->key.it);
    }
    call->is_open = true;
    call->matches.count = 0;
    return is_there && call->work.error == NULL;
}

void json_call_find(struct json_call *call)
{
    struct json_path path;
    if (json_path_parse(&path, &call->work, call->path)) {
        json_find(&call->document, &path,
                  !call->is_legacy || (call->context->command->flags & COMMAND_WRITE) != 0, &call->matches);
    }
    json_path_deinit(&path);
}

/* ---- replies ---- */

void json_call_reply(struct json_call *call, void (*write)(struct json_call *call, const void *what),
                     const void *what)
{
    struct command_context *context = call->context;
    const uint32_t found = context->counts.keys_found, missed = context->counts.keys_missed;
    if (context->read.stream != NULL) {
        struct reply nobody = {.protocol = context->reply->protocol};
        call->reply = &nobody;
        write(call, what);
        call->reply = context->reply;
        call->is_sending = json_work_report(&call->work);
        call->work.done = 0;
        context->counts.keys_found = found;
        context->counts.keys_missed = missed;
    }
    if (call->work.error == NULL) {
        write(call, what);
    }
}

bool json_call_may_reply(struct json_call *call, uint64_t bytes)
{
    enum { FRAME_BYTES = 8 };
    struct command_context *context = call->context;
    if (call->is_sending) {
        large_reply_maybe_send(context);
    } else if (call->work.error == NULL &&
               (!items_may_read(context, FRAME_BYTES + bytes) ||
                (context->read.stream == NULL && !request_memory_has(context, bytes)))) {
        json_call_fail(call, context->refusal);
    }
    return json_work_add(&call->work, FRAME_BYTES);
}

void json_call_reply_bytes(struct json_call *call, struct argument bytes)
{
    if (call->is_sending) {
        (void)large_reply_add(call->context, bytes);
    } else {
        reply_bytes(call->reply, bytes.bytes, bytes.size);
    }
}

void json_call_reply_number(struct json_call *call, struct reply *reply, struct json_number number)
{
    enum { COMMON_WORK = 256, RARE_WORK = 16384 }; /* double_text.c takes long for extreme ones */
    const double magnitude = number.real < 0 ? -number.real : number.real;
    if (number.kind == JSON_INTEGER) {
        reply_integer(reply, number.integer);
    } else if (json_work_add(&call->work, magnitude == 0 || (magnitude > 0x1p-64 && magnitude < 0x1p53)
                                              ? COMMON_WORK
                                              : RARE_WORK)) {
        reply_double(reply, number.real);
    }
}

static void fail_or_reply_null(struct json_call *call, const char *error)
{
    if (error != NULL) {
        json_call_fail(call, error);
    } else {
        reply_null(call->reply);
    }
}

/* Of a legacy path, the last answer stays. */
static void answer_matches(struct json_call *call, const void *what)
{
    const struct json_for_each *each = what;
    const size_t mark = reply_mark(call->reply);
    bool has_answer = !call->is_legacy;
    if (!call->is_legacy) {
        reply_array(call->reply, call->matches.count);
    }
    for (uint32_t i = 0; i < call->matches.count && json_call_may_reply(call, 0); i++) {
        struct json_value *value = &call->matches.values[i];
        if (each->type == JSON_ANY || each->type == json_type_of(&call->document, value)) {
            if (call->is_legacy && has_answer) {
                reply_cut(call->reply, mark);
            }
            each->answer(call, value);
            has_answer = true;
        } else if (!call->is_legacy) {
            reply_null(call->reply);
        }
    }
    if (!has_answer) {
        fail_or_reply_null(call, call->matches.count == 0 ? each->legacy_no_match : each->legacy_wrong_type);
    }
}

void json_call_for_each(struct json_call *call, const struct json_for_each *each)
{
    if (call->is_open || json_call_open(call, &call->context->arguments[1])) {
        json_call_find(call);
        json_call_reply(call, answer_matches, each);
    } else {
        fail_or_reply_null(call, call->is_legacy ? each->legacy_no_key : each->no_key);
    }
    json_call_end(call);
}

void json_call_run(struct command_context *context, const struct json_for_each *each)
{
    struct json_call call;
    json_call_begin(&call, context);
    json_call_refuse_from(&call, 3);
    json_call_for_each(&call, each);
}
