/* replica_state.h: what all parts of a replica share. replica_parts.h lists the parts.
 */
#ifndef REPLICA_STATE_H
#define REPLICA_STATE_H

#include "log_identity.h"
#include "map_task.h"
#include "raft.h"
#include "replica_parts.h"
#include "replica_world.h"
#include "storage_error.h"
#include "storage_status.h"

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

/* Sent only for commands that were certainly not appended. The text is that of Redis. */
#define REPLICA_CLUSTERDOWN_ERROR "CLUSTERDOWN The cluster is down"

#define REPLICA_UNKNOWN_ERROR                                                                                \
    "UNKNOWN the write may or may not have happened: its outcome was not known in time; do not retry it "    \
    "blindly"

#define REPLICA_DAMAGED_ERROR                                                                                \
    "ERR the command needs data that is damaged on this node's disk, and was not executed: see kvcli status"

enum { DISK_STALL_ELECTION_TIMEOUTS = 5 }; /* a leader whose disk does not answer for so long hands over */

struct replica {
    struct replica_options options;
    struct replica_io io;
    struct log_identity identity; /* as durable */
    uint64_t process_id;          /* random, new with each start; not 0 */
    uint64_t now_ms, wall_clock_ms, started_ms;
    struct raft *raft;                /* NULL until the cluster is formed */
    struct map *map;                  /* NULL until the cluster is formed */
    uint32_t jobs_out;                /* disk jobs that are running */
    uint32_t map_jobs_out;            /* those of them that have the map */
    const struct disk_job *map_write; /* the job that writes the map's file; NULL: none */
    uint64_t shown_digest;            /* the digest of the map after the last whole entry */

    struct {
        enum raft_role role;
        raft_node_id leader, transferee;
        uint64_t term;
    } seen;                         /* the state of the Raft core when it was last looked at */
    raft_node_id last_leader_known; /* 0 until the first one */
    uint64_t leaderless_since_ms;   /* 0: a leader is known */
    bool scripts_wait;              /* for the log to be quiet: no entry leaves */
    struct large_requests large_requests;
    bool has_monitors;            /* somebody wants to see all commands: see monitors.h */
    bool has_ready_readers;       /* blocked XREADs run before the next command is applied */
    uint32_t key_listeners_count; /* features of sessions that want to hear of changed keys now */
    bool is_woken;                /* see replica_wake() */
    bool has_news;                /* the status may have changed: see verdicts.c */
    bool has_other_users;         /* ... and users have changed since */
    uint64_t least_request_bytes; /* see least_memory.h; 0: this node's own */
    uint64_t pending_bytes;       /* requests of all clients that are not answered */

    bool is_within_entry;       /* only a part of an entry is applied: the map is between two states */
    bool awaits_checkpoint;     /* the next command needs the memory that it frees */
    bool is_within_command;     /* ... and only a part of a command: nobody may read the map */
    bool is_stuck;              /* ... which has met damage. Both stay so until a snapshot replaces the map */
    bool wakes_between_entries; /* requests are looked at again when the entry is applied */
    bool is_compacting;         /* no snapshot may replace the map: see compaction.c */
    bool is_low_on_space;       /* see disk_space.c */
    bool is_damaged;            /* its disk: see scrub.c, lost_files.c */
    bool differs;               /* its digest, from that of a majority: see report.c */
    bool lacks_map;             /* it has started with an empty one in place of a damaged one: see repair.h */
    bool has_lost_checkpoint;   /* it has met damage, and the map can write no other */
    bool is_aside;              /* requests that need the map wait, or go elsewhere: see repair.h */
    bool serves_sound_keys;     /* the map is damaged, and requests that meet that get an error */
    uint64_t unanswering_since_ms; /* because of damage, clients are better off elsewhere; 0: they are not */
    bool log_is_full;              /* the last write of the log found no room */
    bool is_alone;                 /* this node is the only member */
    uint64_t started_commit;       /* the commit index that its disk had at the start */
    bool wants_commit_hint;        /* the commit index is written to disk at the end of this turn */

    uint64_t standby_complete_ms; /* on a standby: it has all that was acknowledged before; see standby.h */

    uint64_t awake_ms; /* when it last went on after a pause; 0: it has made none */
    bool is_suspended; /* its cluster may have been given up: see old_cluster.h */

