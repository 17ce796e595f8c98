/* lmdb_cursor.c: see lmdb_cursor.h. */
#include "lmdb_cursor.h"

#include "lmdb_layout.h"

/* Where a path goes on each page: to this key; without one, to an end. */
struct aim {
    const MDB_val *key;
    bool is_last;
};

static bool read_at(const struct lmdb_path *path, unsigned level, size_t slot, struct page_record *record)
{
    return page_read_record(path->levels[level].page, path->tree.page_bytes, slot, record);
}

static bool is_key_above(const struct lmdb_path *path, const struct page_record *record,
                         const struct page_record *other)
{
    const MDB_val key = page_record_key(other);

    return page_record_is_above(record, &key, path->tree.has_integer_keys);
}

static bool is_in_its_place(const struct lmdb_tree *tree, const uint8_t *page)
{
    const uint64_t number = page_read_head(page).number;

    return lmdb_tree_page(tree, number) == page && lmdb_tree_has_stamp(tree, number, page);
}

/* Leaves of values have no numbers. So the keys of the branches above must say that it is the right one. */
static bool is_within_bounds(const struct lmdb_path *path)
{
    const unsigned leaf = path->tree.levels - 1;
    struct page_record first, last, bound;
    bool is_sound =
        read_at(path, leaf, 0, &first) && read_at(path, leaf, path->levels[leaf].count - 1, &last);

    for (unsigned i = 0; i < leaf && is_sound; i++) {
        const struct lmdb_level *at = &path->levels[i];

        is_sound =
            (at->slot == 0 || (read_at(path, i, at->slot, &bound) && !is_key_above(path, &bound, &first))) &&
            (at->slot + 1 == at->count ||
             (read_at(path, i, at->slot + 1, &bound) && is_key_above(path, &bound, &last)));
    }
    return is_sound && (leaf > 0 || path->is_inner || path->levels[0].count == path->tree.records_count);
}

/* How many records the page has. 0: it is damaged, or does not belong here. */
static size_t enter_page(struct lmdb_path *path, const uint8_t *page, bool is_leaf)
{
    const struct lmdb_tree *tree = &path->tree;
    const struct page_head head = page_read_head(page);

    if (path->is_inner) {
        return page_check_inner(page, tree->page_bytes);
    }
    if (!is_in_its_place(tree, page)) {
        return 0;
    }
    const uint32_t owner = tree->owners[head.number];
    if (!path->is_of_values && !is_leaf) {
        return page_count_records(page, tree->page_bytes, LMDB_BRANCH);
    }
    path->leaf = owner - tree->first_leaf;
    return (path->is_of_values ? owner == LMDB_PAGE_OF_VALUES : path->leaf < tree->leaves_count)
               ? page_check_records(page, tree->page_bytes, is_leaf ? LMDB_LEAF : LMDB_BRANCH,
                                    tree->has_integer_keys)
               : 0;
}

/* The levels above this one stay. */
static bool descend(struct lmdb_path *path, unsigned level, struct aim aim)
{
    const struct lmdb_tree *tree = &path->tree;

    for (; level < tree->levels; level++) {
        struct lmdb_level *at = &path->levels[level];
        struct page_record above;

        at->page = level == 0 ? tree->root
                   : read_at(path, level - 1, at[-1].slot, &above)
                       ? lmdb_tree_page(tree, page_record_child(&above))
                       : NULL;
        at->count = at->page == NULL ? 0 : enter_page(path, at->page, level + 1 == tree->levels);
        at->slot = aim.is_last ? at->count - 1 : 0;
        if (at->count == 0 ||
            (aim.key != NULL && !page_find_record(at->page, tree->page_bytes, at->count, aim.key,
                                                  tree->has_integer_keys, &at->slot))) {
            return false;
        }
    }
    return !path->is_of_values || is_within_bounds(path);
}

/* To the next record, or to the one before. MDB_NOTFOUND: there is none, and the path stays. */
static int move_path(struct lmdb_path *path, bool goes_back)
{
    const uint32_t wanted_leaf = goes_back ? path->leaf - 1 : path->leaf + 1;

    for (unsigned level = path->tree.levels; level-- > 0;) {
        struct lmdb_level *at = &path->levels[level];

        if (goes_back ? at->slot > 0 : at->slot + 1 < at->count) {
            at->slot = goes_back ? at->slot - 1 : at->slot + 1;
            return level + 1 == path->tree.levels ||
                           (descend(path, level + 1, (struct aim){.is_last = goes_back}) &&
                            (path->is_of_values || path->leaf == wanted_leaf))
                       ? MDB_SUCCESS
                       : MDB_CORRUPTED;
        }
    }
    return path->is_of_values || wanted_leaf >= path->tree.leaves_count ? MDB_NOTFOUND : MDB_CORRUPTED;
}

