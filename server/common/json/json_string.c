/* json_string.c: see json_string.h. */
#include "json_string.h"

#include <string.h>

static const char LETTERS[] = "\"\\bfnrt/", MEANINGS[] = "\"\\\b\f\n\r\t/", HEX_DIGITS[] = "0123456789abcdef";

enum { HIGH_SURROGATES = 0xd800, LOW_SURROGATES = 0xdc00, SURROGATES_END = 0xe000, CHARACTER_MAX = 0x10ffff };

static size_t size_in_utf8(uint32_t character)
{
    return character < 0x80 ? 1 : character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
}

static bool is_character(uint32_t code)
{
    return code < HIGH_SURROGATES || (code >= SURROGATES_END && code <= CHARACTER_MAX);
}

size_t json_string_character_size(const uint8_t *at, const uint8_t *end)
{
    if (*at < 0xc0) {
        return *at < 0x80 ? 1 : 0;
    }
    const size_t size = *at < 0xe0 ? 2 : *at < 0xf0 ? 3 : 4;
    uint32_t code = *at & (0xffU >> size);
    for (size_t i = 1; i < size; i++) {
        if (at + i == end || (at[i] & 0xc0) != 0x80) {
            return 0;
        }
        code = code << 6 | (at[i] & 0x3fU);
    }
    return is_character(code) && size_in_utf8(code) == size ? size : 0;
}

/* Of \uXXXX. UINT32_MAX: that is not there. */
static uint32_t read_code(const uint8_t *at, const uint8_t *end)
{
    uint32_t code = 0;
    if (end - at < JSON_ESCAPE_BYTES_MAX || at[0] != '\\' || at[1] != 'u') {
        return UINT32_MAX;
    }
    for (int i = 2; i < JSON_ESCAPE_BYTES_MAX; i++) {
        const uint32_t digit = (uint32_t)at[i] - '0', letter = (at[i] | 0x20U) - 'a';
        if (digit > 9 && letter > 5) {
            return UINT32_MAX;
        }
        code = code << 4 | (digit <= 9 ? digit : letter + 10);
    }
    return code;
}

size_t json_string_read_escape(const uint8_t *at, const uint8_t *end, uint32_t *character)
{
    const char *letter = end - at < 2 ? NULL : memchr(LETTERS, at[1], sizeof LETTERS - 1);
    if (letter != NULL) {
        *character = (uint8_t)MEANINGS[letter - LETTERS];
        return 2;
    }
    *character = read_code(at, end);
    if (*character < HIGH_SURROGATES || *character >= LOW_SURROGATES) {
        return is_character(*character) ? JSON_ESCAPE_BYTES_MAX : 0;
    }
    const uint32_t low = read_code(at + JSON_ESCAPE_BYTES_MAX, end);
    *character = 0x10000 + ((*character - HIGH_SURROGATES) << 10) + (low - LOW_SURROGATES);
    return low >= LOW_SURROGATES && low < SURROGATES_END ? 2 * JSON_ESCAPE_BYTES_MAX : 0;
}

uint8_t *json_string_write_character(uint8_t *to, uint32_t character)
{
    if (character < ' ' || character == '"' || character == '\\') {
        const char *meaning = memchr(MEANINGS, (int)character, sizeof MEANINGS - 1);
        if (meaning != NULL) {
            return mempcpy(to, (char[]){'\\', LETTERS[meaning - MEANINGS]}, 2);
        }
        return mempcpy(mempcpy(to, "\\u00", 4),
                       (char[]){HEX_DIGITS[character / 16], HEX_DIGITS[character % 16]}, 2);
    }
    const size_t size = size_in_utf8(character);
    for (size_t i = size - 1; i > 0; i--, character >>= 6) {
        to[i] = (uint8_t)(0x80 | (character & 0x3f));
    }
    to[0] = (uint8_t)(size == 1 ? character : 0xff00U >> size | character);
    return to + size;
}

bool json_string_append(struct byte_buffer *to, struct argument bytes)
{
    byte_buffer_append(to, "\"", 1);
    for (size_t i = 0, size; i < bytes.size; i += size) {
        size = json_string_character_size(bytes.bytes + i, bytes.bytes + bytes.size);
        if (size == 0) {
            return false;
        }
        uint8_t *room = byte_buffer_reserve(to, JSON_ESCAPE_BYTES_MAX);
        const uint8_t *end = size == 1 ? json_string_write_character(room, bytes.bytes[i])
                                       : mempcpy(room, bytes.bytes + i, size);
        byte_buffer_commit(to, (size_t)(end - room));
    }
    byte_buffer_append(to, "\"", 1);
    return true;
}
