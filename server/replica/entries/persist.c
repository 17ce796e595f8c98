/* persist.c: writes entries to the log, and sends messages in the right order.
 *
 * What the Raft core wants to send at once leaves at once. What it wants on disk gathers in one LOG_WRITE
 * job. While one job is with the disk, the next one fills: that is the group commit. Messages that promise
 * something wait here until the jobs behind them are done (thesis 3.8, pitfalls 9 and 10).
 */
#include "persist.h"

#include "allocate.h"
#include "application.h"
#include "batch.h"
#include "checkpoint.h"
#include "disk_space.h"
#include "formation.h"
#include "forwarding.h"
#include "join.h"
#include "map_sizes.h"
#include "minimum.h"
#include "repair.h"
#include "replica_state.h"
#include "scrub.h"
#include "snapshot.h"
#include "statistics.h"

#include <stdlib.h>
#include <string.h>

enum {
    TAILS_WITHOUT_SNAPSHOTS = 8,
    TAILS_WITH_SNAPSHOTS = 4,
    AUTO_TAIL_BYTES_MIN = 16 << 20,
    AUTO_TAIL_BYTES_MAX = 1 << 30,
    TAIL_DISK_PART = 8, /* the rest of what a disk has left belongs to the data */
    ARCHIVE_RETURN_MS = 3600 * 1000,
};

/* ---- messages ------------------------------------------------------------------------------------ */

void persist_send(struct replica *replica, const struct raft_message *message)
{
    struct bus_message out; /* not cleared: most of its kilobytes are for other types */
    out.type = BUS_MESSAGE_RAFT;
    out.wall_clock_ms = replica->wall_clock_ms;
    out.raft = *message; /* borrowed for the call */
    replica->io.send(replica->io.context, message->to, &out);
}

static void hold_message(struct replica *replica, uint64_t after_sequence, struct raft_message *message)
{
    struct held_message *held = allocate_zeroed(1, sizeof *held);
    held->after_sequence = after_sequence;
    held->message = *message;
    if (replica->persist->held_last == NULL) {
        replica->persist->held_first = held;
    } else {
        assert(replica->persist->held_last->after_sequence <= after_sequence);
        replica->persist->held_last->next = held;
    }
    replica->persist->held_last = held;
}

/* A promise of an earlier term is not sent any more. It is of no use, and could be wrong: while it waited for
 * the disk, entries of a newer leader may have replaced those that it is about before they were written. */
static bool is_outdated(const struct replica *replica, const struct raft_message *message)
{
    return message->term < raft_get_term(replica->raft);
}

static void release_messages(struct replica *replica)
{
    while (replica->persist->held_first != NULL &&
           replica->persist->held_first->after_sequence <= replica->persist->persisted_sequence) {
        struct held_message *held = replica->persist->held_first;
        replica->persist->held_first = held->next;
        if (replica->persist->held_first == NULL) {
            replica->persist->held_last = NULL;
        }
        if (!is_outdated(replica, &held->message)) {
            persist_send(replica, &held->message);
        }
        raft_message_deinit(&held->message);
        free(held);
    }
}

/* ---- gathering ----------------------------------------------------------------------------------- */

/* Entries that a later write of the same job replaces are not written at all. */
static void drop_overwritten(struct disk_job *job, uint64_t first_index)
{
    while (job->entries_count > 0 && job->entries[job->entries_count - 1].id.index >= first_index) {
        struct raft_entry *entry = &job->entries[--job->entries_count];
        raft_payload_unref(entry->payload);
    }
}

static void put_last(struct replica *replica, struct disk_job *job)
{
    struct disk_job **link = &replica->persist->log_waiting_first;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    job->next = NULL;
    *link = job;
}

