/* resp_parser.c: see resp_parser.h.
 *
 * A request in pieces: `position` stands behind the last header or bulk that is complete, `scanned` behind
 * the bytes of an unfinished line that hold no line end, and offsets[] remembers where the bulks began. A
 * call goes on from there, so each byte is looked at once; a bulk's bytes are not looked at at all.
 *
 * Invariant: position <= size of what was given; arguments_count <= arguments_expected <=
 * limits.arguments_max.
 */
#include "resp_parser.h"

#include "allocate.h"
#include "number_parse.h"
#include "quoted_words.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ARGUMENTS_CAPACITY_MIN = 8,
    ARGUMENTS_KEEP_MAX = 256, /* room for more arguments than this is given back after the request */
    INLINE_KEEP_BYTES_MAX = 4096,
};

void resp_parser_init(struct resp_parser *parser, const struct resp_limits *limits)
{
    *parser = (struct resp_parser){.limits = *limits};
}

void resp_parser_deinit(struct resp_parser *parser)
{
    free(parser->arguments);
    free(parser->offsets);
    byte_buffer_deinit(&parser->inline_bytes);
    *parser = (struct resp_parser){.limits = parser->limits, .is_stranger = parser->is_stranger};
}

static void resp_parser_reset(struct resp_parser *parser)
{
    parser->in_array = false;
    parser->arguments_expected = 0;
    parser->bulk_size_known = false;
    parser->bulk_size = 0;
    parser->position = 0;
    parser->scanned = 0;
    parser->request_bytes = 0;
    parser->skipping = false;
}

static void resp_parser_free_arguments(struct resp_parser *parser)
{
    free(parser->arguments);
    free(parser->offsets);
    parser->arguments = NULL;
    parser->offsets = NULL;
    parser->arguments_capacity = 0;
}

/* Before a new request: forgets the last one's arguments, and the memory that only a giant needs. */
static void resp_parser_begin(struct resp_parser *parser)
{
    parser->arguments_count = 0;
    if (parser->arguments_capacity > ARGUMENTS_KEEP_MAX) {
        resp_parser_free_arguments(parser);
    }
    if (parser->inline_bytes.end > 0) {
        byte_buffer_consume(&parser->inline_bytes, byte_buffer_size(&parser->inline_bytes));
        byte_buffer_trim(&parser->inline_bytes, INLINE_KEEP_BYTES_MAX);
    }
}

static enum resp_parser_result resp_parser_fail(struct resp_parser *parser, const char *text)
{
    snprintf(parser->error, sizeof parser->error, "Protocol error: %s", text);
    parser->arguments_count = 0;
    resp_parser_reset(parser);
    return RESP_PARSER_ERROR;
}

static enum resp_parser_result resp_parser_fail_at_limit(struct resp_parser *parser, const char *text,
                                                         size_t limit, const char *unit)
{
    char line[100];
    snprintf(line, sizeof line, "%s: at most %zu %s are possible", text, limit, unit);
    return resp_parser_fail(parser, line);
}

/* Room for one more; grows with what has arrived, never by what was only announced. */
static void resp_parser_add_argument(struct resp_parser *parser, size_t offset, size_t size)
{
    if (parser->arguments_count == parser->arguments_capacity) {
        uint32_t capacity =
            parser->arguments_capacity == 0 ? ARGUMENTS_CAPACITY_MIN : parser->arguments_capacity * 2;
        struct argument *arguments = allocate_resized(parser->arguments, capacity, sizeof *arguments);
        size_t *offsets = allocate_resized(parser->offsets, capacity, sizeof *offsets);
        parser->arguments = arguments;
        parser->offsets = offsets;
        parser->arguments_capacity = capacity;
    }
    parser->offsets[parser->arguments_count] = offset;
    parser->arguments[parser->arguments_count] = (struct argument){.bytes = NULL, .size = size};
    parser->arguments_count++;
}

