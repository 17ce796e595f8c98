/* map_compaction.c: see map_compaction.h.
 *
 * The copy is a map_store like the live one, and each step is a durable transaction. So there is no large
 * sync at the end, which would hold up the log.
 */
#include "map_compaction.h"

#include "allocate.h"
#include "free_pages.h"
#include "lmdb_environment.h"
#include "map_internal.h"
#include "map_structure.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"
#include "table_copy.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { RESERVES_LEFT = 4 }; /* so many times the reserve stay free on the disk, for the log and the map */

struct map_compaction {
    struct map *map;
    struct map_store *old;
    struct map_store *copy; /* NULL before the first step, after a failure, and once the map has it */
    struct map_store_options options; /* of the copy */
    char *folder;
    struct copy_front front;
    uint64_t copied_bytes;
    bool is_switched;           /* then `old` is ours; NULL when it is closed */
    enum storage_status status; /* of the first failure */
    struct storage_error error;
};

uint64_t map_compaction_disk_bytes(const struct map *map)
{
    struct stat information;
    int file = -1;
    return mdb_env_get_fd(map->store->environment, &file) == 0 && fstat(file, &information) == 0
               ? (uint64_t)information.st_size
               : map->store->reading.file_bytes;
}

struct map_compaction *map_compaction_create(struct map *map)
{
    struct map_compaction *compaction = allocate_zeroed(1, sizeof *compaction);
    compaction->map = map;
    compaction->old = map->store;
    compaction->folder = allocate_format("%s" MAP_COPY_SUFFIX, map->store->directory);
    compaction->options = (struct map_store_options){
        .directory = compaction->folder,
        .map_bytes = map->store->reading.map_bytes,
        .hash_seed = map->meta.hash_seed,
        .dirty_bytes_max = map->store->dirty.bytes_max,
        .checks = map->store->checks.mode,
        .compression = map->store->compression,
    };
    return compaction;
}

static void close_copy(struct map_compaction *compaction)
{
    if (compaction->copy != NULL) {
        compaction->map->checkpoint.echo = NULL;
        map_store_close(compaction->copy);
        compaction->copy = NULL;
    }
}

void map_compaction_destroy(struct map_compaction *compaction)
{
    if (compaction == NULL) {
        return;
    }
    close_copy(compaction);
    map_store_close(compaction->is_switched ? compaction->old : NULL);
    free(compaction->folder);
    free(compaction);
}

/* What cannot be removed now is removed by the next compaction or start. */
static void remove_copy(struct map_compaction *compaction)
{
    struct storage_error error;
    close_copy(compaction);
    const enum storage_status ignored = storage_remove_directory(compaction->folder, &error);
    (void)ignored;
}

/* ---- copying ---- */

static enum storage_status check_room(const struct map_compaction *compaction, uint64_t bytes,
                                      struct storage_error *error)
{
    struct storage_space space;
    space_reserve_get(&compaction->old->space, &space);
    const uint64_t needed = bytes + RESERVES_LEFT * compaction->old->space.reserve_bytes;
    if (space.disk_free_bytes >= needed) {
        return STORAGE_OK;
    }
    return storage_fail(
        error, STORAGE_FULL,
        "the disk has too little room for a copy of the data: %llu MiB are free, and at least "
        "%llu MiB are needed",
        (unsigned long long)(space.disk_free_bytes >> 20), (unsigned long long)(needed >> 20) + 1);
}

/* After each commit: the copy's read transaction must not keep pages from being used again. */
static enum storage_status renew_copy(struct map_store *copy, struct storage_error *error)
{
    if (copy->next.transaction == NULL) {
        const enum storage_status status = map_store_begin_reading(copy, &copy->next, error);
        if (status != STORAGE_OK) {
            return status;
        }
    }
    map_store_renew(copy, copy->next.applied_index);
    const char *broken = map_store_error(copy);
    return broken == NULL ? STORAGE_OK : storage_fail(error, STORAGE_FAILED, "%s", broken);
}

static void note_status(struct map_compaction *compaction, enum storage_status status)
{
    compaction->status = status;
    if (status != STORAGE_OK) {
        remove_copy(compaction);
    }
}

