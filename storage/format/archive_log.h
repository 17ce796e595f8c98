/* archive_log.h: a log file of an archive: committed entries without a gap, under one checksum.
 *
 * A file is held in memory as a whole, while it is filled and while it is read. So no entry of a damaged file
 * is ever used. Its bytes: docs/internals/formats.md.
 */
#ifndef ARCHIVE_LOG_H
#define ARCHIVE_LOG_H

#include "archive_directory.h"

enum { ARCHIVE_ENTRY_BYTES_MAX = 256 << 20 }; /* more than a node takes */

/* The entry that says to skip a command comes after that command: behind the entries that were in flight at
 * the crash, and one more for each election since. The replay looks this far ahead for it. */
enum { ARCHIVE_READ_AHEAD_ENTRIES = 100000 };

struct archive_entry {
    uint64_t index, term;
    uint64_t time_ms; /* Unix time; 0: it has no commands */
    bool has_digest;
    uint64_t digest; /* of the cluster's data after this entry */
    uint8_t type;    /* as in the log */
    uint32_t size;
    const uint8_t *bytes; /* borrowed */
};

/* {0} is an empty one. */
struct archive_log {
    uint64_t cluster_id[2];
    uint64_t first, last;    /* indexes; 0 while it is empty */
    uint8_t *memory, *bytes; /* what was allocated, and the file in it */
    size_t size, capacity;
    size_t offset;      /* of the entry that is read next */
    uint64_t last_read; /* the index before that one */
};

void archive_log_deinit(struct archive_log *log); /* it is empty then */
/* Empties it for the next file. It keeps a buffer that was at least a quarter full: new pages are slow. */
void archive_log_clear(struct archive_log *log);

/* The entry follows the one before it, and is copied. */
void archive_log_add(struct archive_log *log, const struct archive_entry *entry);
/* Makes it a durable file of the archive, with the `cluster_id` that the caller has set. */
enum storage_status archive_log_write(struct archive_log *log, const char *directory,
                                      struct storage_error *error) STORAGE_MUST_CHECK;

/* Reads and checks all of a file into an empty log. STORAGE_CORRUPT; STORAGE_INCOMPATIBLE: of a later form;
 * STORAGE_FAILED. Each error names the file. */
enum storage_status archive_log_read(struct archive_log *log, const struct archive_log_name *name,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* The same. It must be of this cluster. */
enum storage_status archive_log_read_of(struct archive_log *log, const struct archive_log_name *name,
                                        const uint64_t cluster_id[2],
                                        struct storage_error *error) STORAGE_MUST_CHECK;
/* The first entry is read next. It also works for a log that is being filled. */
void archive_log_rewind(struct archive_log *log);
/* False: all were read. */
bool archive_log_next(struct archive_log *log, struct archive_entry *entry);

#endif
