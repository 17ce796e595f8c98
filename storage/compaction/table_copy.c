/* table_copy.c: see table_copy.h. */
#include "table_copy.h"

#include "lmdb_environment.h"
#include "map_structure.h"
#include "read_ahead.h"
#include "stamped_reads.h"
#include "storage_bytes.h"

#include <assert.h>

enum { RECORD_HEAD_BYTES = 10, NUMBER_BYTES = 8 };

/* The table that the front is in. */
struct table_walk {
    struct table_copy *copy;
    enum copy_table kind; /* nodes count as COPY_DATA */
    bool is_nodes;
    struct live_nodes nodes;
    struct lmdb_tree tree;     /* that is copied */
    struct lmdb_tree outdated; /* its rows that are left out */
    struct read_ahead_walk ahead;
    uint64_t checked_leaf;
    MDB_cursor *from, *to;
    MDB_val key, value; /* where `from` stands */
};

static MDB_dbi find_table(const struct map_store *store, unsigned table)
{
    if (table == COPY_NODES) {
        return store->nodes.nodes;
    }
    const struct map_store_part *part = &store->parts[table / COPY_PART_TABLES];
    const MDB_dbi tables[COPY_PART_TABLES] = {part->data, part->scan, part->expiry};
    return tables[table % COPY_PART_TABLES];
}

/* In an index, the key is a number and the value a name. */
static bool is_index(const struct table_walk *walk)
{
    return walk->kind != COPY_DATA;
}

static const MDB_val *name_of(const struct table_walk *walk)
{
    return is_index(walk) ? &walk->value : &walk->key;
}

static uint64_t number_of(const struct table_walk *walk)
{
    return walk->kind == COPY_SCAN     ? storage_get_u64(walk->key.mv_data)
           : walk->kind == COPY_EXPIRY ? storage_get_u64_big(walk->key.mv_data)
                                       : 0;
}

static int move(struct table_walk *walk, MDB_cursor_op where)
{
    const int result = stamped_cursor_get(walk->from, &walk->key, &walk->value, where);
    const size_t name_size = name_of(walk)->mv_size;
    const bool is_sound = name_size > 0 && name_size <= MAP_NAME_BYTES_MAX &&
                          (!is_index(walk) || walk->key.mv_size == NUMBER_BYTES);
    return result == 0 && !is_sound ? MDB_CORRUPTED : result;
}

static bool is_copied(const struct table_walk *walk)
{
    const struct copy_front *front = walk->copy->front;
    return copy_front_has(front, front->table, number_of(walk), name_of(walk)->mv_data,
                          name_of(walk)->mv_size);
}

/* Goes to the first record behind the front. The one at the front may have been removed meanwhile. */
static int seek(struct table_walk *walk)
{
    struct copy_front *front = walk->copy->front;
    const MDB_val name = {front->name_size, front->name};
    _Alignas(uint64_t) uint8_t bytes[NUMBER_BYTES];
    const MDB_val number = {sizeof bytes, bytes};
    if (front->name_size == 0) {
        return move(walk, MDB_FIRST);
    }
    if (walk->kind == COPY_EXPIRY) {
        storage_put_u64_big(bytes, front->number);
    } else {
        storage_put_u64(bytes, front->number);
    }
    walk->key = is_index(walk) ? number : name;
    int result = move(walk, MDB_SET_RANGE);
    if (result == 0 && is_index(walk) && is_copied(walk)) { /* millions of names may have this number */
        MDB_val key = number, value = name;
        result = stamped_cursor_get(walk->from, &key, &value, MDB_GET_BOTH_RANGE);
        if (result == MDB_NOTFOUND) {
            result = move(walk, MDB_SET_KEY);
            return result != 0 ? result : move(walk, MDB_NEXT_NODUP);
        }
        result = result != 0 ? result : move(walk, MDB_GET_CURRENT);
    }
    return result == 0 && is_copied(walk) ? move(walk, MDB_NEXT) : result;
}

static void count(struct table_copy *copy, const MDB_val *key, const MDB_val *value)
{
    const uint64_t bytes = RECORD_HEAD_BYTES + key->mv_size + value->mv_size, page = copy->to->page_bytes;
    copy->bytes += bytes;
    copy->page_bytes += bytes > page / 2 ? bytes + page : 2 * bytes;
}

static int put(struct table_walk *walk, unsigned flags)
{
    struct table_copy *copy = walk->copy;
    struct codec *codec = &copy->compressor.codec;
    MDB_val key = walk->key, value = walk->value, plain = value;
    struct map_record record;
    struct map_node node;
    const bool is_read =
        !is_index(walk) && (walk->is_nodes ? codec_read_node(codec, &key, &plain, &node)
                                           : codec_read_record(codec, &key, &plain, &record));
    count(copy, &key, is_read ? &plain : &value);
    if (!is_read) {
        return mdb_cursor_put(walk->to, &key, &value, flags);
    }
    if (!walk->is_nodes) {
        return compressor_put_record(&copy->compressor, walk->to, flags,
                                     copy->front->table / COPY_PART_TABLES, key, &record);
    }
    const struct prepared_node prepared = compressor_prepare_node(&copy->compressor, key, node);
    return compressor_put_node(&copy->compressor, walk->to, flags, &prepared);
}

