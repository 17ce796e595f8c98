/* lmdb_environment.c: see lmdb_environment.h. */
#include "lmdb_environment.h"

#include "allocate.h"
#include "lmdb_layout.h"
#include "page_owners.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    UNSAFE_FLAGS = MDB_NOSYNC | MDB_NOMETASYNC | MDB_MAPASYNC | MDB_WRITEMAP | MDB_NOLOCK | MDB_FIXEDMAP,
    /* At least those of lock.mdb, with LMDB's 126 readers. It has two mutexes, which are larger on arm64. */
    LOCK_FILE_BYTES = sizeof(pthread_mutex_t) <= 40 ? 8192 : 12288,
};

/* LMDB wants a whole number of pages. */
static size_t lmdb_environment_round_size(size_t map_bytes)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    assert(map_bytes > 0 && map_bytes <= SIZE_MAX - page);
    return (map_bytes + page - 1) / page * page;
}

size_t lmdb_environment_page_bytes(MDB_env *environment)
{
    MDB_stat statistics;
    int result = mdb_env_stat(environment, &statistics);
    assert(result == 0);
    return statistics.ms_psize;
}

/* LMDB writes to lock.mdb through memory. If the file had holes, and the disk were full, the process would be
 * killed (SIGBUS). */
static enum storage_status lmdb_environment_allocate_lock_file(const char *directory,
                                                               struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    char *path = allocate_format("%s/lock.mdb", directory);
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) {
        status = storage_fail_errno(error, path, "open the file for writing");
    } else if (fallocate(file, 0, 0, LOCK_FILE_BYTES) != 0 && (errno == ENOSPC || errno == EDQUOT)) {
        status = storage_fail_unfinished(error, errno, path, "allocating the file");
    }
    if (file >= 0) {
        close(file);
    }
    free(path);
    return status;
}

/* Writes the first two pages once more, durably. They say which transaction counts, and may be in the page
 * cache only:
 * - LMDB does not sync those of a new file. (If the power goes now: uncommitted_file.h.)
 * - The process that wrote the last transaction may have been killed before it synced them. It had synced the
 *   other pages. (A sync of the whole file would also wait for what an unfinished checkpoint has written:
 *   gigabytes.) */
static enum storage_status lmdb_environment_confirm(MDB_env *environment, const char *directory,
                                                    struct storage_error *error)
{
    const size_t bytes = 2 * lmdb_environment_page_bytes(environment);
    char *path = allocate_format("%s/data.mdb", directory);
    uint8_t *pages = allocate(bytes);
    int file = open(path, O_RDWR | O_DSYNC | O_CLOEXEC);
    enum storage_status status = file >= 0 ? storage_read_at(file, pages, bytes, 0, path, error)
                                           : storage_fail_errno(error, path, "open the file for writing");
    if (status == STORAGE_OK) {
        status = storage_write_at(file, pages, bytes, 0, path, error);
    }
    storage_close_file(file);
    free(pages);
    free(path);
    return status;
}

/* If LMDB cannot lock lock.mdb, it believes that another process uses it, and trusts what it holds. That may
 * be nothing yet, or the number of an old transaction. */
static bool lmdb_environment_has_stale_lock_file(MDB_env *environment)
{
    MDB_envinfo information;
    MDB_txn *transaction = NULL;
    if (mdb_env_info(environment, &information) != 0 ||
        mdb_txn_begin(environment, NULL, 0, &transaction) != 0) {
        return false; /* the next transaction tells why */
    }
    const bool is_stale = mdb_txn_id(transaction) != information.me_last_txnid + 1;
    mdb_txn_abort(transaction);
    return is_stale;
}

/* For a file whose first pages were just found sound. LMDB does not say which of its calls has failed, or for
 * which file. So those pages are read once more: only that shows damage. `path` is NULL for a new file. */
static int lmdb_environment_open_checked(MDB_env *environment, const char *directory, const char *path,
                                         unsigned flags)
{
    const int result = mdb_env_open(environment, directory, flags, 0600);
    if (result == 0) {
        return lmdb_environment_has_stale_lock_file(environment) ? ENOLCK : MDB_SUCCESS;
    }
    const int of_head = path == NULL ? MDB_SUCCESS : page_owners_check_head(path);
    return of_head != 0 ? of_head : result == MDB_INVALID ? ENOLCK : result;
}

/* mdb_env_open(). After a failure a new file is emptied: if the disk was full it may have half a header,
 * which would look like damage at the next start. */
static int lmdb_environment_open_file(MDB_env *environment, const char *directory, unsigned flags)
{
    struct stat information;
    char *path = allocate_format("%s/data.mdb", directory);
    bool is_new = stat(path, &information) != 0 ? errno == ENOENT : information.st_size == 0;
    int result = page_owners_check_head(path);

    result = result != 0 ? result
                         : lmdb_environment_open_checked(environment, directory, is_new ? NULL : path, flags);
    if (result != 0 && is_new) {
        int truncated = truncate(path, 0);
        (void)truncated; /* the failure is reported in any case */
    }
    free(path);
    return result;
}

