/* page_owners.h: what each page of a file is used for, as of one transaction.
 *
 * LMDB's pages have no checksums. A record's own checksum does not show whether it is the right record: an
 * altered page number may lead to an old copy of a leaf, or into another table. So all branches and the list
 * of free pages are read once, and no page may be named twice. The leaves are numbered on the way, table
 * after table, in the order of their keys.
 *
 * After that nobody has to trust a branch. A leaf's number says which table it belongs to, and which leaf
 * follows it. That takes 4 bytes of memory for each page.
 *
 * Functions that return an int return an LMDB result. MDB_CORRUPTED: the file is damaged.
 */
#ifndef PAGE_OWNERS_H
#define PAGE_OWNERS_H

#include "lmdb_tree.h"

struct page_owners;

/* Checks the first two pages of a file, before LMDB opens it. A file that is missing or empty passes. */
int page_owners_check_head(const char *path);

/* As of the last commit. No other thread may write meanwhile.
 *
 * `earlier`: of the same file, or NULL. The lowest branches that it knows are not read again, because in a
 * large file they may not fit in memory. Whoever writes checks those that it passes (write_guard.h). */
int page_owners_find(MDB_env *environment, const struct page_owners *earlier, struct page_owners **owners);

/* Where the file lies in memory. Any thread. NULL: page_owners_find() has not seen a commit yet. */
const uint8_t *page_owners_get_file(MDB_env *environment);

/* Any thread. NULL is allowed. */
struct page_owners *page_owners_ref(struct page_owners *owners);
void page_owners_unref(struct page_owners *owners);

/* Nothing was committed since. */
bool page_owners_are_current(const struct page_owners *owners);
uint64_t page_owners_transaction(const struct page_owners *owners); /* 0 for NULL */
size_t page_owners_tables_count(const struct page_owners *owners);

/* The file has a later commit, which does not count. Either its last write has failed, and LMDB has taken it
 * back, or a bit of its number has flipped. Both leave the same bytes. */
bool page_owners_have_undone_commit(const struct page_owners *owners);

/* `flags`: those of mdb_dbi_open(). MDB_NOTFOUND: there is no such table. The tree may be read while `owners`
 * lives, and LMDB keeps the pages of its transaction. */
int page_owners_open_tree(const struct page_owners *owners, const char *name, unsigned flags,
                          struct lmdb_tree *tree);

/* Checks a page that the next transaction has freed (copied_pages.h). One that was free before passes.
 * `checked`: as in write_guard.h, which does not see every page. It may be NULL. */
bool page_owners_check_copied(const struct page_owners *owners, uint64_t number, const uint8_t *checked);

#endif
