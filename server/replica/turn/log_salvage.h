/* log_salvage.h: brings a salvaged map up to the end of its log, and makes a backup of it.
 *
 * Entries are applied as a node applies them (log_replay.h), also the writes that name lost keys. The marks
 * follow what these may have changed (write_marks.h), and the lost keys are removed at the end.
 *
 * Nobody knows which keys an entry has changed that cannot be read. So no entry after it is applied: the map
 * stays as it was at one moment, and the later writes are only listed.
 */
#ifndef LOG_SALVAGE_H
#define LOG_SALVAGE_H

#include "backup_source.h"
#include "salvaged_log.h"
#include "write_marks.h"

struct log_salvage {
    struct map *map;          /* it is taken over */
    struct salvaged_log *log; /* NULL: there is none */
    struct salvage_marks *marks;
    uint32_t lost_rows; /* as of salvaged_map.h. Afterwards without those that a write has replaced wholly */
    write_marks_tell *tell_write;
    void (*progress)(void *context, const char *doing, uint64_t done, uint64_t total);
    void *context;

    /* Results. */
    struct log_replay *replay;
    struct log_entry_id applied; /* the last entry that was */
    const char *obstacle;        /* why the entry after it was not; NULL: the log ends there */
};

/* log_salvage_deinit() follows in any case. STORAGE_INCOMPATIBLE: it needs a newer kvd. */
enum storage_status log_salvage_run(struct log_salvage *salvage,
                                    struct storage_error *error) STORAGE_MUST_CHECK;
/* Without the keys of gateways, as in any backup. */
enum storage_status log_salvage_open_backup(struct log_salvage *salvage, const struct backup_head *head,
                                            struct backup_source **source,
                                            struct storage_error *error) STORAGE_MUST_CHECK;
void log_salvage_deinit(struct log_salvage *salvage);

#endif
