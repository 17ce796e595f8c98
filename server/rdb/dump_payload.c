/* dump_payload.c: see dump_payload.h. */
#include "dump_payload.h"

#include "rdb_string.h"

enum {
    TYPE_STRING = 0,
    TYPE_MAX = 31,
    VERSION_BYTES = 2,
    CHECKSUM_BYTES = 8,
    TAIL_BYTES = DUMP_PAYLOAD_TAIL_BYTES,
};

void dump_payload_seal(struct byte_buffer *to, size_t begin, enum dump_payload_version version)
{
    uint8_t tail[CHECKSUM_BYTES];
    storage_put_u16(tail, (uint16_t)version);
    byte_buffer_append(to, tail, VERSION_BYTES);
    storage_put_u64(tail, rdb_checksum(byte_buffer_front(to) + begin, byte_buffer_size(to) - begin));
    byte_buffer_append(to, tail, CHECKSUM_BYTES);
}

void dump_payload_write(struct byte_buffer *to, const uint8_t *value, size_t size,
                        enum dump_payload_version version)
{
    const size_t begin = byte_buffer_size(to);
    byte_buffer_append(to, &(uint8_t){TYPE_STRING}, 1);
    rdb_string_write(to, value, size);
    dump_payload_seal(to, begin, version);
}

bool dump_payload_is_whole(const uint8_t *payload, size_t size)
{
    return size >= 1 + TAIL_BYTES &&
           rdb_checksum(payload, size - CHECKSUM_BYTES) == storage_get_u64(payload + size - CHECKSUM_BYTES);
}

unsigned dump_payload_version(const uint8_t *payload, size_t size)
{
    return storage_get_u16(payload + size - TAIL_BYTES);
}

enum dump_payload_result dump_payload_read(const uint8_t *payload, size_t size, size_t bytes_max,
                                           struct byte_buffer *value)
{
    if (!dump_payload_is_whole(payload, size)) {
        return DUMP_PAYLOAD_DAMAGED;
    }
    if (payload[0] != TYPE_STRING) {
        return DUMP_PAYLOAD_OTHER_TYPE;
    }
    struct storage_reader reader = storage_reader_init(payload + 1, size - 1 - TAIL_BYTES);
    const size_t before = byte_buffer_size(value);
    const enum rdb_string_result result = rdb_string_read(&reader, bytes_max, value);
    if (result == RDB_STRING_TOO_LONG) {
        return DUMP_PAYLOAD_TOO_LONG;
    }
    if (result == RDB_STRING_OK && storage_reader_ended_well(&reader)) {
        return DUMP_PAYLOAD_OK;
    }
    value->end = value->start + before;
    return DUMP_PAYLOAD_MALFORMED;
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
