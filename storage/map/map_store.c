/* map_store.c: opens the map's environment, and renews its read transaction; see map_store.h. Lookups are in
 * map_store_read.c, writing is in map_store_write.c, and the room for that in map_store_need.c.
 */
#include "map_store.h"

#include "allocate.h"
#include "free_pages.h"
#include "lmdb_environment.h"
#include "lmdb_page.h"
#include "map_structure.h"
#include "stamped_reads.h"
#include "storage_bytes.h"
#include "storage_file.h"
#include "storage_hash.h"
#include "storage_lmdb_error.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const char *map_store_error(const struct map_store *store)
{
    return atomic_load(&store->broken) ? store->damage : NULL;
}

void map_store_break(struct map_store *store, const char *format, ...)
{
    struct map_task *task = store->checks.task;

    if (store->damage[0] == '\0') {
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(store->damage, sizeof store->damage, format, arguments);
        va_end(arguments);
    }
    if (task == NULL || task->is_final) {
        atomic_store(&store->broken, true);
    } else if (task->stop == TASK_GOES_ON) {
        task->stop = task->pause == NULL ? TASK_MISSED_PAGE : TASK_ABANDONED;
        task->has_met_damage = true;
    }
}

void map_store_break_lmdb(struct map_store *store, int result, const char *doing)
{
    map_store_break(store, "%s: failed while %s: %s. " STORAGE_DAMAGED_ADVICE, store->directory, doing,
                    mdb_strerror(result));
}

/* ---- opening ---- */

int map_store_get_meta(const struct map_store *store, MDB_txn *transaction, MDB_val *record)
{
    char name[] = MAP_META_NAME;
    MDB_val key = {sizeof name - 1, name};
    return stamped_get(transaction, store->meta, &key, record);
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
        allocate(STORAGE_RECORD_HEAD_BYTES + MAP_META_FIXED_BYTES + (size_t)meta->membership_size);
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
    const int result = stamped_get(transaction, store->meta, &key, record);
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
    int result = map_structure_check(store);
    enum storage_status status = result == 0
                                     ? reserve_for_tables(store, error)
                                     : storage_fail_lmdb(error, result, store->directory, "opening the map");
    if (status != STORAGE_OK) {
        return status;
    }
    result = mdb_txn_begin(store->environment, NULL, 0, &transaction);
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
    result = copied_pages_commit(&(struct copied_pages){.transaction = transaction});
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
    part->data_branches = statistics[0].ms_branch_pages;
    part->keys = statistics[0].ms_entries;
    part->data_leaves = statistics[0].ms_leaf_pages;
    part->scan_leaves = statistics[1].ms_leaf_pages;
    part->large_value_pages = statistics[0].ms_overflow_pages;
    part->expiring_count = statistics[2].ms_entries;
    return result;
}

/* Looks at no page: the transaction knows all tables since open_trees(). */
static int map_store_measure(struct map_store *store)
{
    int result = node_store_measure(&store->nodes, store->reading.transaction);
    uint64_t counted = store->nodes.leaves + store->nodes.branch_pages + store->nodes.large_value_pages;
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        struct map_store_part *part = &store->parts[i];
        result = measure_part(part, store->reading.transaction);
        /* LMDB's page counts of `scan` and `expiry` are wrong if several versions have written the file
         * (lmdb_layout.h). A partial copy has no trees yet, but only this version has written it. */
        if (!map_structure_is_partial(store)) {
            part->scan_leaves = store->reading.scan[i].leaves_count;
        }
        part->scan_branches = store->reading.scan[i].branches_count;
        part->expiry_branches = store->reading.expiry[i].branches_count;
        part->expiring_count -= store->reading.outdated[i].records_count;
        counted += part->data_leaves + part->data_branches + part->large_value_pages + part->scan_leaves +
                   part->scan_branches;
    }
    const uint64_t used = store->reading.used_bytes / store->page_bytes;
    store->expiry_pages_max = counted < used ? used - counted : used;
    return result;
}

