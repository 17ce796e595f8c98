/* shard_job.h: a thread that keeps one shard and kvd equal, and how far it is. */
#ifndef SHARD_JOB_H
#define SHARD_JOB_H

#include "left_keys.h"
#include "redis_modules.h"
#include "replica_link.h"

enum job_phase { JOB_WAITS, JOB_RECEIVES, JOB_COPIES, JOB_FOLLOWS };

struct shard_job {
    const struct shard *shard;
    uint64_t version; /* of its primary, when the import began */
    struct dialect dialect;
    bool exports, scans, has_guarded;
    struct left_keys left;        /* of an export */
    bool refuses_other_databases; /* an export has one database, and nobody has asked for only that */
    _Atomic bool is_deaf;         /* the source tells of no changes */
    struct replica_link link;     /* unless it scans */
    _Atomic enum job_phase phase;
    _Atomic uint64_t done, total; /* while it copies: bytes, or keys if it scans */
    _Atomic uint64_t behind;      /* while it follows: the same */
    _Atomic uint64_t current_ms;  /* it has all that had arrived by then */
};

/* One line for all. */
void shard_jobs_show(const struct shard_job *jobs, size_t count);
/* A Redis without persistence comes back empty, and then kvd has the only copy. So this ends kvcli if the
 * shard has less than half the keys that kvd has of it. --anyway counts only for the first call. */
void shard_job_guard_keys(struct shard_job *job, uint64_t keys_count);

#endif
