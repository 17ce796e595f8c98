/* commands_bitfield.c: BITFIELD and BITFIELD_RO.
 *
 * All operations are looked at before the first is carried out, so an error in one of them changes nothing.
 * They are not kept in between: reading them again costs no more.
 */
#include "bit_offset.h"
#include "bitfield.h"
#include "command_text.h"
#include "key_access.h"
#include "number_parse.h"
#include "open_string.h"
#include "string_rows.h"

#include <stdlib.h>

enum operation_kind { OPERATION_GET, OPERATION_SET, OPERATION_INCRBY };

struct operation {
    enum operation_kind kind;
    struct bitfield_type type;
    enum bitfield_overflow overflow;
    uint64_t offset;
    int64_t number; /* the new value, or what is added */
};

/* Reads one operation after the other. */
struct reader {
    const struct argument *arguments;
    uint32_t count, next;
    enum bitfield_overflow overflow; /* of those that follow */
};

static struct reader read_operations(const struct argument *arguments, uint32_t count)
{
    return (struct reader){.arguments = arguments, .count = count, .next = 2, .overflow = BITFIELD_WRAP};
}

static const char *parse_type(const struct argument *word, struct bitfield_type *type)
{
    int64_t width;
    const bool is_signed = word->size > 0 && word->bytes[0] == 'i';
    if ((is_signed || (word->size > 0 && word->bytes[0] == 'u')) &&
        number_parse_int64(word->bytes + 1, word->size - 1, &width) && width >= 1 &&
        width <= (is_signed ? 64 : 63)) {
        *type = (struct bitfield_type){.is_signed = is_signed, .width = (uint8_t)width};
        return NULL;
    }
    return "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
}

/* Steps over "OVERFLOW type", as often as it is there. */
static const char *read_overflow(struct reader *reader)
{
    while (reader->count - reader->next >= 2 &&
           command_word_is(&reader->arguments[reader->next], "overflow")) {
        const struct argument *word = &reader->arguments[reader->next + 1];
        if (command_word_is(word, "wrap")) {
            reader->overflow = BITFIELD_WRAP;
        } else if (command_word_is(word, "sat")) {
            reader->overflow = BITFIELD_SAT;
        } else if (command_word_is(word, "fail")) {
            reader->overflow = BITFIELD_FAIL;
        } else {
            return "ERR Invalid OVERFLOW type specified";
        }
        reader->next += 2;
    }
    return NULL;
}

static bool parse_kind(const struct argument *word, uint32_t words_left, enum operation_kind *kind)
{
    if (command_word_is(word, "get") && words_left >= 2) {
        *kind = OPERATION_GET;
    } else if (command_word_is(word, "set") && words_left >= 3) {
        *kind = OPERATION_SET;
    } else if (command_word_is(word, "incrby") && words_left >= 3) {
        *kind = OPERATION_INCRBY;
    } else {
        return false;
    }
    return true;
}

/* False: there is no other, or *error says what is wrong with it. */
static bool read_operation(struct reader *reader, struct operation *operation, const char **error)
{
    *error = read_overflow(reader);
    if (*error != NULL || reader->next == reader->count) {
        return false;
    }
    const struct argument *words = &reader->arguments[reader->next];
    if (!parse_kind(&words[0], reader->count - reader->next - 1, &operation->kind)) {
        *error = ERROR_SYNTAX;
        return false;
    }
    *error = parse_type(&words[1], &operation->type);
    if (*error == NULL) {
        *error = bit_offset_parse(&words[2], operation->type.width, &operation->offset);
    }
    const bool has_number = operation->kind != OPERATION_GET;
    if (*error == NULL && has_number &&
        !number_parse_int64(words[3].bytes, words[3].size, &operation->number)) {
        *error = ERROR_NOT_AN_INTEGER;
    }
    operation->overflow = reader->overflow;
    reader->next += has_number ? 4 : 3;
    return *error == NULL;
}

