/* json_describe.c: the reads that tell of a value's type, size, names or structure. */
#include "json_call.h"
#include "json_rows.h"

static void answer_type(struct json_call *call, struct json_value *value)
{
    static const char *const NAMES[] = {
        [JSON_NULL] = "null",     [JSON_BOOLEAN] = "boolean", [JSON_NUMBER] = "number",
        [JSON_STRING] = "string", [JSON_ARRAY] = "array",     [JSON_OBJECT] = "object"};
    const enum json_type type = json_type_of(&call->document, value);
    const bool is_integer = type == JSON_NUMBER && json_number_of(&call->document, value).kind != JSON_DOUBLE;
    reply_bulk_text(call->reply, is_integer ? "integer" : NAMES[type]);
}

void command_json_type(struct command_context *context)
{
    if (reply_only_for(context->reply, 3)) {
        reply_array(context->reply, 1);
    }
    reply_for_all(context->reply);
    json_call_run(context, &(struct json_for_each){.answer = answer_type});
}

/* ---- sizes ---- */

static void answer_count(struct json_call *call, struct json_value *value)
{
    reply_integer(call->reply, json_count(&call->document, value));
}

void command_json_arrlen(struct command_context *context)
{
    json_call_run(context, &(struct json_for_each){JSON_ARRAY, answer_count, .no_key = JSON_ERROR_NO_KEY,
                                                   .legacy_no_match = JSON_ERROR_NO_PATH,
                                                   .legacy_wrong_type = JSON_ERROR_NOT("an array")});
}

void command_json_objlen(struct command_context *context)
{
    json_call_run(context,
                  &(struct json_for_each){JSON_OBJECT, answer_count, .no_key = JSON_ERROR_NOT("an object"),
                                          .legacy_wrong_type = JSON_ERROR_EXPECTED("object")});
}

static void answer_length(struct json_call *call, struct json_value *value)
{
    reply_integer(call->reply,
                  json_plain_size(&call->document, value->from + 1, json_end(&call->document, value) - 1));
}

void command_json_strlen(struct command_context *context)
{
    json_call_run(context, &(struct json_for_each){JSON_STRING, answer_length, .no_key = JSON_ERROR_NO_KEY,
                                                   .legacy_no_match = JSON_ERROR_NO_PATH,
                                                   .legacy_wrong_type = JSON_ERROR_EXPECTED("string")});
}

static void answer_size(struct json_call *call, struct json_value *value)
{
    reply_integer(call->reply, json_end(&call->document, value) - value->from);
}

static void debug_memory(struct command_context *context)
{
    struct json_call call;
    json_call_begin(&call, context);
    json_call_set_path(&call, context->arguments_count > 3 ? context->arguments[3] : argument_of_text("."));
    json_call_refuse_from(&call, 4);
    if (json_call_open(&call, &context->arguments[2])) {
        json_call_for_each(
            &call, &(struct json_for_each){.answer = answer_size, .legacy_no_match = JSON_ERROR_NO_PATH});
        return;
    }
    if (call.is_legacy) {
        reply_integer(call.reply, 0);
    } else {
        reply_array(call.reply, 0);
    }
    json_call_end(&call);
}

/* The tests of clients compare this reply. */
void command_json_debug_help(struct command_context *context)
{
    reply_array(context->reply, 2);
    reply_bulk_text(context->reply, "MEMORY <key> [path] - reports memory usage");
    reply_bulk_text(context->reply, "HELP                - this message");
}

const struct command_subcommand COMMAND_JSON_DEBUG_SUBCOMMANDS[] = {
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_json_debug_help, "Prints this help.", "", NULL,
     NULL},
    {"memory", -3, COMMAND_READ, debug_memory, "Returns the size in bytes of the JSON text at a path.",
     "key [path]", NULL, "At most O(N) where N is the size of the document"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};

/* ---- names and structure ---- */

static void reply_plain(struct json_call *call, uint32_t from, uint32_t to)
{
    const uint32_t size = json_plain_size(&call->document, from, to);
    uint8_t room;
    if (json_call_may_reply(call, size)) {
        reply_bulk_head(call->reply, size);
        for (struct argument part; json_next_plain_part(&call->document, &from, to, &part, &room);) {
            json_call_reply_bytes(call, part);
        }
        reply_bytes(call->reply, "\r\n", 2);
    }
}

static void answer_names(struct json_call *call, struct json_value *object)
{
    struct json_value member;
    reply_array(call->reply, json_count(&call->document, object));
    for (bool has = json_first(&call->document, object, &member); has;
         has = json_advance(&call->document, &member, 1)) {
        reply_plain(call, member.label_from + 1, member.from - 2);
    }
}

void command_json_objkeys(struct command_context *context)
{
    json_call_run(context, &(struct json_for_each){JSON_OBJECT, answer_names, .no_key = JSON_ERROR_NO_KEY,
                                                   .legacy_wrong_type = JSON_ERROR_NOT("an object")});
}

static void answer_structure(struct json_call *call, struct json_value *value)
{
    struct json_document *document = &call->document;
    const enum json_type type = json_type_of(document, value);
    struct json_value member;
    if (type == JSON_NULL) {
        reply_null(call->reply);
    } else if (type == JSON_BOOLEAN) {
        reply_simple(call->reply, json_byte(document, value->from) == 't' ? "true" : "false");
    } else if (type == JSON_NUMBER) {
        json_call_reply_number(call, call->reply, json_number_of(document, value));
    } else if (type == JSON_STRING) {
        reply_plain(call, value->from + 1, json_end(document, value) - 1);
    } else {
        reply_array(call->reply, 1 + (size_t)json_count(document, value) * (type == JSON_OBJECT ? 2 : 1));
        reply_simple(call->reply, type == JSON_OBJECT ? "{" : "[");
    }
    for (bool has = json_first(document, value, &member); has && json_call_may_reply(call, 0);
         has = json_advance(document, &member, 1)) {
        if (type == JSON_OBJECT) {
            reply_plain(call, member.label_from + 1, member.from - 2);
        }
        answer_structure(call, &member);
    }
}

void command_json_resp(struct command_context *context)
{
    json_call_run(context,
                  &(struct json_for_each){.answer = answer_structure, .legacy_no_match = JSON_ERROR_NO_PATH});
}
