/* shard_job.c: see shard_job.h. */
#include "shard_job.h"

#include "key_removal.h"
#include "minimum.h"

void shard_jobs_show(const struct shard_job *jobs, size_t count)
{
    struct move *move = jobs->shard->redis->move;
    const uint64_t now_ms = deadline_clock_ms();
    uint64_t phase = JOB_FOLLOWS, received = 0, done = 0, total = 0, behind = 0, current_ms = now_ms;
    for (const struct shard_job *job = jobs; job < jobs + count; job++) {
        phase = min_u64(phase, job->phase);
        received += job->link.copy_bytes;
        done += job->done;
        total += job->total;
        behind += job->behind;
        current_ms = min_u64(current_ms, job->current_ms);
    }
    const char *unit = jobs->scans ? "keys" : "bytes";
    if (phase == JOB_WAITS) {
        move_show(move, "connecting", "Waiting for a server");
    } else if (phase == JOB_RECEIVES) {
        move_show(move, "receiving", "Receiving a copy: %s", SIZE_TEXT(received));
    } else if (phase == JOB_COPIES) {
        move_show(move, "copying", "Copying: %u%% of %lu %s", progress_percent(done, total), total, unit);
    } else if (jobs->is_deaf) {
        move_show(move, "copied", "Copied. Later changes wait for the switch");
    } else {
        move_show(move, "following", "Following: %.1f s and %lu %s behind",
                  (double)(now_ms - current_ms) / 1000, behind, unit);
    }
}

void shard_job_guard_keys(struct shard_job *job, uint64_t keys_count)
{
    struct move *move = job->shard->redis->move;
    const uint64_t in_kvd =
        move_has(move, OPTION_ANYWAY) && !job->has_guarded ? 0 : key_removal_count(move, job->shard);
    job->has_guarded = true;
    if (2 * keys_count < in_kvd) {
        MOVE_FAIL(move,
                  "the source has only %lu keys now, and kvd has %lu. If it has lost data, keep kvd's with "
                  "kvcli import --abort. "
                  "To copy it all the same, run it again with --anyway.",
                  keys_count, in_kvd);
    }
}