static int append(struct table_walk *walk)
{
    struct table_copy *copy = walk->copy;
    struct copy_front *front = copy->front;
    const bool is_same_number = is_index(walk) && front->name_size > 0 && number_of(walk) == front->number;
    MDB_val key = walk->key, value = walk->value;
    if (!lmdb_tree_check_record(&walk->tree, &key, &value, &walk->checked_leaf)) {
        return MDB_CORRUPTED;
    }
    read_ahead_in_walk(&walk->ahead, &key, &value);
    front->number = number_of(walk);
    front->name_size = name_of(walk)->mv_size;
    memcpy(front->name, name_of(walk)->mv_data, front->name_size);
    if (outdated_rows_have(&walk->outdated, &key, &value)) {
        count(copy, &key, &value);
        return MDB_SUCCESS;
    }
    const int result = put(walk, is_same_number ? MDB_APPENDDUP : MDB_APPEND);
    return result == MDB_KEYEXIST ? MDB_CORRUPTED : result; /* it is out of order */
}

/* MDB_NOTFOUND: the table has no more. */
static int copy_records(struct table_walk *walk)
{
    int result = seek(walk);
    while (result == 0 && walk->copy->bytes < walk->copy->bytes_max) {
        result = walk->is_nodes ? node_store_skip_dead(&walk->nodes, &walk->key, &walk->value) : MDB_SUCCESS;
        result = result != 0 ? result : append(walk);
        result = result != 0 ? result : move(walk, MDB_NEXT);
    }
    return result;
}

static int compare_counts(const struct table_copy *copy, unsigned table, uint64_t left_out)
{
    MDB_stat from = {0}, to = {0};
    int result = mdb_stat(copy->reading, find_table(copy->from, table), &from);
    result = result != 0 ? result : mdb_stat(copy->writing, find_table(copy->to, table), &to);
    return result == 0 && from.ms_entries != to.ms_entries + left_out ? MDB_CORRUPTED : result;
}

static int copy_table(struct table_copy *copy)
{
    const unsigned table = copy->front->table;
    struct table_walk walk = {
        .copy = copy, .kind = (enum copy_table)(table % COPY_PART_TABLES), .is_nodes = table == COPY_NODES};
    int result = mdb_cursor_open(copy->reading, find_table(copy->from, table), &walk.from);
    result = result != 0 ? result : mdb_cursor_open(copy->writing, find_table(copy->to, table), &walk.to);
    walk.nodes = (struct live_nodes){.store = &copy->from->nodes, .cursor = walk.from};
    if (result == 0) {
        result =
            map_structure_open_tree(copy->from, walk.is_nodes ? MAP_TABLE_NODES : (enum map_table)walk.kind,
                                    table / COPY_PART_TABLES, &walk.tree);
    }
    if (result == 0 && walk.kind == COPY_EXPIRY) {
        result =
            map_structure_open_tree(copy->from, MAP_TABLE_OUTDATED, table / COPY_PART_TABLES, &walk.outdated);
    }
    walk.ahead.tree = walk.tree;
    result = result != 0 ? result : copy_records(&walk);
    lmdb_close_cursor(&walk.to);
    lmdb_close_cursor(&walk.from);
    if (result != MDB_NOTFOUND) {
        return result;
    }
    *copy->front = (struct copy_front){.table = table + 1};
    /* Each file has other dead nodes. */
    return walk.is_nodes ? MDB_SUCCESS : compare_counts(copy, table, walk.outdated.records_count);
}

static int copy_meta(struct table_copy *copy)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    int result = mdb_drop(copy->writing, copy->to->meta, 0);
    result = result != 0 ? result : mdb_cursor_open(copy->reading, copy->from->meta, &cursor);
    while (result == 0 && (result = stamped_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        count(copy, &key, &value);
        result = mdb_put(copy->writing, copy->to->meta, &key, &value, 0);
    }
    lmdb_close_cursor(&cursor);
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

/* The rules that count are those on the disk. */
static int begin_compressing(struct table_copy *copy)
{
    struct map_meta meta;
    struct storage_error error;
    bool found = false;
    if (map_store_read_meta(copy->from, copy->reading, &meta, &found, &error) != STORAGE_OK || !found) {
        return MDB_CORRUPTED;
    }
    compressor_init(&copy->compressor, copy->to->compression, meta.rules_version, copy->to->page_bytes);
    return saved_pages_get(copy->writing, copy->to->meta, &copy->compressor.saved);
}

int table_copy_some(struct table_copy *copy)
{
    int result = begin_compressing(copy);
    assert(copy->front->table < COPY_END && copy->bytes_max > 0);
    while (result == 0 && copy->front->table < COPY_END && copy->bytes < copy->bytes_max) {
        result = copy_table(copy);
    }
    result = result == 0 && copy->front->table == COPY_END ? copy_meta(copy) : result;
    result = result != 0 ? result : saved_pages_put(copy->writing, copy->to->meta, &copy->compressor.saved);
    compressor_deinit(&copy->compressor);
    return result;
}
