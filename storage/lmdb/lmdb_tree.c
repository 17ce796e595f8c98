/* lmdb_tree.c: see lmdb_tree.h. */
#include "lmdb_tree.h"

#include "lmdb_layout.h"
#include "prefetch.h"
#include "storage_bytes.h"

#include <string.h>

/* The page below this record of a branch. */
static const uint8_t *find_page_below(const struct lmdb_tree *tree, const struct page_record *record)
{
    return lmdb_tree_page(tree, page_record_child(record));
}

static inline bool read_record(const struct lmdb_tree *tree, const uint8_t *page, size_t number,
                               struct page_record *record)
{
    return page_read_record(page, tree->page_bytes, number, record);
}

static size_t count_records(const struct lmdb_tree *tree, const uint8_t *page, uint16_t flags)
{
    return page_count_records(page, tree->page_bytes, flags);
}

/* The last record whose key is not above this one, and its number. The first of a branch counts as below all
 * keys. */
static bool find_record(const struct lmdb_tree *tree, const uint8_t *page, uint16_t flags, const MDB_val *key,
                        struct page_record *record, size_t *number)
{
    const size_t count = count_records(tree, page, flags);

    return count > 0 &&
           page_find_record(page, tree->page_bytes, count, key, tree->has_integer_keys, number) &&
           read_record(tree, page, *number, record);
}

/* ---- checks ---- */

bool lmdb_tree_has_stamp(const struct lmdb_tree *tree, uint64_t number, const uint8_t *content)
{
    const uint16_t stamp =
        tree->stamps == NULL ? 0 : atomic_load_explicit(&tree->stamps[number], memory_order_relaxed);

    return stamp == 0 || stamp == page_read_head(content).stamp;
}

bool lmdb_tree_has_leaf(const struct lmdb_tree *tree, const uint8_t *place, const uint8_t *content)
{
    const uint64_t number = page_read_head(content).number;

    return lmdb_tree_page(tree, number) == place &&
           tree->owners[number] - tree->first_leaf < tree->leaves_count &&
           lmdb_tree_has_stamp(tree, number, content);
}

bool lmdb_tree_check_leaf(const struct lmdb_tree *tree, uint64_t number)
{
    const uint8_t *page = lmdb_tree_page(tree, number);

    return page != NULL && lmdb_tree_has_leaf(tree, page, page) &&
           page_check_records(page, tree->page_bytes, LMDB_LEAF, tree->has_integer_keys) > 0;
}

static uint32_t find_owner_below(const struct lmdb_tree *tree, const uint8_t *branch, size_t number)
{
    struct page_record record;

    return read_record(tree, branch, number, &record) && page_record_child(&record) < tree->pages_count
               ? tree->owners[page_record_child(&record)]
               : LMDB_PAGE_FREE;
}

bool lmdb_tree_check_branch(const struct lmdb_tree *tree, uint64_t number)
{
    const uint8_t *page = lmdb_tree_page(tree, number);
    const size_t count = page_check_records(page, tree->page_bytes, LMDB_BRANCH, tree->has_integer_keys);
    const uint32_t first = count == 0 ? LMDB_PAGE_FREE : find_owner_below(tree, page, 0);
    bool is_sound = page_read_head(page).number == number && lmdb_tree_has_stamp(tree, number, page) &&
                    (first == LMDB_PAGE_BRANCH || first - tree->first_leaf < tree->leaves_count);

    for (size_t i = 1; i < count && is_sound; i++) {
        is_sound = find_owner_below(tree, page, i) == (first == LMDB_PAGE_BRANCH ? first : first + i);
    }
    return is_sound;
}

/* May a value of this size begin on that page? */
static bool may_be_large(const struct lmdb_tree *tree, uint64_t number, size_t size)
{
    return number < tree->pages_count && tree->owners[number] == LMDB_PAGE_OF_VALUES &&
           sizeof(struct page_head) + size <= (tree->pages_count - number) * tree->page_bytes;
}

