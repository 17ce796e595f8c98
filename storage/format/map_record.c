/* map_record.c: see map_record.h. */
#include "map_record.h"

#include "map_node_record.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_hash.h"

enum { HASHED_HEAD_BYTES = 24 };

static void map_record_encode_head(uint8_t *head, const struct map_value *value)
{
    head[0] = (uint8_t)value->type;
    head[1] = MAP_RECORD_FORM;
    storage_put_u16(head + 2, value->has_nodes ? MAP_RECORD_HAS_NODES : 0);
    storage_put_u32(head + 4, value->version.command);
    storage_put_u64(head + 8, value->version.index);
    storage_put_u64(head + 16, value->expiry_ms);
}

uint64_t map_expiry_due_ms(uint64_t expiry_ms, int64_t clock_offset_ms)
{
    if (expiry_ms == 0) {
        return UINT64_MAX;
    }
    if ((expiry_ms & MAP_EXPIRY_IS_WALL_CLOCK) == 0) {
        return expiry_ms;
    }
    const uint64_t moment_ms = expiry_ms & ~MAP_EXPIRY_IS_WALL_CLOCK;
    const uint64_t offset_ms = (uint64_t)clock_offset_ms; /* less than none, if it is negative */
    return clock_offset_ms > 0 && moment_ms < offset_ms ? 0 : moment_ms - offset_ms;
}

int map_name_compare(const uint8_t *left, size_t left_size, const uint8_t *right, size_t right_size)
{
    size_t common = left_size < right_size ? left_size : right_size;
    int order = common == 0 ? 0 : memcmp(left, right, common);
    return order != 0 ? order : (left_size > right_size) - (left_size < right_size);
}

uint64_t map_record_hash(const uint8_t *key, size_t key_size, const struct map_value *value)
{
    uint8_t head[HASHED_HEAD_BYTES];
    map_record_encode_head(head, value);
    uint64_t hash = storage_hash_chain(0, key, key_size);
    hash = storage_hash_chain(hash, head, sizeof head);
    return storage_hash_chain(hash, value->bytes, value->size);
}

bool map_record_get_key(const uint8_t *name, size_t name_size, struct map_value *value, struct map_key *key)
{
    return map_name_get_key(name, name_size, value, key) && (!value->has_nodes || map_root_fits(value->size));
}

static uint64_t checksum_compressed(const uint8_t *name, size_t name_size, const uint8_t *head,
                                    struct compressed compressed)
{
    const uint64_t hash =
        storage_hash_chain(storage_hash_chain(0, name, name_size), head, MAP_RECORD_HEAD_BYTES);
    return storage_hash_chain(hash, compressed.bytes, compressed.size);
}

bool map_record_is_sound(const uint8_t *name, size_t name_size, const struct map_record *record)
{
    if (record->compressed.bytes != NULL) {
        const uint8_t *head = record->compressed.bytes - MAP_RECORD_COMPRESSED_HEAD_BYTES;
        return !map_name_is_long(name) && checksum_compressed(name, name_size, head, record->compressed) ==
                                              storage_get_u64(head + MAP_RECORD_HEAD_BYTES);
    }
    struct map_value value = record->value;
    struct map_key key;
    return map_record_get_key(name, name_size, &value, &key) &&
           map_record_hash(key.bytes, key.size, &value) == record->hash;
}

void map_record_encode(uint8_t *bytes, const struct map_value *value, uint64_t hash)
{
    map_record_encode_head(bytes, value);
    storage_put_u64(bytes + HASHED_HEAD_BYTES, hash);
    if (value->size > 0) {
        memcpy(bytes + MAP_RECORD_HEAD_BYTES, value->bytes, value->size);
    }
}

void map_record_encode_compressed(uint8_t *bytes, const uint8_t *name, size_t name_size,
                                  const struct map_record *record, struct compressed compressed)
{
    map_record_encode_head(bytes, &record->value);
    storage_put_u16(bytes + 2, MAP_RECORD_IS_COMPRESSED);
    storage_put_u64(bytes + HASHED_HEAD_BYTES, record->hash);
    storage_put_u64(bytes + MAP_RECORD_HEAD_BYTES, checksum_compressed(name, name_size, bytes, compressed));
    memcpy(bytes + MAP_RECORD_COMPRESSED_HEAD_BYTES, compressed.bytes, compressed.size);
}

bool map_record_decode(const uint8_t *bytes, size_t size, struct map_record *record)
{
    if (size < MAP_RECORD_HEAD_BYTES || map_type_shape(bytes[0]) == MAP_NO_SHAPE ||
        bytes[1] != MAP_RECORD_FORM) {
        return false;
    }
    const enum map_value_type type = (enum map_value_type)bytes[0];
    const uint16_t flags = storage_get_u16(bytes + 2);
    const bool is_compressed =
        flags == MAP_RECORD_IS_COMPRESSED && size > MAP_RECORD_COMPRESSED_HEAD_BYTES + COMPRESSED_HEAD_BYTES;
    if (flags != 0 && !is_compressed && (flags != MAP_RECORD_HAS_NODES || !map_type_may_have_nodes(type))) {
        return false;
    }
    record->value.type = type;
    record->value.has_nodes = flags == MAP_RECORD_HAS_NODES;
    record->value.version.command = storage_get_u32(bytes + 4);
    record->value.version.index = storage_get_u64(bytes + 8);
    record->value.expiry_ms = storage_get_u64(bytes + 16);
    record->value.bytes = bytes + MAP_RECORD_HEAD_BYTES;
    record->value.size = size - MAP_RECORD_HEAD_BYTES;
    record->hash = storage_get_u64(bytes + HASHED_HEAD_BYTES);
    record->compressed = (struct compressed){0};
    if (is_compressed) {
        record->compressed = (struct compressed){bytes + MAP_RECORD_COMPRESSED_HEAD_BYTES,
                                                 size - MAP_RECORD_COMPRESSED_HEAD_BYTES};
        record->value.bytes = NULL;
        record->value.size = compressed_plain_size(record->compressed);
    }
    return true;
}

