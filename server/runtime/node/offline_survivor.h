/* offline_survivor.h: examines a log and its map for `kvd force-new-cluster`: those in use, or old ones
 * (old_files.h). Of an old log it opens a copy, which stays at old_files_copy_path(). */
#ifndef OFFLINE_SURVIVOR_H
#define OFFLINE_SURVIVOR_H

#include "config.h"
#include "forced_cluster.h"
#include "repair_record.h"

struct survivor {
    const char *folder; /* borrowed */
    enum storage_status status;
    struct storage_error error;
    struct forced_cluster found; /* after a failure, only its identity counts, if it has a node id */
    uint64_t map_generation;
    bool is_empty;   /* its log has never had data. Then it has failed */
    bool is_marked;  /* the node has noted that its map is damaged */
    bool is_checked; /* every entry, key and index was read */
};

struct survivor_order {
    const struct config *config;
    const struct repair_record *repairs;
    const char *old_folder; /* NULL: the files in use. They are checked wholly only if they are marked */
    /* Old files are checked only if their log ends after this. Of others, node id and end are known. */
    struct raft_entry_id wanted_after;
};

/* The caller holds the data directory's lock. */
void offline_survivor_examine(const struct survivor_order *order, struct survivor *survivor);

static inline bool offline_survivor_is_after(struct raft_entry_id one, struct raft_entry_id other)
{
    return one.term != other.term ? one.term > other.term : one.index > other.index;
}

#endif
