/* stored_bytes.c: see stored_bytes.h.
 *
 * The body of the record `sizes`: the applied index (8), then the sum of each part (8) up to the last one
 * that has keys.
 */
#include "stored_bytes.h"

#include "map_node_record.h"
#include "stamped_reads.h"
#include "storage_bytes.h"
#include "storage_error.h"

enum {
    RECORD_FORM = 1,
    LMDB_RECORD_BYTES = 10, /* its head and its place on the page */
    INDEX_NUMBER_BYTES = 8, /* a hash in `scan`, a time in `expiry` */
};

uint64_t stored_bytes_of(const uint8_t *name, size_t name_size, const struct map_value *value)
{
    const uint64_t indexes = value->expiry_ms != 0 ? 2 : 1;
    const uint64_t bytes = LMDB_RECORD_BYTES + name_size + MAP_RECORD_HEAD_BYTES + value->size +
                           indexes * (LMDB_RECORD_BYTES + INDEX_NUMBER_BYTES + name_size);
    struct map_value root = *value;
    struct map_key key;
    if (!value->has_nodes || !map_record_get_key(name, name_size, &root, &key)) {
        return bytes;
    }
    const uint64_t orders = value->type == MAP_VALUE_SORTED_SET ? 2 : 1; /* by score, and by member */
    return bytes + orders * map_root_read(name, name_size, value).items_bytes;
}

void stored_bytes_take(struct stored_bytes *stored, const struct stored_count *count)
{
    uint64_t total = 0;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        total += count->parts[i];
    }
    stored->count = *count;
    atomic_store(&stored->total, count->part == MAP_DATABASES ? total : STORED_BYTES_UNKNOWN);
}

/* ---- the record ---- */

/* False: there is none, or it is damaged, or of an earlier checkpoint. */
static bool read_record(MDB_txn *transaction, MDB_dbi meta_table, uint64_t applied_index,
                        struct stored_count *count)
{
    char name[] = STORED_BYTES_RECORD;
    MDB_val key = {sizeof name - 1, name}, record;
    struct storage_error error;
    const uint8_t *body = NULL;
    size_t size = 0;
    if (stamped_get(transaction, meta_table, &key, &record) != 0 ||
        storage_record_open(record.mv_data, record.mv_size, "", STORED_BYTES_RECORD, RECORD_FORM, &body,
                            &size, &error) != STORAGE_OK ||
        size < 8 || size % 8 != 0 || size > 8 + sizeof count->parts ||
        storage_get_u64(body) != applied_index) {
        return false;
    }
    for (size_t i = 1; i < size / 8; i++) {
        count->parts[i - 1] = storage_get_u64(body + 8 * i);
    }
    return true;
}

void stored_bytes_open(struct stored_bytes *stored, MDB_txn *transaction, MDB_dbi meta_table,
                       const struct map_meta *meta)
{
    struct stored_count count = {0};
    if (meta->key_count == 0 || read_record(transaction, meta_table, meta->applied_index, &count)) {
        count.part = MAP_DATABASES;
    }
    stored_bytes_take(stored, &count);
}

int stored_bytes_put(MDB_txn *transaction, MDB_dbi meta_table, const struct stored_count *count,
                     uint64_t applied_index)
{
    uint8_t bytes[STORAGE_RECORD_HEAD_BYTES + 8 + sizeof count->parts];
    uint8_t *const body = bytes + STORAGE_RECORD_HEAD_BYTES;
    size_t size = 8;
    if (count->part < MAP_DATABASES) {
        return MDB_SUCCESS;
    }
    storage_put_u64(body, applied_index);
    for (size_t i = 0; i < MAP_DATABASES; i++) {
        storage_put_u64(body + 8 * (i + 1), count->parts[i]);
        size = count->parts[i] != 0 ? 8 * (i + 2) : size;
    }
    storage_record_seal(bytes, STORED_BYTES_RECORD, RECORD_FORM, size);
    char name[] = STORED_BYTES_RECORD;
    MDB_val key = {sizeof name - 1, name}, record = {STORAGE_RECORD_HEAD_BYTES + size, bytes};
    return mdb_put(transaction, meta_table, &key, &record, 0);
}

/* ---- counting ---- */

static bool is_counted(const struct stored_count *count, unsigned part, const uint8_t *name, size_t name_size)
{
    return part < count->part || (part == count->part && map_name_compare(name, name_size, count->position,
                                                                          count->position_size) <= 0);
}

void stored_bytes_note_change(struct stored_count *count, unsigned part, const uint8_t *name,
                              size_t name_size, const struct map_value *old_value,
                              const struct map_value *new_value)
{
    if (is_counted(count, part, name, name_size)) {
        count->parts[part] -= old_value == NULL ? 0 : stored_bytes_of(name, name_size, old_value);
        count->parts[part] += new_value == NULL ? 0 : stored_bytes_of(name, name_size, new_value);
    }
}

/* Goes to the first key of the present part that is not counted. */
static int seek(MDB_cursor *cursor, struct stored_count *count, MDB_val *key, MDB_val *value)
{
    *key = (MDB_val){count->position_size, count->position};
    const int result =
        stamped_cursor_get(cursor, key, value, count->position_size == 0 ? MDB_FIRST : MDB_SET_RANGE);
    return result == 0 && is_counted(count, count->part, key->mv_data, key->mv_size)
               ? stamped_cursor_get(cursor, key, value, MDB_NEXT)
               : result;
}

/* Reads at most *left bytes, and one record more. MDB_NOTFOUND: the part has no more keys. */
static int count_keys(MDB_cursor *cursor, struct stored_count *count, size_t page_bytes, uint64_t *left)
{
    MDB_val key, value;
    int result = seek(cursor, count, &key, &value);
    for (; result == 0 && *left > 0; result = stamped_cursor_get(cursor, &key, &value, MDB_NEXT)) {
        struct map_record record;
        if (!map_name_is_one(key.mv_data, key.mv_size)) {
            return MDB_CORRUPTED;
        }
        if (map_record_decode(value.mv_data, value.mv_size, &record)) { /* damage is the scrub's to tell */
            count->parts[count->part] += stored_bytes_of(key.mv_data, key.mv_size, &record.value);
        }
        memcpy(count->position, key.mv_data, key.mv_size);
        count->position_size = key.mv_size;
        const uint64_t read = /* of a large value only the first page */
            key.mv_size + (value.mv_size < page_bytes ? value.mv_size : page_bytes);
        *left -= read < *left ? read : *left;
    }
    return result;
}

int stored_bytes_count_part(struct stored_count *count, MDB_txn *transaction, MDB_dbi data, size_t page_bytes,
                            uint64_t *left_bytes)
{
    MDB_cursor *cursor = NULL;
    int result = mdb_cursor_open(transaction, data, &cursor);
    if (result != 0) {
        return result;
    }
    result = count_keys(cursor, count, page_bytes, left_bytes);
    mdb_cursor_close(cursor);
    if (result != MDB_NOTFOUND) {
        return result;
    }
    count->part++;
    count->position_size = 0;
    return MDB_SUCCESS;
}
