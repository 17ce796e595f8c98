/* typed_text.c: see typed_text.h. */
#include "typed_text.h"

#include "allocate.h"
#include "minimum.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- decoding ------------------------------------------------------------------------------------ */

enum {
    SURROGATES = 0xd800,
    SURROGATES_SECOND = 0xdc00,
    SURROGATES_END = 0xe000,
    UTF8_BYTES_MAX = 3, /* of a unit of UTF-16 */
};

static size_t put_utf8(char *to, uint32_t c)
{
    if (c < 0x80) {
        to[0] = (char)c;
        return 1;
    }
    if (c < 0x800) {
        to[0] = (char)(0xc0 | c >> 6);
        to[1] = (char)(0x80 | (c & 0x3f));
        return 2;
    }
    if (c < 0x10000) {
        to[0] = (char)(0xe0 | c >> 12);
        to[1] = (char)(0x80 | (c >> 6 & 0x3f));
        to[2] = (char)(0x80 | (c & 0x3f));
        return 3;
    }
    to[0] = (char)(0xf0 | c >> 18);
    to[1] = (char)(0x80 | (c >> 12 & 0x3f));
    to[2] = (char)(0x80 | (c >> 6 & 0x3f));
    to[3] = (char)(0x80 | (c & 0x3f));
    return 4;
}

/* `high` is the place of the high byte in each pair. A half of a surrogate pair alone stays what it is: the
 * value that has it is no valid UTF-8 then. */
static size_t decode_utf16(const uint8_t *bytes, size_t size, size_t high, char *to)
{
    size_t written = 0;

    for (size_t at = 0; at + 1 < size; at += 2) {
        uint32_t c = (uint32_t)bytes[at + high] << 8 | bytes[at + 1 - high];

        if (c >= SURROGATES && c < SURROGATES_SECOND && at + 3 < size) {
            uint32_t second = (uint32_t)bytes[at + 2 + high] << 8 | bytes[at + 3 - high];

            if (second >= SURROGATES_SECOND && second < SURROGATES_END) {
                c = 0x10000 + ((c - SURROGATES) << 10) + (second - SURROGATES_SECOND);
                at += 2;
            }
        }
        written += put_utf8(to + written, c);
    }
    return written;
}

size_t typed_text_mark_size(const uint8_t *bytes, size_t size)
{
    const size_t mark_size = strlen(TYPED_TEXT_MARK);

    return size >= mark_size && memcmp(bytes, TYPED_TEXT_MARK, mark_size) == 0 ? mark_size : 0;
}

bool typed_text_is_utf16(const uint8_t *bytes, size_t size)
{
    return size >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0 ||
                         ((bytes[0] == 0) != (bytes[1] == 0) && (bytes[0] | bytes[1]) < 0x80));
}

char *typed_text_decode(const uint8_t *bytes, size_t size, const char **problem)
{
    char *text = allocate_zeroed(1, size / 2 * UTF8_BYTES_MAX + 2);
    size_t text_size = size;

    if (size >= 2 && memcmp(bytes, "\xff\xfe", 2) == 0) {
        text_size = decode_utf16(bytes + 2, size - 2, 1, text);
    } else if (size >= 2 && memcmp(bytes, "\xfe\xff", 2) == 0) {
        text_size = decode_utf16(bytes + 2, size - 2, 0, text);
    } else if (size > 0) {
        text_size -= typed_text_mark_size(bytes, size);
        memcpy(text, bytes + (size - text_size), text_size);
    }
    if (memchr(text, '\0', text_size) != NULL) {
        *problem = "is not text, or in an encoding that cannot be told: save it as UTF-8";
        free(text);
        return NULL;
    }
    return text;
}

/* ---- blanks, comments, quotes -------------------------------------------------------------------- */

size_t typed_text_blank_size(const char *text)
{
    static const char *const blanks[] = {
        "\u00a0", "\xc2\x85", "\u00ad", "\u1680", "\u180e", "\u2028", "\u2029", "\u202f",
        "\u205f", "\u2060",   "\u3000", "\ufeff", "\u202a", "\u202c", "\u202d", "\u202e",
    };

    if (isspace((unsigned char)*text)) {
        return 1;
    }
    for (size_t i = 0; i < sizeof blanks / sizeof *blanks; i++) {
        size_t size = strlen(blanks[i]);

        if (strncmp(text, blanks[i], size) == 0) {
            return size;
        }
    }
    /* U+2000 to U+200F: spaces of all widths and marks of direction; but joiners belong to words. */
    if (strncmp(text, "\xe2\x80", 2) != 0) {
        return 0;
    }
    uint8_t last = (uint8_t)text[2];

    return last >= 0x80 && last <= 0x8f && last != 0x8c && last != 0x8d ? 3 : 0;
}

char *typed_text_trim(char *text)
{
    size_t blank;

    while ((blank = typed_text_blank_size(text)) > 0) {
        text += blank;
    }
    char *end = text;

    for (char *at = text; *at != '\0';) {
        blank = typed_text_blank_size(at);
        at += blank > 0 ? blank : 1;
        end = blank > 0 ? end : at;
    }
    *end = '\0';
    return text;
}

