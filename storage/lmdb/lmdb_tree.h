/* lmdb_tree.h: which page a key's record lies on, without a look at that page.
 *
 * LMDB finds a record by reading its page, and whoever reads a page that is not in memory waits for the
 * disk. Here a caller follows the way to a key page by page, and can ask for the next page before it is
 * needed. Only for speed: what does not look as expected is left to LMDB.
 *
 * For tables whose keys are integers, or are compared byte by byte. lmdb_page.h describes the pages.
 */
#ifndef LMDB_TREE_H
#define LMDB_TREE_H

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lmdb_tree {
    const uint8_t *file; /* as it lies in memory */
    size_t page_bytes, pages_count;
    const uint8_t *root;
    unsigned levels; /* pages on the way to a record, from the root to the leaf */
    bool has_integer_keys;
};

/* A table as a read transaction sees it. `tables` is the table of tables: mdb_dbi_open() without a name.
 * False: the table is empty, or does not look as expected. */
bool lmdb_tree_open(struct lmdb_tree *tree, MDB_txn *transaction, MDB_dbi tables, const char *name,
                    size_t page_bytes);

/* The page below this one on the way to the key; looks at `page` only. NULL: `page` is not as expected. */
const uint8_t *lmdb_tree_step(const struct lmdb_tree *tree, const uint8_t *page, const MDB_val *key);

/* As mdb_get(), in a table without duplicates. It is faster, because the processor fetches all keys of
 * the leaf at once. MDB_INCOMPATIBLE: the value has pages of its own, or a page is not as expected. */
int lmdb_tree_get(const struct lmdb_tree *tree, const MDB_val *key, MDB_val *value);

/* The same lookup in steps. Each step prefetches what the next one reads. So several searches that take
 * turns wait for memory together. */
struct lmdb_search {
    const struct lmdb_tree *tree;
    MDB_val key;   /* once it is found: the copy on the leaf */
    MDB_val value; /* no bytes: it was not found */
    const uint8_t *page;
    unsigned levels;     /* that are left */
    size_t first, count; /* the records of the page that are left; none: the next step opens the page */
};

static inline struct lmdb_search lmdb_search_begin(const struct lmdb_tree *tree, MDB_val key)
{
    return (struct lmdb_search){.tree = tree, .key = key, .page = tree->root, .levels = tree->levels};
}

/* False: the search is over. */
bool lmdb_search_step(struct lmdb_search *search);

/* The leaves on which this key and its neighbours lie: each leaf is in one such group, with those that the
 * same page names beside it. Looks at no leaf. 0: the tree has one page, or is not as expected. */
enum { LMDB_TREE_GROUP = 16 };
size_t lmdb_tree_get_group(const struct lmdb_tree *tree, const MDB_val *key,
                           const uint8_t *leaves[LMDB_TREE_GROUP]);

/* Where a lookup or a cursor goes. */
struct lmdb_target {
    MDB_val key;
    MDB_val value;       /* among those of the key, in a table with MDB_DUPSORT; none: the first */
    bool goes_on;        /* to the next record, too */
    size_t leaves_ahead; /* if that is on a leaf that is missing: so many more are shown to has() */
};

/* Shows has() each page on the way, before it looks at the page. False: has() said so, and the way ends
 * there. Pages of large values are not on the way. */
typedef bool lmdb_has_page(void *context, const uint8_t *page, size_t size);
bool lmdb_tree_has_way(const struct lmdb_tree *tree, const struct lmdb_target *target, lmdb_has_page *has,
                       void *context);

#endif
