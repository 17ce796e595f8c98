/* rdb_module.c: see rdb_module.h. */
#include "rdb_module.h"

#include "byte_cursor.h"
#include "pace.h"

enum { VERSION_BITS = 10, LETTER_BITS = 6 };
enum { KIND_END, KIND_SIGNED, KIND_UNSIGNED, KIND_FLOAT, KIND_DOUBLE, KIND_STRING };

static const char LETTERS[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

static uint64_t read_module_length(struct storage_reader *reader)
{
    uint64_t length = 0;
    if (reader->failed || !rdb_length_read(reader, &length)) {
        reader->failed = true;
    }
    return length;
}

static bool read_kind(struct storage_reader *reader, uint64_t kind)
{
    if (read_module_length(reader) != kind) {
        reader->failed = true;
    }
    return !reader->failed;
}

struct rdb_module_id rdb_module_read_id(struct storage_reader *reader)
{
    const uint64_t bits = read_module_length(reader);
    struct rdb_module_id id = {.version = (unsigned)(bits % (1 << VERSION_BITS))};
    for (int i = 0; i < RDB_MODULE_NAME_BYTES && !reader->failed; i++) {
        id.name[i] = LETTERS[(bits >> (64 - LETTER_BITS * (i + 1))) % (1 << LETTER_BITS)];
    }
    return id;
}

uint64_t rdb_module_read_integer(struct storage_reader *reader)
{
    return read_kind(reader, KIND_UNSIGNED) ? read_module_length(reader) : 0;
}

double rdb_module_read_double(struct storage_reader *reader)
{
    const uint64_t bits = read_kind(reader, KIND_DOUBLE) ? storage_read_u64(reader) : 0;
    double value;
    memcpy(&value, &bits, sizeof value);
    return value;
}

bool rdb_module_read_string_kind(struct storage_reader *reader)
{
    return read_kind(reader, KIND_STRING);
}

bool rdb_module_read_end(struct storage_reader *reader)
{
    return read_kind(reader, KIND_END);
}

bool rdb_module_skip_fields(struct storage_reader *reader)
{
    for (uint64_t kind; (kind = read_module_length(reader)) != KIND_END;) {
        if (kind == KIND_FLOAT || kind == KIND_DOUBLE) {
            (void)storage_read_bytes(reader, kind == KIND_FLOAT ? sizeof(float) : sizeof(double));
        } else if (kind == KIND_SIGNED || kind == KIND_UNSIGNED) {
            (void)read_module_length(reader);
        } else if (kind != KIND_STRING || !rdb_string_skip(reader)) {
            reader->failed = true;
        }
        reader->failed |= !pace_note(reader->pace, PACE_STEP);
    }
    return !reader->failed;
}

void rdb_module_write_id(struct byte_buffer *to, const char *name, unsigned version)
{
    uint64_t bits = 0;
    assert(strspn(name, LETTERS) == RDB_MODULE_NAME_BYTES && version < 1 << VERSION_BITS);
    for (int i = 0; i < RDB_MODULE_NAME_BYTES; i++) {
        bits = bits << LETTER_BITS | (uint64_t)(strchr(LETTERS, name[i]) - LETTERS);
    }
    rdb_length_write(to, bits << VERSION_BITS | version);
}

void rdb_module_write_integer(struct byte_buffer *to, uint64_t value)
{
    rdb_length_write(to, KIND_UNSIGNED);
    rdb_length_write(to, value);
}

void rdb_module_write_double(struct byte_buffer *to, double value)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    rdb_length_write(to, KIND_DOUBLE);
    put_number(to, bits, sizeof bits);
}

void rdb_module_write_string_head(struct byte_buffer *to, uint64_t size)
{
    rdb_length_write(to, KIND_STRING);
    rdb_length_write(to, size);
}

void rdb_module_write_end(struct byte_buffer *to)
{
    rdb_length_write(to, KIND_END);
}
