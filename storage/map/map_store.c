/* map_store.c: opening and reading the map's environment; see map_store.h. Writing is in map_store_write.c.
 */
#include "map_store.h"

#include "free_pages.h"
#include "lmdb_environment.h"
#include "lmdb_page.h"
#include "storage_bytes.h"
#include "storage_file.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"
#include "storage_memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

const char *map_store_error(const struct map_store *store)
{
    return atomic_load(&store->broken) ? store->error_text : NULL;
}

void map_store_break(struct map_store *store, const char *format, ...)
{
    if (atomic_load(&store->broken)) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(store->error_text, sizeof store->error_text, format, arguments);
    va_end(arguments);
    atomic_store(&store->broken, true);
}

static void map_store_break_lmdb(struct map_store *store, int result, const char *doing)
{
    map_store_break(store, "%s: failed while %s: %s. " STORAGE_DAMAGED_ADVICE, store->directory, doing,
                    mdb_strerror(result));
}

static void map_store_break_key(struct map_store *store, const uint8_t *name, size_t name_size,
                                const char *what)
{
    map_store_break(store, "%s: the key with hash %016llx %s. " STORAGE_DAMAGED_ADVICE, store->directory,
                    (unsigned long long)map_name_hash(0, name, name_size), what);
}

/* ---- opening ---- */

int map_store_get_meta(const struct map_store *store, MDB_txn *transaction, MDB_val *record)
{
    char name[] = MAP_META_NAME;
    MDB_val key = {sizeof name - 1, name};
    return mdb_get(transaction, store->meta, &key, record);
}

enum storage_status map_store_read_meta(const struct map_store *store, MDB_txn *transaction,
                                        struct map_meta *meta, bool *found, struct storage_error *error)
{
    MDB_val record;
    int result = map_store_get_meta(store, transaction, &record);
    *found = result == 0;
    if (result == MDB_NOTFOUND) {
        return STORAGE_OK;
    }
    return result == 0 ? map_meta_decode(record.mv_data, record.mv_size, store->directory, meta, error)
                       : storage_fail_lmdb(error, result, store->directory, "reading the map's meta record");
}

int map_store_put_meta(struct map_store *store, MDB_txn *transaction, const struct map_meta *meta)
{
    uint8_t *record =
        storage_allocate(STORAGE_RECORD_HEAD_BYTES + MAP_META_FIXED_BYTES + (size_t)meta->membership_size);
    char name[] = MAP_META_NAME;
    MDB_val key = {sizeof name - 1, name};
    MDB_val value = {map_meta_encode(record, meta), record};
    int result = mdb_put(transaction, store->meta, &key, &value, 0);
    free(record);
    return result;
}

static MDB_val row_key(enum map_row_kind kind)
{
    return (MDB_val){strlen(map_row_name(kind)), (void *)(uintptr_t)map_row_name(kind)};
}

enum storage_status map_store_read_row(const struct map_store *store, MDB_txn *transaction,
                                       enum map_row_kind kind, MDB_val *record, struct map_row *row,
                                       struct storage_error *error)
{
    MDB_val key = row_key(kind);
    const int result = mdb_get(transaction, store->meta, &key, record);
    if (result == MDB_NOTFOUND) {
        *record = (MDB_val){0};
        *row = (struct map_row){0};
        return STORAGE_OK;
    }
    return result == 0
               ? map_row_decode(record->mv_data, record->mv_size, store->directory, kind, row, error)
               : storage_fail_lmdb(error, result, store->directory, "reading what the map keeps beside keys");
}

enum storage_status map_store_read_databases(const struct map_store *store, MDB_txn *transaction,
                                             struct map_meta *meta, struct map_databases *databases,
                                             struct storage_error *error)
{
    MDB_val record;
    struct map_row row;
    enum storage_status status =
        map_store_read_row(store, transaction, MAP_ROW_DATABASES, &record, &row, error);
    if (status == STORAGE_OK && !map_databases_read(databases, meta, &row)) {
        status =
            storage_fail(error, STORAGE_CORRUPT,
                         "%s: the record of databases is damaged. " STORAGE_DAMAGED_ADVICE, store->directory);
    }
    if (status == STORAGE_OK) {
        map_databases_sum(databases, meta);
    }
    return status;
}

int map_store_reserve_row(struct map_store *store, MDB_txn *transaction, enum map_row_kind kind,
                          MDB_val *record)
{
    MDB_val key = row_key(kind);
    return mdb_put(transaction, store->meta, &key, record, MDB_RESERVE);
}

