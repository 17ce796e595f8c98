/* write_guard.c: see write_guard.h. */
#include "write_guard.h"

#include "lmdb_layout.h"
#include "lmdb_page.h"

static bool check_page_once(void *context, const uint8_t *page, size_t page_bytes)
{
    struct write_guard *guard = context;
    const uint64_t number = (size_t)(page - guard->tree.file) / page_bytes;
    const uint32_t owner = guard->tree.owners[number];
    const uint8_t bit = (uint8_t)(1U << number % 8);

    guard->leaf = owner >= LMDB_PAGE_FIRST_LEAF ? page : guard->leaf;
    if ((guard->checked[number / 8] & bit) != 0) {
        return true;
    }
    guard->checked[number / 8] |= bit;
    if (owner != LMDB_PAGE_OF_VALUES) {
        return owner == LMDB_PAGE_BRANCH ? lmdb_tree_check_branch(&guard->tree, number)
                                         : lmdb_tree_check_leaf(&guard->tree, number);
    }
    const struct page_head head = page_read_head(page);

    return head.number == number &&
           page_check_records(page, page_bytes, head.flags == LMDB_BRANCH ? LMDB_BRANCH : LMDB_LEAF, false) >
               0;
}

/* For keys that ascend. */
static bool is_on_last_leaf(const struct write_guard *guard, const MDB_val *key)
{
    const struct lmdb_tree *tree = &guard->tree;
    const size_t count =
        guard->leaf == NULL ? 0 : page_count_records(guard->leaf, tree->page_bytes, LMDB_LEAF);
    struct page_record last;

    return count > 0 && page_read_record(guard->leaf, tree->page_bytes, count - 1, &last) &&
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
    return lmdb_tree_has_way(&guard->tree, &target, check_page_once, guard) ? MDB_SUCCESS : MDB_CORRUPTED;
}

int write_guard_check_old_value(const struct write_guard *guard, const MDB_val *key, const MDB_val *value)
{
    return guard->tree.levels == 0 ||
                   lmdb_page_is_shared(guard->tree.page_bytes, key->mv_size, value->mv_size) ||
                   lmdb_tree_check_value(&guard->tree, value)
               ? MDB_SUCCESS
               : MDB_CORRUPTED;
}