static void gather(struct replica *replica, struct raft_ready *ready)
{
    if (ready->sequence == 0) {
        assert(ready->entries_count == 0 && !ready->hard_state_changed);
        return;
    }
    if (ready->install.upto.index > 0 && replica->persist->gathering_job != NULL) {
        put_last(replica, replica->persist->gathering_job); /* earlier writes come first */
        replica->persist->gathering_job = NULL;
    }
    struct disk_job *job = replica->persist->gathering_job;
    if (job == NULL) {
        job = disk_job_create(DISK_JOB_LOG_WRITE, replica->options.log);
        replica->persist->gathering_job = job;
    }
    if (ready->install.upto.index > 0) {
        job->installs = true;
        snapshot_fill_install(replica, job);
    }
    assert(ready->sequence > job->sequence);
    job->sequence = ready->sequence;
    if (ready->hard_state_changed) {
        job->hard_state =
            (struct log_hard_state){.term = ready->hard_state.term, .vote = ready->hard_state.vote};
        job->write.hard_state = &job->hard_state;
    }
    if (ready->entries_count > 0) {
        drop_overwritten(job, ready->entries[0].id.index);
        job->entries = allocate_reserve(job->entries, &job->entries_capacity,
                                        job->entries_count + ready->entries_count, sizeof *job->entries);
        for (uint32_t i = 0; i < ready->entries_count; i++) {
            job->entries[job->entries_count++] = ready->entries[i]; /* with its reference */
        }
        ready->entries_count = 0;
    }
}

static void ask_for_old_entries(struct replica *replica, const struct raft_log_read *read)
{
    struct disk_job *job = disk_job_create(DISK_JOB_LOG_READ, replica->options.log);
    job->read = *read;
    replica->persist->reads_out++;
    replica_submit(replica, job);
}

static void release_failed_reads(struct replica *replica)
{
    struct persistence *persist = replica->persist;
    while (persist->failed_reads != NULL && replica->now_ms >= persist->failed_reads_due_ms) {
        struct disk_job *job = persist->failed_reads;
        persist->failed_reads = job->next;
        raft_log_read_done(replica->raft, job->read.read_id, NULL, 0);
        disk_job_destroy(job);
    }
}

void persist_take_ready(struct replica *replica)
{
    release_failed_reads(replica);
    while (raft_has_ready(replica->raft) && repair_check_map(replica)) {
        struct raft_ready ready;
        raft_take_ready(replica->raft, &ready);
        for (uint32_t i = 0; i < ready.messages_now_count; i++) {
            persist_send(replica, &ready.messages_now[i]);
        }
        gather(replica, &ready);
        for (uint32_t i = 0; i < ready.messages_after_persist_count; i++) {
            hold_message(replica, ready.after_sequence, &ready.messages_after_persist[i]);
        }
        ready.messages_after_persist_count = 0;
        release_messages(replica);
        for (uint32_t i = 0; i < ready.log_reads_count; i++) {
            ask_for_old_entries(replica, &ready.log_reads[i]);
        }
        for (uint32_t i = 0; i < ready.reads_count; i++) {
            replica->requesters->on_read_index(replica, &ready.reads[i]);
        }
        for (uint32_t i = 0; i < ready.snapshots_count; i++) {
            snapshot_send(replica, ready.snapshots[i]);
        }
        raft_ready_deinit(&ready);
    }
}

/* ---- jobs ---------------------------------------------------------------------------------------- */

static bool is_log_short(const struct replica *replica)
{
    return replica->disk_space->log.low || replica->log_is_full;
}

static uint64_t whole_tail_bytes(const struct replica *replica, const struct log_store_usage *usage)
{
    return replica->options.log_tail_bytes != 0 ? replica->options.log_tail_bytes
                                                : min_u64(AUTO_TAIL_BYTES_MAX, usage->map_bytes / 4);
}

/* A log longer than the data costs more than a snapshot, so only an archive needs one. A restart makes a
 * member forget the archive, so the archive gets time to reconnect. */