/* `flag`: MDB_CREATE, or 0. */
static int open_part(struct map_store_part *part, unsigned number, unsigned flag, MDB_txn *transaction)
{
    const struct {
        const char *name;
        unsigned flags;
        MDB_dbi *table;
    } tables[] = {
        {"scan", MDB_DUPSORT | MDB_INTEGERKEY, &part->scan},
        {"expiry", MDB_DUPSORT, &part->expiry},
        {"data", 0, &part->data},
    };
    int result = MDB_SUCCESS;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0] && result == 0; i++) {
        char *const name = part->data_name; /* in the end it is that of `data` */
        (void)snprintf(name, sizeof part->data_name, number == 0 ? "%s" : "%s.%u", tables[i].name, number);
        result = mdb_dbi_open(transaction, name, flag | tables[i].flags, tables[i].table);
    }
    return result;
}

/* A new map has no tables. One that an older kvd made has those of part 0, or all but those of nodes. Any
 * other one has all of them: who made a missing one anew would hide that its name is damaged. */
int map_store_open_tables(struct map_store *store, MDB_txn *transaction)
{
    MDB_stat statistics = {0};
    int result = mdb_dbi_open(transaction, NULL, 0, &store->tables);
    result = result != 0 ? result : mdb_stat(transaction, store->tables, &statistics);
    const unsigned first_flag = statistics.ms_entries == 0 ? MDB_CREATE : 0;
    const unsigned flag = statistics.ms_entries <= MAP_STORE_OLD_TABLES_MAX ? MDB_CREATE : 0;
    result = result != 0 ? result : mdb_dbi_open(transaction, "meta", first_flag, &store->meta);
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        result = open_part(&store->parts[i], i, i == 0 ? first_flag : flag, transaction);
    }
    if (result == 0) {
        result = node_store_open(&store->nodes, transaction,
                                 statistics.ms_entries <= MAP_STORE_KEY_TABLES_MAX ? MDB_CREATE : 0);
    }
    return result == MDB_NOTFOUND ? MDB_CORRUPTED : result;
}

/* Room for the tables that the map lacks. */
static enum storage_status reserve_for_tables(struct map_store *store, struct storage_error *error)
{
    MDB_stat tables = {0};
    const int result = mdb_env_stat(store->environment, &tables);
    assert(result == 0);
    enum storage_status status =
        space_reserve_ensure(&store->space, &(struct space_need){.pages = SPACE_SMALL_PAGES}, error);
    if (status != STORAGE_FULL || tables.ms_entries <= MAP_STORE_OLD_TABLES_MAX) {
        return status;
    }
    /* Only those of nodes, if any: for each a way down to its name, on which every page may split. */
    const struct space_need need = {.pages = UINT64_C(2) * NODE_STORE_TABLES * (tables.ms_depth + 1)};
    return tables.ms_entries > MAP_STORE_KEY_TABLES_MAX ? STORAGE_OK
                                                        : space_reserve_ensure(&store->space, &need, error);
}

/* Opens the tables, and gives a new map its first meta record. */
static enum storage_status map_store_prepare(struct map_store *store, uint64_t hash_seed,
                                             struct map_meta *meta, struct storage_error *error)
{
    MDB_txn *transaction = NULL;
    MDB_stat statistics = {0};
    bool found = false;
    enum storage_status status = reserve_for_tables(store, error);
    if (status != STORAGE_OK) {
        return status;
    }
    int result = mdb_txn_begin(store->environment, NULL, 0, &transaction);
    if (result != 0) {
        return storage_fail_lmdb(error, result, store->directory, "opening the map");
    }
    result = map_store_open_tables(store, transaction);
    if (result == 0) {
        status = map_store_read_meta(store, transaction, meta, &found, error);
        result = mdb_stat(transaction, store->parts[0].data, &statistics);
    }
    if (result == 0 && status == STORAGE_OK && !found) {
        if (statistics.ms_entries > 0) {
            status =
                storage_fail(error, STORAGE_CORRUPT,
                             "%s: a map without its meta record. " STORAGE_DAMAGED_ADVICE, store->directory);
        }
        meta->hash_seed = hash_seed;
        result = map_store_put_meta(store, transaction, meta);
    }
    if (result != 0 || status != STORAGE_OK) {
        mdb_txn_abort(transaction);
        return result == 0 ? status : storage_fail_lmdb(error, result, store->directory, "opening the map");
    }
    result = mdb_txn_commit(transaction);
    return result == 0 ? STORAGE_OK : storage_fail_lmdb(error, result, store->directory, "creating the map");
}

