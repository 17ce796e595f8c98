/* page_reads.c: see page_reads.h. */
#include "page_reads.h"

#include "disk_steps.h"
#include "replica_state.h"
#include "statistics.h"

#include <fcntl.h>

/* Of one job. Enough to keep a fast disk busy. A slow one, with 1,000 reads a second, has them in 32 ms. */
enum { JOB_RUNS_MAX = 32, JOB_BYTES_MAX = 1024 * 1024 };
enum { MOVED_LATELY_MS = 250 }; /* a checkpoint that has done nothing for longer may hang */

void page_reads_start(struct replica *replica)
{
    TAILQ_INIT(&replica->page_reads->queue);
}

void page_reads_destroy(struct replica *replica)
{
    struct page_reads *reads = replica->page_reads;
    page_wait_deinit(replica, &reads->of_expiry);
    page_wait_deinit(replica, &reads->of_eviction);
    assert(TAILQ_EMPTY(&reads->queue) && reads->locks_count == 0);
    replica->jobs_out -= reads->postponed != NULL ? 1 : 0;
    disk_job_destroy(reads->postponed);
}

/* ---- waits ---- */

void page_wait_begin(struct replica *replica, struct page_wait *wait, struct page_list *missing)
{
    assert(!wait->is_queued);
    if (missing->count > 0) {
        wait->missing = *missing;
        *missing = (struct page_list){0};
        wait->is_queued = true;
        TAILQ_INSERT_TAIL(&replica->page_reads->queue, wait, link);
    }
}

bool page_wait_is_over(const struct replica *replica, const struct page_wait *wait)
{
    return !wait->is_queued && wait->job <= replica->page_reads->jobs_done;
}

void page_wait_deinit(struct replica *replica, struct page_wait *wait)
{
    if (wait->is_queued) {
        TAILQ_REMOVE(&replica->page_reads->queue, wait, link);
    }
    page_list_deinit(&wait->missing);
    wait->is_queued = false;
    wait->taken = wait->job = 0;
}

/* ---- jobs ---- */

static void take_run(struct replica *replica, struct disk_job *job)
{
    struct page_reads *reads = replica->page_reads;
    struct page_wait *wait = TAILQ_FIRST(&reads->queue);
    page_list_add(&job->pages, wait->missing.runs[wait->taken++]);
    if (wait->taken == wait->missing.count) {
        page_wait_deinit(replica, wait);
    } else {
        TAILQ_REMOVE(&reads->queue, wait, link);
        TAILQ_INSERT_TAIL(&reads->queue, wait, link);
    }
    wait->job = reads->jobs_begun;
}

bool page_reads_hang(const struct replica *replica)
{
    const struct page_reads *reads = replica->page_reads;
    return reads->jobs_done < reads->jobs_begun &&
           replica->now_ms - reads->begun_ms >= replica->options.command_timeout_ms;
}

static bool is_checkpoint_awaited(const struct replica *replica)
{
    return replica->map_write != NULL &&
           (replica->awaits_checkpoint || map_is_full(replica->map) || disk_steps_hold(replica, 0));
}

bool page_reads_hold_up_writes(const struct replica *replica)
{
    const struct page_reads *reads = replica->page_reads;
    if (reads->locks_count > 0 || replica->is_within_command) {
        return !replica->is_stuck && !page_reads_hang(replica);
    }
    return replica->now_ms - reads->checkpoint_moved_ms < MOVED_LATELY_MS && is_checkpoint_awaited(replica);
}

static uint64_t stall_ms(const struct replica *replica)
{
    return (uint64_t)replica->options.election_timeout_ms * DISK_STALL_ELECTION_TIMEOUTS;
}

/* Heartbeats go on while the disk hangs, so nobody would replace this leader. */
static void maybe_hand_over(struct replica *replica)
{
    if (replica->now_ms >= replica->page_reads->hand_over_ms) {
        replica->page_reads->hand_over_ms = replica->now_ms + stall_ms(replica);
        replica_hand_over(replica, "disk-stalled");
    }
}

/* A long wait counts in pieces, so that it shows while it lasts. */
static void time_checkpoint_wait(struct replica *replica, bool is_awaited)
{
    enum { PIECE_MS = 1000 };
    uint64_t *since_ms = &replica->page_reads->checkpoint_awaited_ms;

    if (*since_ms != 0 && (!is_awaited || replica->now_ms - *since_ms >= PIECE_MS)) {
        statistics_note_stage(replica, STAGE_CHECKPOINT, (replica->now_ms - *since_ms) * 1000000);
        *since_ms = 0;
    }
    if (*since_ms == 0 && is_awaited) {
        *since_ms = replica->now_ms;
    }
}

void page_reads_note_progress(struct replica *replica)
{
    struct page_reads *reads = replica->page_reads;
    const bool is_awaited = is_checkpoint_awaited(replica);
    const uint64_t progress = is_awaited ? map_checkpoint_progress(replica->map) : 0;
    if (progress != 0 && progress != reads->checkpoint_progress) {
        reads->checkpoint_progress = progress;
        reads->checkpoint_moved_ms = replica->now_ms;
    }
    time_checkpoint_wait(replica, is_awaited);
    if (page_reads_hold_up_writes(replica)) {
        reads->held_up_ms = replica->now_ms;
    }
}

void page_reads_tick(struct replica *replica)
{
    struct page_reads *reads = replica->page_reads;
    page_reads_note_progress(replica);
    if (reads->jobs_done < reads->jobs_begun) {
        maybe_hand_over(replica);
        return;
    }
    if (TAILQ_EMPTY(&reads->queue) || replica->stopping) {
        return;
    }
    struct disk_job *job = disk_job_create(DISK_JOB_PAGES, replica->options.log);
    job->file = fcntl(map_file(replica->map), F_DUPFD_CLOEXEC, 0); /* without one, lookups block in the end */
    reads->jobs_begun++;
    reads->begun_ms = replica->now_ms;
    reads->hand_over_ms = replica->now_ms + stall_ms(replica);
    while (!TAILQ_EMPTY(&reads->queue) && job->pages.count < JOB_RUNS_MAX &&
           job->pages.bytes < JOB_BYTES_MAX) {
        take_run(replica, job);
    }
    replica->io.submit(replica->io.context, job); /* not among jobs_out: nothing has to wait for its end */
}

void page_reads_on_done(struct replica *replica, const struct disk_job *job)
{
    replica->page_reads->jobs_done++;
    statistics_note_stage(replica, STAGE_COLD_READ, job->took_ns);
    map_note_read(replica->map, &job->pages);
    page_reads_tick(replica); /* the disk goes on while the turn runs */
}
