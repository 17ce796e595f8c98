/* map_stream.c: see map_stream.h. */
#include "map_stream.h"

#include "allocate.h"
#include "map_chunk.h"
#include "map_databases.h"
#include "map_node_record.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_record.h"

#include <stdlib.h>

enum { PENDING_BYTES_MIN = 4096 };

struct kept_bytes {
    uint8_t *bytes;
    size_t size, capacity;
};

struct map_stream {
    map_stream_visit *visit;
    void *context;
    struct map_chunk_chain chain;
    bool has_meta;
    bool has_databases; /* all rows have come */
    bool is_complete;
    bool failed;
    struct map_meta meta;
    struct map_databases databases;
    unsigned part;                   /* of the map: the records are its */
    uint64_t part_keys, part_digest; /* that have come of it */
    uint64_t keys_count, digest;     /* of all parts; keys_count <= meta.key_count */
    size_t last_name_size;           /* 0: none of this part has come */
    uint8_t last_name[MAP_NAME_BYTES_MAX];
    bool has_nodes;                         /* all records have come */
    struct map_node_key last_node;          /* zero: none has come */
    uint64_t nodes_missing[MAP_DATABASES];  /* the sums in the part's roots, less the hashes of its nodes */
    struct kept_bytes pending;              /* the beginning of a record whose rest is in later chunks */
    struct kept_bytes rows[MAP_ROWS_COUNT]; /* their records, as far as they have come */
    uint32_t rows_whole;                    /* those before have come, and were checked */
};

struct map_stream *map_stream_create(map_stream_visit *visit, void *context)
{
    struct map_stream *stream = allocate_zeroed(1, sizeof *stream);
    stream->visit = visit;
    stream->context = context;
    return stream;
}

void map_stream_destroy(struct map_stream *stream)
{
    if (stream != NULL) {
        free(stream->pending.bytes);
        for (uint32_t i = 0; i < MAP_ROWS_COUNT; i++) {
            free(stream->rows[i].bytes);
        }
        free(stream);
    }
}

const struct map_meta *map_stream_get_meta(const struct map_stream *stream)
{
    return stream->has_meta ? &stream->meta : NULL;
}

const uint8_t *map_stream_get_row(const struct map_stream *stream, enum map_row_kind kind, size_t *size)
{
    *size = stream->rows[kind].size;
    return stream->rows[kind].bytes;
}

unsigned map_stream_get_database(const struct map_stream *stream, unsigned part)
{
    return stream->databases.parts[part].number;
}

uint64_t map_stream_keys_count(const struct map_stream *stream)
{
    return stream->keys_count;
}

bool map_stream_is_complete(const struct map_stream *stream)
{
    return stream->is_complete;
}

static enum storage_status map_stream_fail(const struct map_stream *stream, const char *what,
                                           struct storage_error *error)
{
    return storage_fail(error, STORAGE_CORRUPT, "chunk %llu of the snapshot %s",
                        (unsigned long long)stream->chain.number - 1, what);
}

static enum storage_status map_stream_take_meta(struct map_stream *stream, const uint8_t *body,
                                                size_t body_size, struct storage_error *error)
{
    enum storage_status status = map_meta_decode(body, body_size, "the snapshot", &stream->meta, error);
    stream->has_meta = status == STORAGE_OK;
    return status;
}

/* Before the first record and after the last one of a part: goes on to the next part that has any. */
static enum storage_status map_stream_seek_part(struct map_stream *stream, struct storage_error *error)
{
    const struct map_database *parts = stream->databases.parts;
    while (stream->part < MAP_DATABASES && stream->part_keys == parts[stream->part].keys) {
        if (stream->part_digest != parts[stream->part].digest) {
            return map_stream_fail(stream, "ends with a wrong count or digest of what came before", error);
        }
        stream->part_keys = stream->part_digest = stream->last_name_size = 0;
        stream->part++;
    }
    return STORAGE_OK;
}

static void map_stream_count(struct map_stream *stream, const struct map_stream_record *record)
{
    stream->keys_count++;
    stream->part_keys++;
    stream->digest += record->decoded.hash;
    stream->part_digest += record->decoded.hash;
    if (record->decoded.value.has_nodes) {
        stream->nodes_missing[record->part] +=
            map_root_read(record->name, record->name_size, &record->decoded.value).nodes_sum;
    }
    stream->last_name_size = record->name_size;
    memcpy(stream->last_name, record->name, record->name_size);
}

