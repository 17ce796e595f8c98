/* function_payload.c: see function_payload.h. */
#include "function_payload.h"

#include "dump_payload.h"
#include "rdb_string.h"

enum {
    TYPE_LIBRARY = 0xf5,
    VERSION_BYTES = 2,
    FOOTER_BYTES = VERSION_BYTES + 8,
    CODE_BYTES_MAX = 16 * 1024 * 1024, /* of a library */
};

/* ---- writing ---- */

void function_payload_add(struct byte_buffer *payload, const void *code, size_t size)
{
    enum { LONG_LENGTH = 0x80, HEAD_BYTES = 6 };
    uint8_t *head = byte_buffer_reserve(payload, HEAD_BYTES);
    head[0] = TYPE_LIBRARY;
    head[1] = LONG_LENGTH;
    for (int i = 0; i < 4; i++) {
        head[2 + i] = (uint8_t)(size >> (24 - 8 * i));
    }
    byte_buffer_commit(payload, HEAD_BYTES);
    byte_buffer_append(payload, code, size);
}

void function_payload_end(struct byte_buffer *payload)
{
    dump_payload_seal(payload, NULL, DUMP_PAYLOAD_VERSION_OF_REDIS_7);
}

/* ---- reading ---- */

bool function_payload_open(const struct argument *payload, struct storage_reader *reader)
{
    if (payload->size < FOOTER_BYTES) {
        return false;
    }
    size_t covered = payload->size - sizeof(uint64_t);
    *reader = storage_reader_init(payload->bytes, covered - VERSION_BYTES);
    return rdb_checksum(payload->bytes, covered) == storage_get_u64(payload->bytes + covered);
}

const char *function_payload_next(struct storage_reader *reader, struct byte_buffer *code)
{
    static const char BROKEN[] = "failed loading the given functions payload";
    byte_buffer_consume(code, byte_buffer_size(code));
    const uint8_t *type = storage_read_bytes(reader, 1);
    if (type == NULL || *type != TYPE_LIBRARY) {
        return "given type is not a function";
    }
    return rdb_string_read(reader, CODE_BYTES_MAX, code) == RDB_STRING_OK ? NULL : BROKEN;
}
