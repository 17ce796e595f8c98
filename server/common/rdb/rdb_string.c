/* rdb_string.c: see rdb_string.h. */
#include "rdb_string.h"
#include "allocate.h"
#include "minimum.h"
#include "pace.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SLICES = 8,
    LZF_RUN_MAX = 264,
    LZF_GROWTH_MAX = LZF_RUN_MAX / 3, /* a copy takes three bytes */
    LZF_BACK_MAX = 8192,
};

/* ---- the checksum ---- */

#define POLYNOMIAL UINT64_C(0x95ac9329ac4bc9b5) /* from the lowest power on */

/* tables[k][b]: what the byte b adds to the remainder when k more bytes follow it. */
static uint64_t tables[SLICES][256];

static void make_tables(void)
{
    tables[0][0] = 0;
    tables[0][128] = POLYNOMIAL;
    for (size_t bit = 64; bit > 0; bit /= 2) {
        const uint64_t twice = tables[0][bit * 2];
        tables[0][bit] = twice >> 1 ^ (twice & 1 ? POLYNOMIAL : 0);
    }
    for (size_t bit = 1; bit < 256; bit *= 2) {
        for (size_t rest = 1; rest < bit; rest++) {
            tables[0][bit + rest] = tables[0][bit] ^ tables[0][rest];
        }
    }
    for (size_t k = 1; k < SLICES; k++) {
        for (size_t byte = 0; byte < 256; byte++) {
            const uint64_t before = tables[k - 1][byte];
            tables[k][byte] = before >> 8 ^ tables[0][before & 0xff];
        }
    }
}

uint64_t rdb_checksum(const uint8_t *bytes, size_t size)
{
    return rdb_checksum_add(0, bytes, size);
}

uint64_t rdb_checksum_add(uint64_t sum, const uint8_t *bytes, size_t size)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    size_t at = 0;
    pthread_once(&once, make_tables);
    for (; at + SLICES <= size; at += SLICES) {
        uint64_t next = 0;
#pragma GCC unroll 8
        for (size_t i = 0; i < SLICES; i++) {
            next ^= tables[SLICES - 1 - i][(sum >> (8 * i) & 0xff) ^ bytes[at + i]];
        }
        sum = next;
    }
    for (; at < size; at++) {
        sum = sum >> 8 ^ tables[0][(sum & 0xff) ^ bytes[at]];
    }
    return sum;
}

/* ---- strings ---- */

enum form { FORM_PLAIN, FORM_INT8, FORM_INT16, FORM_INT32, FORM_COMPRESSED, FORM_WRONG };

/* A length, or the form of what has none. */
static enum form read_length(struct storage_reader *reader, uint64_t *length)
{
    const uint8_t *first = storage_read_bytes(reader, 1);
    *length = 0;
    if (first == NULL) {
        return FORM_WRONG;
    }
    const uint8_t kind = *first >> 6, rest = *first & 0x3f;
    if (kind == 3) {
        return rest < 4 ? (enum form)(FORM_INT8 + rest) : FORM_WRONG;
    }
    if (kind == 2 && rest > 1) {
        return FORM_WRONG;
    }
    const size_t more = kind == 0 ? 0 : kind == 1 ? 1 : rest == 0 ? 4 : 8;
    const uint8_t *bytes = storage_read_bytes(reader, more);
    if (bytes == NULL) {
        return FORM_WRONG;
    }
    *length = kind == 2 ? 0 : rest;
    for (size_t i = 0; i < more; i++) {
        *length = *length << 8 | bytes[i];
    }
    return FORM_PLAIN;
}

static enum rdb_string_result read_plain(struct storage_reader *reader, uint64_t length, size_t bytes_max,
                                         struct byte_buffer *value)
{
    const uint8_t *bytes = storage_read_bytes(reader, length);
    if (bytes == NULL) {
        return RDB_STRING_MALFORMED;
    }
    if (length > bytes_max) {
        return RDB_STRING_TOO_LONG;
    }
    pace_copy(reader->pace, byte_buffer_reserve(value, length), bytes, length);
    byte_buffer_commit(value, length);
    return RDB_STRING_OK;
}