/* The name of the key at the front of a record; the key itself, if it is long, is in what is stored. */
static size_t name_record(const uint8_t *bytes, uint8_t name[MAP_NAME_BYTES_MAX])
{
    const size_t key_size = storage_get_u16(bytes);
    const size_t in_value = MAP_RECORD_HEAD_BYTES + MAP_LONG_KEY_HEAD_BYTES;
    return map_name_make(
        name, bytes + MAP_CHUNK_RECORD_HEAD_BYTES + (key_size > MAP_SHORT_KEY_BYTES_MAX ? in_value : 0),
        key_size);
}

static enum storage_status map_stream_take_record(struct map_stream *stream, const uint8_t *bytes,
                                                  size_t size, struct storage_error *error)
{
    uint8_t name[MAP_NAME_BYTES_MAX];
    struct map_stream_record record = {
        .name = name, .name_size = name_record(bytes, name), .size = storage_get_u32(bytes + 2)};
    record.bytes = bytes + size - record.size;
    enum storage_status status = map_stream_seek_part(stream, error);
    if (status != STORAGE_OK) {
        return status;
    }
    if (stream->part == MAP_DATABASES) {
        return map_stream_fail(stream, "holds more keys than it should", error);
    }
    record.part = stream->part;
    if (stream->last_name_size > 0 &&
        map_name_compare(stream->last_name, stream->last_name_size, record.name, record.name_size) >= 0) {
        return map_stream_fail(stream, "holds a key that is out of order", error);
    }
    if (!map_record_decode(record.bytes, record.size, &record.decoded) ||
        record.decoded.compressed.bytes != NULL) {
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "the snapshot holds a value of a form that this kvd does not know");
    }
    struct map_value value = record.decoded.value;
    struct map_key key;
    if (!map_record_is_sound(record.name, record.name_size, &record.decoded) ||
        !map_name_get_key(record.name, record.name_size, &value, &key) ||
        key.size != storage_get_u16(bytes)) {
        return map_stream_fail(stream, "holds a damaged value (wrong checksum)", error);
    }
    map_stream_count(stream, &record);
    return stream->visit == NULL ? STORAGE_OK : stream->visit(stream->context, &record, error);
}

static enum storage_status map_stream_take_node(struct map_stream *stream, const uint8_t *bytes, size_t size,
                                                struct storage_error *error)
{
    const uint8_t *const key = bytes + MAP_CHUNK_RECORD_HEAD_BYTES;
    const struct map_stream_record record = {.part = key[0],
                                             .is_node = true,
                                             .name = key,
                                             .name_size = MAP_NODE_KEY_BYTES,
                                             .bytes = key + MAP_NODE_KEY_BYTES,
                                             .size = size - MAP_CHUNK_RECORD_HEAD_BYTES - MAP_NODE_KEY_BYTES};
    struct map_node node;
    if (!map_node_decode(key, MAP_NODE_KEY_BYTES, record.bytes, record.size, &node)) {
        return map_stream_fail(stream, "holds a damaged node of a collection (wrong checksum)", error);
    }
    if (memcmp(stream->last_node.bytes, key, MAP_NODE_KEY_BYTES) >= 0) {
        return map_stream_fail(stream, "holds a node of a collection that is out of order", error);
    }
    memcpy(stream->last_node.bytes, key, MAP_NODE_KEY_BYTES);
    stream->nodes_missing[record.part] -= node.hash;
    return stream->visit == NULL ? STORAGE_OK : stream->visit(stream->context, &record, error);
}

static enum storage_status map_stream_take_whole(struct map_stream *stream, const uint8_t *bytes, size_t size,
                                                 struct storage_error *error)
{
    return stream->has_nodes ? map_stream_take_node(stream, bytes, size, error)
                             : map_stream_take_record(stream, bytes, size, error);
}

