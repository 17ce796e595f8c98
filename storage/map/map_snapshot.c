/* map_snapshot.c: see map_snapshot.h. */
#include "map_snapshot.h"

#include "allocate.h"
#include "free_pages.h"
#include "lmdb_environment.h"
#include "map_internal.h"
#include "minimum.h"
#include "read_ahead.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"

#include <stdlib.h>

struct map_snapshot {
    struct map_store *store;
    MDB_txn *transaction;
    uint64_t file_bytes, room_bytes; /* when it began */
    MDB_cursor *cursor;              /* of `part`; NULL: at its beginning */
    struct read_ahead_walk ahead;
    struct codec codec;
    unsigned part;
    struct map_meta meta;
    struct map_databases databases;
    uint64_t part_keys, part_digest; /* that were read of it */
    struct map_chunk_chain chain;
    enum map_chunk_kind next;     /* kind of the next chunk, if it has not ended */
    MDB_val rows[MAP_ROWS_COUNT]; /* what is left of their records */
    uint8_t *edited_row;
    bool ended;
    uint64_t keys_count;
    uint64_t digest;
    struct live_nodes nodes;
    bool has_no_more_nodes;
    uint64_t nodes_missing[MAP_DATABASES]; /* the sums in the part's roots, less the hashes of its nodes */
    /* The record or node that the cursor stands at, in three pieces. It has been read up to this piece and
     * offset. */
    bool at_record;
    uint8_t record_head[MAP_CHUNK_RECORD_HEAD_BYTES];
    MDB_val pieces[3];
    size_t piece;
    size_t offset;
};

static enum storage_status map_snapshot_fail(const struct map_snapshot *snapshot, int result,
                                             struct storage_error *error)
{
    return storage_fail_lmdb(error, result, snapshot->store->directory, "reading a snapshot of the map");
}

/* The room for checkpoints: what the file can still grow by, plus `free_bytes` inside it. */
static uint64_t count_room(const struct map_store *store, uint64_t free_bytes)
{
    struct storage_space space;
    uint64_t file_bytes = 0, map_bytes = 0;

    lmdb_environment_get_usage(store->environment, &file_bytes, &map_bytes);
    space_reserve_get(&store->space, &space);
    return min_u64(space.disk_free_bytes, map_bytes - file_bytes) + free_bytes;
}

static enum storage_status map_snapshot_begin(struct map_snapshot *snapshot, struct storage_error *error)
{
    struct map_store *store = snapshot->store;
    const unsigned stored_rows = atomic_load(&store->stored_rows); /* before the transaction begins */
    bool found = false;
    uint64_t free_bytes = 0;
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &snapshot->transaction);
    result = result != 0 ? result : free_pages_bytes(snapshot->transaction, 0, &free_bytes);
    if (result != 0) {
        return map_snapshot_fail(snapshot, result, error);
    }
    snapshot->room_bytes = count_room(store, free_bytes);
    enum storage_status status =
        map_store_read_meta(store, snapshot->transaction, &snapshot->meta, &found, error);
    if (status == STORAGE_OK && !found) {
        status = map_snapshot_fail(snapshot, MDB_CORRUPTED, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_read_databases(store, snapshot->transaction, &snapshot->meta, &snapshot->databases,
                                          error);
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT && status == STORAGE_OK; kind++) {
        struct map_row row;
        status = map_store_read_row(store, snapshot->transaction, (enum map_row_kind)kind,
                                    &snapshot->rows[kind], &row, error);
        if (status == STORAGE_OK && snapshot->rows[kind].mv_size == 0 && (stored_rows >> kind & 1) != 0) {
            status = map_snapshot_fail(snapshot, MDB_CORRUPTED, error);
        }
    }
    return status;
}

