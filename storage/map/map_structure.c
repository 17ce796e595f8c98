/* map_structure.c: see map_structure.h. */
#include "map_structure.h"

#include "allocate.h"
#include "storage_bytes.h"
#include "storage_record.h"

#include <stdlib.h>
#include <string.h>

#define COUNT_NAME "expiring"
enum { COUNT_FORM = 1, COUNT_BODY_BYTES = 16, RECORD_NAME_BYTES_MAX = 31, TABLE_NAME_BYTES = 24 };

static const struct {
    const char *name;
    unsigned flags;
    bool is_shared; /* by all parts */
    bool may_be_missing;
} TABLES[] = {
    [MAP_TABLE_DATA] = {.name = "data"},
    [MAP_TABLE_SCAN] = {.name = "scan", .flags = MDB_DUPSORT | MDB_INTEGERKEY},
    [MAP_TABLE_EXPIRY] = {.name = "expiry", .flags = MDB_DUPSORT},
    [MAP_TABLE_NODES] = {.name = "nodes", .is_shared = true},
    [MAP_TABLE_OUTDATED] = {.name = "outdated", .may_be_missing = true},
    [MAP_TABLE_DEAD] = {.name = "dead", .is_shared = true, .may_be_missing = true},
};

static const char *name_table(const struct map_store *store, enum map_table table, unsigned part,
                              char name[TABLE_NAME_BYTES])
{
    strcpy(stpcpy(name, TABLES[table].name),
           TABLES[table].is_shared ? "" : store->parts[part].data_name + strlen("data"));
    return name;
}

/* If the name of `outdated` is damaged, check_count() notices. */
int map_structure_open_tree(const struct map_store *store, enum map_table table, unsigned part,
                            struct lmdb_tree *tree)
{
    char name[TABLE_NAME_BYTES];
    const int result =
        page_owners_open_tree(store->owners, name_table(store, table, part, name), TABLES[table].flags, tree);

    return result == 0 || (result == MDB_NOTFOUND && TABLES[table].may_be_missing) ? MDB_SUCCESS
                                                                                   : MDB_CORRUPTED;
}

int map_structure_open_outdated(const struct map_store *store, MDB_txn *transaction, unsigned part,
                                unsigned flags, MDB_dbi *table)
{
    char name[TABLE_NAME_BYTES];

    return mdb_dbi_open(transaction, name_table(store, MAP_TABLE_OUTDATED, part, name), flags, table);
}

/* ---- the number of keys that expire ---- */

static int add_expiring_keys(const struct map_store *store, MDB_txn *transaction, unsigned part,
                             uint64_t *count)
{
    MDB_stat rows = {0}, outdated = {0};
    MDB_dbi table = 0;
    int result = mdb_stat(transaction, store->parts[part].expiry, &rows);

    if (result == 0 && rows.ms_entries > 0) {
        result = map_structure_open_outdated(store, transaction, part, 0, &table);
        result = result != 0 ? result : mdb_stat(transaction, table, &outdated);
    }
    *count += rows.ms_entries - outdated.ms_entries;
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

int map_structure_put_count(const struct map_store *store, MDB_txn *transaction, uint64_t applied_index)
{
    uint8_t record[STORAGE_RECORD_HEAD_BYTES + COUNT_BODY_BYTES];
    char name[] = COUNT_NAME;
    uint64_t count = 0;
    int result = MDB_SUCCESS;

    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        result = add_expiring_keys(store, transaction, i, &count);
    }
    storage_put_u64(record + STORAGE_RECORD_HEAD_BYTES, applied_index);
    storage_put_u64(record + STORAGE_RECORD_HEAD_BYTES + 8, count);
    storage_record_seal(record, COUNT_NAME, COUNT_FORM, COUNT_BODY_BYTES);
    return result != 0 ? result
                       : mdb_put(transaction, store->meta, &(MDB_val){sizeof name - 1, name},
                                 &(MDB_val){sizeof record, record}, 0);
}

/* Both bodies begin with the applied index. An older kvd leaves the count as it was. */
static int check_count(const struct map_store *store, const uint8_t *stored, const uint8_t *meta)
{
    const bool has_tables = store->parts[0].data_name[0] != '\0';
    uint64_t count = 0;
    int result = MDB_SUCCESS;

    if (!has_tables || stored == NULL || meta == NULL || storage_get_u64(stored) != storage_get_u64(meta)) {
        return MDB_SUCCESS;
    }
    for (unsigned i = 0; i < MAP_DATABASES && result == 0; i++) {
        struct lmdb_tree tree, outdated = {0};

        result = map_structure_open_tree(store, MAP_TABLE_EXPIRY, i, &tree);
        result = result != 0 ? result : map_structure_open_tree(store, MAP_TABLE_OUTDATED, i, &outdated);
        count += tree.records_count - outdated.records_count;
    }
    return result == 0 && count == storage_get_u64(stored + 8) ? MDB_SUCCESS : MDB_CORRUPTED;
}