static enum resp_parser_result resp_parser_finish(struct resp_parser *parser, const uint8_t *base,
                                                  size_t size, size_t *consumed)
{
    if (base != NULL) {
        for (uint32_t i = 0; i < parser->arguments_count; i++) {
            parser->arguments[i].bytes = base + parser->offsets[i];
        }
    }
    *consumed = size;
    resp_parser_reset(parser);
    return RESP_PARSER_REQUEST;
}

/* ---- lines ---- */

enum line_result { LINE_FOUND, LINE_NEED_MORE, LINE_TOO_LONG };

/* Finds `end` from parser->position on; *line_size is without it. */
static enum line_result resp_parser_find_line(struct resp_parser *parser, const uint8_t *bytes, size_t size,
                                              char end, size_t *line_size)
{
    size_t from = parser->scanned > parser->position ? parser->scanned : parser->position;
    const uint8_t *found = from < size ? memchr(bytes + from, end, size - from) : NULL;
    if (found != NULL) {
        *line_size = (size_t)(found - bytes) - parser->position;
        return LINE_FOUND;
    }
    if (size - parser->position > parser->limits.inline_bytes_max) {
        return LINE_TOO_LONG;
    }
    parser->scanned = size;
    return LINE_NEED_MORE;
}

enum header_result { HEADER_READ, HEADER_NEED_MORE, HEADER_TOO_LONG, HEADER_INVALID, HEADER_WRONG_MARK };

/* Reads "<mark><number>\r" and one more byte at parser->position and steps over it. `mark` 0: any. */
static enum header_result resp_parser_read_any_header(struct resp_parser *parser, const uint8_t *bytes,
                                                      size_t size, char mark, int64_t *number)
{
    const uint8_t *line = bytes + parser->position;
    size_t rest = size - parser->position;
    size_t line_size;
    switch (resp_parser_find_line(parser, bytes, size, '\r', &line_size)) {
    case LINE_NEED_MORE:
        return HEADER_NEED_MORE;
    case LINE_TOO_LONG:
        return HEADER_TOO_LONG;
    case LINE_FOUND:
        break;
    }
    if (rest < line_size + 2) {
        parser->scanned = parser->position + line_size; /* the CR is looked at again when more is there */
        return HEADER_NEED_MORE;
    }
    if (line[0] != (uint8_t)mark) {
        return HEADER_WRONG_MARK;
    }
    if (!number_parse_int64(line + 1, line_size - 1, number)) {
        return HEADER_INVALID;
    }
    parser->position += line_size + 2;
    parser->scanned = 0;
    return HEADER_READ;
}

/* The same, without a call for what nearly every header looks like: one or two digits, all there. */
static inline enum header_result resp_parser_read_header(struct resp_parser *parser, const uint8_t *bytes,
                                                         size_t size, char mark, int64_t *number)
{
    const uint8_t *line = bytes + parser->position;
    size_t rest = size - parser->position;
    if (rest >= 4 && line[0] == (uint8_t)mark && line[1] >= '1' && line[1] <= '9') {
        if (line[2] == '\r' && line[3] == '\n') {
            *number = line[1] - '0';
            parser->position += 4;
            return HEADER_READ;
        }
        if (rest >= 5 && line[2] >= '0' && line[2] <= '9' && line[3] == '\r' && line[4] == '\n') {
            *number = (line[1] - '0') * 10 + (line[2] - '0');
            parser->position += 5;
            return HEADER_READ;
        }
    }
    return resp_parser_read_any_header(parser, bytes, size, mark, number);
}

/* ---- arrays of bulks ---- */

void resp_parser_skip(struct resp_parser *parser)
{
    parser->skipping = true;
    parser->skip_bytes = parser->bulk_size_known ? parser->bulk_size + 2 : 0;
    parser->arguments_expected -= parser->arguments_count;
    parser->arguments_count = 0;
    resp_parser_free_arguments(parser);
}

static bool resp_parser_bulk_is_too_long(const struct resp_parser *parser)
{
    return parser->bulk_size > parser->limits.bulk_bytes_max + parser->limits.bulk_bytes_spare;
}