/* How many bytes the record has that begins so, as far as that is known: at first those that say it. */
static enum storage_status map_stream_measure(const struct map_stream *stream, const uint8_t *bytes,
                                              size_t size, size_t *wanted, struct storage_error *error)
{
    *wanted = MAP_CHUNK_RECORD_HEAD_BYTES;
    if (size < MAP_CHUNK_RECORD_HEAD_BYTES) {
        return STORAGE_OK;
    }
    const size_t key_size = storage_get_u16(bytes);
    const size_t record_size = storage_get_u32(bytes + 2);
    const bool is_long = key_size > MAP_SHORT_KEY_BYTES_MAX;
    const size_t before = MAP_RECORD_HEAD_BYTES + (is_long ? MAP_LONG_KEY_HEAD_BYTES + key_size : 0);
    const bool is_possible = stream->has_nodes
                                 ? key_size == MAP_NODE_KEY_BYTES && record_size >= MAP_NODE_HEAD_BYTES &&
                                       record_size - MAP_NODE_HEAD_BYTES <= MAP_NODE_BYTES_MAX
                                 : record_size >= before && record_size <= before + MAP_VALUE_BYTES_MAX;
    if (!is_possible) {
        return map_stream_fail(stream, "holds a record of an impossible size", error);
    }
    *wanted += (is_long ? 0 : key_size) + record_size;
    return STORAGE_OK;
}

/* Keeps bytes until the rest of their record is there. */
static void keep(struct kept_bytes *kept, const uint8_t *bytes, size_t size)
{
    size_t needed = kept->size + size;
    if (needed > kept->capacity) {
        size_t capacity = needed * 2 > PENDING_BYTES_MIN ? needed * 2 : PENDING_BYTES_MIN;
        kept->bytes = allocate_resized(kept->bytes, capacity, 1);
        kept->capacity = capacity;
    }
    memcpy(kept->bytes + kept->size, bytes, size);
    kept->size = needed;
}

static enum storage_status map_stream_take_records(struct map_stream *stream, const uint8_t *body,
                                                   size_t size, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    size_t wanted = 0;
    while (size > 0 && status == STORAGE_OK) {
        size_t used = 0;
        if (stream->pending.size == 0) {
            status = map_stream_measure(stream, body, size, &wanted, error);
            bool whole = status == STORAGE_OK && wanted > MAP_CHUNK_RECORD_HEAD_BYTES && wanted <= size;
            if (whole) {
                status = map_stream_take_whole(stream, body, wanted, error);
            } else if (status == STORAGE_OK) {
                keep(&stream->pending, body, size);
            }
            used = whole ? wanted : size;
        } else {
            status = map_stream_measure(stream, stream->pending.bytes, stream->pending.size, &wanted, error);
            if (status == STORAGE_OK) {
                size_t missing = wanted - stream->pending.size;
                used = missing < size ? missing : size;
                keep(&stream->pending, body, used);
            }
            if (status == STORAGE_OK && wanted > MAP_CHUNK_RECORD_HEAD_BYTES &&
                stream->pending.size == wanted) {
                status = map_stream_take_whole(stream, stream->pending.bytes, wanted, error);
                stream->pending.size = 0;
            }
        }
        body += used;
        size -= used;
    }
    return status;
}

static enum storage_status map_stream_take_nodes(struct map_stream *stream, const uint8_t *body, size_t size,
                                                 struct storage_error *error)
{
    if (!stream->has_nodes && stream->pending.size > 0) {
        return map_stream_fail(stream, "begins in the middle of a record", error);
    }
    stream->has_nodes = true;
    return map_stream_take_records(stream, body, size, error);
}

/* A piece of a row, whose kind comes after those that are whole. */
static enum storage_status map_stream_take_row(struct map_stream *stream, enum map_row_kind kind,
                                               const uint8_t *body, size_t size, struct storage_error *error)
{
    struct kept_bytes *row = &stream->rows[kind];
    if (kind < stream->rows_whole || size > MAP_ROW_HEAD_BYTES + (size_t)MAP_ROW_BYTES_MAX - row->size) {
        return map_stream_fail(stream, "does not belong there", error);
    }
    keep(row, body, size);
    return STORAGE_OK;
}

/* All rows have come: they say which records will. */
static enum storage_status map_stream_take_databases(struct map_stream *stream, struct storage_error *error)
{
    const struct kept_bytes *record = &stream->rows[MAP_ROW_DATABASES];
    struct map_row row = {0};
    enum storage_status status =
        record->size == 0
            ? STORAGE_OK
            : map_row_decode(record->bytes, record->size, "the snapshot", MAP_ROW_DATABASES, &row, error);
    if (status == STORAGE_OK && !map_databases_read(&stream->databases, &stream->meta, &row)) {
        return map_stream_fail(stream, "comes after a damaged record of databases", error);
    }
    map_databases_sum(&stream->databases, &stream->meta);
    stream->has_databases = status == STORAGE_OK;
    return status;
}