static void echo_checkpoint(void *context, const struct map_store_changes *changes)
{
    struct map_compaction *compaction = context;
    struct map_store *copy = compaction->copy;
    const struct space_need need = map_store_need(copy, changes->tables, changes->rows);
    enum storage_status status = check_room(compaction, need.pages * copy->page_bytes, &compaction->error);
    if (status == STORAGE_OK) {
        status = map_store_write(copy, changes, &need, &compaction->error);
    }
    note_status(compaction, status == STORAGE_OK ? renew_copy(copy, &compaction->error) : status);
}

/* The map's folder or file may be on another disk, or a bind mount. The rename would fail, and stop the node.
 * A hard link fails in the same way, and changes nothing. */
static enum storage_status check_filesystem(const struct map_compaction *compaction,
                                            struct storage_error *error)
{
    char *old = allocate_format("%s/data.mdb", compaction->old->directory),
         *trial = allocate_format("%s/trial", compaction->folder);
    const bool is_apart = link(old, trial) != 0 && errno == EXDEV;
    (void)unlink(trial);
    free(old);
    free(trial);
    return is_apart ? storage_fail(error, STORAGE_FAILED,
                                   "%s is on another filesystem or mount than the data directory, so a copy "
                                   "cannot replace it",
                                   compaction->old->directory)
                    : STORAGE_OK;
}

/* Compressed data may take fewer bytes of pages than it has. */
static uint64_t count_used_bytes(const struct map_store *store)
{
    uint64_t file_bytes = 0, free_bytes = 0;
    MDB_txn *transaction = NULL;
    lmdb_environment_get_usage(store->environment, &file_bytes, &(uint64_t){0});
    if (mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction) == 0) {
        (void)free_pages_bytes(transaction, 0, &free_bytes);
        mdb_txn_abort(transaction);
    }
    return file_bytes - min_u64(file_bytes, free_bytes);
}

static enum storage_status begin_copy(struct map_compaction *compaction, struct storage_error *error)
{
    const uint64_t stored_bytes = atomic_load(&compaction->old->stored.total);
    remove_copy(compaction);
    enum storage_status status = check_room(
        compaction,
        stored_bytes == STORED_BYTES_UNKNOWN ? 0 : min_u64(stored_bytes, count_used_bytes(compaction->old)),
        error);
    if (status != STORAGE_OK) {
        return status;
    }
    struct map_meta *meta = allocate(sizeof *meta);
    struct map_databases databases;
    struct map_store *copy = NULL;
    status = map_store_open(&compaction->options, &copy, meta, &databases, error);
    free(meta);
    if (status == STORAGE_OK) {
        copy->front = &compaction->front;
        copy->hash_seed = compaction->old->hash_seed;
        stored_bytes_take(&copy->stored, &(struct stored_count){0}); /* not counted */
        compaction->copy = copy;
        compaction->map->checkpoint.echo = echo_checkpoint;
        compaction->map->checkpoint.echo_context = compaction;
        status = check_filesystem(compaction, error);
    }
    return status == STORAGE_UNREADABLE ? STORAGE_FAILED : status; /* that says nothing about the live file */
}

static enum storage_status commit_step(struct map_compaction *compaction, const struct table_copy *step,
                                       struct storage_error *error)
{
    struct map_store *copy = compaction->copy;
    const uint64_t pages = step->page_bytes / copy->page_bytes + SPACE_SMALL_PAGES;
    enum storage_status status = check_room(compaction, step->page_bytes, error);
    if (status == STORAGE_OK) {
        status = map_store_reserve(copy, &(struct space_need){.pages = pages, .run_pages = pages}, error);
    }
    if (status != STORAGE_OK) {
        mdb_txn_abort(step->writing);
        return status;
    }
    const int result = copied_pages_commit(&(struct copied_pages){.transaction = step->writing});
    return result == 0 ? renew_copy(copy, error)
                       : storage_fail_unfinished_lmdb(error, result, compaction->folder, "writing the copy");
}

