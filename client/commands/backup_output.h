/* backup_output.h: where `kvcli backup` writes: a file, or standard output.
 *
 * If a node fails, the backup begins again at another one. A file can always be begun again, also one behind
 * ">". What has gone into a pipe cannot be taken back. So the first BACKUP_OUTPUT_HELD_BYTES wait in memory.
 *
 * Only its owner can read a file that gets a backup.
 */
#ifndef BACKUP_OUTPUT_H
#define BACKUP_OUTPUT_H

#include "backup_writer.h"
#include "byte_buffer.h"

#include <stdbool.h>
#include <sys/types.h>

enum { BACKUP_OUTPUT_HELD_BYTES = 8 << 20 };

struct backup_output {
    const char *path;
    int cancel_fd;
    struct backup_writer *writer; /* NULL: it goes to standard output */
    struct byte_buffer held;
    uint64_t sent_bytes; /* to standard output */
    off_t start;         /* where the backup begins there; -1: that is not the end of a file */
    bool is_disk_full;
    struct storage_error error;
};

/* Those that return an int return an exit code, and `error` explains a failure. `path` may be "-". */
int backup_output_open(struct backup_output *output, const char *path, int cancel_fd);
int backup_output_add(struct backup_output *output, const uint8_t *bytes, size_t size);
int backup_output_finish(struct backup_output *output);
/* Takes back all that was added. After a failure, only backup_output_deinit() is allowed. */
int backup_output_restart(struct backup_output *output);
/* Removes a file that was not finished. */
void backup_output_deinit(struct backup_output *output);

#endif
