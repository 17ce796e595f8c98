/* log_store_write.c: the transaction that writes to the tables of the log: it truncates and appends entries,
 * changes the hard state and the commit hint, and compacts.
 *
 * Entries are deleted one by one, by their keys. The caller says how many one transaction may delete for
 * compaction (pitfall 26).
 */
#include "log_store.h"

#include "free_pages.h"
#include "lmdb_environment.h"
#include "log_record.h"
#include "log_store_internal.h"
#include "log_terms.h"
#include "storage_bytes.h"
#include "storage_lmdb_error.h"
#include "storage_record.h"

#include <stdlib.h>

enum {
    SPARE_FILES = 2,                      /* kept files that the journal will soon write over */
    ENTRY_HEAD_BYTES_MAX = 64,            /* the head of an entry, and that of LMDB */
    LEFT_OVER_ENTRIES_PER_WRITE = 256,    /* takes about 0.1 ms */
    RESERVE_SHARE = 8,                    /* entries leave an eighth of LMDB's map free ... */
    RESERVE_BYTES_MAX = 64 * 1024 * 1024, /* ... or this much, if that is less */
};

int log_store_put_state(const struct log_store *store, MDB_txn *transaction, const char *name,
                        const uint8_t *body, size_t body_size)
{
    assert(body_size <= LOG_STATE_BODY_BYTES_MAX);
    uint8_t record[STORAGE_RECORD_HEAD_BYTES + LOG_STATE_BODY_BYTES_MAX];
    memcpy(record + STORAGE_RECORD_HEAD_BYTES, body, body_size);
    storage_record_seal(record, name, LOG_STATE_FORM, body_size);
    char copy[32];
    MDB_val key = {strlen(name), copy};
    assert(key.mv_size < sizeof copy);
    memcpy(copy, name, key.mv_size);
    MDB_val value = {STORAGE_RECORD_HEAD_BYTES + body_size, record};
    return mdb_put(transaction, store->state, &key, &value, 0);
}

int log_store_put_numbers(const struct log_store *store, MDB_txn *transaction, const char *name,
                          const uint64_t *numbers, size_t count)
{
    uint8_t body[32];
    assert(count * 8 <= sizeof body);
    for (size_t i = 0; i < count; i++) {
        storage_put_u64(body + 8 * i, numbers[i]);
    }
    return log_store_put_state(store, transaction, name, body, 8 * count);
}

/* Pages of the table `entries`, without those of large entries. Deletions copy these at most. */
static uint64_t log_store_tree_pages(const struct log_store *store)
{
    MDB_txn *transaction = NULL;
    MDB_stat statistics;
    uint64_t pages = UINT64_MAX; /* if LMDB fails: the next call of it will tell the reason */
    if (mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction) == 0) {
        if (mdb_stat(transaction, store->entries, &statistics) == 0) {
            pages = (uint64_t)statistics.ms_branch_pages + statistics.ms_leaf_pages;
        }
        mdb_txn_abort(transaction);
    }
    return pages;
}

/* The pages that a write copies or adds at worst. Small entries share pages, a large one has pages of its
 * own. */
static struct space_need log_store_need(const struct log_store *store, const struct log_write *write)
{
    const struct log_store_state *stored = &store->tables_state;
    struct space_need need = {.pages = SPACE_SMALL_PAGES};
    uint64_t small_bytes = 0;
    for (size_t i = 0; i < write->entries_count; i++) {
        struct kept_place place;
        const bool is_kept = log_store_keeps(store, &write->entries[i], &place);
        uint64_t bytes = ENTRY_HEAD_BYTES_MAX + (is_kept ? 0 : (uint64_t)write->entries[i].size);
        uint64_t pages = (bytes + store->page_bytes - 1) / store->page_bytes;
        bool is_large = bytes > store->page_bytes / 2 - ENTRY_HEAD_BYTES_MAX;
        small_bytes += is_large ? ENTRY_HEAD_BYTES_MAX : bytes;
        need.pages += is_large ? pages : 0;
        need.run_pages = is_large && pages > need.run_pages ? pages : need.run_pages;
    }
    uint64_t held = stored->last.index - stored->base.index;
    uint64_t deleted = write->compact_to > 0 ? write->compact_entries_max : 0;
    deleted = deleted < held ? deleted : held;
    deleted += store->left_over != 0 ? LEFT_OVER_ENTRIES_PER_WRITE : 0;
    if (write->entries_count > 0 && write->entries[0].id.index <= stored->last.index) {
        deleted += stored->last.index - write->entries[0].id.index + 1;
    }
    uint64_t copied = deleted == 0 ? 0 : log_store_tree_pages(store);
    need.pages += small_bytes * 2 / store->page_bytes + (copied < deleted ? copied : deleted);
    return need;
}

