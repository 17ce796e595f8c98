/* sim_disk.c: see sim_disk.h. */
#include "sim_disk.h"

#include "sim_check.h"
#include "sim_damage.h"
#include "sim_node.h"
#include "sim_promise.h"
#include "sim_rejoin.h"

#include "map_internal.h"
#include "map_readers.h"
#include "node_checkpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { QUEUE_BITS = 3, STEP_BYTES_MIN = 64 };
_Static_assert((int)DISK_QUEUES_COUNT <= 1 << QUEUE_BITS, "an event names its queue");

static const char *const kind_names[] = {
    [DISK_JOB_LOG_WRITE] = "log write",
    [DISK_JOB_IDENTITY] = "identity write",
    [DISK_JOB_CHECKPOINT] = "checkpoint",
    [DISK_JOB_LOG_READ] = "log read",
    [DISK_JOB_MAP_ROOM] = "reservation for the map",
    [DISK_JOB_LOG_SCRUB] = "scrub of the log",
    [DISK_JOB_LOG_MOVE] = "move of the log's journal",
    [DISK_JOB_LOG_SETTLE] = "settling of the log",
    [DISK_JOB_MAP_SCRUB] = "scrub of the map",
    [DISK_JOB_PLACES] = "look for the files",
    [DISK_JOB_MAP_COUNT] = "count of the keys",
    [DISK_JOB_SPARE_MEMORY] = "return of memory",
    [DISK_JOB_PAGES] = "read of pages",
    [DISK_JOB_COMPACTION_STEP] = "step of a compaction",
    [DISK_JOB_COMPACTION_END] = "end of a compaction",
};

static void on_run(void *target, uint64_t number);

uint64_t sim_disk_us(const struct sim_node *node)
{
    struct sim *sim = node->sim;
    uint64_t times = sim_is_slow(sim, node->number) ? sim->knobs.slow_disk_times : 1;
    return sim_around(sim, sim->knobs.disk_us * times);
}

/* The next job that is not done will be, some time. */
static void plan(struct sim_node *node, int queue)
{
    struct sim *sim = node->sim;
    struct sim_disk *disk = &node->disk;
    disk->numbers[queue]++;
    if (world_disk_next(&disk->jobs, queue) == NULL) {
        return;
    }
    uint64_t in_us = sim_disk_us(node);
    if (disk->hangs_until_us > sim->now_us) {
        in_us += disk->hangs_until_us - sim->now_us;
    }
    sim_after(sim, in_us, on_run, node, disk->numbers[queue] << QUEUE_BITS | (uint64_t)queue);
}

static void on_report(void *target, uint64_t incarnation)
{
    struct sim_node *node = target;
    if (node->incarnation != incarnation) {
        return;
    }
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        if (node->disk.due[queue] < node->disk.jobs.done[queue]) {
            node->disk.due[queue]++; /* one for each of these events */
            sim_node_wake(node);
            return;
        }
    }
}

/* A small map has no room for the pages that a snapshot or a long read keeps from being used again. And a
 * large value wants its pages side by side: once the file has grown to the map's end, half of them may be
 * free, but scattered. The node must recover from both. */
static bool may_find_no_room(const struct sim_node *node, const struct disk_job *job)
{
    struct map_usage usage;
    struct map_room wanted;
    if (job->kind != DISK_JOB_CHECKPOINT || job->status != STORAGE_FULL) {
        return false;
    }
    map_get_usage(job->map, &usage);
    map_get_room_wanted(job->map, &wanted);
    const uint64_t run_bytes = wanted.run_pages * (uint64_t)sysconf(_SC_PAGESIZE);
    const bool are_scattered = wanted.run_pages > 2 && usage.file_bytes + run_bytes > usage.map_bytes &&
                               usage.used_bytes <= usage.map_bytes / 2;
    return (node->replica != NULL && map_readers_has(node->replica, job->map)) ||
           run_bytes > usage.map_bytes / 10 || are_scattered;
}

