/* map_loader.c: see map_loader.h.
 *
 * Transactions are of bounded size, so that LMDB's list of dirty pages never overflows. Before each commit
 * the file is extended by what it may need at most (space_reserve.h), so that a full disk shows as such;
 * after it the kernel is told to begin writing, so that the one sync at the end is a short one.
 */
#include "map_loader.h"

#include "allocate.h"
#include "key_sorter.h"
#include "lmdb_environment.h"
#include "map_stream.h"
#include "map_structure.h"
#include "storage_bytes.h"
#include "storage_file.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

enum {
    SORT_BYTES = 64 * 1024 * 1024,
    BATCH_BYTES = 8 * 1024 * 1024, /* of pages that a transaction may dirty, roughly */
    STEP_PAIRS = 32 * 1024,        /* of an index, in one step of finishing */
    BRANCHES_BYTES = 512 * 1024,   /* what a transaction changes beside leaves: branches, roots, free list */
    NODE_BYTES = 64,               /* what a node has beside its bytes, roughly */
};

enum map_loader_phase {
    MAP_LOADER_TAKES_CHUNKS,
    MAP_LOADER_BUILDS_SCAN,
    MAP_LOADER_BUILDS_EXPIRY,
    MAP_LOADER_SEALS,
    MAP_LOADER_FINISHED,
};

struct map_loader {
    struct map_store store; /* its environment and tables; nothing is read through it */
    enum map_loader_phase phase;
    struct map_stream *stream;
    struct key_sorter *scan;
    struct key_sorter *expiry;
    MDB_txn *transaction; /* NULL between batches */
    MDB_cursor *cursor;   /* of the table that is filled */
    MDB_dbi table;        /* it */
    uint64_t batch_bytes; /* of pages that the transaction may have dirtied */
    size_t page_bytes;
    bool has_pair; /* of this index, in this transaction or before: the last one's number follows */
    uint64_t last_number;
    uint64_t expiring_keys[MAP_DATABASES]; /* of each part */
    uint8_t *membership;                   /* in place of the stream's, or NULL */
    uint32_t membership_size;
    struct stored_count stored;
    struct compressor compressor; /* from the first record on */
};

static enum storage_status map_loader_fail(const struct map_loader *loader, int result,
                                           struct storage_error *error)
{
    return storage_fail_unfinished_lmdb(error, result, loader->store.directory, "loading a snapshot");
}

/* ---- transactions ---- */

/* The next items go to the end of this table. */
static enum storage_status map_loader_begin(struct map_loader *loader, MDB_dbi table,
                                            struct storage_error *error)
{
    int result = MDB_SUCCESS;
    if (loader->transaction == NULL) {
        result = mdb_txn_begin(loader->store.environment, NULL, 0, &loader->transaction);
        loader->batch_bytes = BRANCHES_BYTES;
    }
    if (result == 0 && (loader->cursor == NULL || loader->table != table)) {
        lmdb_close_cursor(&loader->cursor);
        loader->has_pair = loader->has_pair && loader->table == table;
        loader->table = table;
        result = mdb_cursor_open(loader->transaction, table, &loader->cursor);
    }
    return result == 0 ? STORAGE_OK : map_loader_fail(loader, result, error);
}

/* Room for the transaction; what is free within the file hardly counts, for most of it comes at its end. */
static enum storage_status map_loader_reserve(struct map_loader *loader, struct storage_error *error)
{
    uint64_t pages = loader->batch_bytes / loader->page_bytes + 1;
    const struct space_need need = {.pages = pages, .run_pages = pages};
    return space_reserve_ensure(&loader->store.space, &need, error);
}

