/* finished_jobs.c: see finished_jobs.h. */
#include "finished_jobs.h"

#include "checkpoint.h"
#include "compaction.h"
#include "creation.h"
#include "disk_space.h"
#include "formation.h"
#include "log_export.h"
#include "lost_files.h"
#include "page_reads.h"
#include "persist.h"
#include "replica.h"
#include "replica_state.h"
#include "scrub.h"

static void on_identity_stored(struct replica *replica, const struct disk_job *job)
{
    replica->formation->is_storing = false;
    if (job->status != STORAGE_OK && job->status != STORAGE_FULL) { /* FULL: the next tick tries again */
        replica_stop_for_storage(replica, STORAGE_PART_LOG, job->status, job->error.text);
    } else if (job->status == STORAGE_OK && job->promises.count == 0) {
        formation_on_stored(replica, &job->identity);
        if (replica->identity.formation == LOG_FORMATION_FORMED && replica->raft == NULL &&
            !replica->stopping) {
            replica_start_formed(replica);
        }
    }
}

static void on_log_settled(struct replica *replica, const struct disk_job *job)
{
    if (job->status != STORAGE_OK) { /* nothing is lost: the next start reads the journal */
        replica_log(replica, REPLICA_LOG_WARNING, "log-not-settled", "reason=\"%s\"", job->error.text);
    }
}

void replica_on_disk_job_done(struct replica *replica, struct disk_job *job)
{
    if (job->kind == DISK_JOB_CHECKPOINT && replica->page_reads->locks_count > 0 &&
        (job->status == STORAGE_OK || job->status == STORAGE_FULL)) {
        replica->page_reads->postponed = job;
        return;
    }
    replica->map_write = replica->map_write == job ? NULL : replica->map_write;
    replica->jobs_out -=
        job->kind == DISK_JOB_LOG_SETTLE || job->kind == DISK_JOB_PAGES ? 0 : 1; /* not counted */
    replica->map_jobs_out -= job->map != NULL ? 1 : 0;
    switch (job->kind) {
    case DISK_JOB_LOG_WRITE:
        persist_on_written(replica, job);
        return;
    case DISK_JOB_IDENTITY:
        on_identity_stored(replica, job);
        break;
    case DISK_JOB_CHECKPOINT:
        checkpoint_on_done(replica, job);
        break;
    case DISK_JOB_LOG_READ:
        (job->export != NULL ? log_export_on_read : persist_on_read)(replica, job);
        return;
    case DISK_JOB_LOG_SCRUB:
        scrub_on_log_done(replica, job);
        break;
    case DISK_JOB_LOG_MOVE:
        persist_on_moved(replica, job);
        break;
    case DISK_JOB_LOG_SETTLE:
        on_log_settled(replica, job);
        break;
    case DISK_JOB_MAP_SCRUB:
        scrub_on_map_done(replica, job);
        break;
    case DISK_JOB_PAGES:
        page_reads_on_done(replica, job);
        break;
    case DISK_JOB_PLACES:
        lost_files_on_looked(replica, job);
        break;
    case DISK_JOB_MAP_COUNT:
        disk_space_on_counted(replica, job);
        break;
    case DISK_JOB_COMPACTION_STEP:
        compaction_on_step(replica, job);
        break;
    case DISK_JOB_COMPACTION_END:
        compaction_on_ended(replica, job);
        break;
    case DISK_JOB_SPARE_MEMORY:
        break;
    case DISK_JOB_MAP_ROOM:
        disk_space_on_map_job_done(replica, job);
        break;
    }
    disk_job_destroy(job);
}

void finished_jobs_catch_up(struct replica *replica)
{
    struct disk_job *job = replica->page_reads->postponed;
    if (job != NULL && replica->page_reads->locks_count == 0) {
        replica->page_reads->postponed = NULL;
        replica_on_disk_job_done(replica, job);
    }
}