/* What is announced does not fit. */
static enum resp_parser_result resp_parser_refuse(struct resp_parser *parser)
{
    const struct resp_limits *limits = &parser->limits;
    if (resp_parser_bulk_is_too_long(parser)) {
        snprintf(parser->error, sizeof parser->error,
                 "value is too long: %zu bytes, at most %zu are possible", parser->bulk_size,
                 limits->bulk_bytes_max);
    } else {
        snprintf(parser->error, sizeof parser->error,
                 "request is too long: at most %zu bytes are possible in all its arguments",
                 limits->request_bytes_max);
    }
    resp_parser_skip(parser);
    return RESP_PARSER_ERROR;
}

/* Reads "$<size>\r\n". RESP_PARSER_REQUEST here only means: read. */
static enum resp_parser_result resp_parser_read_bulk_size(struct resp_parser *parser, const uint8_t *bytes,
                                                          size_t size)
{
    int64_t bulk_size = 0;
    switch (resp_parser_read_header(parser, bytes, size, '$', &bulk_size)) {
    case HEADER_NEED_MORE:
        return RESP_PARSER_NEED_MORE;
    case HEADER_TOO_LONG:
        return resp_parser_fail(parser, "too big bulk count string");
    case HEADER_WRONG_MARK: {
        char text[sizeof "expected '$', got 'x'"];
        uint8_t got = bytes[parser->position];
        snprintf(text, sizeof text, "expected '$', got '%c'", got < ' ' ? ' ' : got);
        return resp_parser_fail(parser, text);
    }
    case HEADER_INVALID:
        return resp_parser_fail(parser, "invalid bulk length");
    case HEADER_READ:
        break;
    }
    if (bulk_size < 0) {
        return resp_parser_fail(parser, "invalid bulk length");
    }
    if (bulk_size > RESP_STRANGER_BULK_BYTES_MAX && parser->is_stranger) {
        return resp_parser_fail(parser, "unauthenticated bulk length");
    }
    if (bulk_size > RESP_BULK_BYTES_ANNOUNCED_MAX) { /* too much to wait for its end */
        return resp_parser_fail_at_limit(parser, "invalid bulk length", parser->limits.bulk_bytes_max,
                                         "bytes");
    }
    parser->bulk_size = (size_t)bulk_size;
    parser->bulk_size_known = true;
    if (!parser->skipping && (resp_parser_bulk_is_too_long(parser) ||
                              parser->bulk_size > parser->limits.request_bytes_max - parser->request_bytes)) {
        return resp_parser_refuse(parser);
    }
    return RESP_PARSER_REQUEST;
}

/* What was understood is dropped at once. */
static enum resp_parser_result resp_parser_drop(struct resp_parser *parser, size_t *consumed)
{
    *consumed = parser->position;
    parser->scanned -= parser->scanned < parser->position ? parser->scanned : parser->position;
    parser->position = 0;
    return RESP_PARSER_NEED_MORE;
}

static enum resp_parser_result resp_parser_skip_line(struct resp_parser *parser, const uint8_t *bytes,
                                                     size_t size, size_t *consumed)
{
    const uint8_t *end = size == 0 ? NULL : memchr(bytes, '\n', size);
    if (end != NULL) {
        return resp_parser_finish(parser, bytes, (size_t)(end - bytes) + 1, consumed);
    }
    parser->position = size;
    return resp_parser_drop(parser, consumed);
}

static enum resp_parser_result resp_parser_skip_array(struct resp_parser *parser, const uint8_t *bytes,
                                                      size_t size, size_t *consumed)
{
    while (parser->arguments_expected > 0) {
        if (!parser->bulk_size_known) {
            enum resp_parser_result result = resp_parser_read_bulk_size(parser, bytes, size);
            if (result != RESP_PARSER_REQUEST) {
                return result == RESP_PARSER_NEED_MORE ? resp_parser_drop(parser, consumed) : result;
            }
            parser->skip_bytes = parser->bulk_size + 2;
        }
        size_t there = size - parser->position;
        size_t skipped = there < parser->skip_bytes ? there : parser->skip_bytes;
        parser->position += skipped;
        parser->skip_bytes -= skipped;
        if (parser->skip_bytes > 0) {
            return resp_parser_drop(parser, consumed);
        }
        parser->bulk_size_known = false;
        parser->arguments_expected--;
    }
    return resp_parser_finish(parser, bytes, parser->position, consumed);
}

