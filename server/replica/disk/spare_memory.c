/* spare_memory.c: see replica_memory.h. */
#include "replica_memory.h"

#include "replica_state.h"
#include "snapshot.h"

enum { CACHED_LOG_BYTES = 256 * 1024 };

bool replica_give_back_memory(struct replica *replica)
{
    if (replica->raft == NULL || replica->stopping || replica->shutting_down || replica->map_write != NULL ||
        replica->is_within_entry || snapshot_is_taking_over(replica)) {
        return false;
    }
    raft_shrink_cache(replica->raft, CACHED_LOG_BYTES);
    map_shrink_cache(replica->map);
    struct disk_job *job = disk_job_create(DISK_JOB_SPARE_MEMORY, replica->options.log);
    job->map = replica->map;
    replica_submit(replica, job);
    return true;
}
