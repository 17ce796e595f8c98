/* log_store_journal.c: which writes go to the journal (log_journal.h), and when they come to the tables.
 *
 * Writes go to the journal if they only append, or change the hard state. Any other write goes to the
 * tables, in one transaction with all that is in the journal. So does a write that is larger than a part of
 * the journal. When a part is full, log_store_move_journal() brings it to the tables while the other part is
 * written. If that comes too late, the write that finds no room goes to the tables. Each transaction also
 * says up to which record the tables have the journal (record `journal`).
 *
 * A full file that has mostly large entries is not copied: the tables learn where in it they are, and the
 * journal goes on in another file (kept_files.h). That spares the disk a second write of them, and the memory
 * pages for that. With 50 clients and pipelines of 16, a SET takes a sixth less processor time so (measured).
 *
 * The journal takes nothing for which the tables may lack room later. So each transaction checks that LMDB's
 * map has room for a full journal. On the disk the reserve has room for it. A small reserve
 * (space_reserve.h) has room for a part of it, and becomes the full one before the journal takes more.
 */
#include "journal_record.h"
#include "lmdb_environment.h"
#include "log_store_internal.h"
#include "log_terms.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum {
    FREE_DISK_PARTS = 16, /* a file that is new takes at most such a part of what the disk has left */
    JOURNAL_BYTES_MIN = 16 * 1024,
};

/* No entry takes the place of another one. */
static bool only_appends(const struct log_store *store, const struct log_write *write)
{
    const uint64_t last = store->published.last.index;
    const size_t count = write->entries_count;
    return count == 0 ||
           (write->entries[0].id.index == last + 1 && write->entries[count - 1].id.index == last + count);
}

static bool is_for_journal(const struct log_store *store, const struct log_write *write)
{
    return store->journal != NULL && atomic_load(&store->tables_name_journal) &&
           atomic_load(&store->tables_have_room) && !atomic_load(&store->poisoned) && store->left_over == 0 &&
           !write->ends_doubt && write->identity == NULL &&
           (write->compact_to == 0 || write->compact_may_wait) &&
           (write->entries_count > 0 || write->hard_state != NULL) && only_appends(store, write);
}

static bool try_fit_reserve(struct log_store *store, const struct log_write *write)
{
    uint64_t count = 0, bytes = 0;
    if (!space_reserve_is_small(&store->space)) {
        return true;
    }
    log_journal_count_entries(store->journal, &count, &bytes);
    if ((bytes + journal_record_size(write)) * JOURNAL_ROOM_TIMES > store->space.reserve_bytes) {
        space_reserve_outgrow(&store->space);
    }
    return !atomic_load(&store->space.is_outgrown);
}

/* Tells readers of this write. The base belongs to whoever writes the tables. */
static void publish_append(struct log_store *store, const struct log_write *write)
{
    struct log_store_state *state = &store->published;
    pthread_mutex_lock(&store->published_mutex);
    for (size_t i = 0; i < write->entries_count; i++) {
        const struct log_entry_id id = write->entries[i].id;
        assert(id.index == state->last.index + 1 && id.term >= state->last.term);
        state->last = id;
    }
    if (write->hard_state != NULL) {
        assert(write->hard_state->term >= state->hard_state.term);
        state->hard_state = *write->hard_state;
    }
    if (write->commit_hint > state->commit_hint) {
        assert(write->commit_hint <= state->last.index);
        state->commit_hint = write->commit_hint;
    }
    pthread_mutex_unlock(&store->published_mutex);
}

/* Waits for another thread that is just moving the full part. */
static bool has_been_moved(struct log_store *store)
{
    log_store_lock_tables(store);
    pthread_mutex_unlock(&store->tables_mutex);
    return !log_store_wants_move(store);
}