bool lmdb_tree_check_value(const struct lmdb_tree *tree, const MDB_val *value)
{
    const size_t offset = (uintptr_t)value->mv_data - (uintptr_t)tree->file - sizeof(struct page_head);

    if ((offset & (tree->page_bytes - 1)) != 0) {
        return true; /* it lies on a leaf */
    }
    if (!may_be_large(tree, offset / tree->page_bytes, value->mv_size)) {
        return false;
    }
    const struct page_head head = page_read_head(tree->file + offset);
    return head.number == offset / tree->page_bytes && head.flags == LMDB_LARGE &&
           lmdb_tree_has_stamp(tree, head.number, tree->file + offset) &&
           head.large_pages <= tree->pages_count - head.number &&
           sizeof head + value->mv_size <= head.large_pages * tree->page_bytes;
}

bool lmdb_tree_check_record(const struct lmdb_tree *tree, const MDB_val *key, const MDB_val *value,
                            uint64_t *checked)
{
    const uint64_t before = *checked;

    *checked = ((uintptr_t)key->mv_data - (uintptr_t)tree->file) / tree->page_bytes;
    return (*checked == before || lmdb_tree_check_leaf(tree, *checked)) && lmdb_tree_check_value(tree, value);
}

/* ---- lookups ---- */

const uint8_t *lmdb_tree_step(const struct lmdb_tree *tree, const uint8_t *page, const MDB_val *key)
{
    struct page_record record;
    size_t number;
    return find_record(tree, page, LMDB_BRANCH, key, &record, &number) ? find_page_below(tree, &record)
                                                                       : NULL;
}

/* NULL: a branch is not as expected, or the tree is empty. */
static inline const uint8_t *find_leaf(const struct lmdb_tree *tree, const MDB_val *key)
{
    const uint8_t *page = tree->root;

    for (unsigned level = 1; level < tree->levels && page != NULL; level++) {
        page = lmdb_tree_step(tree, page, key);
    }
    return page;
}

static bool leads_to_record(const struct lmdb_tree *tree, const uint8_t *leaf, size_t number)
{
    struct page_record record;

    return read_record(tree, leaf, number, &record) &&
           find_leaf(tree, &(MDB_val){record.head.key_size, (void *)(uintptr_t)record.key}) == leaf;
}

bool lmdb_tree_check_leaf_range(const struct lmdb_tree *tree, uint64_t number)
{
    const uint8_t *leaf = lmdb_tree_page(tree, number);

    return leads_to_record(tree, leaf, 0) &&
           leads_to_record(tree, leaf, count_records(tree, leaf, LMDB_LEAF) - 1);
}

static void prefetch_record(const uint8_t *page, size_t number)
{
    const uint8_t *record =
        page + storage_get_u16(page + sizeof(struct page_head) + number * sizeof(uint16_t));
    prefetch_line(record);
    prefetch_line(record + CACHE_LINE_BYTES / 2);
}

bool lmdb_tree_read_value(const struct lmdb_tree *tree, const uint8_t *leaf, const struct page_record *record,
                          MDB_val *value)
{
    const uint8_t *bytes = record->key + record->head.key_size;
    const size_t size = page_record_value_size(record), room = (size_t)(leaf + tree->page_bytes - bytes);
    const bool is_large = (record->head.flags & VALUE_IS_LARGE) != 0;

    if (is_large ? room < sizeof(uint64_t) || !may_be_large(tree, storage_get_u64(bytes), size)
                 : size > room) {
        return false;
    }
    bytes = is_large ? lmdb_tree_page(tree, storage_get_u64(bytes)) + sizeof(struct page_head) : bytes;
    *value = (MDB_val){size, (void *)(uintptr_t)bytes};
    return true;
}

/* Old records may still lie in the free middle of a page. */
static int read_value(const struct lmdb_tree *tree, const uint8_t *leaf, const struct page_record *record,
                      const MDB_val *key, MDB_val *value)
{
    if (!lmdb_tree_has_leaf(tree, leaf, leaf) || record->key <= leaf + page_read_head(leaf).records_begin) {
        return MDB_CORRUPTED;
    }
    if (record->head.key_size != key->mv_size || memcmp(record->key, key->mv_data, key->mv_size) != 0) {
        return MDB_NOTFOUND;
    }
    return lmdb_tree_read_value(tree, leaf, record, value) ? MDB_SUCCESS : MDB_CORRUPTED;
}

static int get_on_leaf(const struct lmdb_tree *tree, const uint8_t *leaf, const MDB_val *key, MDB_val *value)
{
    struct page_record record;

    return find_record(tree, leaf, LMDB_LEAF, key, &record, &(size_t){0})
               ? read_value(tree, leaf, &record, key, value)
               : MDB_CORRUPTED;
}