static enum storage_status map_loader_commit(struct map_loader *loader, struct storage_error *error)
{
    int file = -1;
    if (loader->transaction == NULL) {
        return STORAGE_OK;
    }
    lmdb_close_cursor(&loader->cursor);
    enum storage_status status = map_loader_reserve(loader, error);
    if (status != STORAGE_OK) {
        mdb_txn_abort(loader->transaction);
        loader->transaction = NULL;
        return status;
    }
    int result = copied_pages_commit(&(struct copied_pages){.transaction = loader->transaction});
    loader->transaction = NULL;
    if (result == 0 && (result = mdb_env_get_fd(loader->store.environment, &file)) == 0) {
        storage_start_writing_back(file);
    }
    return result == 0 ? STORAGE_OK : map_loader_fail(loader, result, error);
}

/* The pages that an item dirties: leaves may stay half empty, a value that does not fit into half a page gets
 * pages of its own. */
static void map_loader_count(struct map_loader *loader, size_t key_size, size_t size)
{
    size_t node = NODE_BYTES + key_size;
    bool has_pages = size > loader->page_bytes / 4;
    loader->batch_bytes += has_pages ? 2 * node + size + loader->page_bytes + NODE_BYTES : 2 * (node + size);
}

static int map_loader_append(struct map_loader *loader, const struct map_stream_record *record)
{
    struct compressor *compressor = &loader->compressor;
    const MDB_val name = map_store_borrow(record->name, record->name_size);
    if (compressor->page_bytes == 0) {
        compressor_init(compressor, loader->store.compression, map_loader_get_meta(loader)->rules_version,
                        loader->page_bytes);
    }
    map_loader_count(loader, record->name_size, record->size);
    if (!record->is_node) {
        return compressor_put_record(compressor, loader->cursor, MDB_APPEND, record->part, name,
                                     &record->decoded);
    }
    const struct map_node plain = {record->bytes + MAP_NODE_HEAD_BYTES, record->size - MAP_NODE_HEAD_BYTES,
                                   storage_get_u64(record->bytes)};
    const struct prepared_node node = compressor_prepare_node(compressor, name, plain);
    return compressor_put_node(compressor, loader->cursor, MDB_APPEND, &node);
}

/* ---- chunks ---- */

/* Notes a key for the indexes, and counts it. */
static enum storage_status map_loader_index(struct map_loader *loader, const struct map_stream_record *record,
                                            struct storage_error *error)
{
    struct key_sorter_pair pair = {
        .part = (uint8_t)record->part,
        .number =
            map_name_hash(map_stream_get_meta(loader->stream)->hash_seed, record->name, record->name_size),
        .name = record->name,
        .name_size = record->name_size,
    };
    loader->stored.parts[record->part] +=
        stored_bytes_of(record->name, record->name_size, &record->decoded.value);
    enum storage_status status = key_sorter_add(loader->scan, &pair, error);
    if (status == STORAGE_OK && record->decoded.value.expiry_ms != 0) {
        pair.number = record->decoded.value.expiry_ms;
        loader->expiring_keys[record->part]++;
        status = key_sorter_add(loader->expiry, &pair, error);
    }
    return status;
}

static enum storage_status map_loader_take_record(void *context, const struct map_stream_record *record,
                                                  struct storage_error *error)
{
    struct map_loader *loader = context;
    const MDB_dbi table =
        record->is_node ? loader->store.nodes.nodes : loader->store.parts[record->part].data;
    enum storage_status status = map_loader_begin(loader, table, error);
    if (status != STORAGE_OK) {
        return status;
    }
    int result = map_loader_append(loader, record);
    if (result != 0) {
        return map_loader_fail(loader, result, error);
    }
    status = record->is_node ? STORAGE_OK : map_loader_index(loader, record, error);
    if (status == STORAGE_OK && loader->batch_bytes >= BATCH_BYTES) {
        status = map_loader_commit(loader, error);
    }
    return status;
}

enum storage_status map_loader_add(struct map_loader *loader, const uint8_t *chunk, size_t size,
                                   struct storage_error *error)
{
    assert(loader->phase == MAP_LOADER_TAKES_CHUNKS);
    return map_stream_add(loader->stream, chunk, size, error);
}