static uint64_t usual_tail_bytes(struct replica *replica, const struct log_store_usage *usage)
{
    struct persistence *persist = replica->persist;
    const uint64_t whole = whole_tail_bytes(replica, usage);
    if (replica->options.log_tail_bytes != 0 ||
        archive_is_known(replica->statistics->archive, replica->wall_clock_ms)) {
        return whole;
    }
    persist->start_bytes = persist->start_bytes != 0 ? persist->start_bytes : 1 + usage->entries_bytes;
    const uint64_t kept =
        replica->now_ms - replica->started_ms < ARCHIVE_RETURN_MS ? persist->start_bytes : 0;
    const struct storage_space *space = &replica->disk_space->log;
    const uint64_t spare =
        usage->file_bytes / 2 + (space->reserve_bytes + space->disk_free_bytes) / TAIL_DISK_PART;
    return min_u64(whole,
                   max_u64(kept, min_u64(max_u64(AUTO_TAIL_BYTES_MIN, map_used_bytes(replica->map)), spare)));
}

/* How much log may be kept for members that are behind. So members that are a little behind are never cut
 * off, whoever leads. One that is further behind gets a snapshot. Half of the log's file is the limit in any
 * case: a full log can write nothing more (pitfall 19). */
static uint64_t bytes_for_followers(const struct replica *replica, const struct log_store_usage *usage)
{
    uint64_t tails = replica->io.send_snapshot == NULL ? TAILS_WITHOUT_SNAPSHOTS : TAILS_WITH_SNAPSHOTS;
    uint64_t bytes = whole_tail_bytes(replica, usage) * tails;
    return bytes < usage->map_bytes / 2 ? bytes : usage->map_bytes / 2;
}

static bool can_drop_unwanted(const struct replica *replica)
{
    const uint64_t index = replica->persist->unwanted_index;
    return index >= raft_first_index(replica->raft) && index <= map_durable_index(replica->map) &&
           index <= raft_get_durable(replica->raft) && replica->persist->reads_out == 0 && !replica->stopping;
}

/* Adds to the job the deletion of old entries that the map on disk has applied. It keeps what members still
 * lack and, while there is room on the disk, log_tail_bytes for members that may fall behind. */
static void add_compaction(struct replica *replica, struct disk_job *job, uint32_t entries_max)
{
    if (can_drop_unwanted(replica)) {
        job->write.compact_to = replica->persist->unwanted_index;
        job->write.compact_entries_max = entries_max;
        return;
    }
    /* The state on disk counts: the Raft core may be ahead of it, while an install waits behind a write that
     * finds no room. The state is read before the usage. If a move of the journal ends in between, too little
     * is dropped, not too much. */
    struct log_store_state state;
    log_store_get_state(replica->options.log, &state);
    struct log_store_usage usage;
    log_store_get_usage(replica->options.log, &usage);
    bool is_short = is_log_short(replica);
    uint64_t tail_bytes = is_short ? 0 : usual_tail_bytes(replica, &usage);
    if (usage.entries_bytes <= tail_bytes || replica->persist->reads_out > 0) {
        return;
    }
    uint64_t keep_from = map_durable_index(replica->map);
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    const bool leaves_members = disk_space_needs_whole_log(replica) && replica->io.send_snapshot != NULL;
    if (status.held_by_all < keep_from && !leaves_members) {
        uint64_t bytes = bytes_for_followers(replica, &usage);
        if (usage.entries_bytes <= bytes) {
            keep_from = status.held_by_all;
        } else if (!is_short) { /* members that are further behind are cut off */
            tail_bytes = bytes;
        }
    }
    /* Keeps what a member needs next that is receiving a snapshot. Otherwise it would need another one, for
     * ever (pitfall 14). */
    if (status.needed_from < keep_from && usage.entries_bytes <= usage.map_bytes / 2) {
        keep_from = status.needed_from;
    }
    uint64_t durable = status.durable_index < state.last.index ? status.durable_index : state.last.index;
    if (keep_from > durable) {
        keep_from = durable;
    }
    if (keep_from > state.base.index) {
        /* In a log of large entries, the limit for their number would drop the whole tail in one step. */
        uint64_t entries = state.last.index - state.base.index;
        uint64_t excess_bytes = usage.entries_bytes - tail_bytes;
        uint64_t excess = excess_bytes * entries / usage.entries_bytes + 1;
        /* This is an index and not a number of entries, because a write and a move of the journal may run at
         * once. Each entry is then dropped only once. */
        uint64_t excess_to = state.base.index + excess;
        job->write.compact_to = keep_from < excess_to ? keep_from : excess_to;
        job->write.compact_entries_max = excess < entries_max ? (uint32_t)excess : entries_max;
        job->write.compact_may_wait = excess_bytes < tail_bytes / COMPACT_WAITS_PART;
    }
}

