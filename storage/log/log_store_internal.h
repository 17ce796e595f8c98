/* log_store_internal.h: what log_store*.c, log_scrub.c and log_identity.c share. Not for other folders.
 *
 * "The tables" are those of the log's LMDB environment. docs/internals/formats.md has their forms, and the
 * records of the table `state`.
 */
#ifndef LOG_STORE_INTERNAL_H
#define LOG_STORE_INTERNAL_H

#include "kept_files.h"
#include "log_journal.h"
#include "log_store.h"
#include "paced_sync.h"
#include "space_reserve.h"

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#define LOG_STATE_FORMAT         "format"
#define LOG_STATE_HARD_STATE     "hard_state"
#define LOG_STATE_BASE           "base"
#define LOG_STATE_COMMIT_HINT    "commit_hint"
#define LOG_STATE_MAP_GENERATION "map_generation"
#define LOG_STATE_LEFT_OVER      "left_over"
#define LOG_STATE_JOURNAL        "journal"
#define LOG_STATE_DOUBT          "doubt"
#define LOG_STATE_IDENTITY       "identity"

enum {
    LOG_FORMAT = 2,
    /* Beside a journal that may hold what the tables lack, or beside kept files. */
    LOG_FORMAT_WITH_JOURNAL = 4,
    LOG_STATE_FORM = 1,
    LOG_STATE_BODY_BYTES_MAX = 512,
    /* Records of the journal need at most so many times their bytes in the tables: pages may be half full,
     * and a small entry has a head of its own. (Entries have 16 bytes or more.) */
    JOURNAL_ROOM_TIMES = 4,
};

struct log_store {
    MDB_env *environment;
    size_t page_bytes; /* of its file */
    char *directory;
    MDB_dbi entries;      /* index (integer key) -> log_record.h */
    MDB_dbi terms;        /* log_terms.h */
    MDB_dbi memberships;  /* the same form: index of a membership entry -> its term */
    MDB_dbi state;        /* name -> record */
    atomic_bool poisoned; /* every write fails: an earlier one has failed, or this is another node's log */
    struct space_reserve space;
    struct log_journal *journal; /* NULL: all writes go to the tables */

    bool paces_moves, has_other_copies;
    struct paced_sync move_sync; /* of the move that is under way */

    /* Held by whoever writes the tables: the writing thread, or the one that moves the journal. What follows
     * belongs to the holder. The writing thread reads atomic fields without it. */
    pthread_mutex_t tables_mutex;
    struct log_store_state tables_state; /* without what is in the journal */
    _Atomic uint64_t left_over;          /* the record of this name */
    _Atomic uint32_t format;             /* the record of this name */
    atomic_bool tables_name_journal;     /* a start will find what is written to the journal */
    atomic_bool tables_have_room;        /* for all that the journal can hold */
    bool has_new_doubt;                  /* tables_state.doubt_term is not written yet */
    bool ends_journal; /* the present transaction takes the journal's name from the tables */
    struct kept_files kept;
    /* The present transaction keeps the full file of the journal, and the next one takes its place; all zero:
     * it copies the entries. */
    struct kept_file full_file;
    struct journal_file next_file;

    /* What follows is for readers. Whoever has committed a write changes it. */
    pthread_mutex_t published_mutex;
    struct log_store_state published; /* with what is in the journal */
    uint64_t tables_bytes;            /* of entries in the tables */
    uint64_t kept_bytes;              /* of entries in kept files */
    uint64_t file_bytes, map_bytes;   /* of LMDB, which has them on a page that may not be in memory */
    uint64_t map_generation;
};

/* Functions that return an int return an LMDB result. */

/* Bytes of the pages that hold entries. */
int log_store_measure(const struct log_store *store, MDB_txn *transaction, uint64_t *entries_bytes);

/* Puts one record of the table `state`. Its body has LOG_STATE_BODY_BYTES_MAX at most. */
int log_store_put_state(const struct log_store *store, MDB_txn *transaction, const char *name,
                        const uint8_t *body, size_t body_size);
int log_store_put_numbers(const struct log_store *store, MDB_txn *transaction, const char *name,
                          const uint64_t *numbers, size_t count);
int log_store_put_identity(const struct log_store *store, MDB_txn *transaction,
                           const struct log_identity *identity);
/* Gets a record that has so many numbers. STORAGE_CORRUPT: it is missing. */
enum storage_status log_store_get_numbers(struct log_store *store, MDB_txn *transaction, const char *name,
                                          uint64_t *numbers, size_t count,
                                          struct storage_error *error) STORAGE_MUST_CHECK;
/* The same in a transaction of its own. */
enum storage_status log_store_read_numbers(struct log_store *store, const char *name, uint64_t *numbers,
                                           size_t count, struct storage_error *error) STORAGE_MUST_CHECK;