/* ---- the table `meta` ---- */

/* As in `stored_rows`. 0: it is no row. */
static unsigned find_row_bit(const char *name)
{
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        if (strcmp(name, map_row_name((enum map_row_kind)kind)) == 0) {
            return 1U << kind;
        }
    }
    return 0;
}

/* Whoever reads one of these checks it, and can say more. */
static bool is_checked_by_reader(const char *name)
{
    return find_row_bit(name) != 0 || strcmp(name, MAP_META_NAME) == 0 ||
           strcmp(name, STORED_BYTES_RECORD) == 0;
}

/* A record's checksum covers its name. So the users cannot seem to be missing because their name is
 * altered. */
static bool is_record_sound(const struct lmdb_tree *tree, const struct lmdb_cursor *cursor,
                            char name[RECORD_NAME_BYTES_MAX + 1])
{
    struct storage_error error;
    const uint8_t *body = NULL;
    size_t size = 0;
    MDB_val found;

    if (cursor->key.mv_size > RECORD_NAME_BYTES_MAX || !lmdb_tree_check_value(tree, &cursor->value) ||
        lmdb_tree_get(tree, &cursor->key, &found, &(const uint8_t *){NULL}) != 0) {
        return false;
    }
    *(char *)mempcpy(name, cursor->key.mv_data, cursor->key.mv_size) = '\0';
    return strlen(name) == cursor->key.mv_size &&
           (is_checked_by_reader(name) ||
            storage_record_open(found.mv_data, found.mv_size, "", name, COUNT_FORM, &body, &size, &error) !=
                STORAGE_CORRUPT);
}

static int check_meta_table(struct map_store *store)
{
    const uint8_t *count = NULL, *meta = NULL;
    struct lmdb_tree tree, dead;
    struct lmdb_cursor cursor;
    char name[RECORD_NAME_BYTES_MAX + 1];
    int result = page_owners_open_tree(store->owners, "meta", 0, &tree);

    result = result != 0 ? result : lmdb_cursor_seek(&cursor, &tree, NULL, NULL);
    for (; result == 0 && is_record_sound(&tree, &cursor, name); result = lmdb_cursor_next(&cursor)) {
        atomic_fetch_or(&store->stored_rows, find_row_bit(name));
        if (cursor.value.mv_size >= STORAGE_RECORD_HEAD_BYTES + COUNT_BODY_BYTES) {
            const uint8_t *body = (const uint8_t *)cursor.value.mv_data + STORAGE_RECORD_HEAD_BYTES;

            count = strcmp(name, COUNT_NAME) == 0 ? body : count;
            meta = strcmp(name, MAP_META_NAME) == 0 ? body : meta;
        }
    }
    return result == MDB_NOTFOUND && map_structure_open_tree(store, MAP_TABLE_DEAD, 0, &dead) == 0
               ? check_count(store, count, meta)
               : MDB_CORRUPTED;
}

/* ---- the pages ---- */

static int find_owners(struct map_store *store, bool reads_all)
{
    struct page_owners *before = store->owners;
    int result = MDB_SUCCESS;

    store->owners = NULL;
    free(store->copied.checked);
    store->copied = (struct copied_pages){0};
    if (!map_structure_is_partial(store)) {
        result = page_owners_find(store->environment, reads_all ? NULL : before, &store->owners);
        result = result != 0 ? result
                 : page_owners_transaction(store->owners) < page_owners_transaction(before)
                     ? MDB_CORRUPTED
                     : check_meta_table(store);
    }
    page_owners_unref(before);
    return result;
}

int map_structure_check(struct map_store *store)
{
    return find_owners(store, true);
}

/* Before a drop all branches are checked, because the guards cannot help there. */
int map_structure_prepare(struct map_store *store, const struct write_buffer *const *tables)
{
    bool drops = false;

    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        drops = drops || (tables[i] != NULL && tables[i]->cleared);
    }
    return find_owners(store, drops);
}

int map_structure_follow(struct map_store *store)
{
    return store->owners != NULL && page_owners_are_current(store->owners) ? check_meta_table(store)
                                                                           : map_structure_check(store);
}

int map_structure_open_guard(struct map_store *store, enum map_table table, unsigned part,
                             struct write_guard *guard)
{
    *guard = (struct write_guard){0};
    if (map_structure_is_partial(store)) {
        return MDB_SUCCESS;
    }
    const int result = map_structure_open_tree(store, table, part, &guard->tree);

    if (store->copied.checked == NULL) {
        store->copied.checked = allocate_zeroed(guard->tree.pages_count / 8 + 1, 1);
    }
    guard->checked = store->copied.checked;
    return result;
}

int map_structure_follow_checkpoint(struct map_store *store)
{
    return find_owners(store, false);
}
