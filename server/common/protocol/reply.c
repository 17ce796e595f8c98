/* reply.c: see reply.h.
 *
 * Nothing here allocates but the buffer's growth.
 */
#include "reply.h"

#include "double_text.h"
#include "number_parse.h"

#include <assert.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { ERROR_TEXT_BYTES_MAX = 1024, HEADER_BYTES_MAX = 1 + NUMBER_TEXT_BYTES_MAX + 2 };

static char *reply_put_line_end(char *at)
{
    at[0] = '\r';
    at[1] = '\n';
    return at + 2;
}

/* <mark><number>\r\n at `at`; returns what follows. */
static char *reply_put_number(char *at, char mark, int64_t value)
{
    *at++ = mark;
    at += number_write_int64(at, value);
    return reply_put_line_end(at);
}

static void reply_number(struct reply *reply, char mark, int64_t value)
{
    if (reply->out == NULL) {
        return;
    }
    char *start = (char *)byte_buffer_reserve(reply->out, HEADER_BYTES_MAX);
    byte_buffer_commit(reply->out, (size_t)(reply_put_number(start, mark, value) - start));
}

void reply_bytes(struct reply *reply, const void *bytes, size_t size)
{
    if (reply->out != NULL) {
        byte_buffer_append(reply->out, bytes, size);
    }
}

static void reply_literal(struct reply *reply, const char *text)
{
    reply_bytes(reply, text, strlen(text));
}

/* <mark><text>\r\n */
static void reply_line(struct reply *reply, char mark, const char *text, size_t size)
{
    if (reply->out == NULL) {
        return;
    }
    char *start = (char *)byte_buffer_reserve(reply->out, size + 3);
    start[0] = mark;
    memcpy(start + 1, text, size);
    reply_put_line_end(start + 1 + size);
    byte_buffer_commit(reply->out, size + 3);
}

void reply_simple(struct reply *reply, const char *text)
{
    if (reply->out == NULL) {
        return;
    }
    assert(strpbrk(text, "\r\n") == NULL);
    reply_line(reply, '+', text, strlen(text));
}

void reply_error(struct reply *reply, const char *text)
{
    if (reply->out == NULL) {
        return;
    }
    /* As Redis does it: line ends at both ends are dropped, others become blanks. */
    size_t size = strlen(text);
    while (size > 0 && (text[0] == '\r' || text[0] == '\n')) {
        text++;
        size--;
    }
    while (size > 0 && (text[size - 1] == '\r' || text[size - 1] == '\n')) {
        size--;
    }
    char *start = (char *)byte_buffer_reserve(reply->out, size + 3);
    start[0] = '-';
    for (size_t i = 0; i < size; i++) {
        start[1 + i] = text[i] == '\r' || text[i] == '\n' ? ' ' : text[i];
    }
    reply_put_line_end(start + 1 + size);
    byte_buffer_commit(reply->out, size + 3);
}

void reply_error_format(struct reply *reply, const char *format, ...)
{
    if (reply->out == NULL) {
        return;
    }
    char text[ERROR_TEXT_BYTES_MAX];
    va_list values;
    va_start(values, format);
    int written = vsnprintf(text, sizeof text, format, values);
    va_end(values);
    assert(written >= 0);
    reply_error(reply, text);
}

void reply_integer(struct reply *reply, int64_t value)
{
    reply_number(reply, ':', value);
}

void reply_bulk(struct reply *reply, const void *bytes, size_t size)
{
    if (reply->out == NULL) {
        return;
    }
    assert(size <= INT64_MAX - HEADER_BYTES_MAX);
    char *start = (char *)byte_buffer_reserve(reply->out, HEADER_BYTES_MAX + size + 2);
    char *at = reply_put_number(start, '$', (int64_t)size);
    if (size > 0) {
        memcpy(at, bytes, size);
    }
    at = reply_put_line_end(at + size);
    byte_buffer_commit(reply->out, (size_t)(at - start));
}

void reply_bulk_head(struct reply *reply, size_t size)
{
    reply_number(reply, '$', (int64_t)size);
}

void reply_bulk_text(struct reply *reply, const char *text)
{
    reply_bulk(reply, text, strlen(text));
}

void reply_unsigned_text(struct reply *reply, uint64_t number)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)number);
    reply_bulk_text(reply, text);
}

void reply_null(struct reply *reply)
{
    reply_literal(reply, reply->protocol >= 3 ? "_\r\n" : "$-1\r\n");
}