enum storage_status map_snapshot_open(struct map *map, struct map_snapshot **snapshot,
                                      struct storage_error *error)
{
    const char *broken = map_store_error(map->store);
    if (broken != NULL) {
        return storage_fail(error, STORAGE_CORRUPT, "%s", broken);
    }
    struct map_snapshot *opened = allocate_zeroed(1, sizeof *opened);
    opened->store = map->store;
    lmdb_environment_get_usage(map->store->environment, &opened->file_bytes, &(uint64_t){0});
    opened->next = MAP_CHUNK_META;
    atomic_fetch_add(&map->store->snapshots_count, 1);
    enum storage_status status = map_snapshot_begin(opened, error);
    if (status != STORAGE_OK) {
        map_snapshot_close(opened);
        return status;
    }
    *snapshot = opened;
    return STORAGE_OK;
}

void map_snapshot_close(struct map_snapshot *snapshot)
{
    if (snapshot == NULL) {
        return;
    }
    lmdb_close_cursor(&snapshot->cursor);
    lmdb_close_cursor(&snapshot->nodes.cursor);
    if (snapshot->transaction != NULL) {
        mdb_txn_abort(snapshot->transaction);
    }
    atomic_fetch_sub(&snapshot->store->snapshots_count, 1);
    codec_deinit(&snapshot->codec);
    free(snapshot->edited_row);
    free(snapshot);
}

void map_snapshot_edit_row(struct map_snapshot *snapshot, enum map_row_kind kind,
                           void (*edit)(uint8_t *row, size_t size))
{
    MDB_val *record = &snapshot->rows[kind];
    assert(snapshot->edited_row == NULL && snapshot->next == MAP_CHUNK_META);
    if (record->mv_size > 0) {
        record->mv_data = snapshot->edited_row = allocate_copy(record->mv_data, record->mv_size);
        edit(snapshot->edited_row + MAP_ROW_HEAD_BYTES, record->mv_size - MAP_ROW_HEAD_BYTES);
        map_row_seal(snapshot->edited_row, kind, record->mv_size - MAP_ROW_HEAD_BYTES);
    }
}

const struct map_meta *map_snapshot_get_meta(const struct map_snapshot *snapshot)
{
    return &snapshot->meta;
}

uint64_t map_snapshot_keys_count(const struct map_snapshot *snapshot)
{
    return snapshot->keys_count + snapshot->part_keys;
}

/* The size of the pages that transaction `since` and later ones have freed. An LMDB result. */
static int get_freed_bytes(const struct map_snapshot *snapshot, size_t since, uint64_t *bytes)
{
    MDB_txn *present = NULL; /* the snapshot's transaction does not see what was freed since */
    int result = mdb_txn_begin(snapshot->store->environment, NULL, MDB_RDONLY, &present);
    if (result == 0) {
        result = free_pages_bytes(present, since, bytes);
        mdb_txn_abort(present);
    }
    return result;
}

enum storage_status map_snapshot_get_pinned_bytes(const struct map_snapshot *snapshot, uint64_t *bytes,
                                                  struct storage_error *error)
{
    const int result = get_freed_bytes(snapshot, mdb_txn_id(snapshot->transaction) + 1, bytes);
    return result == 0 ? STORAGE_OK : map_snapshot_fail(snapshot, result, error);
}

/* Free pages in the file count as room. So a second try ends where the first one did, and the file grows no
 * further. A node with a full disk must still be able to make a backup, while its deletions stay within the
 * reserve. */
bool map_snapshot_fills_disk(const struct map_snapshot *snapshot)
{
    enum { LEFT_PART = 8 };   /* of the room that it has taken */
    enum { FULL_TRIES = 3 };  /* a checkpoint's next try may find recycled pages, and sweeps less */
    enum { PINNED_PART = 8 }; /* of the reserve: with less, its end would not help a checkpoint */
    const struct map_store *store = snapshot->store;
    uint64_t file_bytes = 0, pinned = 0, freed = 0;

    if (get_freed_bytes(snapshot, mdb_txn_id(snapshot->transaction) + 1, &pinned) != 0 ||
        get_freed_bytes(snapshot, 0, &freed) != 0) {
        return false; /* the next checkpoint meets the damage */
    }
    lmdb_environment_get_usage(store->environment, &file_bytes, &(uint64_t){0});
    const uint64_t room = count_room(store, freed - min_u64(freed, pinned));
    const uint64_t taken = min_u64(pinned, snapshot->room_bytes - min_u64(snapshot->room_bytes, room));

    return (taken > store->space.reserve_bytes && room < taken / LEFT_PART) ||
           (pinned > store->space.reserve_bytes / PINNED_PART &&
            atomic_load(&store->full_count) >= FULL_TRIES) ||
           (atomic_load(&store->space.low) && file_bytes > snapshot->file_bytes + store->space.reserve_bytes);
}