bool typed_text_has_outer_blank(const char *text)
{
    bool has_one = typed_text_blank_size(text) > 0;

    for (const char *at = text; *at != '\0' && !has_one; at++) {
        has_one = at[typed_text_blank_size(at)] == '\0';
    }
    return has_one;
}

void typed_text_cut_comment(char *line)
{
    bool quoted = false, after_blank = true;

    for (char *at = line; *at != '\0';) {
        size_t blank = typed_text_blank_size(at);

        if (*at == '"') {
            quoted = !quoted;
        } else if (*at == '#' && !quoted && after_blank) {
            *at = '\0';
            return;
        }
        after_blank = blank > 0;
        at += blank > 0 ? blank : 1;
    }
}

struct quotes {
    const char *opening, *closing;
};

static const struct quotes quotes[] = {
    {"\"", "\""}, {"'", "'"}, {"“", "”"}, {"„", "“"}, {"„", "”"}, {"”", "”"}, {"‘", "’"},
    {"‚", "‘"},   {"’", "’"}, {"«", "»"}, {"»", "«"}, {"`", "`"}, {"″", "″"},
};

enum { QUOTES_COUNT = sizeof quotes / sizeof *quotes };

bool typed_text_ends_with(const char *text, const char *end)
{
    size_t text_size = strlen(text), end_size = strlen(end);

    return text_size >= end_size && strcmp(text + text_size - end_size, end) == 0;
}

char *typed_text_clean(char *value, bool may_have_comment)
{
    if (may_have_comment) {
        typed_text_cut_comment(value);
    }
    value = typed_text_trim(value);
    for (size_t i = 0; i < QUOTES_COUNT; i++) {
        size_t opening = strlen(quotes[i].opening), closing = strlen(quotes[i].closing);

        if (strncmp(value, quotes[i].opening, opening) == 0 &&
            typed_text_ends_with(value, quotes[i].closing) && strlen(value) >= opening + closing) {
            value[strlen(value) - closing] = '\0';
            return typed_text_trim(value + opening);
        }
    }
    return value;
}

/* ---- doubts -------------------------------------------------------------------------------------- */

/* The size of the character at `text`, or 0 if it is not UTF-8. */
static size_t utf8_size(const char *text)
{
    uint8_t first = (uint8_t)text[0];
    size_t size = first < 0x80   ? 1
                  : first < 0xc2 ? 0
                  : first < 0xe0 ? 2
                  : first < 0xf0 ? 3
                  : first < 0xf5 ? 4
                                 : 0;

    for (size_t i = 1; i < size; i++) {
        if (((uint8_t)text[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    bool is_surrogate = first == 0xed && (uint8_t)text[1] >= 0xa0;

    return is_surrogate ? 0 : size;
}

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

bool typed_text_has_placeholder(const char *value)
{
    const char *dollar = strchr(value, '$'), *percent = strchr(value, '%');

    if (strstr(value, "{{") != NULL) {
        return true;
    }
    if (dollar != NULL && (dollar[1] == '{' || dollar[1] == '(' || isalpha((unsigned char)dollar[1]))) {
        return true;
    }
    return percent != NULL && isalpha((unsigned char)percent[1]) &&
           percent[1 + strspn(percent + 1, NAME_CHARACTERS)] == '%';
}

const char *typed_text_doubt(const char *value)
{
    if (typed_text_has_placeholder(value)) {
        return "holds a variable that nobody has replaced by its value: write the value itself";
    }
    for (size_t i = 0; i < QUOTES_COUNT; i++) {
        if (strncmp(value, quotes[i].opening, strlen(quotes[i].opening)) == 0 ||
            typed_text_ends_with(value, quotes[i].closing)) {
            return "has a quote at one end only";
        }
    }
    for (size_t size; *value != '\0'; value += size) {
        size = utf8_size(value);
        if (size == 0) {
            return "is not UTF-8: save the file in this encoding";
        }
        if (size > 1 && typed_text_blank_size(value) > 0) {
            return "holds a character that cannot be seen, or a blank that is none: type it again";
        }
    }
    return NULL;
}

enum { NAME_BYTES_MAX = 40 };

static bool is_alike(char typed, char right)
{
    return tolower((unsigned char)typed) == right || (typed == '_' && right == '-');
}

size_t typed_text_slips(const char *typed, size_t size, const char *name)
{
    const size_t name_size = strlen(name);
    size_t slips[NAME_BYTES_MAX + 1][NAME_BYTES_MAX + 1]; /* between the beginnings of both */

    if (size > NAME_BYTES_MAX || name_size > NAME_BYTES_MAX) {
        return SIZE_MAX;
    }
    for (size_t i = 0; i <= size; i++) {
        for (size_t j = 0; j <= name_size; j++) {
            if (i == 0 || j == 0) {
                slips[i][j] = i + j;
                continue;
            }
            slips[i][j] = min_u64(slips[i - 1][j - 1] + (is_alike(typed[i - 1], name[j - 1]) ? 0 : 1),
                                  min_u64(slips[i - 1][j], slips[i][j - 1]) + 1);
            if (i > 1 && j > 1 && is_alike(typed[i - 1], name[j - 2]) &&
                is_alike(typed[i - 2], name[j - 1])) {
                slips[i][j] = min_u64(slips[i][j], slips[i - 2][j - 2] + 1);
            }
        }
    }
    return slips[size][name_size];
}
