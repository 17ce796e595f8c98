/* json_set.c: the writes for values of any type: JSON.SET, MSET, MERGE, DEL and CLEAR. */
#include "allocate.h"
#include "command_text.h"
#include "json_call.h"
#include "json_cost.h"
#include "json_places.h"
#include "json_rows.h"
#include "key_access.h"

#include <stdlib.h>

void command_json_set(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const bool merges = context->command->opcode == OPCODE_json_merge;
    const enum json_condition condition = merges || context->arguments_count == 4 ? JSON_ALWAYS
                                          : command_word_is(&arguments[4], "nx")  ? JSON_IF_ABSENT
                                          : command_word_is(&arguments[4], "xx")  ? JSON_IF_PRESENT
                                                                                  : JSON_ALWAYS;
    struct json_call call;
    struct json_places places = {.document = &call.document, .edits = &call.edits};
    json_call_begin(&call, context);
    json_call_refuse_from(&call, condition == JSON_ALWAYS ? 4 : 5);
    (void)json_call_open(&call, &arguments[1]);
    json_places_add(&places, call.path, arguments[3], condition);
    if (places.count > 0) {
        reply_simple(call.reply, "OK");
    } else {
        reply_null(call.reply);
    }
    json_places_finish(&places, merges);
    json_call_end(&call);
}

/* ---- several keys ---- */

struct triple {
    const struct argument *key; /* the path and the value follow it */
    struct json_edits *edits;   /* the first triple of a key has all of them */
};

static int by_key(const void *left, const void *right)
{
    const struct triple *a = left, *b = right;
    const int order = argument_compare(*a->key, *b->key);
    return order != 0 ? order : (a->key > b->key) - (a->key < b->key);
}

/* The triples are sorted by key. Together they keep to the limit on matches. */
static void plan_triples(struct json_call *call, const struct triple *triples, uint32_t count)
{
    uint64_t places_count = 0;
    for (uint32_t i = 0; i < count && call->work.error == NULL;) {
        const struct triple *first = &triples[i];
        struct json_places places = {.document = &call->document, .edits = first->edits};
        (void)json_call_open(call, first->key);
        for (; i < count && call->work.error == NULL && argument_is_same(*triples[i].key, *first->key); i++) {
            const uint32_t before = places.count;
            json_places_add(&places, triples[i].key[1], triples[i].key[2], JSON_ALWAYS);
            places_count += places.count - before;
            if (places_count > JSON_MATCHES_MAX) {
                json_call_fail(call, "ERR the paths have more than 1000000 matches");
            }
        }
        json_places_finish(&places, false);
        (void)json_edits_check(first->edits, &call->document);
    }
}

static void set_triples(struct json_call *call, const struct argument *keys, uint32_t count)
{
    struct triple *triples = allocate(count * sizeof *triples);
    struct json_edits *edits = allocate(count * sizeof *edits);
    for (size_t i = 0; i < count; i++) {
        edits[i] = (struct json_edits){.work = &call->work};
        triples[i] = (struct triple){&keys[3 * i], &edits[i]};
    }
    (void)json_work_sort(&call->work, triples, count, sizeof *triples, by_key);
    plan_triples(call, triples, count);
    for (size_t i = 0; i < count; i++) {
        if (edits[i].count > 0 && call->work.error == NULL) {
            (void)json_call_open(call, &keys[3 * i]);
            json_call_store(call, &edits[i]);
        }
        json_edits_deinit(&edits[i]);
    }
    free(edits);
    free(triples);
}

void command_json_mset(struct command_context *context)
{
    const uint32_t count = context->arguments_count / 3;
    struct json_call call;
    json_call_begin(&call, context);
    if (context->arguments_count % 3 != 1) {
        json_call_fail(&call, "ERR wrong number of arguments for 'json.mset' command");
    } else if (json_work_take(&call.work, (uint64_t)count * JSON_COST_OF_KEY)) {
        set_triples(&call, context->arguments + 1, count);
        reply_simple(call.reply, "OK");
    }
    json_call_end(&call);
}

/* ---- removing ---- */

/* False: the key is not there. */
static bool begin_with_outermost(struct json_call *call, struct command_context *context)
{
    json_call_begin(call, context);
    json_call_refuse_from(call, 3);
    if (!json_call_open(call, &context->arguments[1])) {
        return false;
    }
    json_call_find(call);
    json_keep_outermost(&call->document, &call->matches);
    return true;
}

void command_json_del(struct command_context *context)
{
    struct json_call call;
    (void)begin_with_outermost(&call, context);
    for (uint32_t i = 0; i < call.matches.count && call.work.error == NULL; i++) {
        if (call.matches.values[i].depth > 0) {
            json_edits_remove(&call.edits, &call.document, &call.matches.values[i]);
        } else {
            (void)key_remove(context, context->database, call.key.key);
            key_event(context, KEY_EVENTS_MODULE, "json.del", call.key.key);
        }
    }
    reply_integer(call.reply, call.matches.count);
    json_call_end(&call);
}

void command_json_clear(struct command_context *context)
{
    struct json_call call;
    struct json_document *document = &call.document;
    if (!begin_with_outermost(&call, context)) {
        json_call_fail(&call, JSON_ERROR_NO_KEY);
    }
    const struct json_span zero = json_edits_write(&call.edits, argument_of_text("0"));
    const struct json_span array = json_edits_write(&call.edits, argument_of_text("[]"));
    const struct json_span object = json_edits_write(&call.edits, argument_of_text("{}"));
    for (uint32_t i = 0; i < call.matches.count && call.work.error == NULL; i++) {
        struct json_value *value = &call.matches.values[i];
        const enum json_type type = json_type_of(document, value);
        if (type == JSON_NUMBER ? json_number_of(document, value).real != 0
                                : json_has_members(document, value)) {
            json_edits_add(&call.edits, value->from, json_end(document, value),
                           type == JSON_NUMBER  ? zero
                           : type == JSON_ARRAY ? array
                                                : object);
        }
    }
    reply_integer(call.reply, call.edits.count);
    json_call_end(&call);
}