    bool stopping;          /* io.stop was called: no message or answer leaves any more */
    bool shutting_down;     /* an orderly end has begun: see shutdown.c */
    uint64_t input_ends_ms; /* nothing is read from clients after this; UINT64_MAX: not known yet */

    const struct requester_functions *requesters;
#define POINTER(name, type, start, deadline_ms, destroy) struct type *name;
    REPLICA_PARTS(POINTER)
#undef POINTER
};

/* Something has changed that a request may wait for, so those that wait are looked at again: see
 * sessions_dispatch(). */
static inline void replica_wake(struct replica *replica)
{
    replica->is_woken = true;
}

/* Its map must not be served now: see repair.h. */
static inline bool replica_is_repairing(const struct replica *replica)
{
    return replica->is_aside || replica->is_stuck || replica->has_lost_checkpoint ||
           (!replica->serves_sound_keys && replica->map != NULL && map_damage(replica->map) != NULL);
}

/* The task has met damage, and its request cannot wait for a repair: it gets REPLICA_DAMAGED_ERROR. */
static inline bool replica_fails_task(const struct replica *replica, const struct map_task *task)
{
    return task->has_met_damage && !replica_is_repairing(replica);
}

/* For the request of a task that has stopped, and does not run again. */
static inline const char *replica_task_error(const struct replica *replica, const struct map_task *task)
{
    return replica_fails_task(replica, task) ? REPLICA_DAMAGED_ERROR : REPLICA_CLUSTERDOWN_ERROR;
}

/* An entry is half applied, and will be finished. */
static inline bool replica_is_applying(const struct replica *replica)
{
    return replica->is_within_entry && !replica->is_stuck;
}

static inline void replica_note_removed(const struct replica *replica)
{
    if (replica->io.note_removed != NULL) {
        replica->io.note_removed(replica->io.context);
    }
}

/* Reads the clock. `now_ms` is from the start of the turn. */
static inline uint64_t replica_now_us(const struct replica *replica)
{
    return replica->io.now_us(replica->io.context);
}

static inline uint64_t replica_request_bytes_max(const struct replica *replica)
{
    return replica->options.request_bytes_max != 0 ? replica->options.request_bytes_max : 256 << 20;
}

/* The same for what all members have to carry out. */
static inline uint64_t replica_write_bytes_max(const struct replica *replica)
{
    const uint64_t own = replica_request_bytes_max(replica), least = replica->least_request_bytes;
    return least != 0 && least < own ? least : own;
}

/* Gives a job to the disk. */
void replica_submit(struct replica *replica, struct disk_job *job);
void replica_stop(struct replica *replica, enum replica_exit code, const char *reason);
/* The same for damage, with advice. */
void replica_stop_for_damage(struct replica *replica, enum replica_exit code, const char *found);
/* The same for an error of log or map. If that may be damage, the node starts again to find out. */
void replica_stop_for_storage(struct replica *replica, enum storage_part part, enum storage_status status,
                              const char *reason);
/* A write to the live map has failed. If it may have met damage, a check begins. Otherwise the node stops. */
void replica_note_map_failure(struct replica *replica, enum storage_status status, const char *reason);
/* Returns if the node cannot start again, or cannot repair itself. */
void replica_try_restart(struct replica *replica, enum storage_part part, enum restart_cause cause,
                         const char *reason);
/* Hands leadership over if another node can take it. Otherwise this node leads on. */
void replica_hand_over(struct replica *replica, const char *reason);
void replica_log(struct replica *replica, enum replica_log_level level, const char *event, const char *format,
                 ...) __attribute__((format(printf, 4, 5)));
/* `clock_ms` was read just now. If the turn began an election timeout before, Raft hears of a pause. */
void replica_look_for_pause(struct replica *replica, uint64_t clock_ms);
/* Another node leads, and was heard of recently. */
bool replica_has_fresh_leader(const struct replica *replica);
bool replica_transfer_leadership(struct replica *replica, uint64_t target);
/* This node is the leader, also while it hands over. */
bool replica_is_leader(const struct replica *replica);
/* This node is the leader, and does not hand over. It may be stopping. */
bool replica_can_propose(const struct replica *replica);
/* This node leads and takes commands. */
bool replica_leads(const struct replica *replica);

#endif
