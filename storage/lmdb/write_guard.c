/* write_guard.c: see write_guard.h. */
#include "write_guard.h"

#include "lmdb_insides.h"
#include "lmdb_layout.h"
#include "lmdb_page.h"

/* True: it was checked before. */
static bool note_checked(const struct write_guard *guard, uint64_t number)
{
    const uint8_t before = guard->checked[number / 8];

    guard->checked[number / 8] |= (uint8_t)(1U << number % 8);
    return guard->checked[number / 8] == before;
}

/* The stamp is compared each time, because the page may have been read from the disk again. */
static bool check_page(const struct write_guard *guard, uint64_t number)
{
    const struct lmdb_tree *tree = &guard->tree;
    const uint32_t owner = tree->owners[number];
    const uint8_t *page = lmdb_tree_page(tree, number);
    const bool has_stamp = lmdb_tree_has_stamp(tree, number, page);

    if (!has_stamp || note_checked(guard, number)) {
        return has_stamp;
    }
    if (owner != LMDB_PAGE_OF_VALUES) {
        return owner == LMDB_PAGE_BRANCH
                   ? lmdb_tree_check_branch(tree, number)
                   : lmdb_tree_check_leaf(tree, number) && lmdb_tree_check_leaf_range(tree, number);
    }
    const struct page_head head = page_read_head(page);

    return head.number == number &&
           page_check_records(page, tree->page_bytes, head.flags == LMDB_BRANCH ? LMDB_BRANCH : LMDB_LEAF,
                              false) > 0;
}

static bool pass_page(void *context, const uint8_t *page, size_t page_bytes)
{
    struct write_guard *guard = context;
    const uint64_t number = (size_t)(page - guard->tree.file) / page_bytes;

    guard->leaf = guard->tree.owners[number] >= LMDB_PAGE_FIRST_LEAF ? page : guard->leaf;
    return check_page(guard, number);
}

/* For keys that ascend. */
static bool is_on_last_leaf(const struct write_guard *guard, const MDB_val *key)
{
    const struct lmdb_tree *tree = &guard->tree;
    const size_t count =
        guard->leaf == NULL ? 0 : page_count_records(guard->leaf, tree->page_bytes, LMDB_LEAF);
    struct page_record last;

    return count > 0 && lmdb_tree_has_leaf(tree, guard->leaf, guard->leaf) &&
           page_read_record(guard->leaf, tree->page_bytes, count - 1, &last) &&
           (page_record_is_above(&last, key, tree->has_integer_keys) ||
            tree->owners[(size_t)(guard->leaf - tree->file) / tree->page_bytes] + 1 ==
                tree->first_leaf + tree->leaves_count);
}

int write_guard_check(struct write_guard *guard, const MDB_val *key, const MDB_val *value)
{
    if (guard->tree.levels == 0 || (value == NULL && is_on_last_leaf(guard, key))) {
        return MDB_SUCCESS;
    }
    const struct lmdb_target target = {.key = *key, .value = value == NULL ? (MDB_val){0} : *value};
    return lmdb_tree_has_way(&guard->tree, &target, pass_page, guard) ? MDB_SUCCESS : MDB_CORRUPTED;
}

int write_guard_check_old_value(const struct write_guard *guard, const MDB_val *key, const MDB_val *value)
{
    const struct lmdb_tree *tree = &guard->tree;

    if (tree->levels == 0 || lmdb_page_is_shared(tree->page_bytes, key->mv_size, value->mv_size)) {
        return MDB_SUCCESS;
    }
    const uint64_t number = ((uintptr_t)value->mv_data - (uintptr_t)tree->file) / tree->page_bytes;

    if (number < tree->pages_count && tree->owners[number] == LMDB_PAGE_OF_VALUES) {
        (void)note_checked(guard, number);
    }
    return lmdb_tree_check_value(tree, value) ? MDB_SUCCESS : MDB_CORRUPTED;
}

/* ---- the pages of a cursor ---- */

/* The transaction has not written it. */
static bool is_old(const struct lmdb_tree *tree, uint64_t number)
{
    return number < tree->pages_count && tree->owners[number] != LMDB_PAGE_FREE;
}