/* Begins a write transaction with so much room on the disk. */
static enum storage_status log_store_begin_with(struct log_store *store, const struct space_need *need,
                                                uint32_t dropped_max, MDB_txn **transaction,
                                                struct storage_error *error)
{
    if (atomic_load(&store->poisoned)) {
        return storage_fail(
            error, STORAGE_FAILED,
            "%s: an earlier write failed and its outcome on disk is unknown: nothing more is written. "
            "Restart the node once the disk is sound",
            store->directory);
    }
    enum storage_status status = log_structure_check(store, dropped_max, error);
    if (status == STORAGE_OK) {
        status = space_reserve_ensure(&store->space, need, error);
    }
    if (status != STORAGE_OK) {
        if (status != STORAGE_FULL && status != STORAGE_UNREADABLE) { /* these leave nothing in doubt */
            atomic_store(&store->poisoned, true);
        }
        return status;
    }
    int result = mdb_txn_begin(store->environment, NULL, 0, transaction);
    if (result != 0) {
        atomic_store(&store->poisoned, true);
        return storage_fail_lmdb(error, result, store->directory, "beginning a write to the log");
    }
    return STORAGE_OK;
}

enum storage_status log_store_begin(struct log_store *store, MDB_txn **transaction,
                                    struct storage_error *error)
{
    const struct space_need small = {.pages = SPACE_SMALL_PAGES};
    return log_store_begin_with(store, &small, 0, transaction, error);
}

enum storage_status log_store_begin_opening(struct log_store *store, MDB_txn **transaction,
                                            struct storage_error *error)
{
    MDB_stat statistics;
    int result = mdb_env_stat(store->environment, &statistics);
    assert(result == 0);
    enum storage_status status = log_store_begin(store, transaction, error);
    if (status == STORAGE_FULL && statistics.ms_entries > 0) {
        result = mdb_txn_begin(store->environment, NULL, 0, transaction);
        status =
            result == 0 ? STORAGE_OK : storage_fail_lmdb(error, result, store->directory, "opening the log");
    }
    return status;
}

enum storage_status log_store_end(struct log_store *store, MDB_txn *transaction, int result,
                                  const char *doing, struct storage_error *error)
{
    if (result != 0) {
        mdb_txn_abort(transaction);
    } else {
        result = lmdb_environment_commit(transaction);
    }
    if (result == 0) {
        return STORAGE_OK;
    }
    if (!storage_result_is_full(result)) {
        atomic_store(&store->poisoned, true);
    }
    return storage_fail_lmdb(error, result, store->directory, doing);
}

/* Entries that do not follow the last one. Callers never write such. But at the start, entries come from the
 * journal, and that may not belong to these tables: the directory may be a copy of a running node's, or the
 * disk may have lost writes. */
static int log_store_mismatch(const struct log_store *store)
{
    assert(store->ends_journal);
    return MDB_CORRUPTED;
}

/* Drops the entry `from`, and all after it. */
static int log_store_truncate(struct log_store *store, MDB_txn *transaction, struct log_store_state *state,
                              uint64_t from)
{
    if (from <= state->base.index) {
        return log_store_mismatch(store);
    }
    assert(from <= state->last.index);
    for (uint64_t index = state->last.index; index >= from; index--) {
        MDB_val key = {sizeof index, &index};
        int result = mdb_del(transaction, store->entries, &key, NULL);
        if (result != 0) {
            return result;
        }
    }
    int result = log_terms_truncate(transaction, store->terms, from);
    if (result == 0) {
        result = log_terms_truncate(transaction, store->memberships, from);
    }
    if (result != 0 || from == state->base.index + 1) {
        state->last = state->base;
        return result;
    }
    uint64_t first_index = 0;
    state->last.index = from - 1;
    return log_terms_find(transaction, store->terms, state->last.index, &first_index, &state->last.term);
}