/* A write that found no room goes first, because writes must become durable in order. Before it is tried
 * again, an empty write tries to make room. That also happens now and then while the log is low on space. */
static struct disk_job *take_next_write(struct replica *replica)
{
    bool waits_for_room = replica->log_is_full;
    bool check = replica->now_ms >= disk_space_log_check_ms(replica);
    if (check && !(waits_for_room && replica->persist->log_room_was_tried)) {
        replica->persist->log_room_was_tried = waits_for_room;
        return disk_job_create(DISK_JOB_LOG_WRITE, replica->options.log);
    }
    if (waits_for_room && !check) {
        return NULL;
    }
    replica->persist->log_room_was_tried = false;
    struct disk_job *job = replica->persist->log_waiting_first;
    if (job != NULL) {
        replica->persist->log_waiting_first = job->next;
        job->next = NULL;
    } else {
        job = replica->persist->gathering_job;
        replica->persist->gathering_job = NULL;
    }
    return job;
}

void persist_submit(struct replica *replica)
{
    if (replica->persist->unwanted_index == 0 && join_needs_shorter_log(replica)) {
        replica->persist->unwanted_index = 1;
    }
    const bool drops = replica->persist->unwanted_index != 0 && can_drop_unwanted(replica);
    if ((replica->wants_commit_hint || drops || replica->repair->ends_doubt) &&
        replica->persist->gathering_job == NULL) {
        replica->persist->gathering_job = disk_job_create(DISK_JOB_LOG_WRITE, replica->options.log);
    }
    replica->wants_commit_hint = false;
    struct disk_job *job = NULL;
    if (!replica->persist->log_job_out && !replica->formation->is_storing) {
        job = take_next_write(replica);
    }
    if (job == NULL) {
        return;
    }
    replica->persist->log_job_out = true;
    job->write.ends_doubt |= replica->repair->ends_doubt;
    replica->repair->ends_doubt = false;
    uint64_t commit = raft_get_commit(replica->raft);
    uint64_t durable = raft_get_durable(replica->raft);
    job->write.commit_hint = commit < durable ? commit : durable;
    if (!job->installs) {
        add_compaction(replica, job, COMPACT_ENTRIES_PER_WRITE);
    }
    replica_submit(replica, job);
}

/* A part of the log's journal is full. It is moved to LMDB while writes go on. */
static void maybe_move_journal(struct replica *replica)
{
    if (!replica->persist->log_move_out && !replica->stopping && log_store_wants_move(replica->options.log)) {
        struct disk_job *job = disk_job_create(DISK_JOB_LOG_MOVE, replica->options.log);
        add_compaction(replica, job, COMPACT_ENTRIES_PER_MOVE);
        replica->persist->log_move_out = true;
        replica_submit(replica, job);
    }
}

static void note_compaction(struct replica *replica, const struct disk_job *job)
{
    const struct log_entry_id base = job->log_state.base;
    if (base.index + 1 > raft_first_index(replica->raft)) {
        raft_compacted(replica->raft, (struct raft_entry_id){base.term, base.index});
    }
}

/* If there is no room for the move, the next write reports that. */
void persist_on_moved(struct replica *replica, const struct disk_job *job)
{
    replica->persist->log_move_out = false;
    if (job->status == STORAGE_OK) {
        note_compaction(replica, job);
    } else if (job->status != STORAGE_FULL) {
        replica_stop_for_storage(replica, STORAGE_PART_LOG, job->status, job->error.text);
    }
}