/* Gets the body of a record, borrowed from the transaction. *body is NULL if there is no such record. */
enum storage_status log_store_get_state_record(const struct log_store *store, MDB_txn *transaction,
                                               const char *name, const uint8_t **body, size_t *body_size,
                                               struct storage_error *error) STORAGE_MUST_CHECK;

/* Reads an entry and checks it. Its bytes are borrowed from the transaction or from the reader. MDB_CORRUPTED
 * may also mean that it was dropped meanwhile together with its kept file: ask log_store_has_dropped(). */
int log_store_get_entry(const struct log_store *store, MDB_txn *transaction, uint64_t index,
                        struct kept_reader *reader, struct log_entry *entry);
/* The same for a record that was found already. */
int log_store_decode_entry(const struct log_store *store, const MDB_val *record, uint64_t index,
                           struct kept_reader *reader, struct log_entry *entry);
bool log_store_has_dropped(const struct log_store *store, uint64_t index);
/* Fails because an entry that must be there was read with this result: STORAGE_CORRUPT, STORAGE_UNREADABLE or
 * STORAGE_FAILED. */
enum storage_status log_store_fail_entry(const struct log_store *store, uint64_t index, int result,
                                         struct storage_error *error);

/* Drops up to `entries_max` entries that an install has left over. *left_over becomes the first one that
 * remains, or 0. */
int log_store_drop_left_over(const struct log_store *store, MDB_txn *transaction, uint64_t base,
                             uint32_t entries_max, uint64_t *left_over);

/* Tells readers. */
void log_store_publish_state(struct log_store *store, const struct log_store_state *state);
void log_store_publish_bytes(struct log_store *store, uint64_t tables_bytes);

/* Does LMDB's map have room for so many more bytes of entries? MDB_MAP_FULL: no. */
int log_store_check_room(const struct log_store *store, uint64_t entries_bytes);
/* Takes `tables_mutex`. A move that has it hurries up. */
void log_store_lock_tables(struct log_store *store);
/* Writes to the tables, with all that is in the journal. `ends_journal`: they name no journal any more. */
enum storage_status log_store_write_tables(struct log_store *store, const struct log_write *write,
                                           bool ends_journal, struct storage_error *error) STORAGE_MUST_CHECK;
/* The same for a caller that holds `tables_mutex`, with the journal's records up to this number. */
enum storage_status log_store_write_merged(struct log_store *store, const struct log_write *write,
                                           uint64_t journal_last,
                                           struct storage_error *error) STORAGE_MUST_CHECK;

/* log_structure.c. It also checks the pages of so many of the oldest entries. The caller holds
 * `tables_mutex`. */
enum storage_status log_structure_check(const struct log_store *store, uint64_t first_entries,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* ---- log_store_journal.c ---- */

/* For tables that are new. STORAGE_CORRUPT: there are files of a journal, which are made after the tables. */
enum storage_status log_store_check_no_journal(const struct log_store *store,
                                               struct storage_error *error) STORAGE_MUST_CHECK;
/* The last step of opening. Moves what is left in a journal to the tables, and begins a new one. */
enum storage_status log_store_open_journal(struct log_store *store, const struct log_store_options *options,
                                           struct storage_error *error) STORAGE_MUST_CHECK;
/* Writes to the journal if possible. If not, *done is false, and the write has to go to the tables. */
enum storage_status log_store_write_journal(struct log_store *store, const struct log_write *write,
                                            bool *done, struct storage_error *error) STORAGE_MUST_CHECK;
/* Each transaction of the tables calls this. It has the journal's records up to the number `last` (0: none),
 * and the log will begin after `base`. Writes the records `journal` and `format` if they change. */
int log_store_put_journal(struct log_store *store, MDB_txn *transaction, uint64_t base, uint64_t last,
                          uint32_t *format);
/* Does the present transaction leave the bytes of this entry in the journal's full file? */
bool log_store_keeps(const struct log_store *store, const struct log_entry *entry, struct kept_place *place);
/* After the commit. */
void log_store_forget_journal(struct log_store *store, uint64_t last, uint32_t format);

/* Begins a write transaction. There is room on the disk for a few changed records. */
enum storage_status log_store_begin(struct log_store *store, MDB_txn **transaction,
                                    struct storage_error *error) STORAGE_MUST_CHECK;
/* The same to open the tables. On a full disk this fails only if there are no tables yet. */
enum storage_status log_store_begin_opening(struct log_store *store, MDB_txn **transaction,
                                            struct storage_error *error) STORAGE_MUST_CHECK;
/* Commits if `result` is 0, else aborts. Any failure but STORAGE_FULL poisons the store. */
enum storage_status log_store_end(struct log_store *store, MDB_txn *transaction, int result,
                                  const char *doing, struct storage_error *error) STORAGE_MUST_CHECK;
/* An almost empty commit, after STORAGE_FULL. It makes pages usable that earlier transactions have freed. */
enum storage_status log_store_turn_over(struct log_store *store,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
