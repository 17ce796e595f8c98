/* persist.h: writes entries to the log, and sends messages in the right order. See persist.c. */
#ifndef PERSIST_H
#define PERSIST_H

#include "disk_job.h"
#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum {
    COMPACT_ENTRIES_PER_WRITE = 256, /* old entries to delete with a write, for which a client waits */
    COMPACT_ENTRIES_PER_MOVE = 2048, /* ... with a move of the journal: more than arrive meanwhile */
    COMPACT_WAITS_PART = 16,         /* less than 1 / so much of the tail need not be deleted at once */
};

struct held_message {
    struct held_message *next;
    uint64_t after_sequence;
    struct raft_message message;
};

struct persistence {
    struct disk_job *gathering_job; /* the LOG_WRITE that is being filled; NULL: nothing waits */
    bool log_job_out;
    bool log_move_out; /* the log's journal is being moved to LMDB */
    /* LOG_WRITEs that must be done before `gathering_job`, in this order: one that found no room, and one
     * that was gathered before an install. */
    struct disk_job *log_waiting_first;
    bool log_room_was_tried; /* an empty write has tried to make room since the first of them came back */
    uint64_t persisted_sequence;
    struct held_message *held_first, *held_last;
    uint64_t unwanted_index;       /* entries up to this one are dropped, even if a member lacks them */
    uint64_t start_bytes;          /* of the log, when this node began; 0: not known yet */
    uint32_t reads_out;            /* LOG_READ jobs that are running */
    struct disk_job *failed_reads; /* the Raft core would ask again at once, so it hears of them later */
    uint64_t failed_reads_due_ms;
};

void persist_take_ready(struct replica *replica);
void persist_submit(struct replica *replica);
/* The disk is done with a job. The first two take the job over, because it may have to be tried again. */
void persist_on_written(struct replica *replica, struct disk_job *job);
void persist_on_read(struct replica *replica, struct disk_job *job);
void persist_on_moved(struct replica *replica, const struct disk_job *job);
/* Nothing is being written to the log, or waits for it. */
bool persist_is_idle(const struct replica *replica);
uint64_t persist_deadline_ms(const struct replica *replica);
void persist_send(struct replica *replica, const struct raft_message *message);
void persist_destroy(struct replica *replica);

#endif