/* The log names another map now. Everything that belongs to the former one is dropped. */
static bool exchange_map(struct replica *replica)
{
    if (!snapshot_take_over(replica)) {
        return false;
    }
    application_drop_entry(replica);
    checkpoint_on_map_replaced(replica);
    disk_space_on_map_replaced(replica);
    scrub_on_map_replaced(replica);
    repair_on_map_replaced(replica);
    batch_forget(replica, map_get_meta(replica->map)->applied_index);
    forwarding_forget(replica);
    replica->requesters->note_snapshot(replica);
    replica->batches->purge_in_flight = false;
    return true;
}

static void note_written(struct replica *replica, struct disk_job *job)
{
    assert(replica->persist->log_job_out);
    replica->persist->log_job_out = false;
    if (job->status != STORAGE_OK && job->status != STORAGE_FULL) {
        replica_stop_for_storage(replica, STORAGE_PART_LOG, job->status, job->error.text);
        return;
    }
    maybe_move_journal(replica);
    disk_space_note_log(replica, job);
    if (job->status == STORAGE_FULL || (job->installs && !exchange_map(replica))) {
        return;
    }
    if (job->sequence > 0) {
        assert(job->sequence > replica->persist->persisted_sequence);
        replica->persist->persisted_sequence = job->sequence;
        raft_persisted(replica->raft, job->sequence);
        release_messages(replica);
    }
    note_compaction(replica, job);
}

void persist_on_written(struct replica *replica, struct disk_job *job)
{
    if (job->entries_count > 0) {
        statistics_note_stage(replica, STAGE_SYNC, job->took_ns);
    }
    note_written(replica, job);
    if (job->status == STORAGE_FULL && job->sequence > 0 && !replica->stopping) {
        job->next = replica->persist->log_waiting_first; /* it is tried again before all others */
        replica->persist->log_waiting_first = job;
    } else {
        disk_job_destroy(job);
    }
}

void persist_on_read(struct replica *replica, struct disk_job *job)
{
    assert(replica->persist->reads_out > 0);
    replica->persist->reads_out--;
    if (job->status == STORAGE_OK || job->entries_count > 0) {
        raft_log_read_done(replica->raft, job->read.read_id, job->entries, job->entries_count);
        disk_job_destroy(job);
        return;
    }
    /* The map has this entry. If the log drops it, the member that needs it gets a snapshot. */
    if (repair_on_unread_entry(replica, job) &&
        job->read.first_index <= map_get_meta(replica->map)->applied_index) {
        replica->persist->unwanted_index = max_u64(replica->persist->unwanted_index, job->read.first_index);
        checkpoint_ask(replica, job->read.first_index);
    }
    if (replica->persist->failed_reads == NULL) {
        replica->persist->failed_reads_due_ms = replica->now_ms + SUSPICION_PAUSE_MS;
    }
    job->next = replica->persist->failed_reads;
    replica->persist->failed_reads = job;
}

bool persist_is_idle(const struct replica *replica)
{
    const struct persistence *persist = replica->persist;
    return !persist->log_job_out && persist->gathering_job == NULL && persist->log_waiting_first == NULL;
}

uint64_t persist_deadline_ms(const struct replica *replica)
{
    const struct persistence *persist = replica->persist;
    return min_u64(persist->log_job_out ? UINT64_MAX : disk_space_log_check_ms(replica),
                   persist->failed_reads == NULL ? UINT64_MAX : persist->failed_reads_due_ms);
}

static void destroy_jobs(struct disk_job **first)
{
    while (*first != NULL) {
        struct disk_job *job = *first;
        *first = job->next;
        disk_job_destroy(job);
    }
}

void persist_destroy(struct replica *replica)
{
    assert(replica->jobs_out == 0);
    disk_job_destroy(replica->persist->gathering_job);
    destroy_jobs(&replica->persist->log_waiting_first);
    destroy_jobs(&replica->persist->failed_reads);
    while (replica->persist->held_first != NULL) {
        struct held_message *held = replica->persist->held_first;
        replica->persist->held_first = held->next;
        raft_message_deinit(&held->message);
        free(held);
    }
}
