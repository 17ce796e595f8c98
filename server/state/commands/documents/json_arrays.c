/* json_arrays.c: the commands that search or change arrays. */
#include "command_text.h"
#include "json_call.h"
#include "json_compare.h"
#include "json_rows.h"

static void search(struct json_call *call, struct json_value *array)
{
    struct json_document *document = &call->document, wanted;
    const uint32_t count = json_count(document, array);
    const uint32_t end =
        call->given.numbers[1] == 0 ? count : json_clamp_index(call->given.numbers[1], count, count);
    uint32_t index = json_clamp_index(call->given.numbers[0], count, count - 1);
    struct json_value element;
    json_document_open_text(&wanted, &call->work, json_edits_text(&call->edits, call->given.values));
    bool has = index < end && json_at_index(document, array, index, &element);
    while (has &&
           !json_are_equal(&(struct json_pair){document, &wanted, true}, &element, &(struct json_value){0})) {
        has = ++index < end && json_advance(document, &element, 1);
    }
    reply_integer(call->reply, has ? (int64_t)index : -1);
}

void command_json_arrindex(struct command_context *context)
{
    struct json_call call;
    json_call_begin(&call, context);
    call.given.values = json_edits_parse(&call.edits, context->arguments[3], NULL);
    call.given.numbers[0] = json_call_integer(&call, 4, 0);
    call.given.numbers[1] = json_call_integer(&call, 5, 0);
    json_call_refuse_from(&call, 6);
    json_call_for_each(&call,
                       &(struct json_for_each){JSON_ARRAY, search, JSON_ERROR_NO_PATH, JSON_ERROR_NO_PATH,
                                               JSON_ERROR_NO_PATH, JSON_ERROR_EXPECTED("array")});
}

/* ---- adding ---- */

/* The values have a comma at both ends, of which one or none is needed. */
static void insert(struct json_call *call, struct json_value *array)
{
    const struct json_span values = call->given.values;
    const uint32_t count = json_count(&call->document, array), is_empty = count == 0;
    const int64_t index =
        call->context->command->opcode == OPCODE_json_arrappend ? count : call->given.numbers[0];
    struct json_value next;
    if (index > count || index < -(int64_t)count) {
        json_call_fail(call, "ERR index out of bounds");
    } else if (array->depth + 1 + call->given.values_depth > JSON_DEPTH_MAX) {
        json_call_fail(call, JSON_ERROR_TOO_DEEP);
    } else if (index == count) {
        json_edits_add(&call->edits, array->to - 1, array->to - 1,
                       (struct json_span){values.at + is_empty, values.size - 1 - is_empty});
    } else if (json_at_index(&call->document, array, json_clamp_index(index, count, count), &next)) {
        json_edits_add(&call->edits, next.from, next.from,
                       (struct json_span){values.at + 1, values.size - 1});
    }
    reply_integer(call->reply, count + call->given.added);
}

void command_json_insert(struct command_context *context)
{
    struct json_call call;
    uint32_t i = 3;
    json_call_begin(&call, context);
    if (context->command->opcode == OPCODE_json_arrinsert) {
        call.given.numbers[0] = json_call_integer(&call, i++, 0);
    }
    (void)json_edits_write(&call.edits, argument_of_text(","));
    for (; i < context->arguments_count; i++, call.given.added++) {
        (void)json_edits_parse(&call.edits, context->arguments[i], &call.given.values_depth);
        (void)json_edits_write(&call.edits, argument_of_text(","));
    }
    call.given.values = json_edits_since(&call.edits, 0);
    json_call_for_each(&call, &(struct json_for_each){JSON_ARRAY, insert, JSON_WRITE_ERRORS("an array")});
}

/* ---- removing ---- */

static void pop(struct json_call *call, struct json_value *array)
{
    struct json_document *document = &call->document;
    const uint32_t count = json_count(document, array);
    struct json_value element;
    if (!json_at_index(document, array, json_clamp_index(call->given.numbers[0], count, count - 1),
                       &element)) {
        reply_null(call->reply);
        return;
    }
    json_edits_remove(&call->edits, document, &element);
    call->popped_bytes += element.to - element.from;
    if (call->popped_bytes > JSON_BYTES_MAX) { /* a path may match the same text again and again */
        json_call_fail(call, "ERR the reply would have more than 64 MiB");
    }
    if (json_call_may_reply(call, element.to - element.from)) {
        reply_bulk_head(call->reply, element.to - element.from);
        for (struct argument part; json_next_part(document, &element.from, element.to, &part) &&
                                   json_work_add(&call->work, part.size);) {
            reply_bytes(call->reply, part.bytes, part.size);
        }
        reply_bytes(call->reply, "\r\n", 2);
    }
}

void command_json_arrpop(struct command_context *context)
{
    struct json_call call;
    json_call_begin(&call, context);
    json_call_refuse_from(&call,
                          command_word_is(&call.path, "format") && context->arguments_count > 3 ? 2 : 4);
    call.given.numbers[0] = json_call_integer(&call, 3, -1);
    json_call_for_each(&call, &(struct json_for_each){JSON_ARRAY, pop, JSON_WRITE_ERRORS("an array")});
}

static void cut_out(struct json_call *call, uint32_t from, uint32_t to)
{
    if (from < to) {
        json_edits_add(&call->edits, from, to, (struct json_span){0});
    }
}

static void trim(struct json_call *call, struct json_value *array)
{
    struct json_document *document = &call->document;
    const uint32_t count = json_count(document, array);
    const uint32_t first = json_clamp_index(call->given.numbers[0], count, count);
    const uint32_t last = json_clamp_index(call->given.numbers[1], count, count - 1);
    struct json_value element;
    if (first > last || !json_at_index(document, array, first, &element)) {
        cut_out(call, array->from + 1, array->to - 1);
        reply_integer(call->reply, 0);
        return;
    }
    cut_out(call, array->from + 1, element.from);
    (void)json_advance(document, &element, last - first);
    cut_out(call, json_end(document, &element), array->to - 1);
    reply_integer(call->reply, last - first + 1);
}

void command_json_arrtrim(struct command_context *context)
{
    struct json_call call;
    json_call_begin(&call, context);
    call.given.numbers[0] = json_call_integer(&call, 3, 0);
    call.given.numbers[1] = json_call_integer(&call, 4, 0);
    json_call_for_each(&call, &(struct json_for_each){JSON_ARRAY, trim, JSON_WRITE_ERRORS("an array")});
}
