/* reply_scanner.c: see reply_scanner.h. */
#include "reply_scanner.h"

#include "gateway_frames.h"
#include "number_parse.h"

#include <string.h>

/* `line` is without its type and its end. */
static bool read_line(struct reply_scanner *scanner, uint8_t type, struct argument line)
{
    int64_t number;
    if (type != 0 && strchr("+-:_,#(", type) != NULL) {
        return true;
    }
    if (!number_parse_int64(line.bytes, line.size, &number) || number > UINT32_MAX) {
        return false;
    }
    if (number < 0) {
        return number == -1 && (type == '$' || type == '*');
    }
    switch (type) {
    case '$':
    case '=':
    case '!':
    case NOTE_STATE:
    case NOTE_MORE_STATE:
    case NOTE_REWRITTEN:
    case NOTE_TOKEN:
    case NOTE_RANK:
        scanner->at += (size_t)number + 2;
        return true;
    case '*':
    case '~':
    case '>':
        scanner->missing_count += (uint64_t)number;
        return true;
    case '%':
    case '|': /* attributes stand before their value */
        scanner->missing_count += 2 * (uint64_t)number + (type == '|');
        return true;
    default:
        return false;
    }
}

enum reply_scan reply_scanner_feed(struct reply_scanner *scanner, struct argument bytes, size_t *size)
{
    if (scanner->at == 0) {
        const uint8_t type = bytes.size > 0 ? bytes.bytes[0] : 0;
        scanner->at = type == NOTE_ANSWERED || type == NOTE_REFUSED ? 1
                      : type == NOTE_PLACE                          ? 1 + sizeof(struct place_note)
                                                                    : 0;
        scanner->missing_count = scanner->at == 0;
    }
    while (scanner->missing_count > 0 && scanner->at < bytes.size) {
        const uint8_t *line = bytes.bytes + scanner->at;
        const size_t left = bytes.size - scanner->at;
        const uint8_t *end = memchr(line + scanner->searched, '\n', left - scanner->searched);
        scanner->searched = end == NULL ? left : 0;
        if (end == NULL) {
            return REPLY_SCAN_NEEDS_MORE;
        }
        const size_t length = (size_t)(end - line);
        scanner->at += length + 1;
        scanner->missing_count--;
        if (length < 2 || end[-1] != '\r' ||
            !read_line(scanner, line[0], (struct argument){line + 1, length - 2})) {
            return REPLY_SCAN_BROKEN;
        }
    }
    if (scanner->missing_count > 0 || scanner->at > bytes.size) {
        return REPLY_SCAN_NEEDS_MORE;
    }
    *size = scanner->at;
    scanner->at = 0;
    return REPLY_SCAN_WHOLE;
}

struct argument reply_scanner_content(struct argument note)
{
    const uint8_t *content = (const uint8_t *)memchr(note.bytes, '\n', note.size) + 1;
    return (struct argument){content, note.size - (size_t)(content - note.bytes) - 2};
}
