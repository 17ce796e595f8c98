/* lmdb_tree.h: lookups in a table of LMDB, past its interface.
 *
 * A record is found only on a leaf that belongs to the table (page_owners.h), and has its stamp. That it is
 * not found proves nothing: a key or a branch may be altered. lmdb_cursor.h can prove it.
 *
 * Whoever reads a page that is not in memory waits for the disk. So a caller can also follow the way to a key
 * page by page, and ask for the next page before it is needed.
 *
 * For tables whose keys are integers, or are compared byte by byte. lmdb_layout.h describes the pages.
 */
#ifndef LMDB_TREE_H
#define LMDB_TREE_H

#include <lmdb.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LMDB_LEVELS_MAX = 32 }; /* as in LMDB */

/* What a page is used for. The first means a large value, or many values of one key. */
enum { LMDB_PAGE_OF_VALUES, LMDB_PAGE_FREE, LMDB_PAGE_BRANCH, LMDB_PAGE_FIRST_LEAF };

struct page_record;

struct lmdb_tree {
    const uint8_t *file; /* as it lies in memory */
    size_t page_bytes, pages_count;
    const uint8_t *root;
    unsigned levels; /* pages on the way to a record, from the root to the leaf */
    bool has_integer_keys;
    uint64_t records_count;
    const _Atomic uint16_t *stamps; /* for each page of the file (page_stamps.h); NULL: it has none */
    const uint32_t *owners;         /* for each page of the file: its use, or its number among all leaves */
    uint32_t first_leaf, leaves_count, branches_count;
};

/* NULL: it is beyond the file. */
static inline const uint8_t *lmdb_tree_page(const struct lmdb_tree *tree, uint64_t number)
{
    return number < tree->pages_count ? tree->file + number * tree->page_bytes : NULL;
}

/* `content` is the page with this number, or a copy of it. It is not read if its stamp is not known. */
bool lmdb_tree_has_stamp(const struct lmdb_tree *tree, uint64_t number, const uint8_t *content);

/* `content` is the page at `place`, or a copy of it. */
bool lmdb_tree_has_leaf(const struct lmdb_tree *tree, const uint8_t *place, const uint8_t *content);

/* The page is a leaf of this tree, and lists each of its records once. */
bool lmdb_tree_check_leaf(const struct lmdb_tree *tree, uint64_t number);

/* After that check: the branches lead its first and its last key to this leaf. A cursor of LMDB stays on its
 * leaf for any key between these two, so one that is altered would draw other keys there. */
bool lmdb_tree_check_leaf_range(const struct lmdb_tree *tree, uint64_t number);

/* The page is a sound branch of this tree. It names branches, or leaves that follow each other. */
bool lmdb_tree_check_branch(const struct lmdb_tree *tree, uint64_t number);

/* For a record that a cursor of LMDB has found. *checked is the leaf of the
 * record before, or 0. */
bool lmdb_tree_check_record(const struct lmdb_tree *tree, const MDB_val *key, const MDB_val *value,
                            uint64_t *checked);

/* It does not look at the pages of a large value. False: the record is damaged. */
bool lmdb_tree_read_value(const struct lmdb_tree *tree, const uint8_t *leaf, const struct page_record *record,
                          MDB_val *value);

/* A large value's first page says that it belongs where it is, and is no copy of another one, nor an old
 * one. */
bool lmdb_tree_check_value(const struct lmdb_tree *tree, const MDB_val *value);

/* The page below this one on the way to the key; looks at `page` only. NULL: `page` is not as expected. */
const uint8_t *lmdb_tree_step(const struct lmdb_tree *tree, const uint8_t *page, const MDB_val *key);

/* As mdb_get(). MDB_CORRUPTED: a page is damaged. Many values of one key come as LMDB stores them. *leaf
 * becomes the page that was searched. If it is not NULL before, that one is tried first. */
int lmdb_tree_get(const struct lmdb_tree *tree, const MDB_val *key, MDB_val *value, const uint8_t **leaf);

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

/* The leaf of this key, and those that the same page names after it. Looks at no leaf. Returns how many. */
size_t lmdb_tree_get_leaves(const struct lmdb_tree *tree, const MDB_val *key, const uint8_t **leaves,
                            size_t count_max);

/* In a table with MDB_DUPSORT: counts the leaves of the subtrees below this leaf. On a damaged page the
 * count may be wrong. */
uint64_t lmdb_tree_count_value_leaves(const struct lmdb_tree *tree, const uint8_t *leaf);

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
