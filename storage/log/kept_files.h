/* kept_files.h: full files of the journal that stay as they are, as a part of the log.
 *
 * Large entries are not copied from such a file to LMDB. LMDB has a record for each that says where in the
 * file its bytes are (log_record.h, form 2). They are read there until the log begins after the last one of
 * them. Then the journal writes over the file, or it is removed.
 *
 * The table `kept` of the log names the files. It has the form of `terms` (log_terms.h): index of the last
 * entry of a file -> its number, and in the upper half how many bytes its large entries have. A row is out of
 * date when the log begins after its index.
 *
 * Threads: the list belongs to whoever writes the tables of the log. Each reader has a struct kept_reader.
 */
#ifndef KEPT_FILES_H
#define KEPT_FILES_H

#include "storage_status.h"

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct kept_file {
    uint32_t number;
    uint32_t entries_bytes;
    uint64_t last_index;
};

/* In the order of the log. */
struct kept_files {
    struct kept_file *list; /* NULL: none */
    size_t count;
};

/* Finds those that a log needs which begins after `base`. STORAGE_CORRUPT: one of them is gone. */
enum storage_status kept_files_load(struct kept_files *kept, const char *directory, MDB_txn *transaction,
                                    uint64_t base, struct storage_error *error) STORAGE_MUST_CHECK;
void kept_files_deinit(struct kept_files *kept);

bool kept_files_has(const struct kept_files *kept, uint32_t number);
/* The lowest number for a new file: neither one of them has it, nor one of the journal. */
uint32_t kept_files_free_number(const struct kept_files *kept, const uint32_t of_journal[2]);
/* Of the entries in those that a log needs which begins after `base`. */
uint64_t kept_files_bytes(const struct kept_files *kept, uint64_t base);
/* Adds one that has later entries than all others. In the table it is by kept_files_put(). */
void kept_files_add(struct kept_files *kept, const struct kept_file *file);

/* What follows needs readers who know of this base.
 * Takes one from the list that a log which begins after `base` does not need: its number, or 0. */
uint32_t kept_files_take_free(struct kept_files *kept, uint64_t base);
/* Removes some of those, all but `spares`. */
void kept_files_remove(struct kept_files *kept, const char *directory, uint64_t base, size_t spares);

/* Of the table: adds a row, or removes those that are out of date. LMDB results. */
int kept_files_put(MDB_txn *transaction, const struct kept_file *file);
int kept_files_drop(MDB_txn *transaction, uint64_t base);

/* ---- reading ---- */

/* Where the bytes of an entry are. */
struct kept_place {
    uint32_t file;
    uint32_t offset;
    uint32_t size;
};

/* All zero at first. The last file stays open: mostly the next entry is there too. */
struct kept_reader {
    uint32_t file;
    int descriptor;
    uint8_t *bytes;
    size_t capacity;
};

/* reader->bytes has what is there, until the next call. Returns an LMDB result, for storage_fail_lmdb().
 * MDB_CORRUPTED: the file is gone or too short. */
int kept_reader_read(struct kept_reader *reader, const char *directory, const struct kept_place *place);
void kept_reader_deinit(struct kept_reader *reader);

#endif