int lmdb_tree_get(const struct lmdb_tree *tree, const MDB_val *key, MDB_val *value, const uint8_t **leaf)
{
    if (*leaf != NULL && get_on_leaf(tree, *leaf, key, value) == MDB_SUCCESS) {
        return MDB_SUCCESS;
    }
    const uint8_t *page = find_leaf(tree, key);

    *leaf = page;
    if (page == NULL) {
        return tree->levels == 0 ? MDB_NOTFOUND : MDB_CORRUPTED;
    }
    /* The processor fetches all keys of the leaf at once. With integer keys they would be too many. */
    for (size_t i = tree->has_integer_keys ? 0 : count_records(tree, page, LMDB_LEAF); i-- > 0;) {
        prefetch_record(page, i);
    }
    return get_on_leaf(tree, page, key, value);
}

/* One record of the page is left. False: the search is over. */
static bool leave_page(struct lmdb_search *search)
{
    enum { PLACES_BYTES = 4 * CACHE_LINE_BYTES };
    struct page_record record;
    if (!read_record(search->tree, search->page, search->first, &record)) {
        return false;
    }
    if (--search->levels > 0) {
        search->page = find_page_below(search->tree, &record);
        search->first = search->count = 0;
        prefetch_bytes(search->page, search->page == NULL ? 0 : search->levels > 1 ? PLACES_BYTES : 1);
    } else if (read_value(search->tree, search->page, &record, &search->key, &search->value) == MDB_SUCCESS) {
        search->key.mv_data = (void *)(uintptr_t)record.key;
        prefetch_bytes(search->value.mv_data, record.head.flags == 0 ? search->value.mv_size : 0);
    }
    return search->levels > 0;
}

bool lmdb_search_step(struct lmdb_search *search)
{
    const struct lmdb_tree *tree = search->tree;
    const size_t half = search->count / 2;
    struct page_record record;
    if (search->count == 0) {
        search->count = search->page == NULL || search->levels == 0
                            ? 0
                            : count_records(tree, search->page, search->levels > 1 ? LMDB_BRANCH : LMDB_LEAF);
    } else if (read_record(tree, search->page, search->first + half, &record)) {
        search->first += half * !page_record_is_above(&record, &search->key, tree->has_integer_keys);
        search->count -= half;
    } else {
        return false;
    }
    if (search->count > 1) {
        prefetch_record(search->page, search->first + search->count / 2);
        return true;
    }
    return search->count == 1 && leave_page(search);
}

/* The first leaf is that of the key, or an earlier one: its number in the branch is a multiple of `step`. */
static size_t get_leaves(const struct lmdb_tree *tree, const MDB_val *key, size_t step,
                         const uint8_t **leaves, size_t count_max)
{
    const uint8_t *page = tree->root;
    struct page_record record;
    size_t number = 0, count = 0;
    for (unsigned level = 2; level < tree->levels && page != NULL; level++) {
        page = lmdb_tree_step(tree, page, key);
    }
    if (page == NULL || !find_record(tree, page, LMDB_BRANCH, key, &record, &number)) {
        return 0;
    }
    const size_t first = number - number % step;
    const size_t end = count_records(tree, page, LMDB_BRANCH);
    for (number = first; number < end && number < first + count_max; number++) {
        if (read_record(tree, page, number, &record) &&
            (leaves[count] = find_page_below(tree, &record)) != NULL) {
            count++;
        }
    }
    return count;
}

size_t lmdb_tree_get_group(const struct lmdb_tree *tree, const MDB_val *key,
                           const uint8_t *leaves[LMDB_TREE_GROUP])
{
    return get_leaves(tree, key, LMDB_TREE_GROUP, leaves, LMDB_TREE_GROUP);
}

size_t lmdb_tree_get_leaves(const struct lmdb_tree *tree, const MDB_val *key, const uint8_t **leaves,
                            size_t count_max)
{
    return get_leaves(tree, key, 1, leaves, count_max);
}

