/* json_string.h: the one spelling of a string. Only `"`, `\` and bytes below 32 are escaped: by a letter if
 * JSON has one, else as \u001f. So equal strings have equal bytes. */
#ifndef JSON_STRING_H
#define JSON_STRING_H

#include "byte_buffer.h"
#include "resp_parser.h"
#include "storage_bytes.h"

enum { JSON_ESCAPE_BYTES_MAX = 6 };

#define JSON_EACH_BYTE(byte) (UINT64_C(0x0101010101010101) * (byte))

/* Of eight bytes. The lowest bit of the result is in the first quote or backslash. */
static inline uint64_t json_string_stops(uint64_t word)
{
    return (((word ^ JSON_EACH_BYTE('"')) - JSON_EACH_BYTE(1)) |
            ((word ^ JSON_EACH_BYTE('\\')) - JSON_EACH_BYTE(1))) &
           ~word & JSON_EACH_BYTE(0x80);
}

/* The next quote or backslash, or `end`. */
static inline const uint8_t *json_string_find_stop(const uint8_t *at, const uint8_t *end)
{
    for (; end - at >= 8; at += 8) {
        const uint64_t stops = json_string_stops(storage_get_u64(at));
        if (stops != 0) {
            return at + (unsigned)__builtin_ctzll(stops) / 8;
        }
    }
    while (at < end && *at != '"' && *at != '\\') {
        at++;
    }
    return at;
}

/* The size of the character at `at`. 0: it is not UTF-8. */
size_t json_string_character_size(const uint8_t *at, const uint8_t *end);
/* Reads any escape of JSON, or a surrogate pair, and returns its size. 0: it is none. */
size_t json_string_read_escape(const uint8_t *at, const uint8_t *end, uint32_t *character);
/* Writes at most JSON_ESCAPE_BYTES_MAX bytes, and returns their end. */
uint8_t *json_string_write_character(uint8_t *to, uint32_t character);
/* Appends the bytes as a string, with its quotes. False: they are not UTF-8. */
bool json_string_append(struct byte_buffer *to, struct argument bytes);

#endif
