/* backup_file.h: reading a backup file (backup_form.h): whole, from the beginning to the end, every byte
 * checked.
 *
 * Refused are files that are no backup, are cut short, go on after their end, or differ in any byte from what
 * was written: STORAGE_CORRUPT, STORAGE_INCOMPATIBLE (no backup, or of a later form). STORAGE_FAILED: cannot
 * be read.
 *
 * The file may be a pipe. The path "-" stands for standard input.
 */
#ifndef BACKUP_FILE_H
#define BACKUP_FILE_H

#include "backup_form.h"
#include "map_meta.h"

#include <stdatomic.h>
#include <stdbool.h>

bool backup_path_is_standard(const char *path);  /* it is "-" */
const char *backup_input_name(const char *path); /* for messages */

/* What is told while it is read: bytes done, of how many (0 in a pipe). NULL where nobody wants to know. */
typedef void backup_progress(void *context, uint64_t bytes, uint64_t bytes_total);

/* Gets each chunk in turn, borrowed for the call, and checks it as map_stream_add() does (the caller of
 * backup_file_read() only looks at what is round them). Anything but STORAGE_OK ends the reading. */
typedef enum storage_status backup_take_chunk(void *context, const uint8_t *chunk, size_t size,
                                              struct storage_error *error);

struct backup_reading {
    backup_take_chunk *take_chunk;
    void *context;
    backup_progress *progress;
    void *progress_context;
};

/* Only when it returns STORAGE_OK may what was taken be believed. *head is filled before the first chunk. */
enum storage_status backup_file_read(const char *path, const struct backup_reading *reading,
                                     struct backup_head *head,
                                     struct storage_error *error) STORAGE_MUST_CHECK;

/* What a sound backup holds. */
struct backup_summary {
    struct backup_head head;
    uint64_t applied_index; /* its position */
    uint64_t applied_term;
    uint64_t log_time_ms;
    uint64_t key_count;
    uint64_t digest;
    uint64_t origin;
    int64_t clock_offset_ms;
    bool has_had_feeds; /* only a restore finds that out */
};
/* Since when the cluster has been as the backup shows it. A cluster without a write has no time yet. */
static inline uint64_t backup_moment_ms(const struct backup_summary *backup)
{
    return backup->log_time_ms != 0 ? backup->log_time_ms : backup->head.created_ms;
}

/* The same for a cluster and all that were restored from it, and for no other. */
uint64_t backup_origin_of(const struct map_meta *meta);
/* Fills all but the head. */
void backup_summarize(const struct map_meta *meta, struct backup_summary *summary);

enum storage_status backup_file_verify(const char *path, backup_progress *progress, void *progress_context,
                                       struct backup_summary *summary,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
/* The same, for a thread that another one may cancel. */
enum storage_status backup_file_check(const char *path, const atomic_bool *is_cancelled,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
/* Reads only the beginning. Key count and digest stay 0. */
enum storage_status backup_file_peek(const char *path, struct backup_summary *summary,
                                     struct storage_error *error) STORAGE_MUST_CHECK;

#endif