static enum resp_parser_result resp_parser_feed_array(struct resp_parser *parser, const uint8_t *bytes,
                                                      size_t size, size_t *consumed)
{
    while (parser->arguments_count < parser->arguments_expected) {
        if (!parser->bulk_size_known) {
            enum resp_parser_result result = resp_parser_read_bulk_size(parser, bytes, size);
            if (result != RESP_PARSER_REQUEST) {
                return result;
            }
        }
        size_t position = parser->position;
        if (size - position < parser->bulk_size + 2) {
            return RESP_PARSER_NEED_MORE;
        }
        resp_parser_add_argument(parser, position, parser->bulk_size);
        parser->request_bytes += parser->bulk_size;
        parser->position = position + parser->bulk_size + 2;
        parser->bulk_size_known = false;
    }
    return resp_parser_finish(parser, bytes, parser->position, consumed);
}

/* "*<count>\r\n". RESP_PARSER_REQUEST here only means: read. */
static enum resp_parser_result resp_parser_read_count(struct resp_parser *parser, const uint8_t *bytes,
                                                      size_t size)
{
    int64_t count = 0;
    switch (resp_parser_read_header(parser, bytes, size, '*', &count)) {
    case HEADER_NEED_MORE:
        return RESP_PARSER_NEED_MORE;
    case HEADER_TOO_LONG:
        return resp_parser_fail(parser, "too big mbulk count string");
    case HEADER_WRONG_MARK:
        abort(); /* the mark is what brought us here */
    case HEADER_INVALID:
        return resp_parser_fail(parser, "invalid multibulk length");
    case HEADER_READ:
        break;
    }
    if (count > INT32_MAX) {
        return resp_parser_fail(parser, "invalid multibulk length"); /* for Redis, too */
    }
    if (count > RESP_STRANGER_ARGUMENTS_MAX && parser->is_stranger) {
        return resp_parser_fail(parser, "unauthenticated multibulk length");
    }
    if (count > (int64_t)parser->limits.arguments_max) {
        return resp_parser_fail_at_limit(parser, "invalid multibulk length", parser->limits.arguments_max,
                                         "arguments");
    }
    parser->in_array = true;
    parser->arguments_expected = count < 0 ? 0 : (uint32_t)count;
    return RESP_PARSER_REQUEST;
}

/* ---- inline requests ---- */

static bool has_prefix(const uint8_t *bytes, size_t size, const char *lower)
{
    size_t i = 0;
    for (; lower[i] != '\0'; i++) {
        if (i >= size || (bytes[i] | 0x20) != (uint8_t)lower[i]) {
            return false;
        }
    }
    return true;
}

static bool inline_is_forbidden(const uint8_t *line, size_t size)
{
    /* ':' has the bit 0x20 set already. */
    return has_prefix(line, size, "host:") ||
           (has_prefix(line, size, "post") && (size == 4 || quoted_words_is_blank(line[4])));
}

/* Such a client waits for an answer, and what it sent may have no line end. */
static bool begins_tls(const uint8_t *bytes, size_t size)
{
    enum { TYPE_HANDSHAKE = 22, VERSION_MAJOR = 3 };
    return size >= 2 && bytes[0] == TYPE_HANDSHAKE && bytes[1] == VERSION_MAJOR;
}

/* The line without CR. telnet sends the CR of a file as CR NUL, and its own CR LF behind it. */
static size_t size_without_cr(const uint8_t *line, size_t size)
{
    size -= size > 0 && line[size - 1] == '\r';
    while (size >= 2 && line[size - 2] == '\r' && line[size - 1] == '\0') {
        size -= 2;
    }
    return size;
}

