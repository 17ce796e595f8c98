/* application.h: the state of applying entries. */
#ifndef APPLICATION_H
#define APPLICATION_H

#include "apply_chains.h"
#include "entry_commands.h"
#include "key_events.h"
#include "raft.h"
#include "requester.h"
#include "skip_rule.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>

struct batch;
struct replica;

enum {
    APPLY_BYTES_PER_TURN = 2 << 20,     /* bytes of entries */
    APPLY_WORK_PER_TURN = 4 << 20,      /* in map_work_bytes(): a turn may end within an entry */
    APPLY_WORK_PER_ANSWERS = 256 << 10, /* ... while clients wait: half a millisecond */
    APPLY_ENTRIES_PER_TURN = 4096,
};

/* See look_ahead.h. */
struct look_ahead {
    struct skip_place end; /* of the commands that were looked at */
    uint64_t misses_count; /* of the task that applies, after the last look or pause */
    /* A draft doubles the work of a command. That pays only while keys alone do not find all pages. */
    bool has_drafts, wants_drafts; /* the last look, and the next one */
    uint64_t rests_count; /* of commands that get no draft, because the last drafts have found too little */
    const struct raft_entry *given; /* without Raft: the entries that come, in order */
    uint32_t given_count;
};

/* An entry of commands that is being applied, perhaps over several turns: a few small commands can be much
 * work. In between, reads may see a part of the entry, but each command as a whole: while one has
 * paused, because it is long or waits for the disk, reads wait. That is correct, because the entry is
 * committed. Nothing else sees it: neither the applied index, nor shown digests, nor checkpoints. */
struct application {
    struct raft_entry entry; /* holds a reference to its payload */
    struct entry_commands commands;
    struct batch *batch; /* the clients that wait for it; NULL: none here */
    uint32_t next_waiter, next_command;
    uint64_t log_time_ms;
    struct command_draws draws;
    const struct command *running; /* of the entry, also while it pauses; NULL: none */
    bool is_skipped;               /* it gets an error instead: see skips.h and modules.h */
    struct lane_mark mark;         /* of the command that runs */
    struct applied_chain chain;
    struct { /* of the last kvd.origin, if it is this process: commands that its clients wait for */
        uint64_t next;
        uint32_t left;
    } own;
    struct argument_list read_arguments; /* of a read that rides in the entry */
    bool is_left;                        /* more can be applied, in the next turn */
    struct task task;
    struct look_ahead look_ahead;
    bool has_applied;            /* a whole entry, in this part of the task */
    uint64_t work_end;           /* in map_work_bytes(): then the turn's work is used up */
    struct byte_buffer deferred; /* values of `reply`: large_replies.h */
    struct byte_buffer reply;    /* of the command that runs: its client's buffer may change during a pause */
    struct key_events events;    /* of the last command */
};

/* If the process dies now, its next start names this command (crash_note.h). NULL: none runs. */
void application_note_running(const struct replica *replica, struct skip_place place,
                              const struct command *command);
/* Returns the batch that is being applied to the batches in flight. */
void application_put_batch_back(struct replica *replica);
/* Forgets an entry that is half applied. Its map must not be used again. */
void application_drop_entry(struct replica *replica);

#endif