/* ---- records ---- */

static enum storage_status map_snapshot_refuse(const struct map_snapshot *snapshot,
                                               struct storage_error *error)
{
    const struct map_database *is = &snapshot->databases.parts[snapshot->part];
    return storage_fail(
        error, STORAGE_CORRUPT,
        "%s: part %u of the map holds %llu keys with digest %016llx, its record says %llu and "
        "%016llx. " STORAGE_DAMAGED_ADVICE,
        snapshot->store->directory, snapshot->part, (unsigned long long)snapshot->part_keys,
        (unsigned long long)snapshot->part_digest, (unsigned long long)is->keys,
        (unsigned long long)is->digest);
}

/* At the end of a part. */
static enum storage_status map_snapshot_end_part(struct map_snapshot *snapshot, struct storage_error *error)
{
    const struct map_database *is = &snapshot->databases.parts[snapshot->part];
    if (snapshot->part_keys != is->keys || snapshot->part_digest != is->digest) {
        return map_snapshot_refuse(snapshot, error);
    }
    lmdb_close_cursor(&snapshot->cursor);
    snapshot->keys_count += snapshot->part_keys;
    snapshot->digest += snapshot->part_digest;
    snapshot->part_keys = snapshot->part_digest = 0;
    snapshot->part++;
    return STORAGE_OK;
}

static int map_snapshot_open_table(struct map_snapshot *snapshot, MDB_dbi table, const char *name,
                                   MDB_cursor **cursor)
{
    if (*cursor != NULL) {
        return MDB_SUCCESS;
    }
    snapshot->ahead = read_ahead_open_walk(page_owners_get_file(snapshot->store->environment),
                                           snapshot->transaction, snapshot->store->tables, name);
    return mdb_cursor_open(snapshot->transaction, table, cursor);
}

/* The next record of any part. *found is false after the last one. */
static enum storage_status map_snapshot_move(struct map_snapshot *snapshot, MDB_val *key, MDB_val *value,
                                             bool *found, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    *found = false;
    while (!*found && snapshot->part < MAP_DATABASES && status == STORAGE_OK) {
        const struct map_store_part *part = &snapshot->store->parts[snapshot->part];
        int result = map_snapshot_open_table(snapshot, part->data, part->data_name, &snapshot->cursor);
        result = result != 0 ? result : mdb_cursor_get(snapshot->cursor, key, value, MDB_NEXT);
        *found = result == 0;
        if (result == MDB_NOTFOUND) {
            status = map_snapshot_end_part(snapshot, error);
        } else if (result != 0) {
            status = map_snapshot_fail(snapshot, result, error);
        }
    }
    return status;
}

/* What is copied next. `key_size` is what the stream says, `key` what stands in it. */
static void map_snapshot_set_pieces(struct map_snapshot *snapshot, size_t key_size, MDB_val key,
                                    MDB_val value)
{
    storage_put_u16(snapshot->record_head, (uint16_t)key_size);
    storage_put_u32(snapshot->record_head + 2, (uint32_t)value.mv_size);
    snapshot->pieces[0] = (MDB_val){sizeof snapshot->record_head, snapshot->record_head};
    snapshot->pieces[1] = key;
    snapshot->pieces[2] = value;
    snapshot->piece = 0;
    snapshot->offset = 0;
}

