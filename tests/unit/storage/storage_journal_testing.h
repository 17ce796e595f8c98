/* storage_journal_testing.h: a log whose small writes go to its journal, and entries that are known by their
 * bytes. */
#ifndef STORAGE_JOURNAL_TESTING_H
#define STORAGE_JOURNAL_TESTING_H

#include "log_store_internal.h"
#include "storage_bytes.h"
#include "storage_testing.h"

static inline struct log_store *open_log(const char *directory)
{
    return testing_open_log_with_journal(directory, TESTING_MAP_BYTES);
}

/* Bytes by which an entry is known. */
static inline struct log_entry make_entry(uint64_t index, uint64_t term, uint8_t *bytes, uint32_t size)
{
    memset(bytes, (int)((index * 31 + term) % 251), size);
    return (struct log_entry){.id = {.term = term, .index = index}, .type = 2, .bytes = bytes, .size = size};
}

static inline uint32_t size_of(uint64_t index)
{
    return (uint32_t)(index * 977 % 6000);
}

static inline void append_with_hint(struct log_store *store, uint64_t index, uint64_t term,
                                    uint64_t commit_hint)
{
    uint8_t bytes[6000];
    struct storage_error error = {{0}};
    const struct log_entry entry = make_entry(index, term, bytes, size_of(index));
    const struct log_write write = {.entries = &entry, .entries_count = 1, .commit_hint = commit_hint};
    assert_ok(log_store_write(store, &write, &error), error);
}

static inline void append(struct log_store *store, uint64_t index, uint64_t term)
{
    append_with_hint(store, index, term, 0);
}

/* The term of each entry that is read, and that its bytes are those of that term. */
struct seen {
    uint64_t first, count, terms[500];
};

static inline void see(void *context, const struct log_entry *entry)
{
    struct seen *seen = context;
    uint8_t bytes[6000];
    const struct log_entry made =
        make_entry(entry->id.index, entry->id.term, bytes, size_of(entry->id.index));
    assert_int_equal(entry->id.index, seen->first + seen->count);
    assert_int_equal(entry->type, 2);
    assert_int_equal(entry->size, made.size);
    assert_memory_equal(entry->bytes, bytes, made.size);
    assert_true(seen->count < 500);
    seen->terms[seen->count++] = entry->id.term;
}

static inline struct seen read_all(struct log_store *store, uint64_t first, uint64_t last)
{
    struct seen seen = {.first = first};
    struct storage_error error = {{0}};
    assert_ok(log_store_read(store, first, last, SIZE_MAX, see, &seen, &error), error);
    return seen;
}

static inline uint64_t journaled(const struct log_store *store)
{
    struct log_store_usage usage;
    log_store_get_usage(store, &usage);
    return usage.journal_entries_count;
}

static inline void fill(const char *directory, uint64_t count)
{
    struct log_store *store = open_log(directory);
    append(store, 1, 1);
    for (uint64_t index = 2; index <= count; index++) {
        append(store, index, 1);
    }
    assert_int_equal(journaled(store), count - 1);
    log_store_close(store);
}

/* What the tables say: an older kvd opens LOG_FORMAT only. */
static inline uint32_t format_of(struct log_store *store)
{
    struct storage_error error = {{0}};
    MDB_txn *transaction = NULL;
    const uint8_t *format = NULL;
    size_t size = 0;
    assert_int_equal(mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction), 0);
    assert_ok(log_store_get_state_record(store, transaction, LOG_STATE_FORMAT, &format, &size, &error),
              error);
    assert_int_equal(size, 4);
    const uint32_t number = storage_get_u32(format);
    mdb_txn_abort(transaction);
    return number;
}

#endif