size_t map_meta_encode(uint8_t *record, const struct map_meta *meta)
{
    uint8_t *body = record + STORAGE_RECORD_HEAD_BYTES;
    const size_t body_size = MAP_META_FIXED_BYTES + (size_t)meta->membership_size;
    assert(meta->membership_size <= MAP_MEMBERSHIP_BYTES_MAX);
    storage_put_u64(body, meta->applied_index);
    storage_put_u64(body + 8, meta->applied_term);
    storage_put_u64(body + 16, meta->log_time_ms);
    storage_put_u64(body + 24, meta->first_part_keys);
    storage_put_u64(body + 32, meta->first_part_digest);
    storage_put_u64(body + 40, meta->hash_seed);
    storage_put_u32(body + 48, meta->rules_version);
    storage_put_u32(body + 52, meta->membership_size);
    storage_put_u64(body + 56, (uint64_t)meta->clock_offset_ms);
    memcpy(body + MAP_META_FIXED_BYTES, meta->membership, meta->membership_size);
    storage_record_seal(record, MAP_META_NAME, MAP_META_FORM, body_size);
    return STORAGE_RECORD_HEAD_BYTES + body_size;
}

enum storage_status map_meta_decode(const uint8_t *record, size_t size, const char *where,
                                    struct map_meta *meta, struct storage_error *error)
{
    const uint8_t *body = NULL;
    size_t body_size = 0;
    enum storage_status status =
        storage_record_open(record, size, where, MAP_META_NAME, MAP_META_FORM, &body, &body_size, error);
    if (status != STORAGE_OK) {
        return status;
    }
    struct storage_reader reader = storage_reader_init(body, body_size);
    meta->applied_index = storage_read_u64(&reader);
    meta->applied_term = storage_read_u64(&reader);
    meta->log_time_ms = storage_read_u64(&reader);
    meta->key_count = meta->first_part_keys = storage_read_u64(&reader);
    meta->digest = meta->first_part_digest = storage_read_u64(&reader);
    meta->hash_seed = storage_read_u64(&reader);
    meta->rules_version = storage_read_u32(&reader);
    meta->membership_size = storage_read_u32(&reader);
    meta->clock_offset_ms = (int64_t)storage_read_u64(&reader);
    const uint8_t *membership = storage_read_bytes(&reader, meta->membership_size);
    if (!storage_reader_ended_well(&reader) || meta->membership_size > MAP_MEMBERSHIP_BYTES_MAX) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "%s: the meta record has a wrong size. " STORAGE_DAMAGED_ADVICE, where);
    }
    memcpy(meta->membership, membership, meta->membership_size);
    return STORAGE_OK;
}

const char *map_row_name(enum map_row_kind kind)
{
    static const char *const NAMES[MAP_ROWS_COUNT] = {
        [MAP_ROW_SCRIPTS] = "scripts",   [MAP_ROW_USERS] = "users",       [MAP_ROW_DATABASES] = "databases",
        [MAP_ROW_SETTINGS] = "settings", [MAP_ROW_WAITERS] = "waiters",   [MAP_ROW_FEEDS] = "feeds",
        [MAP_ROW_IMPORT] = "import",     [MAP_ROW_GATEWAYS] = "gateways", [MAP_ROW_SKIPS] = "skips",
        [MAP_ROW_SHARED] = "shared"};
    assert(kind < MAP_ROWS_COUNT);
    return NAMES[kind];
}

void map_row_encode(uint8_t *record, enum map_row_kind kind, const struct map_row *row)
{
    storage_put_u64(record + STORAGE_RECORD_HEAD_BYTES, row->begun_index);
    if (row->size > 0) {
        memcpy(record + MAP_ROW_HEAD_BYTES, row->bytes, row->size);
    }
    map_row_seal(record, kind, row->size);
}

void map_row_seal(uint8_t *record, enum map_row_kind kind, size_t row_size)
{
    storage_record_seal(record, map_row_name(kind), MAP_ROW_FORM,
                        MAP_ROW_HEAD_BYTES - STORAGE_RECORD_HEAD_BYTES + row_size);
}

enum storage_status map_row_decode(const uint8_t *record, size_t size, const char *where,
                                   enum map_row_kind kind, struct map_row *row, struct storage_error *error)
{
    const uint8_t *body = NULL;
    size_t body_size = 0;
    enum storage_status status =
        storage_record_open(record, size, where, map_row_name(kind), MAP_ROW_FORM, &body, &body_size, error);
    if (status != STORAGE_OK) {
        return status;
    }
    struct storage_reader reader = storage_reader_init(body, body_size);
    row->begun_index = storage_read_u64(&reader);
    row->size = body_size - reader.offset;
    row->bytes = storage_read_bytes(&reader, row->size);
    if (reader.failed || row->size > MAP_ROW_BYTES_MAX) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "%s: the record of %s has a wrong size. " STORAGE_DAMAGED_ADVICE, where,
                            map_row_name(kind));
    }
    return STORAGE_OK;
}