/* Goes to the next record, and checks and counts it. Clears snapshot->at_record at the end. */
static enum storage_status map_snapshot_advance(struct map_snapshot *snapshot, struct storage_error *error)
{
    MDB_val key = {0};
    MDB_val value = {0};
    enum storage_status status = map_snapshot_move(snapshot, &key, &value, &snapshot->at_record, error);
    if (status != STORAGE_OK || !snapshot->at_record) {
        return status;
    }
    struct map_record record;
    read_ahead_in_walk(&snapshot->ahead, &key, &value);
    if (key.mv_data == NULL || !map_name_is_one(key.mv_data, key.mv_size) ||
        value.mv_size > MAP_RECORD_HEAD_BYTES + MAP_STORED_BYTES_MAX ||
        !codec_read_record(&snapshot->codec, &key, &value, &record)) {
        return storage_fail(
            error, STORAGE_CORRUPT,
            "%s: the map holds a damaged key or value (wrong checksum). " STORAGE_DAMAGED_ADVICE,
            snapshot->store->directory);
    }
    /* A long key is in what is stored. */
    const bool is_long = map_name_is_long(key.mv_data);
    const size_t key_size = is_long ? storage_get_u16(record.value.bytes) : key.mv_size - 1;
    map_snapshot_set_pieces(snapshot, key_size, (MDB_val){is_long ? 0 : key_size, (uint8_t *)key.mv_data + 1},
                            value);
    if (record.value.has_nodes) {
        snapshot->nodes_missing[snapshot->part] +=
            map_root_read(key.mv_data, key.mv_size, &record.value).nodes_sum;
    }
    snapshot->part_keys++;
    snapshot->part_digest += record.hash;
    return STORAGE_OK;
}

static enum storage_status map_snapshot_end_nodes(struct map_snapshot *snapshot, struct storage_error *error)
{
    snapshot->has_no_more_nodes = true;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        if (snapshot->nodes_missing[i] != 0) {
            return storage_fail(error, STORAGE_CORRUPT,
                                "%s: in part %u of the map, nodes of collections are missing or too "
                                "many. " STORAGE_DAMAGED_ADVICE,
                                snapshot->store->directory, i);
        }
    }
    return STORAGE_OK;
}

/* The same for nodes, when all records have been read. */
static enum storage_status map_snapshot_advance_node(struct map_snapshot *snapshot,
                                                     struct storage_error *error)
{
    struct live_nodes *nodes = &snapshot->nodes;
    struct map_node node;
    MDB_val key, value;
    if (snapshot->has_no_more_nodes) {
        return STORAGE_OK;
    }
    nodes->store = &snapshot->store->nodes;
    int result = map_snapshot_open_table(snapshot, nodes->store->nodes, "nodes", &nodes->cursor);
    result = result != 0 ? result : node_store_next_live(nodes, &key, &value);
    if (result != 0) {
        return result == MDB_NOTFOUND ? map_snapshot_end_nodes(snapshot, error)
                                      : map_snapshot_fail(snapshot, result, error);
    }
    read_ahead_in_walk(&snapshot->ahead, &key, &value);
    if (!codec_read_node(&snapshot->codec, &key, &value, &node)) {
        return storage_fail(
            error, STORAGE_CORRUPT,
            "%s: the map holds a damaged node of a collection (wrong checksum). " STORAGE_DAMAGED_ADVICE,
            snapshot->store->directory);
    }
    map_snapshot_set_pieces(snapshot, key.mv_size, key, value);
    snapshot->nodes_missing[*(const uint8_t *)key.mv_data] -= node.hash;
    snapshot->at_record = true;
    return STORAGE_OK;
}

/* Copies as much of the present record as there is room for, and returns how much. */
static size_t map_snapshot_copy(struct map_snapshot *snapshot, uint8_t *to, size_t room)
{
    size_t copied = 0;
    while (snapshot->piece < 3) {
        const MDB_val *piece = &snapshot->pieces[snapshot->piece];
        size_t left = piece->mv_size - snapshot->offset;
        size_t size = left < room - copied ? left : room - copied;
        if (size > 0) {
            memcpy(to + copied, (const uint8_t *)piece->mv_data + snapshot->offset, size);
        }
        copied += size;
        snapshot->offset += size;
        if (size < left) {
            return copied;
        }
        snapshot->piece++;
        snapshot->offset = 0;
    }
    snapshot->at_record = false;
    return copied;
}