static enum resp_parser_result resp_parser_feed_inline(struct resp_parser *parser, const uint8_t *bytes,
                                                       size_t size, size_t *consumed)
{
    size_t line_size;
    switch (resp_parser_find_line(parser, bytes, size, '\n', &line_size)) {
    case LINE_NEED_MORE:
        return RESP_PARSER_NEED_MORE;
    case LINE_TOO_LONG:
        return resp_parser_fail_at_limit(parser, "too big inline request", parser->limits.inline_bytes_max,
                                         "bytes");
    case LINE_FOUND:
        break;
    }
    size_t request_size = line_size + 1;
    line_size = size_without_cr(bytes, line_size);
    if (inline_is_forbidden(bytes, line_size)) {
        resp_parser_reset(parser);
        return RESP_PARSER_FORBIDDEN;
    }
    /* Words are never longer than the line, so this memory does not move below. */
    uint8_t *memory = byte_buffer_reserve(&parser->inline_bytes, line_size + 1);
    struct quoted_words words = {.at = bytes, .end = bytes + line_size, .to = memory};
    for (uint8_t *word = memory;; word = words.to) {
        const enum quoted_words_result result = quoted_words_next(&words);
        if (result == QUOTED_WORDS_END) {
            break;
        }
        if (result == QUOTED_WORDS_UNBALANCED) {
            return resp_parser_fail(parser, "unbalanced quotes in request");
        }
        size_t word_size = (size_t)(words.to - word);
        parser->request_bytes += word_size;
        if (parser->arguments_count >= parser->limits.arguments_max ||
            word_size > parser->limits.bulk_bytes_max ||
            parser->request_bytes > parser->limits.request_bytes_max) {
            return resp_parser_fail_at_limit(parser, "too big inline request", parser->limits.arguments_max,
                                             "arguments");
        }
        resp_parser_add_argument(parser, (size_t)(word - memory), word_size);
    }
    size_t written = (size_t)(words.to - memory);
    assert(written <= line_size);
    byte_buffer_commit(&parser->inline_bytes, written);
    return resp_parser_finish(parser, memory, request_size, consumed);
}

enum resp_parser_result resp_parser_feed(struct resp_parser *parser, const uint8_t *bytes, size_t size,
                                         size_t *consumed)
{
    *consumed = 0;
    if (parser->skipping) {
        return parser->in_array ? resp_parser_skip_array(parser, bytes, size, consumed)
                                : resp_parser_skip_line(parser, bytes, size, consumed);
    }
    if (!parser->in_array) {
        if (parser->position == 0 && parser->scanned == 0) {
            resp_parser_begin(parser);
        }
        if (size == 0) {
            return RESP_PARSER_NEED_MORE;
        }
        if (begins_tls(bytes, size)) {
            return resp_parser_fail(parser, "this port does not speak TLS");
        }
        if (bytes[0] != '*') {
            return resp_parser_feed_inline(parser, bytes, size, consumed);
        }
        enum resp_parser_result result = resp_parser_read_count(parser, bytes, size);
        if (result != RESP_PARSER_REQUEST) {
            return result;
        }
    }
    assert(parser->position <= size);
    return resp_parser_feed_array(parser, bytes, size, consumed);
}

size_t resp_parser_bytes_wanted(const struct resp_parser *parser)
{
    if (parser->bulk_size_known && !parser->skipping) {
        return parser->position + parser->bulk_size + 2;
    }
    return parser->position + 1;
}

size_t resp_parser_memory_bytes(const struct resp_parser *parser)
{
    return parser->arguments_capacity * (sizeof *parser->arguments + sizeof *parser->offsets);
}

void resp_parser_wipe(const struct resp_parser *parser, const uint8_t *bytes, size_t size)
{
    for (uint32_t i = 0; i < parser->arguments_count; i++) {
        argument_wipe(parser->arguments[i]);
    }
    argument_wipe((struct argument){bytes, size});
}