enum storage_status log_store_write_journal(struct log_store *store, const struct log_write *write,
                                            bool *done, struct storage_error *error)
{
    *done = false;
    if (!is_for_journal(store, write) || !try_fit_reserve(store, write)) {
        return STORAGE_OK;
    }
    enum storage_status status = log_journal_append(store->journal, write, error);
    if (status == STORAGE_FULL && has_been_moved(store)) {
        status = log_journal_append(store->journal, write, error);
    }
    if (status == STORAGE_FULL) {
        return STORAGE_OK;
    }
    if (status != STORAGE_OK) {
        atomic_store(&store->poisoned, true);
        return status;
    }
    publish_append(store, write);
    /* A move should be over when the part that is written meanwhile is half full. */
    atomic_store(&store->move_sync.part_due, log_journal_filled(store->journal, 2 * PACED_SYNC_WHOLE));
    *done = true;
    return STORAGE_OK;
}

/* ---- to the tables ---- */

int log_store_put_journal(struct log_store *store, MDB_txn *transaction, uint64_t base, uint64_t last,
                          uint32_t *format)
{
    const bool has_journal = store->journal != NULL && !store->ends_journal;
    const bool needs_files = has_journal || kept_files_bytes(&store->kept, base) > 0;
    int result = MDB_SUCCESS;
    *format = needs_files ? LOG_FORMAT_WITH_JOURNAL : LOG_FORMAT;
    if (store->next_file.number != 0) {
        result = kept_files_put(transaction, &store->full_file);
    }
    if (result == 0 && (last > 0 || has_journal != atomic_load(&store->tables_name_journal))) {
        struct log_journal_mark mark = {0};
        if (has_journal) {
            mark = log_journal_get_mark(store->journal, last);
        }
        for (size_t i = 0; i < 2 && store->next_file.number != 0; i++) {
            mark.files[i] =
                mark.files[i] == store->full_file.number ? store->next_file.number : mark.files[i];
        }
        const uint64_t numbers[4] = {mark.salt, mark.number, mark.files[0], mark.files[1]};
        result = log_store_put_numbers(store, transaction, LOG_STATE_JOURNAL, numbers, 4);
    }
    if (result == 0 && store->has_new_doubt) {
        result =
            log_store_put_numbers(store, transaction, LOG_STATE_DOUBT, &store->tables_state.doubt_term, 1);
    }
    if (result == 0 && *format != store->format) {
        const uint8_t body[4] = {(uint8_t)*format};
        result = log_store_put_state(store, transaction, LOG_STATE_FORMAT, body, sizeof body);
    }
    return result;
}

void log_store_forget_journal(struct log_store *store, uint64_t last, uint32_t format)
{
    store->format = format;
    store->has_new_doubt = false;
    atomic_store(&store->tables_name_journal, store->journal != NULL && !store->ends_journal);
    if (store->journal == NULL) {
        return;
    }
    uint64_t bytes = JOURNAL_ROOM_TIMES * log_journal_bytes_max(store->journal);
    atomic_store(&store->tables_have_room,
                 !atomic_load(&store->space.low) && log_store_check_room(store, bytes) == 0);
    if (store->next_file.number != 0) {
        kept_files_add(&store->kept, &store->full_file);
        log_journal_replace_full(store->journal, &store->next_file);
        store->next_file = (struct journal_file){0};
    } else {
        log_journal_forget(store->journal, last);
    }
}

bool log_store_keeps(const struct log_store *store, const struct log_entry *entry, struct kept_place *place)
{
    return store->next_file.number != 0 && log_journal_get_place(store->journal, entry, place);
}

/* What is left of a disk belongs to the data. */
static bool has_room_for_file(const struct log_store *store, size_t bytes)
{
    struct storage_space space;
    space_reserve_get(&store->space, &space);
    return !space.low && space.disk_free_bytes / FREE_DISK_PARTS > bytes;
}

/* Makes a next file ready, if the full one is worth keeping, and there is room for another one. */
static enum storage_status maybe_keep_full_file(struct log_store *store, struct storage_error *error)
{
    const struct log_journal_mark mark = log_journal_get_mark(store->journal, 0);
    const size_t bytes = log_journal_bytes_max(store->journal) / 2;
    const struct kept_files *kept = &store->kept;
    store->full_file = log_journal_get_full(store->journal);
    /* After a truncation, earlier files may have had later entries. */
    const bool is_last =
        kept->count == 0 || kept->list[kept->count - 1].last_index < store->full_file.last_index;
    if (store->full_file.entries_bytes < bytes / 2 || !is_last) {
        return STORAGE_OK;
    }
    uint32_t number = kept_files_take_free(&store->kept, store->tables_state.base.index);
    if (number == 0 && has_room_for_file(store, bytes)) {
        number = kept_files_free_number(kept, mark.files);
    }
    if (number == 0) {
        return STORAGE_OK;
    }
    const enum storage_status status =
        journal_file_prepare(store->directory, number, bytes, mark.salt, &store->next_file, error);
    if (status != STORAGE_OK && status != STORAGE_FULL) {
        atomic_store(&store->poisoned, true);
        return status;
    }
    return STORAGE_OK;
}

