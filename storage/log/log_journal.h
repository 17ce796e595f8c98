/* log_journal.h: the latest small writes of the log, in two files beside data.mdb. Each write costs one sync.
 *
 * An LMDB transaction costs two syncs, and writes pages all over its file. For a small write that takes most
 * of the time. So small writes become records here, one behind the other. When a file is full, one
 * transaction brings its records to LMDB, and says how far it has come (log_store_journal.c). Meanwhile the
 * other file is written. Of a file with large entries, LMDB learns only where they are: the file stays, and
 * another one takes its place (kept_files.h). After a crash the log is what LMDB has, and the records that
 * follow.
 *
 * The journal does not know what LMDB has, nor when a record may be forgotten. log_store does.
 *
 * A record fills whole blocks, so no block is written twice. Numbers are little-endian:
 *
 * | offset | bytes | field                                                                       |
 * |      0 |     4 | form, 1                                                                     |
 * |      4 |     4 | size of the record, without what fills up its last block                    |
 * |      8 |     8 | number: one more than that of the record before it                          |
 * |     16 |     8 | checksum: chain(salt; the 16 bytes above)                                   |
 * |     24 |     8 | checksum: chain(the one above; all after this field)                        |
 * |     32 |     8 | term,                                                                       |
 * |     40 |     8 | vote: the hard state, if flag 1 is set                                      |
 * |     48 |     8 | commit hint                                                                 |
 * |     56 |     4 | flags                                                                       |
 * |     60 |     4 | number of entries; for each: index (8), term (8), type (4), size (4), bytes |
 *
 * The first checksum covers the first 16 bytes alone. So a record with damaged entries still proves that
 * those before it were durable.
 *
 * The salt is random, and no client ever sees it. So neither an old record of the file nor a value of a
 * client passes for a record.
 *
 * Threads: one thread writes records, and one at a time moves them to LMDB. Any thread may read.
 */
#ifndef LOG_JOURNAL_H
#define LOG_JOURNAL_H

#include "journal_file.h"
#include "kept_files.h"
#include "log_store.h"

struct log_journal;

/* What LMDB says of the journal. */
struct log_journal_mark {
    uint64_t salt;
    uint64_t number;   /* of the last record that LMDB has */
    uint32_t files[2]; /* with the later ones */
};

/* Begins an empty journal in the files of the mark. STORAGE_FULL: the disk has no room for them. */
enum storage_status log_journal_create(const char *directory, const struct log_journal_mark *mark,
                                       size_t bytes_max, struct log_journal **journal,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

/* Finds the records after the mark, after a crash. They can be read and moved; nothing can be written. A last
 * record that is not whole is left out. STORAGE_CORRUPT: a file is missing, too
 * short, or of another journal; or a record is missing or damaged, and others follow it. */
enum storage_status log_journal_recover(const char *directory, const struct log_journal_mark *mark,
                                        struct log_journal **journal,
                                        struct storage_error *error) STORAGE_MUST_CHECK;
/* After that: a last record was left out. It may have been unfinished, or acknowledged and damaged later. */
bool log_journal_is_in_doubt(const struct log_journal *journal);

void log_journal_close(struct log_journal *journal); /* NULL is allowed */

/* Appends a record with the hard state, the entries and the commit hint of a write. The entries follow the
 * last one of the log. STORAGE_OK: they are durable. STORAGE_FULL: the journal is full, and nothing was
 * written. Any other result: nobody knows whether they are on the disk. */
enum storage_status log_journal_append(struct log_journal *journal, const struct log_write *write,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

/* The mark for an LMDB that has all records up to this number. */
struct log_journal_mark log_journal_get_mark(const struct log_journal *journal, uint64_t number);
/* storage_check_place() of its files. For the thread that moves records, which may replace them. */
enum storage_status log_journal_check_places(const struct log_journal *journal,
                                             struct storage_error *error) STORAGE_MUST_CHECK;
/* The room for records. */
size_t log_journal_bytes_max(const struct log_journal *journal);
/* How much of the file is full that is being written: so many of `parts`. Only for the thread that writes. */
uint32_t log_journal_filled(const struct log_journal *journal, uint32_t parts);

/* ---- moving records to LMDB ---- */

/* The number of the last record, or of the last one in the full file; 0: there is none. */
uint64_t log_journal_last(struct log_journal *journal, bool only_full);

/* *merged becomes one write that does what the records up to the number `last` do, and then what `write`
 * does. Returns its array of entries, which the caller frees. Their bytes are borrowed from the journal and
 * from `write`. The hard state may be in *hard_state. */
struct log_entry *log_journal_merge(struct log_journal *journal, uint64_t last, const struct log_write *write,
                                    struct log_write *merged, struct log_hard_state *hard_state);

/* LMDB has all records up to this number, which came from log_journal_last(). */
void log_journal_forget(struct log_journal *journal, uint64_t last);

/* The full file, which must exist, as one that may be kept. All zero but for the number: it has no large
 * entry. */
struct kept_file log_journal_get_full(struct log_journal *journal);
/* Where the bytes of a large entry are that log_journal_merge() took from the full file. False: the entry is
 * small, or describes members, which each start reads. It must be copied. */
bool log_journal_get_place(struct log_journal *journal, const struct log_entry *entry,
                           struct kept_place *place);
/* LMDB has the full file, or knows the places in it. This file takes its place. It belongs to the journal. */
void log_journal_replace_full(struct log_journal *journal, const struct journal_file *file);

/* ---- for readers ---- */

/* How many entries the journal holds, and their bytes. */
void log_journal_count_entries(struct log_journal *journal, uint64_t *count, uint64_t *bytes);

struct log_journal_copy {
    uint8_t *records; /* the caller frees it; NULL: there are none */
    size_t size;
};

/* Copies records, beginning with that of entry `first`, or of the next one up to `last`. It ends with the
 * record that reaches `bytes_max` bytes. */
void log_journal_copy(struct log_journal *journal, uint64_t first, uint64_t last, size_t bytes_max,
                      struct log_journal_copy *copy);
/* Visits the entries from `first` on that are in records after this number, until visit() returns false. */
void log_journal_copy_visit(const struct log_journal_copy *copy, uint64_t number, uint64_t first,
                            bool (*visit)(void *context, const struct log_entry *entry), void *context);

#endif
