/* commands_import.c: see commands_import.h. */
#include "commands_import.h"

#include "command_text.h"
#include "import_row.h"
#include "minimum.h"
#include "number_parse.h"
#include "transaction_rows.h"

enum { SOURCE_AT = 2, FROM_AT, TO_AT, STEP_WORDS };

static const char ERROR_STALE[] = "STALE the import is not at this position. See IMPORT STATUS.";

bool import_is_step(const struct command_call *call)
{
    return call->command->opcode == OPCODE_import && call->count == STEP_WORDS &&
           command_word_is(&call->arguments[1], "step");
}

static bool is_at(const struct map *map, const struct argument *arguments)
{
    return argument_compare(import_row_position(map, arguments[SOURCE_AT]), arguments[FROM_AT]) == 0;
}

const char *import_refuses_step(const struct map *map, const struct command_call *step)
{
    const struct argument *words = step->arguments;
    if (words[SOURCE_AT].size == 0 || words[SOURCE_AT].size > IMPORT_SOURCE_BYTES_MAX ||
        words[TO_AT].size > IMPORT_POSITION_BYTES_MAX) {
        return "ERR a source has 1 to 512 bytes, and a position at most 256";
    }
    if (import_row_state(map) == IMPORT_CLOSED || !is_at(map, words)) {
        return ERROR_STALE;
    }
    return words[FROM_AT].size == 0 && import_row_count(map, false) >= IMPORT_SOURCES_MAX
               ? "ERR too many sources: 4096 are possible"
               : NULL;
}

bool import_maybe_keep_error(struct map *map, const struct command_call *call,
                             const struct byte_buffer *reply)
{
    enum { SHOWN_BYTES_MAX = 256, FRAME_BYTES = 3 };
    if (byte_buffer_size(reply) < FRAME_BYTES || byte_buffer_front(reply)[0] != '-') {
        return false;
    }
    const uint32_t key = command_first_key(call->command, call->arguments, call->count);
    struct byte_buffer text = {0};
    command_text_append(&text, "%s ",
                        call->command->opcode == COMMAND_OPCODE_EFFECTS ? "a script" : call->command->name);
    if (key != 0) {
        byte_buffer_append(&text, call->arguments[key].bytes,
                           min_u64(call->arguments[key].size, SHOWN_BYTES_MAX));
    }
    command_text_append(&text, "%sin database %u: ", key != 0 ? " " : "", call->database);
    byte_buffer_append(&text, byte_buffer_front(reply) + 1,
                       min_u64(byte_buffer_size(reply) - FRAME_BYTES, SHOWN_BYTES_MAX));
    import_row_add_error(map, (struct argument){byte_buffer_front(&text), byte_buffer_size(&text)});
    byte_buffer_deinit(&text);
    return true;
}

/* With ENDED, one that arrives late cannot close kvd again. */
static void run_begin(struct command_context *context)
{
    const struct argument *words = context->arguments;
    const uint32_t count = context->arguments_count;
    const bool follows = count > 2 && command_word_is(&words[2], "follow");
    const uint32_t at = follows ? 3 : 2;
    uint64_t ended = import_row_ended_count(context->map);
    if (count > at && (count != at + 2 || !command_word_is(&words[at], "ended") ||
                       !number_parse_uint64(words[at + 1].bytes, words[at + 1].size, &ended))) {
        context->refusal = ERROR_SYNTAX;
    } else if (ended != import_row_ended_count(context->map)) {
        context->refusal = ERROR_STALE;
    } else if (!import_row_follows(context->map)) {
        import_row_set_state(context->map, follows ? IMPORT_FOLLOWING : IMPORT_OPEN);
    }
    reply_simple(context->reply, "OK");
}

static void run_step(struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    context->refusal = import_refuses_step(context->map, &call);
    if (context->refusal == NULL) {
        import_row_set_position(context->map, call.arguments[SOURCE_AT], call.arguments[TO_AT]);
        reply_simple(context->reply, "OK");
    }
}

static void run_end(struct command_context *context)
{
    const bool has_condition = context->arguments_count == FROM_AT + 1;
    if (!has_condition && context->arguments_count > 2) {
        context->refusal = ERROR_SYNTAX;
    } else if (has_condition && !is_at(context->map, context->arguments)) {
        context->refusal = ERROR_STALE;
    } else {
        import_row_set_state(context->map, IMPORT_CLOSED);
        reply_simple(context->reply, "OK");
    }
}

static void run_status(struct command_context *context)
{
    struct reply *reply = context->reply;
    const struct map *map = context->map;
    struct item item;
    reply_map(reply, 5);
    reply_field_text(reply, "state", import_state_name(import_row_state(map)));
    reply_field_integer(reply, "ended", (int64_t)import_row_ended_count(map));
    reply_bulk_text(reply, "positions");
    reply_map(reply, import_row_count(map, false));
    for (size_t at = 0; import_row_next(map, &at, &item);) {
        if (item.a.size > 0) {
            reply_bulk(reply, item.a.bytes, item.a.size);
            reply_bulk(reply, item.b.bytes, item.b.size);
        }
    }
    reply_field_integer(reply, "errors", (int64_t)import_row_errors_count(map));
    reply_bulk_text(reply, "first-errors");
    reply_array(reply, import_row_count(map, true));
    for (size_t at = 0; import_row_next(map, &at, &item);) {
        if (item.a.size == 0) {
            reply_bulk(reply, item.b.bytes, item.b.size);
        }
    }
}

enum { FOR_ADMINS = COMMAND_ADMIN | COMMAND_NOSCRIPT };

const struct command_subcommand COMMAND_IMPORT_SUBCOMMANDS[] = {
    {"begin", -2, COMMAND_WRITE | FOR_ADMINS, run_begin,
     "Opens an import. With FOLLOW, only the import may write, and no key expires.", "[FOLLOW] [ENDED count]",
     NULL, NULL},
    {"end", -2, COMMAND_WRITE | FOR_ADMINS, run_end,
     "Ends the import. If a source is given, it must be at the given position.", "[source position]", NULL,
     NULL},
    {"help", 2, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL,
     NULL},
    {"status", 2, COMMAND_ONLY_ASKS | COMMAND_LOCAL | FOR_ADMINS, run_status,
     "Returns the state, positions and errors of the last import, as this node knows them.", "", NULL,
     "O(N) where N is the number of sources"},
    {"step", STEP_WORDS, COMMAND_WRITE | FOR_ADMINS, run_step,
     "Advances the position of a source. Directly after MULTI, it is a condition for the whole "
     "transaction.",
     "source from to", NULL, "O(N) where N is the number of sources"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