static enum storage_status copy_some(struct map_compaction *compaction, uint64_t bytes,
                                     struct storage_error *error)
{
    struct map_store *old = compaction->old;
    struct table_copy step = {
        .from = old, .to = compaction->copy, .front = &compaction->front, .bytes_max = bytes};
    int result = map_structure_follow(old);
    result = result != 0 ? result : mdb_txn_begin(old->environment, NULL, MDB_RDONLY, &step.reading);
    result = result != 0 ? result : mdb_txn_begin(compaction->copy->environment, NULL, 0, &step.writing);
    result = result != 0 ? result : table_copy_some(&step);
    if (result == 0 && compaction->front.table == COPY_END) {
        result = map_structure_check(old); /* the copy has followed its branches */
    }
    if (step.reading != NULL) {
        mdb_txn_abort(step.reading);
    }
    if (result != 0) {
        if (step.writing != NULL) {
            mdb_txn_abort(step.writing);
        }
        return storage_fail_unfinished_lmdb(error, result, old->directory, "copying the data");
    }
    compaction->copied_bytes += step.bytes;
    if (compaction->front.table == COPY_END) {
        stored_bytes_take(&compaction->copy->stored, &old->stored.count);
    }
    return commit_step(compaction, &step, error);
}

static enum storage_status take_step(struct map_compaction *compaction, uint64_t bytes,
                                     struct storage_error *error)
{
    /* If the old file has lost its place, the new one cannot take it. */
    enum storage_status status = map_check_place(compaction->map, error);
    if (status == STORAGE_OK && compaction->copy == NULL) {
        status = begin_copy(compaction, error);
    }
    if (status == STORAGE_OK && compaction->front.table < COPY_END) {
        status = copy_some(compaction, bytes, error);
    }
    return status != STORAGE_OK
               ? status
               : lmdb_environment_check_place(compaction->copy->environment, compaction->folder, error);
}

enum storage_status map_compaction_step(struct map_compaction *compaction, uint64_t bytes,
                                        struct map_compaction_progress *progress, struct storage_error *error)
{
    assert(!compaction->is_switched);
    if (compaction->status == STORAGE_OK) {
        note_status(compaction, take_step(compaction, bytes, &compaction->error));
    }
    progress->copied_bytes = compaction->copied_bytes;
    progress->is_whole = compaction->copy != NULL && compaction->front.table == COPY_END;
    *error = compaction->error;
    return compaction->status;
}

/* ---- the switch ---- */

enum map_compaction_switch map_compaction_switch(struct map_compaction *compaction)
{
    struct map_store *copy = compaction->copy, *old = compaction->old;
    if (copy == NULL || compaction->front.table < COPY_END || map_store_error(old) != NULL) {
        return MAP_COMPACTION_NOT_WHOLE;
    }
    if (compaction->map->views.count > 0) {
        return MAP_COMPACTION_IS_READ;
    }
    free(copy->directory);
    copy->space.directory = copy->directory = allocate_format("%s", old->directory);
    copy->space.reserve_bytes = old->space.reserve_bytes;
    copy->space.full_bytes = old->space.full_bytes;
    copy->front = NULL;
    atomic_store(&copy->write_failed, true); /* a start would not find what is written to it */
    compaction->map->checkpoint.echo = NULL;
    map_replace_store(compaction->map, copy);
    compaction->copy = NULL;
    compaction->is_switched = true;
    return MAP_COMPACTION_SWITCHED;
}

static enum storage_status move_file(const struct map_compaction *compaction, const char *name,
                                     struct storage_error *error)
{
    char *from = allocate_format("%s/%s", compaction->folder, name);
    char *to = allocate_format("%s/%s", compaction->old->directory, name);
    const enum storage_status status =
        rename(from, to) == 0 ? STORAGE_OK : storage_fail_errno(error, to, "replace the file with its copy");
    free(to);
    free(from);
    return status;
}

enum storage_status map_compaction_end(struct map_compaction *compaction, struct storage_error *error)
{
    if (compaction->is_switched) {
        /* The lock file has the readers, for LMDB's own tools. Any of the two will do for a start. A start
         * between the renames finds the stamps lost, and checks the file. */
        static const char *const NAMES[] = {"data.mdb", PAGE_STAMPS_FILES, "lock.mdb"};
        enum storage_status status = STORAGE_OK;
        for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0] && status == STORAGE_OK; i++) {
            status = move_file(compaction, NAMES[i], error);
        }
        status = status != STORAGE_OK ? status : storage_sync_directory(compaction->old->directory, error);
        if (status != STORAGE_OK) {
            return status;
        }
        atomic_store(&compaction->map->store->write_failed, false);
        map_store_close(compaction->old);
        compaction->old = NULL;
    }
    remove_copy(compaction);
    return STORAGE_OK;
}
