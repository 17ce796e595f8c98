/* lmdb_environment.h: opens every LMDB environment of kvd.
 *
 * - Callers cannot choose flags, so unsafe ones cannot slip in: MDB_NOSYNC, MDB_NOMETASYNC, MDB_MAPASYNC,
 *   MDB_WRITEMAP, MDB_NOLOCK. The flags that LMDB uses are asserted after opening (pitfall 24). The one
 *   exception is lmdb_environment_open_unsynced(), for a map that is still being loaded.
 * - The map size is set before opening, and never again (pitfall 20).
 * - The slots of killed readers are cleared at opening and later (pitfall 22).
 * - Never fork() with an open environment, and never open one twice. The lock of the data directory prevents
 *   the latter (pitfall 25).
 */
#ifndef LMDB_ENVIRONMENT_H
#define LMDB_ENVIRONMENT_H

#include "storage_status.h"

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lmdb_environment_options {
    const char *directory; /* exists */
    size_t map_bytes;      /* rounded up to whole pages */
    unsigned tables_max;
    bool read_ahead; /* off for the map, which is read at random */
};

enum storage_status lmdb_environment_open(const struct lmdb_environment_options *options,
                                          MDB_env **environment,
                                          struct storage_error *error) STORAGE_MUST_CHECK;

/* The same without syncs (MDB_NOSYNC). Nothing is durable before lmdb_environment_sync(). The environment
 * must be closed before it is used as a map. */
enum storage_status lmdb_environment_open_unsynced(const struct lmdb_environment_options *options,
                                                   MDB_env **environment,
                                                   struct storage_error *error) STORAGE_MUST_CHECK;
/* Makes all commits so far durable. An LMDB result. */
int lmdb_environment_sync(MDB_env *environment);

/* mdb_txn_commit(). If LMDB cannot write the page that makes a commit count, it takes back only that page's
 * number. The next start could not tell this from a flipped bit (page_owners_have_undone_commit()). So all of
 * the page is put back. */
int lmdb_environment_commit(MDB_txn *transaction);

/* Frees the slots of processes that were killed while they read, such as a backup tool. Until then LMDB
 * reuses no pages, and the file grows. Cheap. Any thread. An LMDB result. */
int lmdb_environment_clear_readers(MDB_env *environment);
/* Of this file: the system's pages where it was made, up to 32 KiB. */
size_t lmdb_environment_page_bytes(MDB_env *environment);

/* storage_check_place() of its file, which belongs in this folder. Any thread. */
enum storage_status lmdb_environment_check_place(MDB_env *environment, const char *directory,
                                                 struct storage_error *error) STORAGE_MUST_CHECK;

/* Size of the file, which LMDB never lowers, and its fixed limit. */
void lmdb_environment_get_usage(MDB_env *environment, uint64_t *file_bytes, uint64_t *map_bytes);
/* Closes *cursor, if there is one, and sets it to NULL. */
void lmdb_close_cursor(MDB_cursor **cursor);

#endif