/* With records or with nodes, as snapshot->next says. *size is 0 if none is left. */
static enum storage_status map_snapshot_fill(struct map_snapshot *snapshot, uint8_t *body, size_t room,
                                             size_t *size, struct storage_error *error)
{
    *size = 0;
    while (*size < room) {
        if (!snapshot->at_record) {
            enum storage_status status = snapshot->next == MAP_CHUNK_NODES
                                             ? map_snapshot_advance_node(snapshot, error)
                                             : map_snapshot_advance(snapshot, error);
            if (status != STORAGE_OK || !snapshot->at_record) {
                return status;
            }
        }
        *size += map_snapshot_copy(snapshot, body + *size, room - *size);
    }
    return STORAGE_OK;
}

/* ---- chunks ---- */

static size_t map_snapshot_put_meta(const struct map_snapshot *snapshot, uint8_t *body, size_t room)
{
    assert(room >= STORAGE_RECORD_HEAD_BYTES + MAP_META_FIXED_BYTES + (size_t)snapshot->meta.membership_size);
    return map_meta_encode(body, &snapshot->meta);
}

/* MAP_ROWS_COUNT: all have been read. */
static int map_snapshot_next_row(const struct map_snapshot *snapshot)
{
    int kind = 0;
    while (kind < MAP_ROWS_COUNT && snapshot->rows[kind].mv_size == 0) {
        kind++;
    }
    return kind;
}

static size_t map_snapshot_put_row(MDB_val *left, uint8_t *body, size_t room)
{
    const size_t size = left->mv_size < room ? left->mv_size : room;
    memcpy(body, left->mv_data, size);
    *left = (MDB_val){left->mv_size - size, (uint8_t *)left->mv_data + size};
    return size;
}

static size_t map_snapshot_put_end(const struct map_snapshot *snapshot, uint8_t *body, size_t room)
{
    assert(room >= MAP_CHUNK_END_BYTES);
    storage_put_u64(body, snapshot->keys_count);
    storage_put_u64(body + 8, snapshot->digest);
    return MAP_CHUNK_END_BYTES;
}

enum storage_status map_snapshot_read(struct map_snapshot *snapshot, uint8_t *chunk, size_t capacity,
                                      size_t *size, struct storage_error *error)
{
    assert(capacity > MAP_CHUNK_HEAD_BYTES);
    uint8_t *body = chunk + MAP_CHUNK_HEAD_BYTES;
    size_t room = (capacity < MAP_CHUNK_BYTES_MAX ? capacity : MAP_CHUNK_BYTES_MAX) - MAP_CHUNK_HEAD_BYTES;
    size_t body_size = 0;
    enum storage_status status = STORAGE_OK;
    *size = 0;
    if (snapshot->ended) {
        return STORAGE_OK;
    }
    enum map_chunk_kind kind = snapshot->next;
    const int row = map_snapshot_next_row(snapshot);
    if (kind == MAP_CHUNK_META) {
        body_size = map_snapshot_put_meta(snapshot, body, room);
        snapshot->next = MAP_CHUNK_RECORDS;
    } else if (row < MAP_ROWS_COUNT) {
        kind = (enum map_chunk_kind)(MAP_CHUNK_SCRIPTS + row);
        body_size = map_snapshot_put_row(&snapshot->rows[row], body, room);
    } else {
        status = map_snapshot_fill(snapshot, body, room, &body_size, error);
    }
    if (status == STORAGE_OK && body_size == 0 && kind == MAP_CHUNK_RECORDS) {
        kind = snapshot->next = MAP_CHUNK_NODES;
        status = map_snapshot_fill(snapshot, body, room, &body_size, error);
    }
    if (status == STORAGE_OK && body_size == 0) {
        kind = MAP_CHUNK_END;
        body_size = map_snapshot_put_end(snapshot, body, room);
        snapshot->ended = true;
    }
    if (status != STORAGE_OK) {
        return status;
    }
    map_chunk_seal(&snapshot->chain, chunk, kind, body_size);
    *size = MAP_CHUNK_HEAD_BYTES + body_size;
    return STORAGE_OK;
}
