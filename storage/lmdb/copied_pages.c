/* copied_pages.c: see copied_pages.h. */
#include "copied_pages.h"

#include "lmdb_insides.h"
#include "lmdb_layout.h"
#include "page_stamps.h"

static bool has_stamp(const struct lmdb_tree *file, uint64_t number)
{
    return number < file->pages_count && lmdb_tree_has_stamp(file, number, lmdb_tree_page(file, number));
}

static bool check_page(const struct copied_pages *copied, const struct lmdb_tree *file, uint64_t number)
{
    return copied->owners == NULL ? has_stamp(file, number)
                                  : page_owners_check_copied(copied->owners, number, copied->checked);
}

static bool check_freed(struct copied_pages *copied, const struct lmdb_tree *file)
{
    const struct lmdb_freed freed = lmdb_insides_get_freed(copied->transaction);

    for (; copied->passed_count < freed.count; copied->passed_count++) {
        if (!check_page(copied, file, freed.pages[copied->passed_count])) {
            return false;
        }
    }
    return true;
}

int copied_pages_drop(struct copied_pages *copied, MDB_dbi table)
{
    if (!check_freed(copied, page_stamps_find(mdb_txn_env(copied->transaction)))) {
        return MDB_CORRUPTED;
    }
    const int result = mdb_drop(copied->transaction, table, 0);

    copied->passed_count = lmdb_insides_get_freed(copied->transaction).count;
    return result;
}

static bool check_tree(const struct lmdb_tree *file, uint64_t number, unsigned levels)
{
    if (levels == 0 || levels > LMDB_LEVELS_MAX || !has_stamp(file, number)) {
        return levels == 0;
    }
    const uint8_t *page = lmdb_tree_page(file, number);
    const size_t count = levels == 1 ? 0 : page_count_records(page, file->page_bytes, LMDB_BRANCH);
    struct page_record record;
    bool is_sound = true;

    for (size_t i = 0; i < count && is_sound; i++) {
        is_sound = page_read_record(page, file->page_bytes, i, &record) &&
                   check_tree(file, page_record_child(&record), levels - 1);
    }
    return is_sound;
}

/* The transaction has taken the roots of all tables and its free pages from LMDB's own two tables. The commit
 * copies their pages, so those are not on the list yet. */
static bool check_own_tables(const struct lmdb_tree *file, uint64_t last_commit)
{
    struct meta_page head;

    memcpy(&head, lmdb_tree_page(file, last_commit % 2), sizeof head);
    return head.transaction == last_commit && check_tree(file, head.tables.root, head.tables.levels) &&
           check_tree(file, head.free.root, head.free.levels);
}

int copied_pages_commit(struct copied_pages *copied)
{
    MDB_txn *transaction = copied->transaction;
    const struct lmdb_tree *file = page_stamps_find(mdb_txn_env(transaction));

    if (check_freed(copied, file) && check_own_tables(file, mdb_txn_id(transaction) - 1)) {
        return mdb_txn_commit(transaction);
    }
    mdb_txn_abort(transaction);
    return MDB_CORRUPTED;
}