/* A key with many values has them as the keys of a tree of its own. False: this one has not. */
static bool read_values(const struct lmdb_tree *tree, const uint8_t *leaf, const struct page_record *record,
                        struct table_record *table)
{
    const uint8_t *value = record->key + record->head.key_size;
    if ((record->head.flags & VALUE_IS_TABLE) == 0 || value + sizeof *table > leaf + tree->page_bytes) {
        return false;
    }
    memcpy(table, value, sizeof *table);
    return true;
}

uint64_t lmdb_tree_count_value_leaves(const struct lmdb_tree *tree, const uint8_t *leaf)
{
    struct page_record record;
    struct table_record table;
    uint64_t count = 0;
    for (size_t i = count_records(tree, leaf, LMDB_LEAF); i-- > 0;) {
        if (read_record(tree, leaf, i, &record) && read_values(tree, leaf, &record, &table)) {
            count += table.leaf_pages;
        }
    }
    return count;
}

/* ---- a whole way; where a page is not as expected, it ends as if all were there ---- */

struct way {
    lmdb_has_page *has;
    void *context;
    bool is_within_key; /* in the tree of one key's values */
};

static bool has_way(const struct lmdb_tree *tree, const struct lmdb_target *target, const struct way *way);

static bool has_values(const struct lmdb_tree *tree, const struct page_record *record,
                       const struct lmdb_target *target, const uint8_t *leaf, const struct way *way)
{
    struct table_record table;
    if (!read_values(tree, leaf, record, &table)) {
        return true;
    }
    struct lmdb_tree values = *tree;
    values.root = lmdb_tree_page(tree, table.root);
    values.levels = table.levels;
    values.has_integer_keys = false;
    return has_way(&values, &(struct lmdb_target){.key = target->value, .goes_on = target->goes_on},
                   &(struct way){way->has, way->context, .is_within_key = true});
}

/* A branch, and the number of a record in it. */
struct fork {
    const uint8_t *page;
    size_t number;
    unsigned levels; /* below it */
};

static const uint8_t *find_child(const struct lmdb_tree *tree, const uint8_t *branch, size_t number)
{
    struct page_record record;
    return number < count_records(tree, branch, LMDB_BRANCH) && read_record(tree, branch, number, &record)
               ? find_page_below(tree, &record)
               : NULL;
}

/* The first record below the fork. */
static bool has_first(const struct lmdb_tree *tree, struct fork fork, size_t leaves_ahead,
                      const struct way *way)
{
    struct lmdb_tree below = *tree;
    below.root = find_child(tree, fork.page, fork.number);
    below.levels = fork.levels;
    if (has_way(&below, &(struct lmdb_target){0}, way)) {
        return true;
    }
    const uint8_t *next = NULL;
    for (size_t i = 1; i <= leaves_ahead && (next = find_child(tree, fork.page, fork.number + i)) != NULL;
         i++) {
        (void)way->has(way->context, next, tree->page_bytes);
    }
    return false;
}

static bool has_way(const struct lmdb_tree *tree, const struct lmdb_target *target, const struct way *way)
{
    const uint8_t *page = tree->root;
    struct fork next = {0}; /* the lowest place at which the way could turn right */
    struct page_record record;
    size_t number = 0;
    for (unsigned below = tree->levels; page != NULL && below-- > 0;) {
        if (!way->has(way->context, page, tree->page_bytes)) {
            return false;
        }
        const uint16_t kind = below == 0 ? LMDB_LEAF : LMDB_BRANCH;
        if (!find_record(tree, page, kind, &target->key, &record, &number)) {
            return true;
        }
        const bool is_last = number + 1 == count_records(tree, page, kind);
        if (below > 0) {
            next = is_last ? next : (struct fork){page, number + 1, below};
            page = find_page_below(tree, &record);
        } else if (!way->is_within_key && !has_values(tree, &record, target, page, way)) {
            return false;
        } else if (target->goes_on && is_last) {
            return next.page == NULL || has_first(tree, next, target->leaves_ahead, way);
        } else if (target->goes_on && !way->is_within_key && read_record(tree, page, number + 1, &record)) {
            return has_values(tree, &record, &(struct lmdb_target){0}, page, way);
        }
    }
    return true;
}

bool lmdb_tree_has_way(const struct lmdb_tree *tree, const struct lmdb_target *target, lmdb_has_page *has,
                       void *context)
{
    return has_way(tree, target, &(struct way){.has = has, .context = context});
}