bool map_loader_has_row(const struct map_loader *loader, enum map_row_kind kind)
{
    size_t size = 0;
    (void)map_stream_get_row(loader->stream, kind, &size);
    return size > 0;
}

const struct map_meta *map_loader_get_meta(const struct map_loader *loader)
{
    return map_stream_get_meta(loader->stream);
}

uint64_t map_loader_keys_count(const struct map_loader *loader)
{
    return map_stream_keys_count(loader->stream);
}

bool map_loader_is_complete(const struct map_loader *loader)
{
    return map_stream_is_complete(loader->stream);
}

/* ---- creating, destroying ---- */

static enum storage_status map_loader_remove_folder(const char *directory, struct storage_error *error)
{
    struct stat information;
    if (lstat(directory, &information) != 0 && errno == ENOENT) {
        return STORAGE_OK;
    }
    return storage_remove_directory(directory, error);
}

static enum storage_status map_loader_open(struct map_loader *loader, size_t map_bytes,
                                           struct storage_error *error)
{
    const struct lmdb_environment_options environment = {
        .directory = loader->store.directory,
        .map_bytes = map_bytes,
        .tables_max = MAP_STORE_TABLES_MAX,
        .read_ahead = false,
    };
    enum storage_status status = map_loader_remove_folder(loader->store.directory, error);
    if (status == STORAGE_OK) {
        status = storage_create_directory(loader->store.directory, error);
    }
    if (status == STORAGE_OK) {
        status = lmdb_environment_open_unsynced(&environment, &loader->store.environment, error);
    }
    if (status == STORAGE_OK) {
        status = page_stamps_open(loader->store.environment, loader->store.directory, &loader->store.stamps,
                                  error);
    }
    if (status == STORAGE_OK) {
        status = space_reserve_open(&loader->store.space, loader->store.environment, loader->store.directory,
                                    0, false, error);
    }
    if (status != STORAGE_OK) {
        return status == STORAGE_UNREADABLE ? STORAGE_FAILED : status; /* it is no live file */
    }
    MDB_stat statistics;
    int result = mdb_env_stat(loader->store.environment, &statistics);
    assert(result == 0);
    loader->page_bytes = statistics.ms_psize;
    result = mdb_txn_begin(loader->store.environment, NULL, 0, &loader->transaction);
    if (result == 0) {
        result = map_store_open_tables(&loader->store, loader->transaction);
    }
    loader->batch_bytes = BRANCHES_BYTES;
    return result == 0 ? map_loader_commit(loader, error) : map_loader_fail(loader, result, error);
}

enum storage_status map_loader_create(const struct map_loader_options *options, struct map_loader **loader,
                                      struct storage_error *error)
{
    struct map_loader *created = allocate_zeroed(1, sizeof *created);
    const size_t sort_bytes = options->sort_bytes > 0 ? options->sort_bytes : SORT_BYTES;
    created->store.directory = allocate_format("%s", options->directory);
    created->store.compression.method = options->compression;
    created->stream = map_stream_create(map_loader_take_record, created);
    created->scan = key_sorter_create(options->directory, sort_bytes);
    created->expiry = key_sorter_create(options->directory, sort_bytes);
    if (options->membership != NULL) {
        assert(options->membership_size <= MAP_MEMBERSHIP_BYTES_MAX);
        created->membership = allocate((size_t)options->membership_size + 1);
        created->membership_size = options->membership_size;
        memcpy(created->membership, options->membership, options->membership_size);
    }
    enum storage_status status = map_loader_open(created, options->map_bytes, error);
    if (status != STORAGE_OK) {
        map_loader_destroy(created);
        return status;
    }
    *loader = created;
    return STORAGE_OK;
}