static int measure_part(struct map_store_part *part, MDB_txn *reader)
{
    const MDB_dbi tables[] = {part->data, part->scan, part->expiry};
    MDB_stat statistics[3] = {{0}};
    int result = MDB_SUCCESS;
    for (size_t i = 0; i < 3 && result == 0; i++) {
        result = mdb_stat(reader, tables[i], &statistics[i]);
    }
    part->branch_pages = (uint64_t)statistics[0].ms_branch_pages + statistics[1].ms_branch_pages +
                         statistics[2].ms_branch_pages;
    part->keys = statistics[0].ms_entries;
    part->data_leaves = statistics[0].ms_leaf_pages;
    part->scan_leaves = statistics[1].ms_leaf_pages;
    part->large_value_pages = statistics[0].ms_overflow_pages;
    part->expiring_count = statistics[2].ms_entries;
    return result;
}

static int map_store_measure(struct map_store *store)
{
    uint64_t file_bytes = 0;
    uint64_t map_bytes = 0;
    uint64_t free_bytes = 0;
    lmdb_environment_get_usage(store->environment, &file_bytes, &map_bytes);
    int result = free_pages_bytes(store->reader, 0, &free_bytes);
    store->used_bytes = file_bytes - free_bytes;
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        result = measure_part(&store->parts[i], store->reader);
    }
    return result != 0 ? result : node_store_measure(&store->nodes, store->reader);
}

static enum storage_status map_store_begin_reading(struct map_store *store, struct storage_error *error)
{
    MDB_stat statistics;
    int result = mdb_env_stat(store->environment, &statistics);
    store->page_bytes = statistics.ms_psize;
    if (result == 0) {
        result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &store->reader);
    }
    if (result == 0) {
        result = map_store_measure(store);
    }
    return result == 0 ? STORAGE_OK : storage_fail_lmdb(error, result, store->directory, "reading the map");
}

/* Has each part as many keys as it should? */
static enum storage_status check_counts(const struct map_store *store, const struct map_databases *databases,
                                        struct storage_error *error)
{
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        if (store->parts[i].keys != databases->parts[i].keys) {
            return storage_fail(
                error, STORAGE_CORRUPT,
                "%s: part %u of the map holds %llu keys, its meta record says %llu. " STORAGE_DAMAGED_ADVICE,
                store->directory, i, (unsigned long long)store->parts[i].keys,
                (unsigned long long)databases->parts[i].keys);
        }
    }
    return STORAGE_OK;
}

enum storage_status map_store_open(const struct map_store_options *options, struct map_store **store,
                                   struct map_meta *meta, struct map_databases *databases,
                                   struct storage_error *error)
{
    struct map_store *opened = storage_allocate_zero(sizeof *opened);
    opened->directory = storage_format("%s", options->directory);
    *meta = (struct map_meta){0};
    const struct lmdb_environment_options environment = {
        .directory = options->directory,
        .map_bytes = options->map_bytes,
        .tables_max = MAP_STORE_TABLES_MAX,
        .read_ahead = false,
    };
    enum storage_status status = storage_create_directory(options->directory, error);
    if (status == STORAGE_OK) {
        status = lmdb_environment_open(&environment, &opened->environment, error);
    }
    if (status == STORAGE_OK) {
        status = space_reserve_open(&opened->space, opened->environment, opened->directory,
                                    options->reserve_bytes, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_prepare(opened, options->hash_seed, meta, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_begin_reading(opened, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_read_databases(opened, opened->reader, meta, databases, error);
    }
    if (status == STORAGE_OK) {
        status = check_counts(opened, databases, error);
    }
    if (status != STORAGE_OK) {
        map_store_close(opened);
        return status;
    }
    *store = opened;
    return STORAGE_OK;
}

static void close_cursors(struct map_store_part *part)
{
    struct map_store_cursor *const cursors[] = {&part->scan_cursor,
                                                &part->expiry_cursors[MAP_EXPIRY_LOG_TIME],
                                                &part->expiry_cursors[MAP_EXPIRY_WALL_CLOCK]};
    for (size_t i = 0; i < sizeof cursors / sizeof cursors[0]; i++) {
        if (cursors[i]->lmdb != NULL) {
            mdb_cursor_close(cursors[i]->lmdb);
        }
        *cursors[i] = (struct map_store_cursor){0};
    }
}

static void map_store_close_cursors(struct map_store *store)
{
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        close_cursors(&store->parts[i]);
    }
}

void map_store_close(struct map_store *store)
{
    if (store == NULL) {
        return;
    }
    assert(atomic_load(&store->snapshots_count) == 0);
    map_store_close_cursors(store);
    if (store->reader != NULL) {
        mdb_txn_abort(store->reader);
    }
    mdb_env_close(store->environment);
    free(store->directory);
    free(store);
}

/* ---- reading ---- */

/* A long key must be before its value, even if nobody checks the hash. */
static bool has_form(const uint8_t *name, size_t name_size, const MDB_val *stored, struct map_record *record)
{
    struct map_key key;
    if (!map_record_decode(stored->mv_data, stored->mv_size, record)) {
        return false;
    }
    struct map_value value = record->value;
    return map_record_get_key(name, name_size, &value, &key);
}

bool map_store_decode(struct map_store *store, const uint8_t *name, size_t name_size, const MDB_val *stored,
                      enum map_store_check check, struct map_record *record)
{
    if (!has_form(name, name_size, stored, record)) {
        map_store_break_key(store, name, name_size, "has a damaged header");
        return false;
    }
    if ((check == MAP_STORE_CHECK_ALL || record->value.size <= MAP_STORE_SMALL_VALUE_BYTES ||
         record->value.has_nodes) &&
        !map_record_is_sound(name, name_size, record)) {
        map_store_break_key(store, name, name_size, "has a damaged value (wrong checksum)");
        return false;
    }
    return true;
}

bool map_store_find(struct map_store *store, unsigned part, const uint8_t *name, size_t name_size,
                    enum map_store_check check, struct map_record *record)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return false;
    }
    store->lookups_total++;
    MDB_val key = map_store_borrow(name, name_size);
    MDB_val value;
    int result = mdb_get(store->reader, store->parts[part].data, &key, &value);
    if (result == 0) {
        return map_store_decode(store, name, name_size, &value, check, record);
    }
    if (result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "reading a key");
    }
    return false;
}

