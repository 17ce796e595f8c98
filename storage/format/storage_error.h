/* storage_error.h: writing the sentence of a failure. (LMDB's own failures: storage_lmdb_error.h.) */
#ifndef STORAGE_ERROR_H
#define STORAGE_ERROR_H

#include "storage_status.h"

#include <stdbool.h>

/* How a message about damage ends. An empty directory under the old id is no way back (pitfall 28). */
#define STORAGE_DAMAGED_ADVICE                                                                               \
    "Keep the directory for inspection. The other members go on without this node: put a new one, with an "  \
    "id of its own, in its place (kvcli replace)"

#define STORAGE_FAILING_DISK_ADVICE                                                                          \
    "That is after three repairs in 24 hours: its disk is failing. " STORAGE_DAMAGED_ADVICE

/* In its place, for the only member of a cluster. */
#define STORAGE_ALONE_ADVICE                                                                                 \
    "No other node has this data. Save the sound keys with kvd salvage FILE and this node's settings, or "   \
    "restore a backup (kvd restore)"

/* What was found, for a node that goes on. */
struct storage_error storage_without_advice(const char *text);

/* Fills *error (cut to its size) and returns `status`, so that a failure is one line. */
enum storage_status storage_fail(struct storage_error *error, enum storage_status status, const char *format,
                                 ...) __attribute__((format(printf, 3, 4)));

/* A system call failed; reads errno. Always STORAGE_FAILED. */
enum storage_status storage_fail_errno(struct storage_error *error, const char *path, const char *doing);

/* The same for a file that is not in use yet: a full disk is STORAGE_FULL. */
enum storage_status storage_fail_new_file(struct storage_error *error, const char *path, const char *doing);

/* Bytes of a file could not be read, with this errno. STORAGE_UNREADABLE if that is how a disk or a file
 * system reports a bad block, else STORAGE_FAILED. */
enum storage_status storage_fail_read(struct storage_error *error, int reason, const char *path);

/* For a file that is not live yet, by errno: a full disk is STORAGE_FULL. */
enum storage_status storage_fail_unfinished(struct storage_error *error, int reason, const char *path,
                                            const char *doing);

/* This thread has reported damage that no status can carry, and abort() follows. A signal handler may ask. */
void storage_note_fatal_damage(void);
bool storage_has_fatal_damage(void);

/* Whose files this thread works on, for the same handler. At first those of the map. */
void storage_set_part_in_use(enum storage_part part);
enum storage_part storage_part_in_use(void);

#endif