/* The page may have changed since it was checked, so the record must still lie between its neighbours. */
static bool read_present(const struct lmdb_path *path, struct page_record *record)
{
    const unsigned leaf = path->tree.levels - 1;
    const struct lmdb_level *at = &path->levels[leaf];
    struct page_record other;

    return (path->is_inner || is_in_its_place(&path->tree, at->page)) &&
           read_at(path, leaf, at->slot, record) &&
           record->key > at->page + page_read_head(at->page).records_begin &&
           (at->slot == 0 ||
            (read_at(path, leaf, at->slot - 1, &other) && is_key_above(path, record, &other))) &&
           (at->slot + 1 == at->count ||
            (read_at(path, leaf, at->slot + 1, &other) && is_key_above(path, &other, record)));
}

static bool seek_path(struct lmdb_path *path, struct aim aim)
{
    struct page_record record;
    int result = descend(path, 0, aim) ? MDB_SUCCESS : MDB_CORRUPTED;

    while (result == 0 && !aim.is_last) {
        if (!read_present(path, &record)) {
            return false;
        }
        if (aim.key != NULL && !page_record_is_above(&record, aim.key, path->tree.has_integer_keys)) {
            break;
        }
        result = move_path(path, true);
    }
    return result != MDB_CORRUPTED;
}

/* cursor->value is a table's record, or a small page. */
static bool open_values(struct lmdb_cursor *cursor, bool is_table)
{
    struct lmdb_tree *tree = &cursor->values.tree;
    struct table_record table;

    *tree = cursor->keys.tree;
    tree->has_integer_keys = false;
    cursor->values.is_of_values = true;
    cursor->values.is_inner = !is_table;
    cursor->values.leaf = 0;
    if (!is_table) {
        tree->root = cursor->value.mv_data;
        tree->page_bytes = cursor->value.mv_size;
        tree->levels = 1;
        return tree->page_bytes > sizeof(struct page_head);
    }
    if (cursor->value.mv_size != sizeof table) {
        return false;
    }
    memcpy(&table, cursor->value.mv_data, sizeof table);
    tree->root = lmdb_tree_page(tree, table.root);
    tree->levels = table.levels;
    tree->records_count = table.records;
    return table.levels > 0 && table.levels <= LMDB_LEVELS_MAX && table.flags == 0;
}

static int show_value(struct lmdb_cursor *cursor)
{
    struct page_record record;

    if (!read_present(&cursor->values, &record) || record.head.flags != 0) {
        return MDB_CORRUPTED;
    }
    cursor->value = page_record_key(&record);
    return MDB_SUCCESS;
}

/* `key` and `value`: what was sought. */
static int show_key(struct lmdb_cursor *cursor, const MDB_val *key, const MDB_val *value)
{
    const struct lmdb_tree *tree = &cursor->keys.tree;
    struct page_record record;

    if (!read_present(&cursor->keys, &record) ||
        !lmdb_tree_read_value(tree, cursor->keys.levels[tree->levels - 1].page, &record, &cursor->value)) {
        return MDB_CORRUPTED;
    }
    cursor->key = page_record_key(&record);
    cursor->has_many_values = (record.head.flags & VALUE_IS_MANY) != 0;
    if (!cursor->has_many_values) {
        return MDB_SUCCESS;
    }
    const bool is_above = key == NULL || page_record_is_above(&record, key, tree->has_integer_keys);
    const bool is_same = !is_above && key->mv_size == cursor->key.mv_size &&
                         memcmp(key->mv_data, record.key, key->mv_size) == 0;

    return open_values(cursor, (record.head.flags & VALUE_IS_TABLE) != 0) &&
                   seek_path(&cursor->values, (struct aim){is_same ? value : NULL, !is_above && !is_same})
               ? show_value(cursor)
               : MDB_CORRUPTED;
}

int lmdb_cursor_seek(struct lmdb_cursor *cursor, const struct lmdb_tree *tree, const MDB_val *key,
                     const MDB_val *value)
{
    cursor->keys.tree = *tree;
    cursor->keys.is_of_values = cursor->keys.is_inner = false;
    cursor->keys.leaf = 0;
    if (tree->levels == 0) {
        return MDB_NOTFOUND;
    }
    return seek_path(&cursor->keys, (struct aim){.key = key}) ? show_key(cursor, key, value) : MDB_CORRUPTED;
}

int lmdb_cursor_next(struct lmdb_cursor *cursor)
{
    int result = cursor->has_many_values ? move_path(&cursor->values, false) : MDB_NOTFOUND;

    if (result != MDB_NOTFOUND) {
        return result != 0 ? result : show_value(cursor);
    }
    const MDB_val before = cursor->key;
    const uint32_t leaf = cursor->keys.leaf;
    struct page_record record;

    result = move_path(&cursor->keys, false);
    if (result == 0 && cursor->keys.leaf != leaf &&
        (!read_present(&cursor->keys, &record) ||
         !page_record_is_above(&record, &before, cursor->keys.tree.has_integer_keys))) {
        return MDB_CORRUPTED;
    }
    return result != 0 ? result : show_key(cursor, NULL, NULL);
}

bool lmdb_cursor_ends_leaf(const struct lmdb_cursor *cursor)
{
    const struct lmdb_level *leaf = &cursor->keys.levels[cursor->keys.tree.levels - 1];

    return leaf->slot + 1 == leaf->count;
}
