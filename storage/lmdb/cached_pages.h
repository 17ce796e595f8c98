/* cached_pages.h: makes the next read of a store's files come from the disk, and not from the page cache.
 *
 * Only time depends on it otherwise, so nothing here can fail. Any thread may call it.
 */
#ifndef CACHED_PAGES_H
#define CACHED_PAGES_H

#include <lmdb.h>

/* Of all files in this folder. `environment`: the one that is open there, or NULL. */
void cached_pages_drop(MDB_env *environment, const char *directory);

#endif