void reply_null_array(struct reply *reply)
{
    reply_literal(reply, reply->protocol == 3 ? "_\r\n" : "*-1\r\n");
}

void reply_array(struct reply *reply, size_t count)
{
    reply_number(reply, '*', (int64_t)count);
}

void reply_map(struct reply *reply, size_t pairs)
{
    if (reply->protocol >= 3) {
        reply_number(reply, '%', (int64_t)pairs);
    } else {
        reply_number(reply, '*', (int64_t)(2 * pairs));
    }
}

void reply_set(struct reply *reply, size_t count)
{
    reply_number(reply, reply->protocol >= 3 ? '~' : '*', (int64_t)count);
}

void reply_push(struct reply *reply, size_t count)
{
    reply_number(reply, reply->protocol >= 3 ? '>' : '*', (int64_t)count);
}

void reply_pairs(struct reply *reply, size_t pairs)
{
    if (reply->protocol == REPLY_PROTOCOL_KEPT) {
        reply_number(reply, '&', (int64_t)pairs);
    } else {
        reply_array(reply, reply->protocol == 3 ? pairs : 2 * pairs);
    }
}

void reply_pair(struct reply *reply)
{
    if (reply->protocol >= 3) {
        reply_literal(reply, reply->protocol == 3 ? "*2\r\n" : "^\r\n");
    }
}

void reply_keyed(struct reply *reply, size_t pairs)
{
    if (reply->protocol == REPLY_PROTOCOL_KEPT) {
        reply_number(reply, '{', (int64_t)pairs);
    } else {
        (reply->protocol == 3 ? reply_map : reply_array)(reply, pairs);
    }
}

void reply_keyed_pair(struct reply *reply)
{
    if (reply->protocol != 3) {
        reply_literal(reply, reply->protocol == 2 ? "*2\r\n" : "}\r\n");
    }
}

bool reply_only_for(struct reply *reply, int protocol)
{
    if (reply->protocol == REPLY_PROTOCOL_KEPT) {
        reply_number(reply, '?', protocol);
    }
    return reply->protocol == protocol || reply->protocol == REPLY_PROTOCOL_KEPT;
}

void reply_for_all(struct reply *reply)
{
    (void)reply_only_for(reply, 0);
}

void reply_double_text(struct reply *reply, const char *text, size_t size)
{
    if (reply->protocol >= 3) {
        reply_line(reply, ',', text, size);
    } else {
        reply_bulk(reply, text, size);
    }
}

void reply_double(struct reply *reply, double value)
{
    char text[DOUBLE_TEXT_BYTES_MAX];
    if (reply->out != NULL) {
        reply_double_text(reply, text, double_text_write(text, value));
    }
}

void reply_double_of_17_digits(struct reply *reply, double value)
{
    char text[DOUBLE_TEXT_BYTES_MAX];
    if (!isfinite(value)) {
        reply_double(reply, value);
        return;
    }
    const int size = snprintf(text, sizeof text, "%.17g", value);
    assert(size > 0 && (size_t)size < sizeof text);
    reply_double_text(reply, text, (size_t)size);
}

void reply_boolean(struct reply *reply, bool value)
{
    if (reply->protocol >= 3) {
        reply_literal(reply, value ? "#t\r\n" : "#f\r\n");
    } else {
        reply_integer(reply, value ? 1 : 0);
    }
}

void reply_verbatim_text(struct reply *reply, const char *text, size_t size)
{
    if (reply->protocol >= 3) {
        reply_number(reply, '=', (int64_t)(strlen("txt:") + size));
        reply_literal(reply, "txt:");
        reply_bytes(reply, text, size);
        reply_literal(reply, "\r\n");
    } else {
        reply_bulk(reply, text, size);
    }
}

/* ---- replies whose length is known only at their end ---- */

void reply_cut(struct reply *reply, size_t mark)
{
    if (reply->out != NULL) {
        reply->out->end = reply->out->start + mark;
    }
}

void reply_move_back(struct reply *reply, size_t mark, size_t to)
{
    uint8_t moved[128];
    const size_t size = reply_mark(reply) - mark;
    assert(size <= sizeof moved && to <= mark);
    if (reply->out != NULL) {
        uint8_t *bytes = reply->out->bytes + reply->out->start;
        memcpy(moved, bytes + mark, size);
        memmove(bytes + to + size, bytes + to, mark - to);
        memcpy(bytes + to, moved, size);
    }
}