static enum rdb_string_result read_number(struct storage_reader *reader, size_t bytes_count,
                                          struct byte_buffer *value)
{
    const uint8_t *bytes = storage_read_bytes(reader, bytes_count);
    uint32_t bits = 0;
    char text[16];
    if (bytes == NULL) {
        return RDB_STRING_MALFORMED;
    }
    for (size_t i = 0; i < bytes_count; i++) {
        bits |= (uint32_t)bytes[i] << (8 * i);
    }
    const int32_t number = bytes_count == 1 ? (int8_t)bits : bytes_count == 2 ? (int16_t)bits : (int32_t)bits;
    byte_buffer_append(value, text, (size_t)snprintf(text, sizeof text, "%d", (int)number));
    return RDB_STRING_OK;
}

/* LZF: runs of bytes, and copies of what was there before: "how long" and "how far back". */
struct inflation {
    struct argument rest; /* that is still compressed */
    uint8_t *to;
    size_t at, size; /* of `to` */
};

/* Until it has come to `until` or a little further, or nothing is left. False: it is malformed. */
static bool inflate(struct inflation *it, size_t until)
{
    const uint8_t *from = it->rest.bytes, *const end = from + it->rest.size;
    uint8_t *const to = it->to;
    size_t at = it->at;
    while (from < end && at < until) {
        const uint8_t control = *from++;
        size_t run = control + 1u;
        if (control < 32) {
            if (run > (size_t)(end - from) || run > it->size - at) {
                return false;
            }
            memcpy(to + at, from, run);
            from += run;
            at += run;
            continue;
        }
        const bool is_long = control >> 5 == 7;
        if (end - from < (is_long ? 2 : 1)) {
            return false;
        }
        run = (control >> 5) + 2u + (is_long ? *from++ : 0u);
        const size_t back = ((control & 0x1fu) << 8 | *from++) + 1u;
        if (back > at || run > it->size - at) {
            return false;
        }
        for (; run > 0; run--, at++) { /* it may copy what it has just written */
            to[at] = to[at - back];
        }
    }
    it->rest = (struct argument){from, (size_t)(end - from)};
    it->at = at;
    return true;
}

static bool decompress(const struct pace *pace, const uint8_t *bytes, size_t bytes_count, uint8_t *to,
                       size_t size)
{
    struct inflation it = {.rest = {bytes, bytes_count}, .to = to, .size = size};
    while (inflate(&it, it.at + PACE_SLICE + 1)) {
        if (it.rest.size == 0) {
            return it.at == size;
        }
        if (!pace_note(pace, PACE_SLICE)) {
            break;
        }
    }
    return false;
}

static enum rdb_string_result read_compressed(struct storage_reader *reader, size_t bytes_max,
                                              struct byte_buffer *value)
{
    uint64_t compressed, length;
    if (read_length(reader, &compressed) != FORM_PLAIN || read_length(reader, &length) != FORM_PLAIN) {
        return RDB_STRING_MALFORMED;
    }
    const uint8_t *bytes = storage_read_bytes(reader, compressed);
    if (bytes == NULL) {
        return RDB_STRING_MALFORMED;
    }
    if (length > bytes_max) {
        return RDB_STRING_TOO_LONG;
    }
    if (length > compressed * LZF_GROWTH_MAX ||
        !decompress(reader->pace, bytes, compressed, byte_buffer_reserve(value, length), length)) {
        return RDB_STRING_MALFORMED;
    }
    byte_buffer_commit(value, length);
    return RDB_STRING_OK;
}

enum rdb_string_result rdb_string_read(struct storage_reader *reader, size_t bytes_max,
                                       struct byte_buffer *value)
{
    uint64_t length;
    const enum form form = read_length(reader, &length);
    switch (form) {
    case FORM_PLAIN:
        return read_plain(reader, length, bytes_max, value);
    case FORM_INT8:
    case FORM_INT16:
    case FORM_INT32:
        return read_number(reader, (size_t)1 << (form - FORM_INT8), value);
    case FORM_COMPRESSED:
        return read_compressed(reader, bytes_max, value);
    case FORM_WRONG:
        break;
    }
    return RDB_STRING_MALFORMED;
}

bool rdb_string_view(struct storage_reader *reader, struct byte_buffer *room, struct argument *value)
{
    struct storage_reader plain = *reader;
    uint64_t length;
    const uint8_t *bytes =
        read_length(&plain, &length) == FORM_PLAIN ? storage_read_bytes(&plain, length) : NULL;
    if (bytes != NULL) {
        *reader = plain;
        *value = (struct argument){bytes, length};
        return true;
    }
    byte_buffer_consume(room, byte_buffer_size(room));
    const bool is_well = rdb_string_read(reader, SIZE_MAX, room) == RDB_STRING_OK;
    *value = byte_buffer_size(room) > 0 ? (struct argument){byte_buffer_front(room), byte_buffer_size(room)}
                                        : argument_of_text("");
    return is_well;
}