bool map_store_find_node(struct map_store *store, const struct map_node_key *key, uint64_t place,
                         struct map_node *node, bool *was_checked)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return false;
    }
    struct map_store_checked_node *known = &store->checked.nodes[(place >> 32) % MAP_STORE_CHECKED_NODES];
    *was_checked = known->round == store->checked.round && known->round != 0 &&
                   memcmp(known->key.bytes, key->bytes, MAP_NODE_KEY_BYTES) == 0;
    if (*was_checked) {
        *node = known->node;
        return true;
    }
    store->lookups_total++;
    MDB_val wanted = node_store_borrow(key->bytes), value;
    const int result = mdb_get(store->reader, store->nodes.nodes, &wanted, &value);
    if (result == 0 && !map_node_decode(key->bytes, MAP_NODE_KEY_BYTES, value.mv_data, value.mv_size, node)) {
        map_store_break(store,
                        "%s: a node of a collection is damaged (wrong checksum). " STORAGE_DAMAGED_ADVICE,
                        store->directory);
        return false;
    }
    if (result == 0) {
        *known = (struct map_store_checked_node){store->checked.round, *key, *node};
    } else if (result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "reading a node of a collection");
    }
    return result == 0;
}

size_t map_store_get_neighbours(const struct map_store *store, const uint8_t *place,
                                struct map_store_neighbour neighbours[MAP_STORE_NEIGHBOURS_MAX])
{
    struct lmdb_leaf leaf;
    size_t count = 0;
    if (!lmdb_leaf_open(&leaf, place, store->page_bytes)) {
        return 0;
    }
    for (size_t i = 0; i < leaf.records_count && count < MAP_STORE_NEIGHBOURS_MAX; i++) {
        MDB_val key;
        MDB_val value;
        struct map_store_neighbour *neighbour = &neighbours[count];
        if (lmdb_leaf_get(&leaf, i, &key, &value) && map_name_is_one(key.mv_data, key.mv_size) &&
            map_record_decode(value.mv_data, value.mv_size, &neighbour->record)) {
            neighbour->name = key.mv_data;
            neighbour->name_size = key.mv_size;
            count += map_record_is_sound(key.mv_data, key.mv_size, &neighbour->record) ? 1 : 0;
        }
    }
    return count;
}

/* Opens the cursor if need be, moves it, and returns where it stands. */
static struct map_store_place *map_store_move(struct map_store *store, struct map_store_cursor *cursor,
                                              MDB_dbi table, bool is_scan, MDB_val key, MDB_cursor_op step)
{
    struct map_store_place *place = &cursor->place;
    MDB_val value = {0};
    int result = cursor->lmdb != NULL ? 0 : mdb_cursor_open(store->reader, table, &cursor->lmdb);
    result = result != 0 ? result : mdb_cursor_get(cursor->lmdb, &key, &value, step);
    *place = (struct map_store_place){0};
    if (result != 0 && result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "walking an index of the map");
    } else if (result == 0 && (key.mv_size != 8 || !map_name_is_one(value.mv_data, value.mv_size))) {
        map_store_break(store, "%s: an index of the map holds a damaged key. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    } else if (result == 0) {
        *place = (struct map_store_place){
            .found = true,
            .number = is_scan ? storage_get_u64(key.mv_data) : storage_get_u64_big(key.mv_data),
            .name = value.mv_data,
            .name_size = value.mv_size,
        };
    }
    return place;
}

