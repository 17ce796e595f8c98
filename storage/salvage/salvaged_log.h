/* salvaged_log.h: the entries that can still be read of a damaged log. Its files are only read.
 *
 * log_store_open() refuses a log for any damage, and writes to it. This needs only the entries themselves,
 * each with its checksum. Memory: one entry, and the journal's two files.
 */
#ifndef SALVAGED_LOG_H
#define SALVAGED_LOG_H

#include "log_store.h"

struct salvaged_log;

/* Numbers that are lost are 0. */
struct salvaged_log_facts {
    uint64_t node_id, cluster_id[2];
    uint64_t map_generation;
    uint64_t first_index;     /* of the entries that it should have */
    struct log_entry_id last; /* that can be read; the base, if it has no entries */
    uint64_t commit;          /* entries up to here are committed; later ones may be */
    bool may_lack_end;        /* there may have been entries after `last` */
};

/* STORAGE_CORRUPT: nothing can be read. STORAGE_FAILED: a file cannot be opened. */
enum storage_status salvaged_log_open(const char *directory, struct salvaged_log **log,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
void salvaged_log_close(struct salvaged_log *log); /* NULL is allowed */

/* Reads only the cluster's id. False, and zeros: it is lost. */
bool salvaged_log_find_cluster(const char *directory, uint64_t cluster_id[2]);

const struct salvaged_log_facts *salvaged_log_get_facts(const struct salvaged_log *log);

/* Visits the sound entries from `first` on, in their order. The caller sees by their indexes which are
 * missing. Bytes are borrowed for the call. */
void salvaged_log_read(struct salvaged_log *log, uint64_t first,
                       void (*visit)(void *context, const struct log_entry *entry), void *context);

#endif