/* LMDB found its own pages inconsistent. After this it prints `what` and aborts. */
static void lmdb_environment_on_assertion(MDB_env *environment, const char *what)
{
    const char *directory = NULL;
    (void)what;
    storage_note_fatal_damage();
    (void)mdb_env_get_path(environment, &directory);
    fprintf(stderr, "%s: LMDB stumbled over its own pages, mostly because the file was altered. %s\n",
            directory, STORAGE_DAMAGED_ADVICE);
}

/* `extra` is MDB_NOSYNC or nothing. */
static enum storage_status lmdb_environment_open_with(const struct lmdb_environment_options *options,
                                                      unsigned extra, MDB_env **environment,
                                                      struct storage_error *error)
{
    enum storage_status status = lmdb_environment_allocate_lock_file(options->directory, error);
    if (status != STORAGE_OK) {
        return status;
    }
    MDB_env *opened = NULL;
    unsigned flags = MDB_NOTLS | extra | (options->read_ahead ? 0U : (unsigned)MDB_NORDAHEAD);
    int result = mdb_env_create(&opened);
    if (result == 0) {
        result = mdb_env_set_mapsize(opened, lmdb_environment_round_size(options->map_bytes));
    }
    if (result == 0) {
        result = mdb_env_set_maxdbs(opened, options->tables_max);
    }
    if (result == 0) {
        result = mdb_env_set_assert(opened, lmdb_environment_on_assertion);
    }
    if (result == 0) {
        result = lmdb_environment_open_file(opened, options->directory, flags);
    }
    if (result == 0) {
        result = lmdb_environment_clear_readers(opened);
    }
    if (result != 0) {
        mdb_env_close(opened);
        return storage_fail_lmdb(error, result, options->directory, "opening the database");
    }
    unsigned used = 0;
    int file = -1;
    result = mdb_env_get_fd(opened, &file);
    assert(result == 0);
    if (!options->read_ahead) { /* MDB_NORDAHEAD is about reads through memory, this about others */
        (void)posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
    }
    result = mdb_env_get_flags(opened, &used);
    assert(result == 0 && (used & UNSAFE_FLAGS) == extra && (used & MDB_NOTLS) != 0);

    status = lmdb_environment_confirm(opened, options->directory, error);
    if (status == STORAGE_OK) { /* LMDB creates its files without making their names durable */
        status = storage_sync_directory(options->directory, error);
    }
    if (status != STORAGE_OK) {
        mdb_env_close(opened);
        return status;
    }
    *environment = opened;
    return STORAGE_OK;
}

enum storage_status lmdb_environment_open(const struct lmdb_environment_options *options,
                                          MDB_env **environment, struct storage_error *error)
{
    return lmdb_environment_open_with(options, 0, environment, error);
}

enum storage_status lmdb_environment_open_unsynced(const struct lmdb_environment_options *options,
                                                   MDB_env **environment, struct storage_error *error)
{
    return lmdb_environment_open_with(options, MDB_NOSYNC, environment, error);
}

int lmdb_environment_sync(MDB_env *environment)
{
    return mdb_env_sync(environment, 1);
}

int lmdb_environment_commit(MDB_txn *transaction)
{
    MDB_env *environment = mdb_txn_env(transaction);
    const uint8_t *mapping = page_owners_get_file(environment);
    const size_t offset = mdb_txn_id(transaction) % 2 * lmdb_environment_page_bytes(environment);
    uint8_t before[sizeof(struct meta_page)];
    int file = -1;
    if (mapping == NULL) {
        return mdb_txn_commit(transaction);
    }
    memcpy(before, mapping + offset, sizeof before);
    const int result = mdb_txn_commit(transaction);
    if (result != 0 && memcmp(before, mapping + offset, sizeof before) != 0 &&
        mdb_env_get_fd(environment, &file) == 0) {
        /* LMDB has just changed this page in the cache, so this takes no more room. It is not synced: the
         * disk has either the old page or the new one, and both are sound. */
        const ssize_t written = pwrite(file, before, sizeof before, (off_t)offset);
        (void)written;
    }
    return result;
}

int lmdb_environment_clear_readers(MDB_env *environment)
{
    int dead_readers = 0;
    return mdb_reader_check(environment, &dead_readers);
}

enum storage_status lmdb_environment_check_place(MDB_env *environment, const char *directory,
                                                 struct storage_error *error)
{
    int file = -1;
    const int result = mdb_env_get_fd(environment, &file);
    assert(result == 0);
    char *path = allocate_format("%s/data.mdb", directory);
    const enum storage_status status = storage_check_place(file, path, error);
    free(path);
    return status;
}

void lmdb_environment_get_usage(MDB_env *environment, uint64_t *file_bytes, uint64_t *map_bytes)
{
    MDB_envinfo information;
    MDB_stat statistics;
    int result = mdb_env_info(environment, &information);
    assert(result == 0);
    result = mdb_env_stat(environment, &statistics);
    assert(result == 0);
    *file_bytes = ((uint64_t)information.me_last_pgno + 1) * statistics.ms_psize;
    *map_bytes = information.me_mapsize;
}

void lmdb_close_cursor(MDB_cursor **cursor)
{
    if (*cursor != NULL) {
        mdb_cursor_close(*cursor);
        *cursor = NULL;
    }
}
