/* dump_payload.c: see dump_payload.h. */
#include "dump_payload.h"

#include "minimum.h"
#include "rdb_string.h"

enum {
    TYPE_STRING = 0,
    TYPE_MAX = 31,
    VERSION_BYTES = 2,
    CHECKSUM_BYTES = 8,
    TAIL_BYTES = DUMP_PAYLOAD_TAIL_BYTES,
};

static uint64_t checksum(const struct pace *pace, const uint8_t *bytes, size_t size)
{
    uint64_t sum = 0;
    for (size_t at = 0; at < size && (at == 0 || pace_note(pace, PACE_SLICE)); at += PACE_SLICE) {
        sum = rdb_checksum_add(sum, bytes + at, min_u64(PACE_SLICE, size - at));
    }
    return sum;
}

void dump_payload_end(struct byte_buffer *to, uint64_t sum, enum dump_payload_version version)
{
    uint8_t tail[TAIL_BYTES];
    storage_put_u16(tail, (uint16_t)version);
    storage_put_u64(tail + VERSION_BYTES, rdb_checksum_add(sum, tail, VERSION_BYTES));
    byte_buffer_append(to, tail, sizeof tail);
}

void dump_payload_seal(struct byte_buffer *to, const struct pace *pace, enum dump_payload_version version)
{
    dump_payload_end(to, checksum(pace, byte_buffer_front(to), byte_buffer_size(to)), version);
}

static bool is_whole(const struct pace *pace, const uint8_t *payload, size_t size)
{
    return size >= 1 + TAIL_BYTES &&
           checksum(pace, payload, size - CHECKSUM_BYTES) == storage_get_u64(payload + size - CHECKSUM_BYTES);
}

bool dump_payload_is_whole(const uint8_t *payload, size_t size)
{
    return is_whole(NULL, payload, size);
}

unsigned dump_payload_version(const uint8_t *payload, size_t size)
{
    return storage_get_u16(payload + size - TAIL_BYTES);
}

enum dump_payload_result dump_payload_read(struct argument payload, size_t bytes_max, const struct pace *pace,
                                           struct byte_buffer *room, struct argument *value)
{
    if (!is_whole(pace, payload.bytes, payload.size)) {
        return DUMP_PAYLOAD_DAMAGED;
    }
    if (payload.bytes[0] != TYPE_STRING) {
        return DUMP_PAYLOAD_OTHER_TYPE;
    }
    struct storage_reader reader = storage_reader_init(payload.bytes + 1, payload.size - 1 - TAIL_BYTES);
    reader.pace = pace;
    if (rdb_string_bytes(reader) > bytes_max) {
        return rdb_string_read(&reader, bytes_max, room) == RDB_STRING_TOO_LONG ? DUMP_PAYLOAD_TOO_LONG
                                                                                : DUMP_PAYLOAD_MALFORMED;
    }
    return rdb_string_view(&reader, room, value) && storage_reader_ended_well(&reader)
               ? DUMP_PAYLOAD_OK
               : DUMP_PAYLOAD_MALFORMED;
}

bool dump_payload_has_other_type(const uint8_t *payload, size_t size)
{
    return size >= 1 + TAIL_BYTES && payload[0] != TYPE_STRING && payload[0] <= TYPE_MAX;
}

uint64_t dump_payload_value_bytes(const uint8_t *payload, size_t size)
{
    if (dump_payload_has_other_type(payload, size)) {
        return size;
    }
    return size < 1 + TAIL_BYTES ? 0
                                 : rdb_string_bytes(storage_reader_init(payload + 1, size - 1 - TAIL_BYTES));
}

struct argument dump_payload_plain_string(struct argument payload)
{
    enum { LENGTH_OF_32_BITS = 0x80, HEAD_BYTES = 6 };
    const bool is_one =
        payload.size > HEAD_BYTES + TAIL_BYTES && payload.bytes[0] == TYPE_STRING &&
        payload.bytes[1] == LENGTH_OF_32_BITS &&
        dump_payload_value_bytes(payload.bytes, payload.size) == payload.size - HEAD_BYTES - TAIL_BYTES;
    return is_one ? (struct argument){payload.bytes + HEAD_BYTES, payload.size - HEAD_BYTES - TAIL_BYTES}
                  : (struct argument){0};
}