static void map_loader_close_environment(struct map_loader *loader)
{
    lmdb_close_cursor(&loader->cursor);
    if (loader->transaction != NULL) {
        mdb_txn_abort(loader->transaction);
        loader->transaction = NULL;
    }
    if (loader->store.environment != NULL) {
        page_stamps_close(loader->store.stamps);
        mdb_env_close(loader->store.environment);
        loader->store.environment = NULL;
    }
}

void map_loader_destroy(struct map_loader *loader)
{
    if (loader == NULL) {
        return;
    }
    map_loader_close_environment(loader);
    if (loader->phase != MAP_LOADER_FINISHED) {
        /* What cannot be removed now is removed by the next load or start. */
        struct storage_error error;
        enum storage_status ignored = map_loader_remove_folder(loader->store.directory, &error);
        (void)ignored;
    }
    compressor_deinit(&loader->compressor);
    map_stream_destroy(loader->stream);
    key_sorter_destroy(loader->scan);
    key_sorter_destroy(loader->expiry);
    free(loader->membership);
    free(loader->store.directory);
    free(loader);
}

/* ---- finishing ---- */

static int map_loader_append_pair(struct map_loader *loader, const struct key_sorter_pair *pair,
                                  bool big_endian)
{
    uint8_t number[8];
    if (big_endian) {
        storage_put_u64_big(number, pair->number);
    } else {
        storage_put_u64(number, pair->number);
    }
    bool again = loader->has_pair && pair->number == loader->last_number;
    loader->has_pair = true;
    loader->last_number = pair->number;
    MDB_val name = map_store_borrow(pair->name, pair->name_size);
    map_loader_count(loader, sizeof number, pair->name_size);
    return mdb_cursor_put(loader->cursor, &(MDB_val){sizeof number, number}, &name,
                          again ? MDB_APPENDDUP : MDB_APPEND);
}

/* Fills an index of all parts with the next pairs; *ended: there are no more. */
static enum storage_status map_loader_fill(struct map_loader *loader, struct key_sorter *sorter,
                                           bool is_expiry, bool *ended, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    *ended = false;
    for (int i = 0; i < STEP_PAIRS && status == STORAGE_OK && !*ended; i++) {
        struct key_sorter_pair pair;
        bool found = false;
        status = key_sorter_next(sorter, &pair, &found, error);
        *ended = status == STORAGE_OK && !found;
        if (status == STORAGE_OK && found) {
            const struct map_store_part *part = &loader->store.parts[pair.part];
            status = map_loader_begin(loader, is_expiry ? part->expiry : part->scan, error);
        }
        if (status == STORAGE_OK && found) {
            int result = map_loader_append_pair(loader, &pair, is_expiry);
            status = result == 0 ? STORAGE_OK : map_loader_fail(loader, result, error);
        }
    }
    return status == STORAGE_OK ? map_loader_commit(loader, error) : status;
}

/* As they came. An LMDB result. */
static int map_loader_put_rows(struct map_loader *loader)
{
    int result = MDB_SUCCESS;
    for (int kind = 0; kind < MAP_ROWS_COUNT && result == 0; kind++) {
        MDB_val reserved = {0};
        const uint8_t *record =
            map_stream_get_row(loader->stream, (enum map_row_kind)kind, &reserved.mv_size);
        if (reserved.mv_size == 0) {
            continue;
        }
        loader->batch_bytes += reserved.mv_size + 2 * loader->page_bytes;
        result =
            map_store_reserve_row(&loader->store, loader->transaction, (enum map_row_kind)kind, &reserved);
        if (result == 0) {
            memcpy(reserved.mv_data, record, reserved.mv_size);
        }
    }
    return result;
}