/* What follows the rows before `end` has come. */
static enum storage_status map_stream_end_rows(struct map_stream *stream, uint32_t end,
                                               struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    for (; stream->rows_whole < end && status == STORAGE_OK; stream->rows_whole++) {
        const struct kept_bytes *row = &stream->rows[stream->rows_whole];
        struct map_row decoded;
        if (row->size > 0) {
            status = map_row_decode(row->bytes, row->size, "the snapshot",
                                    (enum map_row_kind)stream->rows_whole, &decoded, error);
        }
    }
    if (end == MAP_ROWS_COUNT && !stream->has_databases && status == STORAGE_OK) {
        status = map_stream_take_databases(stream, error);
    }
    return status;
}

static enum storage_status map_stream_take_end(struct map_stream *stream, const uint8_t *body, size_t size,
                                               struct storage_error *error)
{
    struct storage_reader reader = storage_reader_init(body, size);
    uint64_t keys_count = storage_read_u64(&reader);
    uint64_t digest = storage_read_u64(&reader);
    if (!storage_reader_ended_well(&reader) || stream->pending.size > 0) {
        return map_stream_fail(stream, "ends in the middle of a record", error);
    }
    enum storage_status status = map_stream_seek_part(stream, error);
    if (status != STORAGE_OK) {
        return status;
    }
    if (keys_count != stream->keys_count || digest != stream->digest || stream->part != MAP_DATABASES) {
        return map_stream_fail(stream, "ends with a wrong count or digest of what came before", error);
    }
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        if (stream->nodes_missing[i] != 0) {
            return map_stream_fail(stream, "ends with nodes of collections missing, or too many", error);
        }
    }
    stream->is_complete = true;
    return STORAGE_OK;
}

static enum storage_status map_stream_take(struct map_stream *stream, const uint8_t *chunk, size_t size,
                                           struct storage_error *error)
{
    enum map_chunk_kind kind = MAP_CHUNK_META;
    const uint8_t *body = NULL;
    size_t body_size = 0;
    enum storage_status status = map_chunk_open(&stream->chain, chunk, size, &kind, &body, &body_size, error);
    if (status != STORAGE_OK) {
        return status;
    }
    if (stream->is_complete || (kind == MAP_CHUNK_META) == stream->has_meta ||
        (kind == MAP_CHUNK_RECORDS && stream->has_nodes)) {
        return map_stream_fail(stream, "does not belong there", error);
    }
    const bool is_row = kind >= MAP_CHUNK_SCRIPTS && kind != MAP_CHUNK_NODES;
    const uint32_t row = is_row ? (uint32_t)kind - MAP_CHUNK_SCRIPTS : MAP_ROWS_COUNT;
    if (kind != MAP_CHUNK_META) {
        status = map_stream_end_rows(stream, row, error);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    switch (kind) {
    case MAP_CHUNK_META:
        return map_stream_take_meta(stream, body, body_size, error);
    case MAP_CHUNK_RECORDS:
        return map_stream_take_records(stream, body, body_size, error);
    case MAP_CHUNK_NODES:
        return map_stream_take_nodes(stream, body, body_size, error);
    case MAP_CHUNK_END:
        return map_stream_take_end(stream, body, body_size, error);
    case MAP_CHUNK_SCRIPTS:
    case MAP_CHUNK_USERS:
    case MAP_CHUNK_DATABASES:
    case MAP_CHUNK_SETTINGS:
    case MAP_CHUNK_WAITERS:
    case MAP_CHUNK_FEEDS:
    case MAP_CHUNK_IMPORT:
    case MAP_CHUNK_GATEWAYS:
    case MAP_CHUNK_SKIPS:
    case MAP_CHUNK_SHARED:
        return map_stream_take_row(stream, (enum map_row_kind)row, body, body_size, error);
    }
    abort();
}

enum storage_status map_stream_add(struct map_stream *stream, const uint8_t *chunk, size_t size,
                                   struct storage_error *error)
{
    assert(!stream->failed);
    enum storage_status status = map_stream_take(stream, chunk, size, error);
    stream->failed = status != STORAGE_OK;
    return status;
}