static int log_store_append(struct log_store *store, MDB_txn *transaction, MDB_cursor *cursor,
                            struct log_store_state *state, const struct log_entry *entry)
{
    if (entry->id.index != state->last.index + 1 || entry->id.term < state->last.term) {
        return log_store_mismatch(store);
    }
    uint64_t index = entry->id.index;
    MDB_val key = {sizeof index, &index};
    struct kept_place place;
    const bool is_kept = log_store_keeps(store, entry, &place);
    MDB_val value = {is_kept ? LOG_RECORD_KEPT_BYTES : (size_t)LOG_RECORD_HEAD_BYTES + entry->size, NULL};
    int result = mdb_cursor_put(cursor, &key, &value, MDB_APPEND | MDB_RESERVE);
    if (result != 0) {
        return result;
    }
    if (is_kept) {
        log_record_encode_kept(value.mv_data, entry, &place);
    } else {
        log_record_encode(value.mv_data, entry);
    }
    if (entry->id.term != state->last.term || state->last.index == state->base.index) {
        result = log_terms_put(transaction, store->terms, index, entry->id.term);
    }
    if (result == 0 && entry->type == LOG_ENTRY_MEMBERSHIP) {
        result = log_terms_put(transaction, store->memberships, index, entry->id.term);
    }
    state->last = entry->id;
    return result;
}

static int log_store_append_all(struct log_store *store, MDB_txn *transaction, struct log_store_state *state,
                                const struct log_write *write)
{
    int result = MDB_SUCCESS;
    MDB_cursor *cursor = NULL;
    for (size_t i = 0; i < write->entries_count && result == 0; i++) {
        if (write->entries[i].id.index <= state->last.index) {
            /* Deletions by key move what an open cursor points to. */
            lmdb_close_cursor(&cursor);
            result = log_store_truncate(store, transaction, state, write->entries[i].id.index);
        }
        if (result == 0 && cursor == NULL) {
            result = mdb_cursor_open(transaction, store->entries, &cursor);
        }
        if (result == 0) {
            result = log_store_append(store, transaction, cursor, state, &write->entries[i]);
        }
    }
    lmdb_close_cursor(&cursor);
    return result;
}

static int log_store_compact(struct log_store *store, MDB_txn *transaction, struct log_store_state *state,
                             const struct log_write *write)
{
    uint64_t to = write->compact_to < state->last.index ? write->compact_to : state->last.index;
    if (to <= state->base.index || write->compact_entries_max == 0) {
        return MDB_SUCCESS;
    }
    if (to - state->base.index > write->compact_entries_max) {
        to = state->base.index + write->compact_entries_max;
    }
    struct log_entry_id base = {.index = to};
    uint64_t first_index = 0;
    int result = log_terms_find(transaction, store->terms, to, &first_index, &base.term);
    for (uint64_t index = state->base.index + 1; index <= to && result == 0; index++) {
        MDB_val key = {sizeof index, &index};
        result = mdb_del(transaction, store->entries, &key, NULL);
    }
    if (result == 0) {
        result = log_terms_compact(transaction, store->terms, to, state->last.index);
    }
    if (result == 0) {
        result = log_terms_drop(transaction, store->memberships, to);
    }
    if (result == 0) {
        result = kept_files_drop(transaction, to);
    }
    if (result != 0) {
        return result;
    }
    state->base = base;
    const uint64_t numbers[2] = {base.term, base.index};
    return log_store_put_numbers(store, transaction, LOG_STATE_BASE, numbers, 2);
}