/* An LMDB result. */
static int map_loader_check_counts(const struct map_loader *loader)
{
    int result = MDB_SUCCESS;
    uint64_t keys = 0;
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        const struct map_store_part *part = &loader->store.parts[i];
        MDB_stat data = {0}, scan = {0}, expiry = {0};
        result = mdb_stat(loader->transaction, part->data, &data);
        result = result != 0 ? result : mdb_stat(loader->transaction, part->scan, &scan);
        result = result != 0 ? result : mdb_stat(loader->transaction, part->expiry, &expiry);
        assert(result != 0 ||
               (scan.ms_entries == data.ms_entries && expiry.ms_entries == loader->expiring_keys[i]));
        keys += data.ms_entries;
    }
    assert(result != 0 || keys == map_stream_keys_count(loader->stream));
    return result;
}

/* The last transaction: every key is in `scan`, every one that expires in `expiry`; now meta may say so. */
static enum storage_status map_loader_seal(struct map_loader *loader, struct storage_error *error)
{
    struct map_store *store = &loader->store;
    enum storage_status status = map_loader_begin(loader, store->meta, error);
    if (status != STORAGE_OK) {
        return status;
    }
    struct map_meta *meta = allocate(sizeof *meta);
    *meta = *map_stream_get_meta(loader->stream);
    if (loader->membership != NULL) {
        memcpy(meta->membership, loader->membership, loader->membership_size);
        meta->membership_size = loader->membership_size;
    }
    int result = map_loader_check_counts(loader);
    if (result == 0) {
        result = map_store_put_meta(store, loader->transaction, meta);
        result = result != 0 ? result : map_loader_put_rows(loader);
        result = result != 0 ? result
                             : saved_pages_put(loader->transaction, store->meta, &loader->compressor.saved);
    }
    if (result == 0) {
        loader->stored.part = MAP_DATABASES;
        result = stored_bytes_put(loader->transaction, store->meta, &loader->stored, meta->applied_index);
        result =
            result != 0 ? result : map_structure_put_count(store, loader->transaction, meta->applied_index);
    }
    free(meta);
    return result == 0 ? map_loader_commit(loader, error) : map_loader_fail(loader, result, error);
}

/* Makes all of it durable, and closes it. */
static enum storage_status map_loader_sync(struct map_loader *loader, struct storage_error *error)
{
    int result = page_stamps_sync(loader->store.stamps);
    result = result != 0 ? result : lmdb_environment_sync(loader->store.environment);
    if (result != 0) {
        return map_loader_fail(loader, result, error);
    }
    enum storage_status status = storage_sync_directory(loader->store.directory, error);
    if (status == STORAGE_OK) {
        map_loader_close_environment(loader);
    }
    return status;
}

enum storage_status map_loader_finish(struct map_loader *loader, bool *finished, struct storage_error *error)
{
    assert(map_loader_is_complete(loader));
    bool ended = false;
    enum storage_status status = STORAGE_OK;
    *finished = false;
    switch (loader->phase) {
    case MAP_LOADER_TAKES_CHUNKS:
        status = map_loader_commit(loader, error);
        if (status == STORAGE_OK) {
            status = key_sorter_sort(loader->scan, error);
        }
        loader->phase = MAP_LOADER_BUILDS_SCAN;
        break;
    case MAP_LOADER_BUILDS_SCAN:
        status = map_loader_fill(loader, loader->scan, false, &ended, error);
        if (status == STORAGE_OK && ended) {
            status = key_sorter_sort(loader->expiry, error);
            loader->has_pair = false;
            loader->phase = MAP_LOADER_BUILDS_EXPIRY;
        }
        break;
    case MAP_LOADER_BUILDS_EXPIRY:
        status = map_loader_fill(loader, loader->expiry, true, &ended, error);
        loader->phase = ended ? MAP_LOADER_SEALS : loader->phase;
        break;
    case MAP_LOADER_SEALS:
        status = map_loader_seal(loader, error);
        if (status == STORAGE_OK) {
            status = map_loader_sync(loader, error);
        }
        *finished = status == STORAGE_OK;
        loader->phase = *finished ? MAP_LOADER_FINISHED : loader->phase;
        break;
    case MAP_LOADER_FINISHED:
        abort();
    }
    return status;
}