static bool inflate_slices(struct argument compressed, uint64_t length, rdb_slice_visit *visit, void *context)
{
    const size_t room = LZF_BACK_MAX + RDB_STRING_SLICE_BYTES + LZF_RUN_MAX;
    struct inflation it = {.rest = compressed, .to = allocate(room), .size = room};
    bool is_well = true;
    for (uint64_t offset = 0; is_well && offset < length; offset += RDB_STRING_SLICE_BYTES) {
        const size_t begin = offset == 0 ? 0 : LZF_BACK_MAX,
                     size = min_u64(length - offset, RDB_STRING_SLICE_BYTES), end = begin + size;
        const bool is_last = offset + size == length;
        is_well = inflate(&it, end) && (is_last ? it.at == end && it.rest.size == 0 : it.at >= end);
        if (is_well) {
            visit(context, (struct argument){it.to + begin, size}, offset, length);
        }
        if (is_well && !is_last) {
            it.at -= end - LZF_BACK_MAX;
            memmove(it.to, it.to + end - LZF_BACK_MAX, it.at);
        }
    }
    free(it.to);
    return is_well;
}

bool rdb_string_read_slices(struct storage_reader *reader, rdb_slice_visit *visit, void *context)
{
    struct storage_reader ahead = *reader;
    struct byte_buffer room = {0};
    struct argument value;
    uint64_t compressed, length;
    if (read_length(&ahead, &length) == FORM_COMPRESSED && rdb_length_read(&ahead, &compressed) &&
        rdb_length_read(&ahead, &length) && length > RDB_STRING_SLICE_BYTES) {
        const uint8_t *bytes = storage_read_bytes(&ahead, compressed);
        *reader = ahead;
        return bytes != NULL && inflate_slices((struct argument){bytes, compressed}, length, visit, context);
    }
    const bool is_well = rdb_string_view(reader, &room, &value);
    for (size_t offset = 0; is_well && (offset == 0 || offset < value.size);
         offset += RDB_STRING_SLICE_BYTES) {
        visit(context,
              (struct argument){value.bytes + offset, min_u64(value.size - offset, RDB_STRING_SLICE_BYTES)},
              offset, value.size);
    }
    byte_buffer_deinit(&room);
    return is_well;
}

bool rdb_string_skip(struct storage_reader *reader)
{
    uint64_t stored, length;
    const enum form form = read_length(reader, &stored);
    if (form == FORM_WRONG || (form == FORM_COMPRESSED &&
                               !(rdb_length_read(reader, &stored) && rdb_length_read(reader, &length)))) {
        return false;
    }
    const bool is_number = form != FORM_PLAIN && form != FORM_COMPRESSED;
    return storage_read_bytes(reader, is_number ? (size_t)1 << (form - FORM_INT8) : stored) != NULL;
}

uint64_t rdb_string_bytes(struct storage_reader reader)
{
    uint64_t compressed, length;
    switch (read_length(&reader, &length)) {
    case FORM_PLAIN:
        return length <= reader.size - reader.offset ? length : 0;
    case FORM_COMPRESSED:
        return read_length(&reader, &compressed) == FORM_PLAIN && read_length(&reader, &length) == FORM_PLAIN
                   ? length
                   : 0;
    case FORM_INT8:
    case FORM_INT16:
    case FORM_INT32:
    case FORM_WRONG:
        break;
    }
    return 0;
}

bool rdb_length_read(struct storage_reader *reader, uint64_t *length)
{
    return read_length(reader, length) == FORM_PLAIN;
}

void rdb_length_write(struct byte_buffer *to, uint64_t length)
{
    uint8_t bytes[1 + sizeof length];
    size_t count = 0;
    if (length < 1 << 6) {
        bytes[count++] = (uint8_t)length;
    } else if (length < 1 << 14) {
        bytes[count++] = (uint8_t)(0x40 | length >> 8);
        bytes[count++] = (uint8_t)length;
    } else {
        const bool is_huge = length > UINT32_MAX;
        bytes[count++] = is_huge ? 0x81 : 0x80;
        for (int shift = is_huge ? 56 : 24; shift >= 0; shift -= 8) {
            bytes[count++] = (uint8_t)(length >> shift);
        }
    }
    byte_buffer_append(to, bytes, count);
}

void rdb_string_write(struct byte_buffer *to, const uint8_t *bytes, size_t size)
{
    rdb_length_write(to, size);
    byte_buffer_append(to, bytes, size);
}
