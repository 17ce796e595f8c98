/* disk_job.h: a piece of work for the disk, done outside of the loop.
 *
 * The replica makes a job and hands it out through replica_io.submit. A thread of the runtime, or the
 * simulator, runs it with disk_job_run() and gives it back with replica_on_disk_job_done(). The jobs of one
 * queue are run and given back in the order in which they were submitted; the queues are independent. While a
 * job is out, its memory belongs to whoever runs it, who leaves the references to payloads alone.
 */
#ifndef DISK_JOB_H
#define DISK_JOB_H

#include "data_directory.h"
#include "log_identity.h"
#include "log_scrub.h"
#include "map_compaction.h"
#include "map_scrub.h"
#include "page_cache.h"
#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct log_export_read;

enum disk_queue {
    DISK_QUEUE_LOG,   /* writes of the log environment */
    DISK_QUEUE_MAP,   /* checkpoints */
    DISK_QUEUE_READ,  /* reads of old log entries, and other work that can wait */
    DISK_QUEUE_PAGES, /* reads of the map, which commands wait for */
    DISK_QUEUES_COUNT,
};

enum disk_job_kind {
    DISK_JOB_LOG_WRITE,
    DISK_JOB_IDENTITY,
    DISK_JOB_CHECKPOINT,
    DISK_JOB_LOG_READ,
    DISK_JOB_MAP_ROOM, /* map_reserve_room() */
    DISK_JOB_LOG_SCRUB,
    DISK_JOB_LOG_MOVE,   /* log_store_move_journal() */
    DISK_JOB_LOG_SETTLE, /* log_store_settle(); made by the runtime, as the last job of all */
    DISK_JOB_MAP_SCRUB,
    DISK_JOB_PLACES,          /* data_directory_check_places() */
    DISK_JOB_MAP_COUNT,       /* map_count_some() */
    DISK_JOB_SPARE_MEMORY,    /* gives memory back to the system */
    DISK_JOB_PAGES,           /* page_list_read() */
    DISK_JOB_COMPACTION_STEP, /* map_compaction_step() */
    DISK_JOB_COMPACTION_END,  /* map_compaction_end() */
};

struct disk_job {
    enum disk_job_kind kind;
    enum disk_queue queue;
    struct disk_job *next; /* for whoever has the job at present */
    struct log_store *log;

    /* LOG_WRITE. LOG_MOVE uses its compaction. */
    struct log_write write; /* its entries point to `log_entries` */
    struct log_entry *log_entries;
    struct raft_entry *entries; /* each holds a reference to its payload */
    uint32_t entries_count, entries_capacity;
    struct log_hard_state hard_state;
    uint64_t sequence; /* of the last raft_ready in the job; 0: the job only makes room */
    bool installs;     /* a snapshot is installed first */
    bool installed;    /* that is done; only the rest is tried again */
    struct log_install install;
    /* IDENTITY: either of these */
    struct log_identity identity;
    struct log_promises promises; /* if count > 0 */
    /* CHECKPOINT */
    struct map_checkpoint *checkpoint;
    /* LOG_READ */
    struct raft_log_read read;      /* `entries` get the result */
    struct log_export_read *export; /* NULL: it is for the Raft core */
    /* LOG_SCRUB and MAP_SCRUB: a slice */
    uint64_t scrub_from;
    struct map_scrub_order scrub;     /* the log takes its size from it, and whether to read the disk */
    struct log_scrub_slice log_slice; /* result */
    struct map_scrub_slice map_slice; /* result */
    /* CHECKPOINT, MAP_ROOM, MAP_SCRUB, MAP_COUNT, SPARE_MEMORY, PLACES, COMPACTION_* */
    struct map *map;
    const struct data_directory *directory; /* for PLACES; may be NULL */
    struct map_room room;                   /* MAP_COUNT: so many pages */
    /* COMPACTION_STEP and COMPACTION_END */
    struct map_compaction *compaction;
    uint64_t step_bytes;
    struct map_compaction_progress progress; /* result */
    /* PAGES */
    struct page_list pages;
    int file; /* its own: the map may be replaced meanwhile */

    /* result */
    enum storage_status status;
    uint64_t took_ns; /* set by a thread that has run it; else 0 */
    struct storage_error error;
    struct log_store_state log_state; /* after a LOG_WRITE or a LOG_MOVE */
    struct storage_space space; /* of the log after a LOG_WRITE, of the map after CHECKPOINT and MAP_ROOM */
};

struct disk_job *disk_job_create(enum disk_job_kind kind, struct log_store *log);
void disk_job_destroy(struct disk_job *job); /* drops references: on the loop's thread only */
/* Runs the job on any thread, and fills in the result. After STORAGE_FULL it may be run again. */
void disk_job_run(struct disk_job *job);

#endif
