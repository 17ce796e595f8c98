/* checkpoint.c: when the map in memory is written to the map on disk, and how fast.
 *
 * One checkpoint is written at a time. It begins between two entries, for one of the reasons that is_due()
 * lists. It goes to the disk only when the log on disk has all the entries that it holds: the map on disk
 * must never be ahead of the log.
 *
 * Its pages are written slowly at first, so that the disk stays free for the log (paced_sync.h). It becomes
 * faster as the next checkpoint comes near, and must be done when half of the way to that is used up: half of
 * the table, of the log bytes, or of the time that a restart may take. So a restart has one and a half times
 * of that to apply again, at the worst. A checkpoint that has more already runs at full speed, and one that
 * somebody waits for.
 *
 * If the disk has no room for it, its changes go back to the active table, if they fit there. The next
 * checkpoint may be smaller.
 *
 * A checkpoint removes only so many nodes of dead trees. While some are left, more checkpoints follow: one
 * after the other on an idle node, and else after checkpoint_idle_ms at the latest.
 */
#include "checkpoint.h"

#include "backup.h"
#include "caches.h"
#include "disk_space.h"
#include "disk_steps.h"
#include "join.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "replicated_tables.h"
#include "snapshot.h"
#include "statistics.h"

enum {
    DUE_PARTS = 2,    /* a checkpoint is done after 1 / DUE_PARTS of the way to the next one */
    REPLAY_PARTS = 2, /* a start applies again without a checkpoint what fits into so many of these ways */
    SMALL_PAUSE_MS = 30 * 1000,
};

/* ---- the phase ----------------------------------------------------------------------------------- */

/* The members apply the same entries, so all their checkpoints would begin at the same one, and all disks
 * would be busy at once. So the first checkpoint comes early, depending on the node's place among the
 * members. */
static void begin_phase(struct replica *replica)
{
    replica->checkpointing->part = peers_own_place(replica) + 1;
    replica->checkpointing->parts = replica->peers->count;
}

void checkpoint_choose_phase(struct replica *replica)
{
    struct log_store_state state;
    log_store_get_state(replica->options.log, &state);
    replica->checkpointing->replay_end = state.last.index;
    begin_phase(replica);
    replica->checkpointing->phase_is_open = true;
}

/* Called before the first commands after a start. If the last checkpoint had been written because the cluster
 * was idle, these commands would be later than it by at least checkpoint_idle_ms. If they are not, it was
 * written under load, at this node's turn, and the next one is due after the full distance. */
void checkpoint_note_commands(struct replica *replica, uint64_t clock_ms)
{
    if (!replica->checkpointing->phase_is_open) {
        return;
    }
    uint64_t before_ms = map_get_meta(replica->map)->log_time_ms;
    if (before_ms > 0 && clock_ms >= before_ms &&
        clock_ms - before_ms < replica->options.checkpoint_idle_ms) {
        replica->checkpointing->part = replica->checkpointing->parts = 1;
    }
    replica->checkpointing->phase_is_open = false;
}

/* ---- one checkpoint --------------------------------------------------------------------------------- */

static bool is_idle(const struct replica *replica)
{
    return replica->now_ms - replica->checkpointing->last_write_ms >= replica->options.checkpoint_idle_ms;
}

/* The cluster waits for this node to apply its log again. A checkpoint would take processor time and disk
 * from that. But a node that was killed again and again before a checkpoint was written has much to apply:
 * it must get ahead. */
static bool is_replaying(const struct replica *replica)
{
    return map_get_meta(replica->map)->applied_index < replica->checkpointing->replay_end &&
           map_replay_part(replica->map) < REPLAY_PARTS * PACED_SYNC_WHOLE;
}

static bool has_grown(const struct replica *replica)
{
    const struct map *map = replica->map;
    const uint32_t part = replica->checkpointing->part, parts = replica->checkpointing->parts;
    /* Small commands take far more memory in the table, and more time, than their bytes in the log
     * suggest. */
    return map_bytes_since_freeze(map) >= replica->options.checkpoint_log_bytes * part / parts ||
           map_is_filled(map, part, parts) || map_replay_part(map) >= PACED_SYNC_WHOLE / parts * part;
}

/* Small data gets early checkpoints, which keep memory and log small too. Without the pause, heavy load
 * would start one after another. */
static bool has_outgrown_data(const struct replica *replica)
{
    return replica->now_ms >=
               max_u64(replica->checkpointing->ended_ms, replica->started_ms) + SMALL_PAUSE_MS &&
           !is_replaying(replica) && map_has_outgrown_store(replica->map);
}