bool log_store_wants_move(const struct log_store *store)
{
    return store->journal != NULL && log_journal_last(store->journal, true) > 0;
}

enum storage_status log_store_move_journal(struct log_store *store, const struct log_write *compaction,
                                           struct storage_error *error)
{
    assert(compaction->entries_count == 0 && compaction->hard_state == NULL && compaction->identity == NULL);
    enum storage_status status = STORAGE_OK;
    pthread_mutex_lock(&store->tables_mutex);
    uint64_t last = store->journal == NULL ? 0 : log_journal_last(store->journal, true);
    if (last > 0) {
        status = maybe_keep_full_file(store, error);
        if (store->paces_moves && store->next_file.number == 0) { /* else there is little to write */
            paced_sync_begin(&store->move_sync);
        }
        if (status == STORAGE_OK) {
            status = log_store_write_merged(store, compaction, last, error);
        }
        paced_sync_end();
        journal_file_close(&store->next_file); /* if the commit has failed. It may be in use: it stays */
        pthread_mutex_lock(&store->published_mutex);
        store->published.base = store->tables_state.base;
        pthread_mutex_unlock(&store->published_mutex);
    }
    pthread_mutex_unlock(&store->tables_mutex);
    return status;
}

enum storage_status log_store_check_places(const struct log_store *store, struct storage_error *error)
{
    const enum storage_status status =
        lmdb_environment_check_place(store->environment, store->directory, error);
    return status != STORAGE_OK || store->journal == NULL ? status
                                                          : log_journal_check_places(store->journal, error);
}

/* ---- opening and closing ---- */

static enum storage_status read_mark(struct log_store *store, struct log_journal_mark *mark,
                                     struct storage_error *error)
{
    uint64_t numbers[4] = {0};
    enum storage_status status = log_store_read_numbers(store, LOG_STATE_JOURNAL, numbers, 4, error);
    *mark = (struct log_journal_mark){
        .salt = numbers[0],
        .number = numbers[1],
        .files = {(uint32_t)numbers[2], (uint32_t)numbers[3]},
    };
    return status;
}

/* The transaction that ends the journal stores it. */
static void begin_doubt(struct log_store *store)
{
    struct log_hard_state hard_state = store->tables_state.hard_state;
    struct log_write merged;

    free(log_journal_merge(store->journal, UINT64_MAX, &(struct log_write){0}, &merged, &hard_state));
    store->tables_state.doubt_term = store->published.doubt_term = hard_state.term;
    store->has_new_doubt = true;
}

/* Moves to the tables what is in the journal that they name. */
static enum storage_status recover(struct log_store *store, struct storage_error *error)
{
    struct log_journal_mark mark = {0};
    enum storage_status status = read_mark(store, &mark, error);
    if (status != STORAGE_OK || mark.salt == 0) {
        return status;
    }
    atomic_store(&store->tables_name_journal, true);
    status = log_journal_recover(store->directory, &mark, &store->journal, error);
    if (status != STORAGE_OK) {
        return status;
    }
    if (log_journal_is_in_doubt(store->journal)) {
        begin_doubt(store);
    }
    bool is_empty = log_journal_last(store->journal, false) == 0;
    status = log_store_settle(store, error);
    /* A node must start on a full disk. The tables go on naming a journal that is empty. */
    if (status == STORAGE_FULL && is_empty) {
        log_journal_close(store->journal);
        store->journal = NULL;
        return STORAGE_OK;
    }
    return status;
}

