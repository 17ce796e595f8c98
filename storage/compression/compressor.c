/* compressor.c: see compressor.h.
 *
 * The body of the record `compressed`: the pages of nodes (8), then those of each part (8) up to the last one
 * that has any.
 */
#include "compressor.h"

#include "lmdb_page.h"
#include "map_subtrees.h"
#include "minimum.h"
#include "stamped_reads.h"
#include "storage_error.h"

#define SAVED_NAME "compressed"

enum {
    SAVED_FORM = 1,
    VALUE_BYTES_MIN = 192,
    NODE_BYTES_MIN = 513,    /* ordinary leaves of hashes and sets gain little, and are looked up often */
    TEST_BYTES_MIN = 24,     /* map_look() shows the bytes of an integer */
    BYTES_MAX = 1024 * 1024, /* nothing pauses while it is decompressed */
    GAINED_PART = 8,         /* less is not worth the time of each read */
    PAGE_HEAD_BYTES = 16,
};

void compressor_init(struct compressor *compressor, struct compressor_options options, uint32_t rules_version,
                     size_t page_bytes)
{
    options.method =
        rules_version >= COMPRESSED_RULES_VERSION || options.takes_all ? options.method : COMPRESSION_NONE;
    *compressor = (struct compressor){.options = options, .page_bytes = page_bytes};
}

void compressor_deinit(struct compressor *compressor)
{
    codec_deinit(&compressor->codec);
}

/* ---- saved pages ---- */

int saved_pages_get(MDB_txn *transaction, MDB_dbi meta_table, struct saved_pages *saved)
{
    char name[] = SAVED_NAME;
    struct storage_error error;
    const uint8_t *body = NULL;
    size_t size = 0;
    MDB_val record;
    const int result = stamped_get(transaction, meta_table, &(MDB_val){sizeof name - 1, name}, &record);

    *saved = (struct saved_pages){0};
    if (result != 0) {
        return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
    }
    if (storage_record_open(record.mv_data, record.mv_size, "", name, SAVED_FORM, &body, &size, &error) !=
            STORAGE_OK ||
        size > sizeof *saved) {
        return MDB_CORRUPTED;
    }
    for (size_t i = 0; i < size / 8; i++) {
        *(i == 0 ? &saved->of_nodes : &saved->of_parts[i - 1]) = storage_get_u64(body + 8 * i);
    }
    return MDB_SUCCESS;
}