static bool is_urgent(const struct replica *replica)
{
    const uint64_t asked = max_u64(replica->checkpointing->urgent_index, replica->snapshots->wanted_index);

    return map_durable_index(replica->map) < max_u64(asked, replica->caches->uncounted_index);
}

static bool has_work(const struct replica *replica)
{
    return !map_is_clean(replica->map) || map_has_dead_nodes(replica->map);
}

/* When a checkpoint is due for dead nodes, although the node is not idle. */
static uint64_t sweep_ms(const struct replica *replica)
{
    return map_has_dead_nodes(replica->map) && !is_replaying(replica)
               ? replica->checkpointing->ended_ms + replica->options.checkpoint_idle_ms
               : UINT64_MAX;
}

static bool is_due(const struct replica *replica)
{
    if (!has_work(replica) || replica->is_within_entry) {
        return false;
    }
    return map_is_freeze_due(replica->map) || (!is_replaying(replica) && has_grown(replica)) ||
           disk_space_wants_checkpoint(replica) || backup_wants_checkpoint(replica) ||
           replica->disk_space->checkpoint_is_full || is_urgent(replica) || is_idle(replica) ||
           replica->now_ms >= sweep_ms(replica) || has_outgrown_data(replica) ||
           disk_steps_want_checkpoint(replica);
}

bool checkpoint_has(const struct replica *replica, uint64_t index)
{
    const struct map *map = replica->map;
    return map == NULL || map_durable_index(map) >= index ||
           (map_get_meta(map)->applied_index == 0 && !replica->is_within_entry);
}

void checkpoint_ask(struct replica *replica, uint64_t index)
{
    struct checkpointing *checkpointing = replica->checkpointing;
    if (checkpoint_has(replica, index)) {
        checkpointing->saved_ms = replica->now_ms;
    } else if (checkpointing->urgent_index < index) {
        checkpointing->urgent_index = index;
    }
}

/* ---- how fast ------------------------------------------------------------------------------------ */

static bool is_waited_for(const struct replica *replica)
{
    return replica->shutting_down || replica->stopping || snapshot_is_taking_over(replica) ||
           backup_wants_checkpoint(replica) || disk_space_wants_checkpoint(replica) ||
           disk_space_waits_for_checkpoint(replica) || is_urgent(replica) ||
           disk_steps_want_checkpoint(replica);
}

/* Of the way to the next checkpoint; or of what may be added to the frozen changes. */
static uint64_t replay_part(const struct map *map)
{
    const uint64_t active = map_replay_part(map), frozen = map_frozen_replay_part(map);
    return frozen > PACED_SYNC_WHOLE ? active + frozen - PACED_SYNC_WHOLE : active;
}

void checkpoint_set_speed(struct replica *replica)
{
    if (!replica->checkpointing->is_out) {
        return;
    }
    uint64_t log_part = map_bytes_since_freeze(replica->map) * PACED_SYNC_WHOLE /
                        (replica->options.checkpoint_log_bytes / DUE_PARTS + 1);
    uint64_t filled_part = (uint64_t)map_filled_part(replica->map) * DUE_PARTS;
    uint64_t replayed_part = replay_part(replica->map) * DUE_PARTS;
    uint64_t part = log_part > filled_part ? log_part : filled_part;
    part = replayed_part > part ? replayed_part : part;
    bool is_whole = part > PACED_SYNC_WHOLE || is_waited_for(replica);
    map_checkpoint_set_part_due(replica->checkpointing->frozen, is_whole ? PACED_SYNC_WHOLE : (uint32_t)part);
}

/* ---- the turn ------------------------------------------------------------------------------------ */

static void note_begin(struct checkpointing *checkpointing, uint64_t now_ms)
{
    checkpointing->begun_ms = now_ms;
    checkpointing->next_entry_us = 0;
}

/* A checkpoint has begun. If the cluster is idle, or has just replayed its log, all members begin one now. */
static void renew_phase(struct replica *replica)
{
    struct checkpointing *checkpointing = replica->checkpointing;
    checkpointing->part = checkpointing->parts = 1;
    if (is_idle(replica) || checkpointing->is_overdue) {
        begin_phase(replica);
        checkpointing->phase_is_open = checkpointing->is_overdue = false;
    }
}

