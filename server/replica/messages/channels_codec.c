/* channels_codec.c: see channels_codec.h.
 *
 *   CHANNELS  u64 process | u64 session | u64 position | u64 acknowledged | u64 handed | bytes of the stream
 *   a record  u8 type | u8 kind | u32 name bytes | u32 number | name | MESSAGE: `number` bytes;
 *             GATEWAY: 8 bytes
 */
#include "channels_codec.h"

#include "bus_fields.h"

#include <endian.h>

enum { KIND_PATTERN = 1, HEAD_BYTES = 10 };

void channels_codec_encode(struct byte_buffer *out, const struct bus_channels *channels)
{
    put_number(out, channels->process_id, 8);
    put_number(out, channels->session, 8);
    put_number(out, channels->position, 8);
    put_number(out, channels->acknowledged, 8);
    put_number(out, channels->handed, 8);
    byte_buffer_append(out, channels->payload->bytes, channels->payload->size);
}

bool channels_codec_decode(struct cursor *cursor, struct bus_channels *channels)
{
    channels->process_id = take_number(cursor, 8);
    channels->session = take_number(cursor, 8);
    channels->position = take_number(cursor, 8);
    channels->acknowledged = take_number(cursor, 8);
    channels->handed = take_number(cursor, 8);
    if (cursor->failed || channels->process_id == 0 || channels->session == 0 ||
        channels->handed > channels->acknowledged) {
        return false;
    }
    return take_rest(cursor, &channels->payload);
}

static size_t find_text_size(const struct channels_record *record)
{
    return record->type == CHANNELS_RECORD_MESSAGE   ? record->number
           : record->type == CHANNELS_RECORD_GATEWAY ? CHANNELS_RECORD_GATEWAY_BYTES
                                                     : 0;
}

void channels_codec_write_record(struct byte_buffer *out, const struct channels_record *record)
{
    const uint32_t numbers[] = {htole32((uint32_t)record->name.size), htole32(record->number)};
    const size_t text_size = find_text_size(record);
    uint8_t *head = byte_buffer_reserve(out, HEAD_BYTES + record->name.size + text_size);
    head[0] = (uint8_t)record->type;
    head[1] = record->kind;
    memcpy(head + 2, numbers, sizeof numbers);
    byte_buffer_commit(out, HEAD_BYTES);
    byte_buffer_append(out, record->name.bytes, record->name.size);
    byte_buffer_append(out, record->text, text_size);
}

enum channels_codec_result channels_codec_read_record(const uint8_t *bytes, size_t size,
                                                      struct channels_record *record, size_t *consumed)
{
    struct cursor cursor = {bytes, size, false};
    const uint64_t type = take_number(&cursor, 1);
    record->kind = (uint8_t)take_number(&cursor, 1);
    record->name.size = (size_t)take_number(&cursor, 4);
    record->number = (uint32_t)take_number(&cursor, 4);
    if (cursor.failed) {
        return CHANNELS_CODEC_NEED_MORE;
    }
    const bool is_message = type == CHANNELS_RECORD_MESSAGE;
    if (type < CHANNELS_RECORD_OPEN || type > CHANNELS_RECORD_SOON || record->kind >= CHANNELS_RECORD_KINDS ||
        record->name.size > CHANNELS_RECORD_NAME_BYTES_MAX ||
        (is_message && record->number > CHANNELS_RECORD_TEXT_BYTES_MAX) ||
        ((is_message || type == CHANNELS_RECORD_MISSED || type == CHANNELS_RECORD_MISSED_AT_NODE) &&
         record->kind == KIND_PATTERN) ||
        (type == CHANNELS_RECORD_AFTER && record->name.size != sizeof(uint64_t)) ||
        (type == CHANNELS_RECORD_SOON && record->name.size != 2 * sizeof(uint64_t))) {
        return CHANNELS_CODEC_ERROR;
    }
    record->type = (enum channels_record_type)type;
    record->name.bytes = take_bytes(&cursor, record->name.size);
    record->text = take_bytes(&cursor, find_text_size(record));
    *consumed = size - cursor.left;
    return cursor.failed ? CHANNELS_CODEC_NEED_MORE : CHANNELS_CODEC_RECORD;
}