/* LMDB looks a table up when a transaction first uses it. Here it uses all. */
static int open_trees(const struct map_store *store, struct map_store_reading *reading)
{
    MDB_txn *const transaction = reading->transaction;
    struct node_store nodes = {.nodes = store->nodes.nodes, .dead = store->nodes.dead};
    int result = node_store_measure(&nodes, transaction);
    result = result != 0 ? result : map_structure_open_tree(store, MAP_TABLE_NODES, 0, &reading->nodes);
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        const struct map_store_part *part = &store->parts[i];
        struct map_store_part tables = {.data = part->data, .expiry = part->expiry, .scan = part->scan};
        result = measure_part(&tables, transaction);
        result = result != 0 ? result : map_structure_open_tree(store, MAP_TABLE_DATA, i, &reading->data[i]);
        result =
            result != 0 ? result : map_structure_open_tree(store, MAP_TABLE_EXPIRY, i, &reading->expiry[i]);
        result = result != 0 ? result : map_structure_open_tree(store, MAP_TABLE_SCAN, i, &reading->scan[i]);
        result = result != 0 ? result
                             : map_structure_open_tree(store, MAP_TABLE_OUTDATED, i, &reading->outdated[i]);
    }
    return result;
}

static enum storage_status read_applied_index(const struct map_store *store,
                                              struct map_store_reading *reading, struct storage_error *error)
{
    struct map_meta *meta = allocate(sizeof *meta);
    bool found = false;
    const enum storage_status status = map_store_read_meta(store, reading->transaction, meta, &found, error);
    reading->applied_index = status == STORAGE_OK && found ? meta->applied_index : UINT64_MAX;
    free(meta);
    return status;
}

static void end_transaction(struct map_store_reading *reading)
{
    if (reading->transaction != NULL) {
        mdb_txn_abort(reading->transaction);
        page_owners_unref(reading->owners);
        reading->transaction = NULL;
    }
}

enum storage_status map_store_begin_reading(struct map_store *store, struct map_store_reading *reading,
                                            struct storage_error *error)
{
    uint64_t free_bytes = 0;
    assert(reading->transaction == NULL);
    int result = map_structure_follow(store);
    result =
        result != 0 ? result : mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &reading->transaction);
    reading->owners = result == 0 ? page_owners_ref(store->owners) : NULL;
    result = result != 0 ? result : free_pages_bytes(reading->transaction, 0, &free_bytes);
    result = result != 0 ? result : saved_pages_get(reading->transaction, store->meta, &reading->saved);
    result = result != 0 || map_structure_is_partial(store) ? result : open_trees(store, reading);
    lmdb_environment_get_usage(store->environment, &reading->file_bytes, &reading->map_bytes);
    reading->used_bytes = reading->file_bytes - free_bytes;
    const enum storage_status status =
        result == 0 ? read_applied_index(store, reading, error)
                    : storage_fail_lmdb(error, result, store->directory, "reading the map");
    if (status != STORAGE_OK) {
        end_transaction(reading);
    }
    return status;
}

static enum storage_status begin_first_reading(struct map_store *store, struct storage_error *error)
{
    store->page_bytes = lmdb_environment_page_bytes(store->environment);
    const enum storage_status status = map_store_begin_reading(store, &store->reading, error);
    const int result = status == STORAGE_OK ? map_store_measure(store) : MDB_SUCCESS;
    return result == 0 ? status : storage_fail_lmdb(error, result, store->directory, "reading the map");
}

