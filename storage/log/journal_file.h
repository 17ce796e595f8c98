/* journal_file.h: the files of the log's journal, named journal-<number>. Each has a head and room for
 * records.
 *
 * The head fills a block: form 1 (4 bytes), zero (4), bytes of the room (8), salt (8), checksum chain(the 24
 * bytes above) (8).
 *
 * A file gets its whole length, in blocks that are written once, before it is used. So a record never finds
 * the disk full, a sync need not write changes of the filesystem too, and a file that is shorter was cut.
 */
#ifndef JOURNAL_FILE_H
#define JOURNAL_FILE_H

#include "storage_status.h"

#include <stddef.h>
#include <stdint.h>

enum { JOURNAL_BLOCK_BYTES = 4096 };

/* An open file. A write to it is durable when the call returns, and bypasses the page cache where that is
 * possible. All zero: none. */
struct journal_file {
    uint32_t number;
    int descriptor;
    char *path;
};

char *journal_file_path(const char *directory, uint32_t number); /* the caller frees it */

/* Memory for writes to such files: zeros, aligned to blocks. The caller frees *memory. */
uint8_t *journal_file_make_blocks(size_t bytes, uint8_t **memory);

/* Makes a file ready, an old one or a new one. Old records may stay in it: they have another salt, or smaller
 * numbers than those that LMDB lacks.
 * STORAGE_FULL: the disk has no room, or the process may not open more files. Then there is no such file. */
enum storage_status journal_file_prepare(const char *directory, uint32_t number, size_t bytes, uint64_t salt,
                                         struct journal_file *file,
                                         struct storage_error *error) STORAGE_MUST_CHECK;
void journal_file_close(struct journal_file *file); /* all zero is allowed, and is the result */

/* After a crash: how much room a file has. STORAGE_CORRUPT: it is missing, too short, damaged, or of another
 * journal. */
enum storage_status journal_file_measure(const char *directory, uint32_t number, uint64_t salt, size_t *bytes,
                                         struct storage_error *error) STORAGE_MUST_CHECK;
/* After a crash: reads this room. */
enum storage_status journal_file_read(const char *directory, uint32_t number, uint8_t *records, size_t bytes,
                                      struct storage_error *error) STORAGE_MUST_CHECK;

#endif
