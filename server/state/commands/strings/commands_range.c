/* commands_range.c: GETRANGE and its old name SUBSTR, and SETRANGE: parts of a value. */
#include "command_text.h"
#include "key_access.h"
#include "large_replies.h"
#include "number_parse.h"
#include "open_string.h"
#include "string_rows.h"

#include <stdlib.h>
#include <string.h>

static const char ERROR_OFFSET[] = "ERR offset is out of range";

/* ---- GETRANGE ---- */

static const char *getrange_parse(const struct argument *arguments, int64_t *start, int64_t *end)
{
    return number_parse_int64(arguments[2].bytes, arguments[2].size, start) &&
                   number_parse_int64(arguments[3].bytes, arguments[3].size, end)
               ? NULL
               : ERROR_NOT_AN_INTEGER;
}

const char *command_check_getrange(const struct command *command, const struct argument *arguments,
                                   uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    int64_t start, end;
    return getrange_parse(arguments, &start, &end);
}

/* Counted from the end when negative; 0 when that lies before the beginning. */
static int64_t position(int64_t number, int64_t size)
{
    const int64_t counted = number < 0 ? number + size : number;
    return counted < 0 ? 0 : counted;
}

void command_getrange(struct command_context *context)
{
    int64_t start, end;
    const char *error = getrange_parse(context->arguments, &start, &end);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    struct open_string open;
    (void)open_string_begin(&open, context, &context->arguments[1]);
    const int64_t size = (int64_t)open.text.size;
    const bool is_backwards = start < 0 && end < 0 && start > end;
    start = position(start, size);
    end = position(end, size);
    end = end < size ? end : size - 1;
    const bool is_empty = is_backwards || start > end;
    (void)large_reply_range(context, &open.text, is_empty ? 0 : (uint64_t)start,
                            is_empty ? 0 : (uint64_t)(end - start + 1));
}

/* ---- SETRANGE ---- */

static const char *setrange_parse(const struct argument *arguments, int64_t *offset)
{
    if (!number_parse_int64(arguments[2].bytes, arguments[2].size, offset)) {
        return ERROR_NOT_AN_INTEGER;
    }
    return *offset < 0 ? ERROR_OFFSET : NULL;
}

const char *command_check_setrange(const struct command *command, const struct argument *arguments,
                                   uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    int64_t offset;
    return setrange_parse(arguments, &offset);
}

uint64_t command_setrange_bytes(const struct argument *arguments, uint32_t count)
{
    (void)count;
    int64_t offset;
    const bool changes = setrange_parse(arguments, &offset) == NULL && arguments[3].size > 0 &&
                         offset <= PIECES_BYTES_MAX - (int64_t)arguments[3].size;
    return changes ? (uint64_t)offset + arguments[3].size : 0;
}

void command_setrange(struct command_context *context)
{
    const struct argument *key = &context->arguments[1], *part = &context->arguments[3];
    int64_t offset;
    const char *error = setrange_parse(context->arguments, &offset);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    struct open_string open;
    const uint64_t end = (uint64_t)offset + part->size;
    (void)open_string_begin(&open, context, key);
    if (part->size > 0) {
        if (!open_string_may_grow(&open, end, false) || !open_string_prepare(&open, end)) {
            return;
        }
        open_string_write(&open, (uint64_t)offset, *part);
        (void)open_string_save(&open, "setrange");
    }
    reply_integer(context->reply, (int64_t)open.text.size);
}
