/* lmdb_tree.c: see lmdb_tree.h. The structs are those of LMDB 0.9 (mdb.c), in the file's own byte order. */
#include "lmdb_tree.h"

#include "lmdb_page.h"
#include "prefetch.h"
#include "storage_bytes.h"

#include <string.h>

/* MDB_db: a table's record in the table of tables. */
struct table_record {
    uint32_t unused;
    uint16_t flags, levels;
    uint64_t branch_pages, leaf_pages, large_value_pages, records, root;
};

/* MDB_page; after it come the places of the records in the page, 2 bytes each. */
struct page_head {
    uint64_t number;
    uint16_t unused, flags, places_end, records_begin;
};

/* MDB_node; after it come key and value. */
struct record_head {
    uint16_t size[2]; /* of the value; in a branch, with `flags`, the number of the page below */
    uint16_t flags;
    uint16_t key_size;
};

enum { PAGE_IS_BRANCH = 1, PAGE_IS_LEAF = 2, VALUE_IS_TABLE = 2 };

struct record {
    struct record_head head;
    const uint8_t *key;
};

static const uint8_t *find_page(const struct lmdb_tree *tree, uint64_t number)
{
    return number < tree->pages_count ? tree->file + number * tree->page_bytes : NULL;
}

bool lmdb_tree_open(struct lmdb_tree *tree, MDB_txn *transaction, MDB_dbi tables, const char *name,
                    size_t page_bytes)
{
    struct table_record record;
    struct lmdb_file file;
    MDB_envinfo information;
    MDB_val key = {strlen(name), (void *)(uintptr_t)name}, value;
    if (mdb_get(transaction, tables, &key, &value) != 0 || value.mv_size != sizeof record ||
        !lmdb_file_find(&file, value.mv_data, page_bytes) ||
        mdb_env_info(mdb_txn_env(transaction), &information) != 0) {
        return false;
    }
    memcpy(&record, value.mv_data, sizeof record);
    *tree = (struct lmdb_tree){
        .file = file.begin,
        .page_bytes = page_bytes,
        .pages_count = information.me_last_pgno + 1,
        .levels = record.levels,
        .has_integer_keys = (record.flags & MDB_INTEGERKEY) != 0,
    };
    tree->root = find_page(tree, record.root);
    return tree->root != NULL;
}

/* The page below this record of a branch. */
static const uint8_t *find_page_below(const struct lmdb_tree *tree, const struct record *record)
{
    return find_page(tree, record->head.size[0] | (uint64_t)record->head.size[1] << 16 |
                               (uint64_t)record->head.flags << 32);
}

static inline bool read_record(const struct lmdb_tree *tree, const uint8_t *page, size_t number,
                               struct record *record)
{
    uint16_t place;
    memcpy(&place, page + sizeof(struct page_head) + number * sizeof place, sizeof place);
    if (place + sizeof record->head > tree->page_bytes) {
        return false;
    }
    memcpy(&record->head, page + place, sizeof record->head);
    record->key = page + place + sizeof record->head;
    return place + sizeof record->head + record->head.key_size <= tree->page_bytes;
}

/* 0: there are none, or the page is not of this kind. */
static size_t count_records(const struct lmdb_tree *tree, const uint8_t *page, uint16_t flags)
{
    struct page_head head;
    memcpy(&head, page, sizeof head);
    return head.flags != flags || head.places_end <= sizeof head || head.places_end > tree->page_bytes
               ? 0
               : (head.places_end - sizeof head) / sizeof(uint16_t);
}

static bool is_above(const struct lmdb_tree *tree, const struct record *record, const MDB_val *key)
{
    const size_t size = record->head.key_size;
    size_t numbers[2];
    if (tree->has_integer_keys && size == sizeof numbers[0] && key->mv_size == size) {
        memcpy(&numbers[0], record->key, size);
        memcpy(&numbers[1], key->mv_data, size);
        return numbers[0] > numbers[1];
    }
    const size_t common = size < key->mv_size ? size : key->mv_size;
    const uint8_t *wanted = key->mv_data;
    for (size_t at = 0; at < common && common >= sizeof(uint64_t); at += sizeof(uint64_t)) {
        const size_t word = at + sizeof(uint64_t) <= common ? at : common - sizeof(uint64_t);
        const uint64_t own = storage_get_u64_big(record->key + word),
                       other = storage_get_u64_big(wanted + word);
        if (own != other) {
            return own > other;
        }
    }
    const int order = common == 0 || common >= sizeof(uint64_t) ? 0 : memcmp(record->key, wanted, common);
    return order > 0 || (order == 0 && size > key->mv_size);
}

/* The last record whose key is not above this one, and its number. The first of a branch counts as below all
 * keys. */
static bool find_record(const struct lmdb_tree *tree, const uint8_t *page, uint16_t flags, const MDB_val *key,
                        struct record *record, size_t *number)
{
    size_t found = 0, end = count_records(tree, page, flags);
    if (end == 0) {
        return false;
    }
    while (end - found > 1) {
        const size_t middle = found + (end - found) / 2;
        if (!read_record(tree, page, middle, record)) {
            return false;
        }
        if (is_above(tree, record, key)) {
            end = middle;
        } else {
            found = middle;
        }
    }
    *number = found;
    return read_record(tree, page, found, record);
}

