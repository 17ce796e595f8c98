/* entry_codec.c: see entry_codec.h. */
#include "entry_codec.h"

#include "storage_bytes.h"

void entry_codec_write_header(uint8_t *to, const struct entry_header *header)
{
    to[0] = ENTRY_FORMAT;
    to[1] = 0;
    storage_put_u16(to + 2, header->rules_version);
    storage_put_u32(to + 4, header->commands_count);
    storage_put_u64(to + 8, header->clock_ms);
}

bool entry_codec_read_header(const uint8_t *bytes, size_t size, struct entry_header *header)
{
    if (size < ENTRY_HEADER_BYTES || bytes[0] != ENTRY_FORMAT || bytes[1] != 0) {
        return false;
    }
    header->rules_version = storage_get_u16(bytes + 2);
    header->commands_count = storage_get_u32(bytes + 4);
    header->clock_ms = storage_get_u64(bytes + 8);
    return true;
}