struct survey {
    uint32_t operations_count;
    uint64_t size; /* that the value needs for all that is written; 0: nothing is */
};

/* NULL, or what is wrong with the first wrong operation. */
static const char *survey_operations(const struct argument *arguments, uint32_t count, struct survey *survey)
{
    struct reader reader = read_operations(arguments, count);
    struct operation operation;
    const char *error;
    *survey = (struct survey){0};
    while (read_operation(&reader, &operation, &error)) {
        const uint64_t size = (operation.offset + operation.type.width + 7) / 8;
        survey->operations_count++;
        if (operation.kind != OPERATION_GET && size > survey->size) {
            survey->size = size;
        }
    }
    return error;
}

uint64_t command_bitfield_bytes(const struct argument *arguments, uint32_t count)
{
    struct survey survey;
    (void)survey_operations(arguments, count, &survey);
    return survey.size;
}

const char *command_check_bitfield(const struct command *command, const struct argument *arguments,
                                   uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)buffer;
    struct survey survey;
    const char *error = survey_operations(arguments, count, &survey);
    if (error != NULL || survey.size == 0) {
        return error;
    }
    if ((command->flags & COMMAND_READ) != 0) {
        return "ERR BITFIELD_RO only supports the GET subcommand";
    }
    return NULL;
}

/* True: it counts as a change. In a string that has just grown, any write does that does not fail. */
static bool run_operation(struct open_string *open, const struct operation *operation, bool has_grown)
{
    struct reply *reply = open->context->reply;
    uint8_t bytes[sizeof(int64_t) + 1];
    const size_t size = (operation->offset % 8 + operation->type.width + 7) / 8;
    pieces_read(&open->text, operation->offset / 8, bytes, size);
    const int64_t before = bitfield_get(operation->type, bytes, size, operation->offset % 8);
    if (operation->kind == OPERATION_GET) {
        reply_integer(reply, before);
        return false;
    }
    const bool adds = operation->kind == OPERATION_INCRBY;
    int64_t after;
    if (!bitfield_add(operation->type, operation->overflow, adds ? before : operation->number,
                      adds ? operation->number : 0, &after)) {
        reply_null(reply);
        return false;
    }
    reply_integer(reply, adds ? after : before);
    if (after != before) {
        bitfield_set(operation->type, bytes, operation->offset % 8, after);
        open_string_write(open, operation->offset / 8, (struct argument){bytes, size});
    }
    return after != before || has_grown;
}

void command_bitfield(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const struct argument *key = &context->arguments[1];
    const char *error =
        command_check_bitfield(context->command, context->arguments, context->arguments_count, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    struct survey survey;
    (void)survey_operations(context->arguments, context->arguments_count, &survey);
    struct open_string open;
    (void)open_string_begin(&open, context, key);
    /* It grows even if all operations fail then, as in Redis. */
    const bool grows = survey.size > open.text.size;
    if (survey.size > 0 &&
        !(open_string_may_grow(&open, survey.size, true) && open_string_prepare(&open, survey.size))) {
        return;
    }

    struct reader reader = read_operations(context->arguments, context->arguments_count);
    struct operation operation;
    bool has_changed = grows && map_get_meta(context->map)->rules_version < COMMAND_RULES_VERSION_OF_PADDING;
    reply_array(context->reply, survey.operations_count);
    while (read_operation(&reader, &operation, &error)) {
        has_changed = run_operation(&open, &operation, grows) || has_changed;
    }
    if (has_changed) {
        (void)open_string_save(&open, "setbit");
    } else if (grows) {
        open_string_save_padding(&open);
    } else {
        open_string_discard(&open);
    }
}

uint32_t command_bitfield_key_use(const struct argument *arguments, uint32_t count)
{
    const bool writes =
        command_has_word(arguments, 2, count, "set") || command_has_word(arguments, 2, count, "incrby");
    return writes ? KEY_RW | KEY_ACCESS | KEY_UPDATE : KEY_RO | KEY_ACCESS;
}
