/* compaction.c: when the steps of a compaction run (map_compaction.h), and when it is given up.
 *
 * It concerns this node alone, and a leader goes on leading. It begins after a checkpoint, so that what was
 * deleted is not copied. Its steps take turns with checkpoints, and leave the disk alone for half of the
 * time.
 *
 * Backups, snapshots that are sent, and long reads have the old file open. The switch waits for their end;
 * meanwhile checkpoints keep the copy up to date. A snapshot that arrives brings a small file anyway, so it
 * ends the compaction. So does a lack of room, before writes suffer from it.
 */
#include "compaction.h"

#include "checkpoint.h"
#include "disk_space.h"
#include "map_readers.h"
#include "page_reads.h"
#include "replica_state.h"
#include "snapshot.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    STEP_BYTES = 2 * 1024 * 1024,
    LOOK_MS = 250, /* while the copy is whole, a step only looks whether it is still there */
};

/* NULL: there is none. */
static const char *find_obstacle(const struct replica *replica)
{
    if (replica->raft == NULL) {
        return "this node has no data yet";
    }
    if (replica->shutting_down || replica->stopping) {
        return "this node is being stopped";
    }
    if (replica->snapshots->state != SNAPSHOT_NONE) {
        return "this node is loading a snapshot";
    }
    if (replica->is_damaged) {
        return "this node's files are damaged";
    }
    return replica->is_low_on_space ? "this node is low on space" : NULL;
}

static bool is_running(const struct compaction *compaction)
{
    return compaction->files != NULL;
}

static bool is_given_up(const struct compaction *compaction)
{
    return compaction->failure.text[0] != '\0';
}

const char *compaction_begin(struct replica *replica)
{
    struct compaction *compaction = replica->compaction;
    const char *obstacle = is_given_up(compaction) && is_running(compaction)
                               ? "the last compaction is still ending"
                               : find_obstacle(replica);
    if (obstacle != NULL || is_running(compaction)) {
        return obstacle;
    }
    *compaction = (struct compaction){
        .state = COMPACTION_COPYING,
        .files = map_compaction_create(replica->map),
        .index = map_get_meta(replica->map)->applied_index,
        .begun_ms = replica->now_ms,
        .old_disk_bytes = map_compaction_disk_bytes(replica->map),
    };
    replica->is_compacting = true;
    checkpoint_ask(replica, compaction->index);
    replica_log(replica, REPLICA_LOG_INFO, "compaction-begun", "disk_bytes=%" PRIu64,
                compaction->old_disk_bytes);
    return NULL;
}

static void give_up(struct compaction *compaction, const char *reason)
{
    if (is_running(compaction) && compaction->state != COMPACTION_SWITCHING && !is_given_up(compaction)) {
        (void)snprintf(compaction->failure.text, sizeof compaction->failure.text, "%s", reason);
    }
}

void compaction_cancel(struct replica *replica)
{
    give_up(replica->compaction, "it was cancelled");
}

/* ---- the turn ---- */

static void submit(struct replica *replica, enum disk_job_kind kind)
{
    struct disk_job *job = disk_job_create(kind, replica->options.log);
    job->map = replica->map;
    job->compaction = replica->compaction->files;
    job->step_bytes = STEP_BYTES;
    replica->compaction->is_out = true;
    replica->compaction->step_ms = replica->now_ms;
    replica_submit(replica, job);
}

static bool try_switch(struct replica *replica)
{
    struct compaction *compaction = replica->compaction;
    if (map_readers_has(replica, replica->map)) {
        compaction->state = COMPACTION_WAITING;
        return false;
    }
    if (replica->map_jobs_out > 0 || replica->is_within_entry || replica->page_reads->paused_count > 0) {
        return false;
    }
    const enum map_compaction_switch result = map_compaction_switch(compaction->files);
    if (result != MAP_COMPACTION_SWITCHED) {
        compaction->state = result == MAP_COMPACTION_IS_READ ? COMPACTION_WAITING : compaction->state;
        return false;
    }
    compaction->state = COMPACTION_SWITCHING;
    replica->disk_space->usage_mark = 0;
    disk_space_on_map_replaced(replica);
    return true;
}

void compaction_tick(struct replica *replica)
{
    struct compaction *compaction = replica->compaction;
    if (!is_running(compaction) || compaction->is_out || replica->stopping) {
        return;
    }
    const char *obstacle = find_obstacle(replica);
    if (obstacle != NULL) {
        give_up(compaction, obstacle);
    }
    if (is_given_up(compaction) || (compaction->progress.is_whole && try_switch(replica))) {
        submit(replica, DISK_JOB_COMPACTION_END);
    } else if (replica->now_ms >= compaction_deadline_ms(replica)) {
        submit(replica, DISK_JOB_COMPACTION_STEP);
    }
}

uint64_t compaction_deadline_ms(const struct replica *replica)
{
    const struct compaction *compaction = replica->compaction;
    if (!is_running(compaction) || compaction->is_out) {
        return UINT64_MAX;
    }
    return is_given_up(compaction)                      ? replica->now_ms
           : checkpoint_has(replica, compaction->index) ? compaction->step_ms
                                                        : UINT64_MAX;
}

void compaction_on_step(struct replica *replica, const struct disk_job *job)
{
    struct compaction *compaction = replica->compaction;
    const uint64_t took_ms = replica->now_ms - compaction->step_ms;
    compaction->is_out = false;
    compaction->progress = job->progress;
    /* Most of a long time was spent behind a checkpoint. */
    compaction->step_ms = replica->now_ms + (job->progress.is_whole || took_ms > LOOK_MS ? LOOK_MS : took_ms);
    if (job->status != STORAGE_OK) {
        give_up(compaction, job->error.text);
    }
}

void compaction_on_ended(struct replica *replica, const struct disk_job *job)
{
    struct compaction *compaction = replica->compaction;
    compaction->is_out = false;
    if (job->status != STORAGE_OK) {
        replica_stop_for_storage(replica, STORAGE_PART_MAP, job->status, job->error.text);
        return;
    }
    map_compaction_destroy(compaction->files);
    compaction->files = NULL;
    replica->is_compacting = false;
    compaction->state = is_given_up(compaction) ? COMPACTION_FAILED : COMPACTION_DONE;
    if (is_given_up(compaction)) {
        replica_log(replica, REPLICA_LOG_WARNING, "compaction-failed", "reason=\"%s\"",
                    compaction->failure.text);
    } else {
        replica_log(replica, REPLICA_LOG_INFO, "compaction-done",
                    "old_disk_bytes=%" PRIu64 " disk_bytes=%" PRIu64 " ms=%" PRIu64,
                    compaction->old_disk_bytes, map_compaction_disk_bytes(replica->map),
                    replica->now_ms - compaction->begun_ms);
    }
}

void compaction_fill_view(const struct replica *replica, struct node_view *view)
{
    static const char *const names[] = {"none", "copying", "waiting", "switching", "done", "failed"};
    const struct compaction *compaction = replica->compaction;
    view->map_disk_bytes = replica->map == NULL ? 0 : map_compaction_disk_bytes(replica->map);
    view->compaction = names[compaction->state];
    view->compaction_bytes = compaction->progress.copied_bytes;
    view->compaction_error = compaction->state == COMPACTION_FAILED ? compaction->failure.text : "";
}
