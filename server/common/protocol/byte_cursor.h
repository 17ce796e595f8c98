/* byte_cursor.h: reading numbers (little-endian) and bytes out of what came from outside.
 *
 * Reads beyond the end give zeros and NULL, and set `failed`, which is looked at before a result is used.
 */
#ifndef BYTE_CURSOR_H
#define BYTE_CURSOR_H

#include "byte_buffer.h"

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cursor {
    const uint8_t *bytes; /* borrowed */
    size_t left;
    bool failed;
};

static inline const uint8_t *take_bytes(struct cursor *cursor, size_t size)
{
    if (cursor->failed || size > cursor->left) {
        cursor->failed = true;
        return NULL;
    }
    const uint8_t *bytes = cursor->bytes;
    cursor->bytes += size;
    cursor->left -= size;
    return bytes;
}

/* Of `bytes` bytes, at most 8. */
static inline uint64_t take_number(struct cursor *cursor, size_t bytes)
{
    const uint8_t *from = take_bytes(cursor, bytes);
    uint64_t value = 0;
    for (size_t i = 0; from != NULL && i < bytes; i++) {
        value |= (uint64_t)from[i] << (8 * i);
    }
    return value;
}

/* The other way. Returns where it ends. */
static inline uint8_t *store_number(uint8_t *to, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        *to++ = (uint8_t)(value >> (8 * i));
    }
    return to;
}

static inline void put_number(struct byte_buffer *out, uint64_t value, size_t bytes)
{
    uint8_t little[8];

    assert(bytes <= sizeof little);
    (void)store_number(little, value, bytes);
    byte_buffer_append(out, little, bytes);
}

#endif
