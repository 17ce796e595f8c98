/* snapshot.h: decides when a snapshot is sent, and puts one that has arrived in the place of the map. See
 * snapshot.c.
 */
#ifndef SNAPSHOT_H
#define SNAPSHOT_H

#include "disk_job.h"
#include "map.h"
#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum {
    SNAPSHOTS_OUTGOING_MAX = 4,
    SNAPSHOT_RETRY_MS_MIN = 500,
    SNAPSHOT_RETRY_MS_MAX = 60000, /* trying again does not empty a full disk */
};

struct outgoing_snapshot {
    uint64_t peer;
    struct map *map; /* the stream reads it */
};

struct snapshots {
    struct outgoing_snapshot outgoing[SNAPSHOTS_OUTGOING_MAX];
    uint32_t outgoing_count;
    uint64_t wanted_index; /* none can be sent until a checkpoint has this entry */
    enum { SNAPSHOT_NONE, SNAPSHOT_LOADING, SNAPSHOT_LOADED, SNAPSHOT_INSTALLING } state; /* incoming */
    uint64_t from;
    struct raft_entry_id upto;
    struct raft_payload *membership;
    uint64_t generation;
    uint64_t begun_ms;
    uint64_t failed_loads_total;
    struct storage_error failure; /* of the last of them */
    bool lacked_room;             /* that was why */
    uint64_t retry_ms;            /* after a failure, none is accepted before this */
    uint64_t retry_wait_ms;       /* grows with each failure in a row */
};

/* The Raft core wants a snapshot to be sent to this peer. */
void snapshot_send(struct replica *replica, uint64_t peer);
/* Hands a loaded snapshot to the Raft core, if nothing is on its way to the log and no disk job is
 * running. */
void snapshot_tick(struct replica *replica, bool is_log_idle);
/* Fills the part of a LOG_WRITE that installs the new map. */
void snapshot_fill_install(const struct replica *replica, struct disk_job *job);
/* The log names the new map now, and it becomes the live one. False: the replica stops. */
bool snapshot_take_over(struct replica *replica);
/* While true, no checkpoint begins. */
bool snapshot_is_taking_over(const struct replica *replica);
/* The same, or the map is damaged and needs one. */
bool snapshot_will_replace_map(const struct replica *replica);
void snapshot_destroy(struct replica *replica);

#endif