const struct map_store_place *map_store_seek_scan(struct map_store *store, unsigned part, uint64_t hash)
{
    struct map_store_part *const tables = &store->parts[part];
    const MDB_val key = {sizeof hash, &hash};
    return map_store_move(store, &tables->scan_cursor, tables->scan, true, key, MDB_SET_RANGE);
}

const struct map_store_place *map_store_next_scan(struct map_store *store, unsigned part)
{
    struct map_store_part *const tables = &store->parts[part];
    assert(tables->scan_cursor.place.found);
    return map_store_move(store, &tables->scan_cursor, tables->scan, true, (MDB_val){0}, MDB_NEXT);
}

static const struct map_store_place *map_store_move_expiry(struct map_store *store, unsigned part,
                                                           enum map_expiry_kind kind, MDB_val key,
                                                           MDB_cursor_op step)
{
    struct map_store_part *const tables = &store->parts[part];
    struct map_store_place *place =
        map_store_move(store, &tables->expiry_cursors[kind], tables->expiry, false, key, step);
    place->found = place->found && map_expiry_kind(place->number) == kind;
    return place;
}

const struct map_store_place *map_store_get_expiry(struct map_store *store, unsigned part,
                                                   enum map_expiry_kind kind)
{
    uint8_t first[8];
    const struct map_store_cursor *const cursor = &store->parts[part].expiry_cursors[kind];
    if (cursor->lmdb != NULL) {
        return &cursor->place;
    }
    storage_put_u64_big(first, kind == MAP_EXPIRY_WALL_CLOCK ? MAP_EXPIRY_IS_WALL_CLOCK : 0);
    return map_store_move_expiry(store, part, kind, (MDB_val){sizeof first, first}, MDB_SET_RANGE);
}

const struct map_store_place *map_store_next_expiry(struct map_store *store, unsigned part,
                                                    enum map_expiry_kind kind)
{
    assert(store->parts[part].expiry_cursors[kind].place.found);
    return map_store_move_expiry(store, part, kind, (MDB_val){0}, MDB_NEXT);
}

bool map_store_walk_names(struct map_store *store, unsigned part, MDB_val begin,
                          bool (*visit)(void *context, const uint8_t *name, size_t name_size,
                                        const MDB_val *stored),
                          void *context)
{
    if (atomic_load_explicit(&store->broken, memory_order_relaxed)) {
        return true;
    }
    MDB_val key = begin, value;
    MDB_cursor *cursor = NULL;
    bool goes_on = true;
    int result = mdb_cursor_open(store->reader, store->parts[part].data, &cursor);
    if (result == 0) {
        result = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
    }
    while (result == 0 && key.mv_size >= begin.mv_size &&
           memcmp(key.mv_data, begin.mv_data, begin.mv_size) == 0) {
        goes_on = visit(context, key.mv_data, key.mv_size, &value);
        if (!goes_on) {
            break;
        }
        result = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
    }
    if (result != 0 && result != MDB_NOTFOUND) {
        map_store_break_lmdb(store, result, "walking the map");
    }
    if (cursor != NULL) {
        mdb_cursor_close(cursor);
    }
    return goes_on;
}

void map_store_renew(struct map_store *store, uint64_t applied_index)
{
    map_store_close_cursors(store);
    store->checked.round += store->checked.round != 0 ? 1 : 0; /* their places may hold others now */
    mdb_txn_reset(store->reader);
    int result = mdb_txn_renew(store->reader);
    if (result == 0) {
        result = map_store_measure(store);
    }
    if (result != 0) {
        map_store_break_lmdb(store, result, "renewing the read transaction");
        return;
    }
    struct map_meta *meta = storage_allocate(sizeof *meta);
    struct storage_error error;
    bool found = false;
    if (map_store_read_meta(store, store->reader, meta, &found, &error) != STORAGE_OK) {
        map_store_break(store, "%s", error.text);
    } else if (!found || meta->applied_index != applied_index) {
        map_store_break(store,
                        "%s: the map on disk is not the one that was just written. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    }
    free(meta);
}