static void run(struct sim_node *node, struct disk_job *job)
{
    struct sim_disk *disk = &node->disk;
    bool fails = disk->next_fails && disk->failing_kind == job->kind;
    if (disk->full && world_disk_refuses(job)) {
        sim_trace(node->sim, node, SIM_TRACE_STORY, "a %s finds no room", kind_names[job->kind]);
        return;
    }
    bool done = !fails || (disk->failing_write_is_done && job->kind != DISK_JOB_LOG_READ);
    if (job->kind == DISK_JOB_COMPACTION_STEP) { /* small maps take several, too */
        job->step_bytes = sim_random_scale(&node->sim->random, STEP_BYTES_MIN, job->step_bytes);
    }
    if (done) {
        disk_job_run(job);
        if (may_find_no_room(node, job)) {
            sim_trace(node->sim, node, SIM_TRACE_STORY, "a checkpoint finds no room");
            return;
        }
        if (sim_damage_explains(node, job)) {
            sim_trace(node->sim, node, SIM_TRACE_STORY, "a %s meets damage", kind_names[job->kind]);
            return;
        }
        if (job->status != STORAGE_OK) {
            sim_fail(node->sim, SIM_CORRECTNESS, "a %s of node %" PRIu64 " failed: %s", kind_names[job->kind],
                     node->id, job->error.text);
        }
        job->space.low = job->space.low || disk->full;
    }
    if (done && !node->is_successor) {
        if (job->kind == DISK_JOB_LOG_WRITE) {
            sim_promise_written(node, job);
        } else if (job->kind == DISK_JOB_LOG_MOVE && job->status == STORAGE_OK) {
            sim_promise_compacted(node, &job->log_state);
        } else if (job->kind == DISK_JOB_CHECKPOINT && job->status == STORAGE_OK) {
            sim_check_checkpoint(node, map_checkpoint_index(job->checkpoint));
            sim_promise_checkpoint(node, map_checkpoint_index(job->checkpoint));
        } else if (job->kind == DISK_JOB_IDENTITY) {
            sim_rejoin_on_identity(node, &job->identity);
        }
    }
    if (fails) {
        sim_trace(node->sim, node, SIM_TRACE_STORY, "a %s fails, and was %s", kind_names[job->kind],
                  done ? "done" : "not done");
        disk->next_fails = false;
        disk->has_failed = true;
        job->status = STORAGE_FAILED;
        (void)snprintf(job->error.text, sizeof job->error.text, "the simulated disk failed");
    }
}

static void on_run(void *target, uint64_t number)
{
    struct sim_node *node = target;
    struct sim *sim = node->sim;
    int queue = (int)(number & ((1 << QUEUE_BITS) - 1));
    if (number >> QUEUE_BITS != node->disk.numbers[queue] || node->state == SIM_NODE_DOWN) {
        return;
    }
    bool paused = node->state == SIM_NODE_PAUSED;
    if (paused && sim_random_chance(&sim->random, 250)) {
        return; /* it goes on with it when it goes on itself; else the kernel has it all already */
    }
    if (node->disk.hangs_until_us > sim->now_us) {
        plan(node, queue);
        return;
    }
    struct disk_job *job = world_disk_next(&node->disk.jobs, queue);
    if (job == NULL) {
        return;
    }
    node->disk.jobs.done[queue]++;
    run(node, job);
    sim_note(sim, 1, node->id << 8 | (uint64_t)job->kind);
    sim_trace(sim, node, SIM_TRACE_MESSAGES, "%s done: %u entries", kind_names[job->kind],
              job->entries_count);
    sim_after(sim, sim_around(sim, sim->knobs.report_us), on_report, node, node->incarnation);
    if (!paused) {
        plan(node, queue);
    }
}

void sim_disk_submit(struct sim_node *node, struct disk_job *job)
{
    bool idle = world_disk_next(&node->disk.jobs, (int)job->queue) == NULL;
    world_disk_add(&node->disk.jobs, job);
    if (idle && !node->silent) {
        plan(node, (int)job->queue);
    }
}

void sim_disk_report(struct sim_node *node)
{
    struct sim_disk *disk = &node->disk;
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        for (; disk->due[queue] > 0; disk->due[queue]--) {
            const struct disk_job *job = disk->jobs.queues[queue]; /* a read is tried again */
            disk->failure_was_told |= job->status == STORAGE_FAILED && job->kind != DISK_JOB_LOG_READ;
            world_disk_give_back(&disk->jobs, queue, node->replica);
        }
    }
}

bool sim_disk_has_input(const struct sim_node *node)
{
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        if (node->disk.due[queue] > 0) {
            return true;
        }
    }
    return false;
}

void sim_disk_end(struct sim_node *node)
{
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        node->disk.numbers[queue]++;
        node->disk.due[queue] = 0;
    }
    world_disk_end(&node->disk.jobs, node->replica);
}

void sim_disk_hang(struct sim_node *node, uint64_t for_us)
{
    uint64_t until_us = node->sim->now_us + for_us;
    if (until_us > node->disk.hangs_until_us) {
        node->disk.hangs_until_us = until_us;
    }
}

void sim_disk_resume(struct sim_node *node)
{
    for (int queue = 0; queue < DISK_QUEUES_COUNT; queue++) {
        plan(node, queue);
    }
}

void sim_disk_maybe_slow_sweep(struct sim_node *node)
{
    const struct sim *sim = node->sim;
    if (sim->knobs.collections_percent > 0 && sim->knobs.slow_sweeps != 0 && sim->faults_may_begin &&
        sim_node_raft(node) != NULL && !map_has_frozen(replica_map(node->replica))) {
        node_checkpoint_note_room(&replica_map(node->replica)->store->nodes, false);
    }
}
