/* page_stamps.h: shows that a page of a file is the one that was written last.
 *
 * A disk may confirm a write, and keep the old bytes. They have valid checksums. So each page that LMDB
 * writes gets a *stamp* in the 16 unused bits of its head, and a table in memory has the stamp of each page.
 * A page's stamp is never that of its last content. Whoever uses a page compares the two, each time: the
 * kernel may drop a page and read it again at any moment. The stamp 0 in the table is not known, and any page
 * passes.
 *
 * The table is stored in two files beside data.mdb, one for each of LMDB's two heads. A commit updates the
 * file of its head, and then writes the table's checksum with that head. So a crash leaves the last commit's
 * file whole, and no table is ever taken for that of another commit or another data file.
 *
 * LMDB's interface cannot do this, so the Makefile leads LMDB's writes here. An environment without stamps is
 * written as it is.
 *
 * Threads: the thread that writes to the environment, unless a function says otherwise.
 */
#ifndef PAGE_STAMPS_H
#define PAGE_STAMPS_H

#include "lmdb_tree.h"
#include "storage_status.h"

#define PAGE_STAMPS_FILES "stamps-0", "stamps-1"

struct page_stamps;

/* Right after the environment was opened. If a program without stamps has made the last commit, none is
 * known. */
enum storage_status page_stamps_open(MDB_env *environment, const char *directory, struct page_stamps **stamps,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* Right before the environment is closed. NULL is allowed. */
void page_stamps_close(struct page_stamps *stamps);

/* The file with its stamps, as a tree without a root. NULL: the environment has none. Any thread. */
const struct lmdb_tree *page_stamps_find(MDB_env *environment);

/* False: the head of the last commit has its older content again. Any thread. */
bool page_stamps_has_last_head(MDB_env *environment);

/* Before data.mdb gets blocks up to this size: the files of stamps get theirs, if the disk has room. A commit
 * does not fail for want of it. */
void page_stamps_allocate(MDB_env *environment, uint64_t file_bytes);

/* For an environment whose commits do not sync. An LMDB result. */
int page_stamps_sync(struct page_stamps *stamps);

/* The last commit had stamps, but their file is missing or wrong. The disk may have lost pages together with
 * them, and no stamp would show that. It stays so, also across restarts, until page_stamps_trust(). Any
 * thread. */
bool page_stamps_are_lost(const struct page_stamps *stamps);
/* All pages were checked in another way. */
void page_stamps_trust(struct page_stamps *stamps);

#endif