/* All of `write` but its compaction. *state becomes what holds after the commit. */
static int log_store_apply(struct log_store *store, MDB_txn *transaction, struct log_store_state *state,
                           const struct log_write *write)
{
    int result = log_store_append_all(store, transaction, state, write);
    if (result == 0 && write->hard_state != NULL && write->hard_state->term < state->hard_state.term) {
        result = log_store_mismatch(store);
    }
    if (result == 0 && write->hard_state != NULL) {
        const uint64_t numbers[2] = {write->hard_state->term, write->hard_state->vote};
        state->hard_state = *write->hard_state;
        result = log_store_put_numbers(store, transaction, LOG_STATE_HARD_STATE, numbers, 2);
    }
    if (result == 0 && write->commit_hint > state->last.index) {
        result = log_store_mismatch(store);
    }
    if (result == 0 && write->commit_hint > state->commit_hint) {
        state->commit_hint = write->commit_hint;
        result = log_store_put_numbers(store, transaction, LOG_STATE_COMMIT_HINT, &state->commit_hint, 1);
    }
    if (result == 0 && write->identity != NULL) {
        result = log_store_put_identity(store, transaction, write->identity);
    }
    return result;
}

/* Compacts, or drops what an install has left over. The latter goes first, so that the table has no gap. */
static int log_store_shorten(struct log_store *store, MDB_txn *transaction, struct log_store_state *state,
                             const struct log_write *write, uint64_t *left_over)
{
    if (*left_over == 0) {
        return log_store_compact(store, transaction, state, write);
    }
    uint32_t entries_max = write->compact_entries_max > LEFT_OVER_ENTRIES_PER_WRITE
                               ? write->compact_entries_max
                               : (uint32_t)LEFT_OVER_ENTRIES_PER_WRITE;
    return log_store_drop_left_over(store, transaction, state->base.index, entries_max, left_over);
}

/* LMDB copies each page that it changes. If its map were full to the last page, it could not even delete. So
 * entries are refused while there is room for compaction and the hard state. Those in kept files count as if
 * they were in the map, for a log has a limit. The list of free pages is only read if the file is close to
 * it. */
int log_store_check_room(const struct log_store *store, uint64_t entries_bytes)
{
    uint64_t file_bytes = 0;
    uint64_t map_bytes = 0;
    uint64_t free_bytes = 0;
    lmdb_environment_get_usage(store->environment, &file_bytes, &map_bytes);
    uint64_t wanted_bytes =
        entries_bytes + kept_files_bytes(&store->kept, store->tables_state.base.index) +
        (map_bytes / RESERVE_SHARE < RESERVE_BYTES_MAX ? map_bytes / RESERVE_SHARE : RESERVE_BYTES_MAX);
    if (file_bytes + wanted_bytes <= map_bytes) {
        return MDB_SUCCESS;
    }
    MDB_txn *transaction = NULL;
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction);
    if (result == 0) {
        result = free_pages_bytes(transaction, 0, &free_bytes);
        mdb_txn_abort(transaction);
    }
    return result == 0 && file_bytes - free_bytes + wanted_bytes > map_bytes ? MDB_MAP_FULL : result;
}

void log_store_publish_state(struct log_store *store, const struct log_store_state *state)
{
    pthread_mutex_lock(&store->published_mutex);
    store->published = *state;
    pthread_mutex_unlock(&store->published_mutex);
}

void log_store_publish_bytes(struct log_store *store, uint64_t bytes)
{
    const uint64_t kept_bytes = kept_files_bytes(&store->kept, store->tables_state.base.index);
    uint64_t file_bytes = 0, map_bytes = 0;
    lmdb_environment_get_usage(store->environment, &file_bytes, &map_bytes);
    pthread_mutex_lock(&store->published_mutex);
    store->file_bytes = file_bytes;
    store->map_bytes = map_bytes;
    store->tables_bytes = bytes;
    store->kept_bytes = kept_bytes;
    pthread_mutex_unlock(&store->published_mutex);
}