static struct lmdb_way get_way(const struct write_guard *guard, MDB_cursor *cursor)
{
    return guard->tree.levels == 0 ? (struct lmdb_way){0} : lmdb_insides_get_way(cursor, false);
}

static bool check_way(const struct write_guard *guard, struct lmdb_way way)
{
    const struct lmdb_tree *tree = &guard->tree;

    for (unsigned level = 0; level < way.levels; level++) {
        const uint64_t number = ((uintptr_t)way.pages[level] - (uintptr_t)tree->file) / tree->page_bytes;

        if (is_old(tree, number) && !check_page(guard, number)) {
            return false;
        }
    }
    return true;
}

int write_guard_check_cursor(const struct write_guard *guard, MDB_cursor *cursor)
{
    return check_way(guard, get_way(guard, cursor)) ? MDB_SUCCESS : MDB_CORRUPTED;
}

/* ---- deleting: LMDB fills a page that becomes nearly empty from its neighbour, or merges the two ---- */

/* The page below this record of a branch. LMDB may also read the first key below that one. */
static bool check_child(const struct write_guard *guard, const uint8_t *branch, size_t place)
{
    const struct lmdb_tree *tree = &guard->tree;
    struct page_record record;

    for (unsigned level = 0; level < LMDB_LEVELS_MAX; level++, place = 0) {
        if (place >= page_count_records(branch, tree->page_bytes, page_read_head(branch).flags) ||
            (page_read_head(branch).flags & LMDB_BRANCH) == 0 ||
            !page_read_record(branch, tree->page_bytes, place, &record) ||
            !is_old(tree, page_record_child(&record))) {
            return true;
        }
        if (!check_page(guard, page_record_child(&record))) {
            return false;
        }
        branch = lmdb_tree_page(tree, page_record_child(&record));
    }
    return false;
}

/* If this record is deleted. LMDB wants two records in a branch, and a quarter of a leaf filled. */
static bool gets_too_empty(const uint8_t *page, size_t page_bytes, const struct page_record *record)
{
    const struct page_head head = page_read_head(page);
    const size_t free_bytes = head.records_begin - head.places_end + sizeof(uint16_t);

    return (head.flags & LMDB_BRANCH) != 0
               ? page_count_records(page, page_bytes, head.flags) <= 2
               : free_bytes + page_record_bytes(record, false) > (page_bytes - sizeof head) / 4 * 3;
}

static bool check_merges(const struct write_guard *guard, struct lmdb_way way)
{
    const struct lmdb_tree *tree = &guard->tree;
    struct page_record record;

    if (!check_way(guard, way)) {
        return false;
    }
    for (unsigned level = way.levels;
         level-- > 1 && page_read_record(way.pages[level], tree->page_bytes, way.records[level], &record) &&
         gets_too_empty(way.pages[level], tree->page_bytes, &record);) {
        const size_t place = way.records[level - 1];

        if (!check_child(guard, way.pages[level - 1], place == 0 ? 1 : place - 1) ||
            !check_child(guard, way.pages[level], 0)) {
            return false;
        }
    }
    return true;
}

int write_guard_delete(const struct write_guard *guard, MDB_cursor *cursor)
{
    const struct lmdb_way way = get_way(guard, cursor);
    struct page_record record;

    if (!check_merges(guard, way) || (way.levels > 0 &&
                                      page_read_record(way.pages[way.levels - 1], guard->tree.page_bytes,
                                                       way.records[way.levels - 1], &record) &&
                                      (record.head.flags & VALUE_IS_TABLE) != 0 &&
                                      !check_merges(guard, lmdb_insides_get_way(cursor, true)))) {
        return MDB_CORRUPTED;
    }
    return mdb_cursor_del(cursor, 0);
}

int write_guard_delete_row(const struct write_guard *guard, MDB_txn *transaction, MDB_dbi table, MDB_val key,
                           const MDB_val *value)
{
    MDB_cursor *cursor = NULL;
    MDB_val found = value != NULL ? *value : (MDB_val){0};
    int result = mdb_cursor_open(transaction, table, &cursor);

    result =
        result != 0 ? result : mdb_cursor_get(cursor, &key, &found, value != NULL ? MDB_GET_BOTH : MDB_SET);
    result = result != 0 ? result : write_guard_delete(guard, cursor);
    mdb_cursor_close(cursor);
    return result;
}
