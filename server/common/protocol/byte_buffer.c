/* byte_buffer.c: see byte_buffer.h.
 *
 * Growth doubles, so that appending n bytes copies O(n). The content moves to the front of the memory instead
 * of growing it when at least half of the memory lies free in front of it: then the move is paid for by the
 * bytes that were consumed.
 */
#include "byte_buffer.h"

#include "allocate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    BYTE_BUFFER_CAPACITY_MIN = 256,
    REMAPPED_BYTES_MIN = 8 << 20, /* the kernel moves the pages of more, and nothing is copied */
};

static void byte_buffer_check(const struct byte_buffer *buffer)
{
    assert(buffer->start <= buffer->end);
    assert(buffer->end <= buffer->capacity);
}

void byte_buffer_deinit(struct byte_buffer *buffer)
{
    if (buffer->bytes != NULL) { /* most were never used */
        free(buffer->bytes);
    }
    *buffer = (struct byte_buffer){0};
}

static void byte_buffer_make_room(struct byte_buffer *buffer, size_t size)
{
    size_t used = byte_buffer_size(buffer);
    if (buffer->start > 0 && buffer->start >= used && size <= buffer->capacity - used) {
        memcpy(buffer->bytes, buffer->bytes + buffer->start, used);
        buffer->start = 0;
        buffer->end = used;
        return;
    }
    if (size > SIZE_MAX / 4 || used > SIZE_MAX / 4) {
        abort();
    }
    /* Always more than before: a nearly full buffer that is consumed byte by byte must not be copied each
     * time. */
    size_t capacity = buffer->capacity == 0 ? BYTE_BUFFER_CAPACITY_MIN : buffer->capacity * 2;
    while (capacity - used < size) {
        capacity *= 2;
    }
    if (used > REMAPPED_BYTES_MIN && buffer->start < used) {
        buffer->capacity = capacity - buffer->end < size ? 2 * capacity : capacity;
        buffer->bytes =
            allocate_advise_huge(allocate_resized(buffer->bytes, buffer->capacity, 1), buffer->capacity);
        return;
    }
    uint8_t *bytes = allocate_advise_huge(allocate(capacity), capacity);
    if (used > 0) {
        memcpy(bytes, buffer->bytes + buffer->start, used);
    }
    free(buffer->bytes);
    *buffer = (struct byte_buffer){.bytes = bytes, .end = used, .capacity = capacity};
}

inline uint8_t *byte_buffer_reserve(struct byte_buffer *buffer, size_t size)
{
    byte_buffer_check(buffer);
    if (buffer->bytes == NULL || buffer->capacity - buffer->end < size) {
        byte_buffer_make_room(buffer, size);
    }
    assert(buffer->capacity - buffer->end >= size);
    return buffer->bytes + buffer->end;
}

void byte_buffer_commit(struct byte_buffer *buffer, size_t size)
{
    assert(size <= buffer->capacity - buffer->end);
    buffer->end += size;
}

void byte_buffer_append(struct byte_buffer *buffer, const void *bytes, size_t size)
{
    if (size == 0) {
        return;
    }
    memcpy(byte_buffer_reserve(buffer, size), bytes, size);
    buffer->end += size;
}

void byte_buffer_move(struct byte_buffer *to, struct byte_buffer *from)
{
    enum { COPIED_BYTES_MAX = 64 * 1024 };
    if (byte_buffer_size(to) == 0 && byte_buffer_size(from) > COPIED_BYTES_MAX) {
        const struct byte_buffer empty = *to;
        *to = *from;
        *from = empty;
        return;
    }
    byte_buffer_append(to, byte_buffer_front(from), byte_buffer_size(from));
    byte_buffer_consume(from, byte_buffer_size(from));
}

void byte_buffer_consume(struct byte_buffer *buffer, size_t size)
{
    assert(size <= byte_buffer_size(buffer));
    buffer->start += size;
    if (buffer->start == buffer->end) {
        buffer->start = buffer->end = 0;
    }
}

void byte_buffer_trim(struct byte_buffer *buffer, size_t keep_bytes)
{
    byte_buffer_check(buffer);
    if (buffer->start == buffer->end && buffer->capacity > keep_bytes) {
        byte_buffer_deinit(buffer);
    }
}

void byte_buffer_shrink(struct byte_buffer *buffer, size_t keep_bytes)
{
    byte_buffer_check(buffer);
    if (buffer->capacity > keep_bytes && byte_buffer_size(buffer) < buffer->capacity / 4) {
        struct byte_buffer smaller = {0};
        byte_buffer_append(&smaller, byte_buffer_front(buffer), byte_buffer_size(buffer));
        byte_buffer_deinit(buffer);
        *buffer = smaller;
    }
}
