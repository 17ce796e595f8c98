/* log_structure.c: checks the pages of the log's tables, before LMDB writes to them. It would copy a damaged
 * page, or an old one, and the copy would look sound. Of the entries, which have checksums of their own, it
 * reads only those at both ends. */
#include "lmdb_cursor.h"
#include "log_store_internal.h"
#include "page_owners.h"
#include "storage_lmdb_error.h"
#include "storage_record.h"

#include <stdio.h>
#include <string.h>

/* A record's checksum covers its name. So none can seem to be missing because that is altered. */
static enum storage_status check_state_record(const struct log_store *store, const struct lmdb_cursor *cursor,
                                              struct storage_error *error)
{
    char name[32];
    const uint8_t *body = NULL;
    size_t size = 0;

    (void)snprintf(name, sizeof name, "%.*s", (int)cursor->key.mv_size, (const char *)cursor->key.mv_data);
    return storage_record_open(cursor->value.mv_data, cursor->value.mv_size, store->directory, name,
                               LOG_STATE_FORM, &body, &size, error);
}

static enum storage_status check_table(const struct log_store *store, const struct lmdb_tree *tree,
                                       uint64_t records_max, struct storage_error *error)
{
    struct lmdb_cursor cursor;
    uint64_t count = 0, last = UINT64_MAX;
    int result = lmdb_cursor_seek(&cursor, tree, NULL, NULL);

    for (; result == 0 && count < records_max; count++) {
        if (!tree->has_integer_keys && check_state_record(store, &cursor, error) == STORAGE_CORRUPT) {
            return STORAGE_CORRUPT;
        }
        result = lmdb_tree_check_value(tree, &cursor.value) ? lmdb_cursor_next(&cursor) : MDB_CORRUPTED;
    }
    const bool is_sound = result == 0
                              ? lmdb_cursor_seek(&cursor, tree, &(MDB_val){sizeof last, &last}, NULL) == 0
                              : result == MDB_NOTFOUND && count == tree->records_count;
    return is_sound ? STORAGE_OK
                    : storage_fail_lmdb(error, MDB_CORRUPTED, store->directory, "checking the log");
}

enum storage_status log_structure_check(const struct log_store *store, uint64_t first_entries,
                                        struct storage_error *error)
{
    static const char *const NAMES[] = {"state", "entries", "terms", "memberships", "kept"};
    struct page_owners *owners = NULL;
    enum storage_status status = STORAGE_OK;
    size_t found = 0;
    int result = page_owners_find(store->environment, NULL, &owners);

    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0] && result == 0 && status == STORAGE_OK; i++) {
        struct lmdb_tree tree;

        if (page_owners_open_tree(owners, NAMES[i], strcmp(NAMES[i], "state") == 0 ? 0 : MDB_INTEGERKEY,
                                  &tree) == 0) {
            found++;
            status = check_table(store, &tree, strcmp(NAMES[i], "entries") == 0 ? first_entries : UINT64_MAX,
                                 error);
        }
    }
    if (result == 0 && (found != page_owners_tables_count(owners) ||
                        (store->has_other_copies && page_owners_have_undone_commit(owners)))) {
        result = MDB_CORRUPTED;
    }
    page_owners_unref(owners);
    return status != STORAGE_OK || result == 0
               ? status
               : storage_fail_lmdb(error, result, store->directory, "checking the log");
}