const uint8_t *lmdb_tree_step(const struct lmdb_tree *tree, const uint8_t *page, const MDB_val *key)
{
    struct record record;
    size_t number;
    return find_record(tree, page, PAGE_IS_BRANCH, key, &record, &number) ? find_page_below(tree, &record)
                                                                          : NULL;
}

static void prefetch_record(const uint8_t *page, size_t number)
{
    const uint8_t *record =
        page + storage_get_u16(page + sizeof(struct page_head) + number * sizeof(uint16_t));
    prefetch_line(record);
    prefetch_line(record + CACHE_LINE_BYTES / 2);
}

static int read_value(const struct lmdb_tree *tree, const uint8_t *leaf, const struct record *record,
                      const MDB_val *key, MDB_val *value)
{
    if (record->head.key_size != key->mv_size || memcmp(record->key, key->mv_data, key->mv_size) != 0) {
        return MDB_NOTFOUND;
    }
    const uint8_t *bytes = record->key + key->mv_size;
    const size_t size = record->head.size[0] | (size_t)record->head.size[1] << 16;
    if (record->head.flags != 0 || size > (size_t)(leaf + tree->page_bytes - bytes)) {
        return MDB_INCOMPATIBLE;
    }
    *value = (MDB_val){size, (void *)(uintptr_t)bytes};
    return MDB_SUCCESS;
}

int lmdb_tree_get(const struct lmdb_tree *tree, const MDB_val *key, MDB_val *value)
{
    const uint8_t *page = tree->root;
    struct record record;
    for (unsigned level = 1; level < tree->levels && page != NULL; level++) {
        page = lmdb_tree_step(tree, page, key);
    }
    const size_t count = page == NULL ? 0 : count_records(tree, page, PAGE_IS_LEAF);
    for (size_t i = 0; i < count; i++) {
        prefetch_record(page, i);
    }
    if (count == 0 || !find_record(tree, page, PAGE_IS_LEAF, key, &record, &(size_t){0})) {
        return MDB_INCOMPATIBLE;
    }
    return read_value(tree, page, &record, key, value);
}

/* One record of the page is left. False: the search is over. */
static bool leave_page(struct lmdb_search *search)
{
    enum { PLACES_BYTES = 4 * CACHE_LINE_BYTES };
    struct record record;
    if (!read_record(search->tree, search->page, search->first, &record)) {
        return false;
    }
    if (--search->levels > 0) {
        search->page = find_page_below(search->tree, &record);
        search->first = search->count = 0;
        prefetch_bytes(search->page, search->page == NULL ? 0 : search->levels > 1 ? PLACES_BYTES : 1);
    } else if (read_value(search->tree, search->page, &record, &search->key, &search->value) == MDB_SUCCESS) {
        search->key.mv_data = (void *)(uintptr_t)record.key;
        prefetch_bytes(search->value.mv_data, search->value.mv_size);
    }
    return search->levels > 0;
}

bool lmdb_search_step(struct lmdb_search *search)
{
    const struct lmdb_tree *tree = search->tree;
    const size_t half = search->count / 2;
    struct record record;
    if (search->count == 0) {
        search->count =
            search->page == NULL || search->levels == 0
                ? 0
                : count_records(tree, search->page, search->levels > 1 ? PAGE_IS_BRANCH : PAGE_IS_LEAF);
    } else if (read_record(tree, search->page, search->first + half, &record)) {
        search->first += half * !is_above(tree, &record, &search->key);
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

size_t lmdb_tree_get_group(const struct lmdb_tree *tree, const MDB_val *key,
                           const uint8_t *leaves[LMDB_TREE_GROUP])
{
    const uint8_t *page = tree->root;
    struct record record;
    size_t number = 0, count = 0;
    for (unsigned level = 2; level < tree->levels && page != NULL; level++) {
        page = lmdb_tree_step(tree, page, key);
    }
    if (page == NULL || !find_record(tree, page, PAGE_IS_BRANCH, key, &record, &number)) {
        return 0;
    }
    const size_t first = number - number % LMDB_TREE_GROUP;
    const size_t end = count_records(tree, page, PAGE_IS_BRANCH);
    for (number = first; number < end && number < first + LMDB_TREE_GROUP; number++) {
        if (read_record(tree, page, number, &record) &&
            (leaves[count] = find_page_below(tree, &record)) != NULL) {
            count++;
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

/* A key with many values has them as the keys of a tree of its own. */
static bool has_values(const struct lmdb_tree *tree, const struct record *record,
                       const struct lmdb_target *target, const uint8_t *leaf, const struct way *way)
{
    struct table_record table;
    const uint8_t *value = record->key + record->head.key_size;
    if ((record->head.flags & VALUE_IS_TABLE) == 0 || value + sizeof table > leaf + tree->page_bytes) {
        return true;
    }
    memcpy(&table, value, sizeof table);
    struct lmdb_tree values = *tree;
    values.root = find_page(tree, table.root);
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
    struct record record;
    return number < count_records(tree, branch, PAGE_IS_BRANCH) && read_record(tree, branch, number, &record)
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
    struct record record;
    size_t number = 0;
    for (unsigned below = tree->levels; page != NULL && below-- > 0;) {
        if (!way->has(way->context, page, tree->page_bytes)) {
            return false;
        }
        const uint16_t kind = below == 0 ? PAGE_IS_LEAF : PAGE_IS_BRANCH;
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
