/* log_store_read.c: reading entries of the log: from the tables, from kept files, and from the journal. */
#include "log_store.h"

#include "log_record.h"
#include "log_store_internal.h"
#include "storage_error.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <stdlib.h>

int log_store_decode_entry(const struct log_store *store, const MDB_val *record, uint64_t index,
                           struct kept_reader *reader, struct log_entry *entry)
{
    struct kept_place place;
    if (!log_record_get_place(record->mv_data, record->mv_size, index, &place)) {
        return log_record_decode(record->mv_data, record->mv_size, index, entry) ? 0 : MDB_CORRUPTED;
    }
    const int result = kept_reader_read(reader, store->directory, &place);
    if (result != 0) {
        return result;
    }
    return log_record_decode_kept(record->mv_data, index, reader->bytes, place.size, entry) ? 0
                                                                                            : MDB_CORRUPTED;
}

int log_store_get_entry(const struct log_store *store, MDB_txn *transaction, uint64_t index,
                        struct kept_reader *reader, struct log_entry *entry)
{
    MDB_val key = {sizeof index, &index};
    MDB_val value;
    int result = mdb_get(transaction, store->entries, &key, &value);
    return result != 0 ? result : log_store_decode_entry(store, &value, index, reader, entry);
}

bool log_store_has_dropped(const struct log_store *store, uint64_t index)
{
    struct log_store_state state;
    log_store_get_state(store, &state);
    return index <= state.base.index;
}

enum storage_status log_store_fail_entry(const struct log_store *store, uint64_t index, int result,
                                         struct storage_error *error)
{
    /* LMDB gives MDB_BAD_TXN if it cannot find the table. */
    if (result != MDB_CORRUPTED && result != MDB_NOTFOUND && result != MDB_BAD_TXN) {
        return storage_fail_lmdb(error, result, store->directory, "reading the log");
    }
    return storage_fail(error, STORAGE_CORRUPT,
                        "%s: log entry %llu is missing or damaged (wrong checksum). " STORAGE_DAMAGED_ADVICE,
                        store->directory, (unsigned long long)index);
}

/* ---- many entries ---- */

struct log_read {
    uint64_t next, last;
    size_t bytes, bytes_max;
    bool has_any, is_done;
    void (*visit)(void *context, const struct log_entry *entry);
    void *context;
};

/* Visits the entry if it belongs to the read. False: the read is over. */
static bool log_read_take(void *context, const struct log_entry *entry)
{
    struct log_read *read = context;
    read->is_done = read->is_done || entry->id.index != read->next ||
                    (read->has_any && entry->size > read->bytes_max - read->bytes);
    if (read->is_done) {
        return false;
    }
    read->visit(read->context, entry);
    read->has_any = true;
    read->bytes += entry->size;
    read->is_done = read->bytes >= read->bytes_max || read->next == read->last;
    read->next++;
    return !read->is_done;
}

/* LMDB has not found this entry. Should it have? */
static bool is_lost(struct log_store *store, MDB_txn *transaction, uint64_t index,
                    struct storage_error *error)
{
    uint64_t base[2] = {0}, left_over = 0;
    MDB_stat entries;

    return log_store_get_numbers(store, transaction, LOG_STATE_BASE, base, 2, error) != STORAGE_OK ||
           log_store_get_numbers(store, transaction, LOG_STATE_LEFT_OVER, &left_over, 1, error) !=
               STORAGE_OK ||
           mdb_stat(transaction, store->entries, &entries) != 0 ||
           (index > base[1] && index <= (left_over != 0 ? left_over - 1 : base[1]) + entries.ms_entries);
}

static enum storage_status log_store_read_tables(struct log_store *store, MDB_txn *transaction,
                                                 struct log_read *read, struct storage_error *error)
{
    struct kept_reader reader = {0};
    int result = 0;
    while (!read->is_done && result == 0) {
        struct log_entry entry;
        result = log_store_get_entry(store, transaction, read->next, &reader, &entry);
        if (result == 0) {
            (void)log_read_take(read, &entry);
        }
    }
    kept_reader_deinit(&reader);
    if (result == 0 || (result == MDB_NOTFOUND && !is_lost(store, transaction, read->next, error))) {
        return STORAGE_OK;
    }
    if (log_store_has_dropped(store, read->next)) {
        read->is_done = true;
        return STORAGE_OK;
    }
    return log_store_fail_entry(store, read->next, result, error);
}

/* The journal is copied before the transaction begins, so no record can be missed on its way to the tables.
 * The transaction says which of the copied records the tables lack. */
enum storage_status log_store_read(struct log_store *store, uint64_t first, uint64_t last, size_t bytes_max,
                                   void (*visit)(void *context, const struct log_entry *entry), void *context,
                                   struct storage_error *error)
{
    assert(first > 0 && first <= last);
    struct log_read read = {
        .next = first, .last = last, .bytes_max = bytes_max, .visit = visit, .context = context};
    struct log_journal_copy copy = {0};
    MDB_txn *transaction = NULL;
    if (store->journal != NULL) {
        log_journal_copy(store->journal, first, last, bytes_max, &copy);
    }
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction);
    if (result != 0) {
        free(copy.records);
        return storage_fail_lmdb(error, result, store->directory, "reading the log");
    }
    enum storage_status status = log_store_read_tables(store, transaction, &read, error);
    if (status == STORAGE_OK && !read.is_done && copy.records != NULL) {
        uint64_t numbers[4] = {0};
        status = log_store_get_numbers(store, transaction, LOG_STATE_JOURNAL, numbers, 4, error);
        if (status == STORAGE_OK) {
            log_journal_copy_visit(&copy, numbers[1], read.next, log_read_take, &read);
        }
    }
    mdb_txn_abort(transaction);
    free(copy.records);
    return status;
}
