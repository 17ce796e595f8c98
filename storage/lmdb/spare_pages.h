/* spare_pages.h: makes LMDB free the pages that it keeps in memory for later transactions.
 *
 * LMDB never frees the copy of a page that a transaction has changed: it keeps it in a list until the
 * environment is closed. So the largest transaction decides for good how much memory is taken, up to 512 MiB.
 * No call empties that list.
 */
#ifndef SPARE_PAGES_H
#define SPARE_PAGES_H

#include <lmdb.h>
#include <stdbool.h>

enum {
    SPARE_PAGES_AT_ONCE = 1024,
    SPARE_PAGES_ROUNDS_MAX = 256, /* enough for twice the pages that a transaction can hold */
};

/* Frees up to SPARE_PAGES_AT_ONCE of them. True: there may be more. It takes a write transaction in `table`,
 * which is aborted: the file does not change. Nothing depends on it, so failures are not told. */
bool spare_pages_free_some(MDB_env *environment, MDB_dbi table);

#endif
