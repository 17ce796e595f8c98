/* scan_options.c: see scan_options.h. */
#include "scan_options.h"

#include "command_text.h"
#include "number_parse.h"

enum { SCAN_COUNT_DEFAULT = 10 };

/* What Redis takes for a number here, which is what strtoul() does: signs, a minus that wraps round, nothing
 * at all; and what is behind a zero byte is not seen. */
static bool read_cursor(const struct argument *argument, uint64_t *cursor)
{
    const uint8_t *at = argument->bytes, *end = at + argument->size;
    bool has_sign = at < end && (*at == '+' || *at == '-');
    bool is_negative = has_sign && *at == '-';
    at += has_sign ? 1 : 0;
    const uint8_t *digits = at;
    uint64_t number = 0;
    for (; at < end && *at >= '0' && *at <= '9'; at++) {
        if (__builtin_mul_overflow(number, 10, &number) ||
            __builtin_add_overflow(number, (uint64_t)(*at - '0'), &number)) {
            return false;
        }
    }
    if ((at < end && *at != '\0') || (has_sign && at == digits)) {
        return false;
    }
    *cursor = is_negative ? 0 - number : number;
    return true;
}

const char *scan_options_read_cursor(struct scan_options *options, const struct argument *cursor)
{
    *options = (struct scan_options){.count = SCAN_COUNT_DEFAULT};
    return read_cursor(cursor, &options->cursor) ? NULL : "ERR invalid cursor";
}

const char *scan_options_read(struct scan_options *options, const struct argument *arguments, uint32_t count,
                              unsigned takes)
{
    _Static_assert(COMMAND_PATTERN_BYTES_MAX == 1024, "the error says so");
    const bool is_old = (takes & SCAN_ANSWERS_AS_BEFORE) != 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct argument *word = &arguments[i];
        if (!is_old && command_word_is(word, "novalues")) {
            if ((takes & SCAN_TAKES_NOVALUES) == 0) {
                return "ERR NOVALUES option can only be used in HSCAN";
            }
            options->no_values = true;
            continue;
        }
        if (i + 1 == count) {
            return ERROR_SYNTAX;
        }
        const struct argument *value = &arguments[++i];
        if (command_word_is(word, "count")) {
            int64_t number;
            if (!number_parse_int64(value->bytes, value->size, &number)) {
                return ERROR_NOT_AN_INTEGER;
            }
            if (number < 1) {
                return ERROR_SYNTAX;
            }
            options->count = number > SCAN_COUNT_MAX ? SCAN_COUNT_MAX : (size_t)number;
        } else if (command_word_is(word, "match")) {
            if (value->size > COMMAND_PATTERN_BYTES_MAX) {
                return is_old ? "ERR pattern is too long" : ERROR_PATTERN_TOO_LONG;
            }
            options->pattern = value->size == 1 && value->bytes[0] == '*' ? NULL : value;
        } else if ((takes & SCAN_TAKES_TYPE) != 0 && command_word_is(word, "type")) {
            options->type = value;
        } else {
            return ERROR_SYNTAX;
        }
    }
    return NULL;
}

void scan_options_reply(struct reply *reply, uint64_t cursor, const struct byte_buffer *found, size_t count)
{
    char text[NUMBER_TEXT_BYTES_MAX];
    reply_array(reply, 2);
    reply_bulk(reply, text, number_write_uint64(text, cursor));
    reply_array(reply, count);
    if (reply->out != NULL && count > 0) {
        byte_buffer_append(reply->out, byte_buffer_front(found), byte_buffer_size(found));
    }
}