/* One try. `write` includes the records of the journal up to `journal_last`. */
static enum storage_status log_store_try_write(struct log_store *store, const struct log_write *write,
                                               uint64_t journal_last, const struct space_need *need,
                                               struct storage_error *error)
{
    struct log_store_state state = store->tables_state;
    MDB_txn *transaction = NULL;
    enum storage_status status =
        log_store_begin_with(store, need, write->compact_entries_max, &transaction, error);
    if (status != STORAGE_OK) {
        return status;
    }
    uint64_t tables_bytes = 0;
    uint64_t left_over = store->left_over;
    uint32_t format = 0;
    /* LMDB does not reuse pages that a killed process seems to read. */
    int result = write->compact_to > 0 || left_over != 0 ? lmdb_environment_clear_readers(store->environment)
                                                         : MDB_SUCCESS;
    if (result == 0) {
        result = log_store_apply(store, transaction, &state, write);
    }
    if (result == 0) {
        result = log_store_shorten(store, transaction, &state, write, &left_over);
    }
    if (result == 0) {
        result = log_store_put_journal(store, transaction, state.base.index, journal_last, &format);
    }
    if (result == 0) {
        result = log_store_measure(store, transaction, &tables_bytes);
    }
    /* Nothing that this looks for may be missing. */
    result = result == MDB_NOTFOUND ? MDB_CORRUPTED : result;
    status = log_store_end(store, transaction, result, "writing the log", error);
    if (status == STORAGE_OK) {
        store->left_over = left_over;
        store->tables_state = state;
        log_store_forget_journal(store, journal_last, format); /* first, so that no entry counts twice */
        log_store_publish_bytes(store, tables_bytes);
    }
    return status;
}

/* LMDB reuses pages only in the second transaction after the one that has freed them. An aborted one does not
 * count. */
enum storage_status log_store_turn_over(struct log_store *store, struct storage_error *error)
{
    MDB_txn *transaction = NULL;
    enum storage_status status = log_store_begin(store, &transaction, error);
    if (status != STORAGE_OK) {
        return status;
    }
    int result =
        log_store_put_numbers(store, transaction, LOG_STATE_COMMIT_HINT, &store->tables_state.commit_hint, 1);
    return log_store_end(store, transaction, result, "making room in the log", error);
}

enum storage_status log_store_write_merged(struct log_store *store, const struct log_write *write,
                                           uint64_t journal_last, struct storage_error *error)
{
    uint64_t bytes = 0;
    kept_files_remove(&store->kept, store->directory, store->tables_state.base.index,
                      atomic_load(&store->space.low) ? 0 : SPARE_FILES);
    for (size_t i = 0; i < write->entries_count; i++) {
        bytes += write->entries[i].size + store->page_bytes;
    }
    int result =
        atomic_load(&store->poisoned) || bytes == 0 ? MDB_SUCCESS : log_store_check_room(store, bytes);
    if (result != 0) {
        if (!storage_result_is_full(result)) {
            atomic_store(&store->poisoned, true);
        }
        return storage_fail_lmdb(error, result, store->directory, "writing the log");
    }
    struct log_write merged = *write;
    struct log_hard_state hard_state;
    struct log_entry *entries =
        journal_last == 0 ? NULL
                          : log_journal_merge(store->journal, journal_last, write, &merged, &hard_state);
    struct space_need need = log_store_need(store, &merged);
    need.spares_last_quarter = write->entries_count > 0; /* the journal's own entries may use all of it */
    enum storage_status status = log_store_try_write(store, &merged, journal_last, &need, error);
    if (status == STORAGE_FULL) {
        status = log_store_turn_over(store, error);
        if (status == STORAGE_OK) {
            status = log_store_try_write(store, &merged, journal_last, &need, error);
        }
    }
    free(entries);
    return status;
}

void log_store_lock_tables(struct log_store *store)
{
    atomic_store(&store->move_sync.part_due, PACED_SYNC_WHOLE);
    pthread_mutex_lock(&store->tables_mutex);
}

enum storage_status log_store_write_tables(struct log_store *store, const struct log_write *write,
                                           bool ends_journal, struct storage_error *error)
{
    log_store_lock_tables(store);
    store->ends_journal = ends_journal;
    if (write->ends_doubt) {
        store->tables_state.doubt_term = 0;
        store->has_new_doubt = true;
    }
    uint64_t last = store->journal == NULL ? 0 : log_journal_last(store->journal, false);
    enum storage_status status = log_store_write_merged(store, write, last, error);
    store->ends_journal = false;
    if (status == STORAGE_OK) {
        log_store_publish_state(store, &store->tables_state);
    }
    pthread_mutex_unlock(&store->tables_mutex);
    return status;
}

enum storage_status log_store_write(struct log_store *store, const struct log_write *write,
                                    struct storage_error *error)
{
    bool done = false;
    enum storage_status status = log_store_write_journal(store, write, &done, error);
    return done || status != STORAGE_OK ? status : log_store_write_tables(store, write, false, error);
}