int saved_pages_put(MDB_txn *transaction, MDB_dbi meta_table, const struct saved_pages *saved)
{
    uint8_t record[STORAGE_RECORD_HEAD_BYTES + sizeof *saved];
    char name[] = SAVED_NAME;
    MDB_val key = {sizeof name - 1, name};
    size_t size = 0;

    for (size_t i = 0; i <= MAP_DATABASES; i++) {
        const uint64_t pages = i == 0 ? saved->of_nodes : saved->of_parts[i - 1];

        storage_put_u64(record + STORAGE_RECORD_HEAD_BYTES + 8 * i, pages);
        size = pages != 0 ? 8 * (i + 1) : size;
    }
    storage_record_seal(record, name, SAVED_FORM, size);
    const int result = size == 0 ? mdb_del(transaction, meta_table, &key, NULL)
                                 : mdb_put(transaction, meta_table, &key,
                                           &(MDB_val){STORAGE_RECORD_HEAD_BYTES + size, record}, 0);

    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

/* ---- what compression gains ---- */

/* What LMDB holds beside the bytes of a value or node. */
struct frame {
    size_t key_size, plain_head, compressed_head;
};

static const struct frame NODE_FRAME = {MAP_NODE_KEY_BYTES, MAP_NODE_HEAD_BYTES,
                                        MAP_NODE_COMPRESSED_HEAD_BYTES};

static struct frame frame_of_record(size_t name_size)
{
    return (struct frame){name_size, MAP_RECORD_HEAD_BYTES, MAP_RECORD_COMPRESSED_HEAD_BYTES};
}

/* 0: it shares a leaf. */
static uint64_t own_pages(const struct compressor *compressor, size_t key_size, size_t size)
{
    return lmdb_page_is_shared(compressor->page_bytes, key_size, size)
               ? 0
               : (PAGE_HEAD_BYTES + size - 1) / compressor->page_bytes + 1;
}

static uint64_t saved_by(const struct compressor *compressor, struct frame frame,
                         struct compressed compressed)
{
    if (compressed.bytes == NULL) {
        return 0;
    }
    const uint64_t plain =
        own_pages(compressor, frame.key_size, frame.plain_head + compressed_plain_size(compressed));

    return plain -
           min_u64(plain, own_pages(compressor, frame.key_size, frame.compressed_head + compressed.size));
}

static bool takes_size(const struct compressor *compressor, size_t size, size_t size_min)
{
    return compressor->options.method != COMPRESSION_NONE && size <= BYTES_MAX &&
           size >= (compressor->options.takes_all ? TEST_BYTES_MIN : size_min);
}

/* A value with pages of its own gains nothing unless it needs fewer of them. */
static struct compressed try_compress(struct compressor *compressor, struct frame frame, const uint8_t *bytes,
                                      size_t size)
{
    const size_t size_max = compressor->options.takes_all
                                ? size + TEST_BYTES_MIN
                                : size - size / GAINED_PART - (frame.compressed_head - frame.plain_head);
    const struct compressed compressed =
        codec_compress(&compressor->codec, compressor->options.method, bytes, size, size_max);

    return own_pages(compressor, frame.key_size, frame.compressed_head + compressed.size) == 0 ||
                   saved_by(compressor, frame, compressed) > 0
               ? compressed
               : (struct compressed){0};
}

/* ---- records ---- */

int compressor_put_record(struct compressor *compressor, MDB_cursor *cursor, unsigned flags, unsigned part,
                          MDB_val name, const struct map_record *record)
{
    const struct frame frame = frame_of_record(name.mv_size);
    const struct map_value *value = &record->value;
    const struct compressed compressed = takes_size(compressor, value->size, VALUE_BYTES_MIN) &&
                                                 !value->has_nodes && !map_name_is_long(name.mv_data)
                                             ? try_compress(compressor, frame, value->bytes, value->size)
                                             : (struct compressed){0};
    MDB_val key = name, reserved = {compressed.bytes == NULL ? frame.plain_head + value->size
                                                             : frame.compressed_head + compressed.size,
                                    NULL};
    const int result = mdb_cursor_put(cursor, &key, &reserved, flags | MDB_RESERVE);

    if (result == 0 && compressed.bytes == NULL) {
        map_record_encode(reserved.mv_data, value, record->hash);
    } else if (result == 0) {
        map_record_encode_compressed(reserved.mv_data, name.mv_data, name.mv_size, record, compressed);
        compressor->saved.of_parts[part] += saved_by(compressor, frame, compressed);
    }
    return result;
}

void compressor_note_old_record(struct compressor *compressor, unsigned part, size_t name_size,
                                const struct map_record *old)
{
    uint64_t *saved = &compressor->saved.of_parts[part];

    *saved -= min_u64(*saved, saved_by(compressor, frame_of_record(name_size), old->compressed));
}

/* ---- nodes ---- */

/* Each lookup passes the inner nodes of its tree, which are few. They are small, and begin with their level.
 * Another node that looks so only misses a gain. */
static bool may_be_inner(const struct compressor *compressor, const struct map_node *node)
{
    return node->bytes[0] != 0 && node->size < compressor->page_bytes / 2 && !compressor->options.takes_all;
}

struct prepared_node compressor_prepare_node(struct compressor *compressor, MDB_val key, struct map_node node)
{
    struct prepared_node prepared = {.key = key, .plain = node};

    if (takes_size(compressor, node.size, NODE_BYTES_MIN) && !may_be_inner(compressor, &node) &&
        map_node_get_number(key.mv_data) < MAP_NODE_PLAIN_FROM &&
        map_node_get_number(key.mv_data) != MAP_SUBTREES_NODE) {
        prepared.compressed = try_compress(compressor, NODE_FRAME, node.bytes, node.size);
    }
    prepared.stored_size = prepared.compressed.bytes == NULL
                               ? MAP_NODE_HEAD_BYTES + node.size
                               : MAP_NODE_COMPRESSED_HEAD_BYTES + prepared.compressed.size;
    return prepared;
}

int compressor_put_node(struct compressor *compressor, MDB_cursor *cursor, unsigned flags,
                        const struct prepared_node *node)
{
    MDB_val key = node->key, reserved = {node->stored_size, NULL};
    const int result = mdb_cursor_put(cursor, &key, &reserved, flags | MDB_RESERVE);

    if (result == 0 && node->compressed.bytes == NULL) {
        map_node_encode(reserved.mv_data, &node->plain);
    } else if (result == 0) {
        map_node_encode_compressed(reserved.mv_data, node->key.mv_data, node->plain.hash, node->compressed);
        compressor->saved.of_nodes += saved_by(compressor, NODE_FRAME, node->compressed);
    }
    return result;
}

uint64_t compressor_note_old_node(struct compressor *compressor, const MDB_val *key, const MDB_val *stored)
{
    uint64_t *saved = &compressor->saved.of_nodes;
    struct map_node node;

    if (!map_node_may_be_compressed(stored->mv_data, stored->mv_size) ||
        map_node_check(key->mv_data, key->mv_size, stored->mv_data, stored->mv_size, &node) !=
            MAP_NODE_COMPRESSED) {
        return stored->mv_size < MAP_NODE_HEAD_BYTES ? 0 : storage_get_u64(stored->mv_data);
    }
    *saved -= min_u64(*saved, saved_by(compressor, NODE_FRAME, map_node_open_compressed(&node)));
    return node.hash;
}