/* Pages are not checked in a file that was made where they are larger than here. */
static void begin_checks(struct map_store *store, enum page_checks_mode mode)
{

    struct page_cache *cache = &store->checks.cache;
    if (store->page_bytes <= (size_t)sysconf(_SC_PAGESIZE) &&
        mdb_env_get_fd(store->environment, &cache->file) == 0) {
        store->checks.mode = mode;
        cache->begin = store->reading.nodes.file;
        cache->page_bytes = (size_t)sysconf(_SC_PAGESIZE);
        cache->is_simulated = mode == PAGE_CHECKS_SIMULATED;
    }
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
    struct map_store *opened = allocate_zeroed(1, sizeof *opened);
    opened->directory = allocate_format("%s", options->directory);
    opened->shown = &opened->reading;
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
        status = page_stamps_open(opened->environment, opened->directory, &opened->stamps, error);
    }
    if (status == STORAGE_OK) {
        status = space_reserve_open(&opened->space, opened->environment, opened->directory,
                                    options->reserve_bytes, options->reserve_starts_small, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_prepare(opened, options->hash_seed, meta, error);
    }
    if (status == STORAGE_OK) {
        status = begin_first_reading(opened, error);
    }
    if (status == STORAGE_OK) {
        status = map_store_read_databases(opened, opened->reading.transaction, meta, databases, error);
    }
    if (status == STORAGE_OK) {
        status = check_counts(opened, databases, error);
    }
    if (status != STORAGE_OK) {
        map_store_close(opened);
        return status;
    }
    stored_bytes_open(&opened->stored, opened->reading.transaction, opened->meta, meta);
    opened->hash_seed = meta->hash_seed;
    opened->dirty.bytes_max = options->dirty_bytes_max;
    opened->compression = options->compression;
    begin_checks(opened, options->checks);
    *store = opened;
    return STORAGE_OK;
}

/* Ends the read transaction, and what belongs to it. */
static void end_reading(struct map_store *store)
{
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        struct map_store_part *part = &store->parts[i];
        for (int kind = 0; kind < MAP_EXPIRY_KINDS; kind++) {
            map_store_close_cursor(&part->expiry_cursors[kind]);
        }
    }
    if (store->shared != NULL) { /* its last view ends it */
        store->shared = NULL;
        store->reading.transaction = NULL;
    }
    end_transaction(&store->reading);
    page_cache_forget(&store->checks.cache);
}

void map_store_close(struct map_store *store)
{
    if (store == NULL) {
        return;
    }
    assert(atomic_load(&store->snapshots_count) == 0);
    page_owners_unref(store->owners);
    free(store->copied.checked);
    plain_copies_release(&store->checks.copies, 0);
    codec_deinit(&store->codec);
    end_reading(store);
    end_transaction(&store->next);
    page_stamps_close(store->stamps);
    mdb_env_close(store->environment);
    free(store->directory);
    free(store);
}

void map_store_renew(struct map_store *store, uint64_t applied_index)
{
    struct storage_error error;
    if (store->next.transaction == NULL &&
        map_store_begin_reading(store, &store->next, &error) != STORAGE_OK) {
        map_store_break(store, "%s", error.text);
        return;
    }
    end_reading(store);
    map_store_show(store, &store->reading);
    store->reading = store->next;
    store->next.transaction = NULL;
    const int result = map_store_measure(store);
    if (result != 0) {
        map_store_break_lmdb(store, result, "renewing the read transaction");
    } else if (store->reading.applied_index != applied_index) {
        map_store_break(store,
                        "%s: the map on disk is not the one that was just written. " STORAGE_DAMAGED_ADVICE,
                        store->directory);
    }
}

/* ---- views ---- */

struct map_store_shared *map_store_share_reading(struct map_store *store)
{
    if (store->shared == NULL) {
        store->shared = allocate(sizeof *store->shared);
        *store->shared = (struct map_store_shared){.reading = store->reading};
        atomic_fetch_add(&store->snapshots_count, 1);
    }
    store->shared->views_count++;
    return store->shared;
}

void map_store_release_reading(struct map_store *store, struct map_store_shared *shared)
{
    if (--shared->views_count > 0) {
        return;
    }
    if (shared == store->shared) {
        store->shared = NULL;
    } else {
        end_transaction(&shared->reading);
    }
    atomic_fetch_sub(&store->snapshots_count, 1);
    free(shared);
}

void map_store_show(struct map_store *store, const struct map_store_reading *reading)
{
    store->shown = reading;
    store->shown_count++;
    store->checked.stale_round = store->checked.round;
    store->checked.round += store->checked.round != 0 ? 1 : 0; /* nodes may have other places now */
}
