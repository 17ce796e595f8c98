/* json_scalars.c: the writes that change a boolean, a number or a string. */
#include "json_call.h"
#include "json_rows.h"

static void toggle(struct json_call *call, struct json_value *value)
{
    const bool becomes_true = json_byte(&call->document, value->from) == 'f';
    const char *text = becomes_true ? "true" : "false";
    const uint32_t to = json_end(&call->document, value);
    json_edits_add(&call->edits, value->from, to, json_edits_write(&call->edits, argument_of_text(text)));
    if (call->is_legacy) {
        reply_bulk_text(call->reply, text);
    } else {
        reply_integer(call->reply, becomes_true);
    }
}

void command_json_toggle(struct command_context *context)
{
    json_call_run(context, &(struct json_for_each){JSON_BOOLEAN, toggle, JSON_WRITE_ERRORS("a bool")});
}

/* ---- strings ---- */

static void append_to_string(struct json_call *call, struct json_value *value)
{
    const struct json_span text = call->given.values;
    const uint32_t quote = json_end(&call->document, value) - 1;
    if (json_edits_text(&call->edits, text).bytes[0] != '"') {
        json_call_fail(call, JSON_ERROR_EXPECTED("string"));
    } else if (call->given.added > 0) {
        json_edits_add(&call->edits, quote, quote, (struct json_span){text.at + 1, text.size - 2});
    }
    reply_integer(call->reply, json_plain_size(&call->document, value->from + 1, quote) + call->given.added);
}

void command_json_strappend(struct command_context *context)
{
    struct json_document text;
    struct json_call call;
    json_call_begin(&call, context);
    json_call_refuse_from(&call, 4);
    if (context->arguments_count == 3) {
        json_call_set_path(&call, argument_of_text("."));
    }
    call.given.values = json_edits_parse(&call.edits, context->arguments[context->arguments_count - 1], NULL);
    json_document_open_text(&text, &call.work, json_edits_text(&call.edits, call.given.values));
    if (json_byte(&text, 0) == '"') {
        call.given.added = json_plain_size(&text, 1, call.given.values.size - 1);
    }
    json_call_for_each(&call,
                       &(struct json_for_each){JSON_STRING, append_to_string, JSON_WRITE_ERRORS("a string")});
}

/* ---- numbers ---- */

/* Returns the text of the result. */
static struct json_span compute(struct json_call *call, struct json_value *value, struct json_number by,
                                struct reply *numbers)
{
    struct json_number number = json_number_of(&call->document, value);
    char digits[JSON_NUMBER_BYTES_MAX];
    if (!json_number_compute(&number, by, call->context->command->opcode == OPCODE_json_nummultby)) {
        json_call_fail(call,
                       number.kind == JSON_INTEGER ? "ERR numeric overflow" : "ERR result is not a number");
        return (struct json_span){0};
    }
    const struct json_span text = json_edits_write(
        &call->edits, (struct argument){(uint8_t *)digits, json_number_write(digits, number)});
    json_edits_add(&call->edits, value->from, value->to, text);
    json_call_reply_number(call, numbers, number);
    return text;
}

/* RESP3 gets an array of numbers, with either kind of path. RESP2 gets JSON text: the new texts are written
 * as one array, which serves as that reply. */
static void compute_all(struct json_call *call, struct json_number by)
{
    struct json_edits *edits = &call->edits;
    struct reply nobody = {.protocol = 3}, *numbers = reply_only_for(call->reply, 3) ? call->reply : &nobody;
    const uint32_t begin = json_edits_write(edits, argument_of_text("[")).at;
    struct json_span last = {0};
    reply_array(numbers, call->matches.count);
    for (uint32_t i = 0; i < call->matches.count && json_call_may_reply(call, 0); i++) {
        (void)json_edits_write(edits, argument_of_text(i > 0 ? "," : ""));
        if (json_type_of(&call->document, &call->matches.values[i]) == JSON_NUMBER) {
            last = compute(call, &call->matches.values[i], by, numbers);
        } else {
            (void)json_edits_write(edits, argument_of_text("null"));
            reply_null(numbers);
        }
    }
    (void)json_edits_write(edits, argument_of_text("]"));
    const struct argument text =
        json_edits_text(edits, call->is_legacy ? last : json_edits_since(edits, begin));
    if (json_call_may_reply(call, text.size) && reply_only_for(call->reply, 2)) {
        if (text.size == 0) {
            reply_error(call->reply, JSON_ERROR_NO_PATH " or does not contains a number"); /* sic */
        } else {
            reply_bulk(call->reply, text.bytes, text.size);
        }
    }
    reply_for_all(call->reply);
}

void command_json_compute(struct command_context *context)
{
    struct json_call call;
    json_call_begin(&call, context);
    if (!json_call_open(&call, &context->arguments[1])) {
        json_call_fail(&call, JSON_ERROR_NO_KEY);
    }
    const struct argument by =
        json_edits_text(&call.edits, json_edits_parse(&call.edits, context->arguments[3], NULL));
    if (by.bytes[0] == '-' || (by.bytes[0] >= '0' && by.bytes[0] <= '9')) {
        json_call_find(&call);
        compute_all(&call, json_number_read(by));
    } else {
        json_call_fail(&call, "ERR bad input number");
    }
    json_call_end(&call);
}