/* The reserve must have room for the whole journal. */
static size_t choose_size(const struct log_store_options *options)
{
    const uint64_t bytes_max = options->reserve_bytes / JOURNAL_ROOM_TIMES;
    const uint64_t bytes = options->journal_bytes < bytes_max ? options->journal_bytes : bytes_max;
    return bytes < JOURNAL_BYTES_MIN ? 0 : (size_t)bytes;
}

/* `next` is the mark of the journal that begins now, or all zero. */
static bool is_needed(const struct log_store *store, const struct log_journal_mark *next, uint32_t number)
{
    return number > 0 &&
           (number == next->files[0] || number == next->files[1] || kept_files_has(&store->kept, number));
}

/* False: it is not the name of a journal's file. */
static bool parse_file_name(const char *name, uint32_t *number)
{
    *number = strncmp(name, "journal-", 8) == 0 ? (uint32_t)strtoul(name + 8, NULL, 10) : 0;
    char *path = journal_file_path("", *number);
    const bool is_one = strcmp(path + 1, name) == 0;
    free(path);
    return is_one;
}

static enum storage_status refuse_file(void *context, const char *path, const char *name,
                                       struct storage_error *error)
{
    const char *directory = context;
    uint32_t number = 0;
    (void)path;
    if (!parse_file_name(name, &number)) {
        return STORAGE_OK;
    }
    return storage_fail(
        error, STORAGE_CORRUPT,
        "%s: data.mdb is empty or was lost, but the log has journal files. " STORAGE_DAMAGED_ADVICE,
        directory);
}

enum storage_status log_store_check_no_journal(const struct log_store *store, struct storage_error *error)
{
    return storage_visit_directory(store->directory, refuse_file, store->directory, error);
}

struct cleaning {
    const struct log_store *store;
    const struct log_journal_mark *next;
};

static enum storage_status remove_if_unused(void *context, const char *path, const char *name,
                                            struct storage_error *error)
{
    const struct cleaning *cleaning = context;
    uint32_t number = 0;
    (void)error;
    if (parse_file_name(name, &number) && !is_needed(cleaning->store, cleaning->next, number)) {
        (void)unlink(path);
    }
    return STORAGE_OK;
}

/* Those of journals that are in the tables by now, and whatever a killed kvd did not remove. If that fails,
 * the next start tries again. */
static void remove_unused_files(const struct log_store *store, const struct log_journal_mark *next)
{
    struct storage_error error;
    const enum storage_status ignored =
        storage_visit_directory(store->directory, remove_if_unused, &(struct cleaning){store, next}, &error);
    (void)ignored;
}

enum storage_status log_store_open_journal(struct log_store *store, const struct log_store_options *options,
                                           struct storage_error *error)
{
    const size_t journal_bytes = choose_size(options);
    struct log_journal_mark next = {0};
    enum storage_status status = store->format > LOG_FORMAT ? recover(store, error) : STORAGE_OK;
    if (status != STORAGE_OK || atomic_load(&store->tables_name_journal)) {
        return status;
    }
    if (journal_bytes > 0) {
        next.files[0] = kept_files_free_number(&store->kept, next.files);
        next.files[1] = kept_files_free_number(&store->kept, next.files);
    }
    remove_unused_files(store, &next);
    if (journal_bytes == 0) {
        return STORAGE_OK;
    }
    if (getrandom(&next.salt, sizeof next.salt, 0) != (ssize_t)sizeof next.salt) {
        return storage_fail_errno(error, store->directory, "get random bytes");
    }
    next.salt |= 1; /* 0 would mean that there is no journal */
    status = log_journal_create(store->directory, &next, journal_bytes, &store->journal, error);
    return status == STORAGE_FULL ? STORAGE_OK : status; /* without a journal all goes to the tables */
}

enum storage_status log_store_settle(struct log_store *store, struct storage_error *error)
{
    const struct log_write nothing = {0};
    enum storage_status status = STORAGE_OK;
    if (atomic_load(&store->tables_name_journal)) {
        status = log_store_write_tables(store, &nothing, true, error);
    }
    if (status == STORAGE_OK && store->journal != NULL) {
        log_journal_close(store->journal);
        store->journal = NULL;
    }
    return status;
}