void reply_insert(struct reply *reply, size_t mark, void (*write)(struct reply *reply, size_t count),
                  size_t count)
{
    const size_t end = reply_mark(reply);
    write(reply, count);
    reply_move_back(reply, end, mark);
}

/* ---- replies that were kept ---- */

enum { VERBATIM_HEAD_BYTES = 4 }; /* "txt:" */

/* A line, and the bytes behind it that it counts. */
struct kept_part {
    const uint8_t *begin, *end;
    const uint8_t *text; /* of the line, behind its mark; of a bulk, the bytes behind the line */
    size_t size;         /* of the text; of a map, a set or pairs, their number */
};

/* False: this is no reply. */
static bool read_part(const uint8_t *line, const uint8_t *end, struct kept_part *part)
{
    const uint8_t *text_end = memchr(line, '\r', (size_t)(end - line));
    if (text_end == NULL || text_end == line || end - text_end < 2) {
        return false;
    }
    *part = (struct kept_part){line, text_end + 2, line + 1, (size_t)(text_end - line - 1)};
    const bool has_bytes = line[0] == '$' || line[0] == '=';
    if (!has_bytes && line[0] != '%' && line[0] != '~' && line[0] != '&' && line[0] != '{') {
        return true;
    }
    int64_t count;
    if (!number_parse_int64(part->text, part->size, &count) || count < 0 ||
        count > end - part->end - (has_bytes ? 2 : 0) || (line[0] == '=' && count < VERBATIM_HEAD_BYTES)) {
        return false;
    }
    part->text = part->end;
    part->size = (size_t)count;
    part->end += has_bytes ? count + 2 : 0;
    return true;
}

/* False: it is the same in RESP2. */
static bool translate_to_resp2(struct reply *reply, const struct kept_part *part)
{
    switch (part->begin[0]) {
    case '_':
        reply_null(reply);
        return true;
    case '#':
        reply_boolean(reply, part->size > 0 && part->text[0] == 't');
        return true;
    case ',':
    case '(':
        reply_bulk(reply, part->text, part->size);
        return true;
    case '%':
        reply_map(reply, part->size);
        return true;
    case '~':
        reply_set(reply, part->size);
        return true;
    case '=':
        reply_bulk(reply, part->text + VERBATIM_HEAD_BYTES, part->size - VERBATIM_HEAD_BYTES);
        return true;
    default:
        return false;
    }
}

static void translate_part(struct reply *reply, const struct kept_part *part)
{
    if (part->begin[0] == '&') {
        reply_pairs(reply, part->size);
    } else if (part->begin[0] == '{') {
        reply_keyed(reply, part->size);
    } else if (part->begin[0] == '}') {
        reply_keyed_pair(reply);
    } else if (part->begin[0] == '^') {
        reply_pair(reply);
    } else if (part->begin[0] == '*' && part->text[0] == '-') {
        reply_null_array(reply);
    } else if (reply->protocol >= 3 || !translate_to_resp2(reply, part)) {
        byte_buffer_append(reply->out, part->begin, (size_t)(part->end - part->begin));
    }
}

void reply_translate(struct reply *reply, const uint8_t *bytes, size_t size)
{
    if (reply->out == NULL) {
        return;
    }
    const size_t begin = byte_buffer_size(reply->out);
    const uint8_t *end = bytes + size;
    struct kept_part part;
    for (bool is_wanted = true; bytes < end && read_part(bytes, end, &part); bytes = part.end) {
        if (part.begin[0] == '?') {
            is_wanted = reply_only_for(reply, part.text[0] - '0') || part.text[0] == '0';
        } else if (is_wanted) {
            translate_part(reply, &part);
        }
    }
    if (bytes < end) {
        reply->out->end = reply->out->start + begin;
        reply_error(reply, "ERR the answer that was kept is damaged");
    }
}

void reply_bulks(struct reply *reply, const struct argument *words, size_t count)
{
    reply_array(reply, count);
    for (size_t i = 0; i < count; i++) {
        reply_bulk(reply, words[i].bytes, words[i].size);
    }
}

void reply_field_text(struct reply *reply, const char *name, const char *text)
{
    reply_bulk_text(reply, name);
    reply_bulk_text(reply, text);
}

void reply_field_integer(struct reply *reply, const char *name, int64_t value)
{
    reply_bulk_text(reply, name);
    reply_integer(reply, value);
}