void checkpoint_tick(struct replica *replica)
{
    map_free_retired_memory(replica->map);
    if (join_needs_shorter_log(replica)) {
        checkpoint_ask(replica, 1);
    }
    checkpoint_set_speed(replica);
    if (replica->stopping || snapshot_will_replace_map(replica)) {
        return;
    }
    if (is_replaying(replica) && has_grown(replica)) {
        replica->checkpointing->is_overdue = true;
    }
    if (replica->checkpointing->frozen == NULL && !map_has_frozen(replica->map) && is_due(replica)) {
        replicated_tables_store(replica);
        replica->checkpointing->frozen = map_freeze(replica->map);
        note_begin(replica->checkpointing, replica->now_ms);
        renew_phase(replica);
    }
    /* The map on disk must never be ahead of the log on disk. */
    if (replica->checkpointing->frozen == NULL || replica->checkpointing->is_out ||
        !disk_space_may_try_checkpoint(replica) ||
        raft_get_durable(replica->raft) < map_checkpoint_index(replica->checkpointing->frozen)) {
        return;
    }
    struct disk_job *job = disk_job_create(DISK_JOB_CHECKPOINT, replica->options.log);
    job->checkpoint = replica->checkpointing->frozen;
    job->map = replica->map;
    replica->checkpointing->is_out = true;
    checkpoint_set_speed(replica);
    note_begin(replica->checkpointing, replica->now_ms); /* the wait for the log does not count */
    replica_submit(replica, job);
}

/* ---- its end ------------------------------------------------------------------------------------- */

static void note_time(struct replica *replica)
{
    struct checkpointing *checkpointing = replica->checkpointing;
    const uint64_t taken_ms = replica->now_ms - checkpointing->begun_ms;
    const uint64_t paused_ms = map_checkpoint_paused_ms(checkpointing->frozen);
    replica->statistics->checkpoints_ms_total += taken_ms;
    checkpointing->ended_ms = checkpointing->saved_ms = replica->now_ms;
    checkpointing->last_took_ms = taken_ms > paused_ms ? taken_ms - paused_ms : 0;
}

void checkpoint_on_done(struct replica *replica, const struct disk_job *job)
{
    struct checkpointing *checkpointing = replica->checkpointing;
    assert(checkpointing->frozen == job->checkpoint && checkpointing->is_out);
    checkpointing->is_out = false;
    replica_wake(replica);
    if (job->status != STORAGE_OK && job->status != STORAGE_FULL) {
        replica_note_map_failure(replica, job->status, job->error.text);
        return;
    }
    disk_space_note_checkpoint(replica, job->status == STORAGE_OK);
    disk_space_note_map(replica, job);
    disk_steps_note_checkpoint(replica, job->status == STORAGE_OK);
    if (job->status == STORAGE_FULL) {
        if (map_thaw(replica->map, checkpointing->frozen)) {
            checkpointing->frozen = NULL;
        } else {
            map_checkpoint_try_again(replica->map, checkpointing->frozen);
        }
        return;
    }
    replica_log(replica, REPLICA_LOG_DEBUG, "checkpoint-written", "index=%llu",
                (unsigned long long)map_checkpoint_index(checkpointing->frozen));
    note_time(replica);
    map_checkpoint_finish(replica->map, checkpointing->frozen);
    checkpointing->frozen = NULL;
    replica->statistics->checkpoints_total++;
}

void checkpoint_on_map_replaced(struct replica *replica)
{
    replica->checkpointing->frozen = NULL; /* it is never written */
    disk_steps_note_checkpoint(replica, true);
    replica->checkpointing->last_write_ms = replica->now_ms;
}

/* ---- when to look again -------------------------------------------------------------------------- */

/* The end of a log write will wake the replica. */
static bool waits_for_log(const struct replica *replica)
{
    return replica->checkpointing->frozen != NULL &&
           raft_get_durable(replica->raft) < map_checkpoint_index(replica->checkpointing->frozen);
}

uint64_t checkpoint_deadline_ms(const struct replica *replica)
{
    if (snapshot_will_replace_map(replica)) {
        return UINT64_MAX;
    }
    uint64_t deadline_ms = UINT64_MAX;
    if (replica->map_write == NULL && !waits_for_log(replica)) {
        deadline_ms = disk_space_map_check_ms(replica);
    }
    if (has_work(replica) && replica->checkpointing->frozen == NULL && !replica->is_within_entry) {
        const uint64_t idle_ms = replica->checkpointing->last_write_ms + replica->options.checkpoint_idle_ms;
        const uint64_t wanted_ms = disk_space_checkpoint_ms(replica);
        deadline_ms = idle_ms < deadline_ms ? idle_ms : deadline_ms;
        deadline_ms = wanted_ms < deadline_ms ? wanted_ms : deadline_ms;
        deadline_ms = sweep_ms(replica) < deadline_ms ? sweep_ms(replica) : deadline_ms;
    }
    return deadline_ms;
}
