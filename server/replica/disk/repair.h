/* repair.h: what a node does about damage. It gives up nothing before a healthy member can replace it.
 *
 * The scrub says what is damaged (scrub.h). A damaged map, or damaged entries, are repaired while the node
 * runs:
 * 1. It steps aside. New requests wait, or are redirected. It hands over the lead, and answers the writes
 *    that are on their way. If a request has met the damage, this happens while the scrub still checks it.
 * 2. It stops applying, but goes on voting and taking entries. It asks a member for a snapshot.
 * 3. The snapshot is verified, and replaces the map and the entries that it covers. The requests go on.
 *
 * If no member has a copy, or the disk has no room for one, the node serves its sound keys meanwhile. A read
 * that meets the damage gets an error. The node stays aside if its map may give wrong answers: the digest or
 * a sum is wrong, or a write has met the damage.
 *
 * Such a write leaves the map half changed, so applying ends right there. The others apply it, but keep its
 * reply only for a gateway. This node's other clients get UNKNOWN for the writes that are on their way.
 *
 * If the map cannot be opened, the node runs on an empty one, and begins at step 2. If the log cannot be
 * opened, the node may have lost its vote. Then it asks to be added as a new member, and keeps its files
 * until it is (server/runtime/node/self_repair.h).
 */
#ifndef REPAIR_H
#define REPAIR_H

#include "replica_world.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum { REPAIR_NEWS_MS = 2500 }; /* until the others have told how they are */

struct repair {
    enum { REPAIR_NONE, REPAIR_DRAINING, REPAIR_COPYING } step;
    uint64_t begun_ms;
    bool was_met;                     /* work has failed for the damage; else only the scrub has seen it */
    bool is_stuck_at_read;            /* only a read has stopped it, so a restart lets it serve again */
    bool has_begun;                   /* a copy was asked for */
    enum map_note noted;              /* what the next start will know */
    uint64_t index_min;               /* the snapshot must have this entry */
    uint64_t unread_index, unread_ms; /* the last entry that could not be read, and when */
    uint64_t blocked_since_ms;        /* it is the next one to be applied; 0: it is not */
    uint64_t source, source_since_ms; /* the member that is asked */
    uint64_t helpless_ms; /* the last time that a block was unreadable, and no healthy member was there */
    bool awaits_reading;  /* that block has not been read since */
    uint64_t failed_loads_total; /* as last seen */
    uint32_t failures_count;     /* of copies, in a row */
    uint64_t retry_ms;           /* no copy is tried before this, ... */
    uint64_t room_wanted_bytes;  /* ... unless the disk has so much room; 0: it does not lack any */
    bool is_in_doubt;            /* as the log on disk says: see raft_doubt.h */
    bool ends_doubt;             /* the next write of the log says that it is over */
};

/* When Raft has started. */
void repair_start(struct replica *replica, bool is_in_doubt);

/* A healthy member could send a copy now. */
bool repair_is_in_sight(const struct replica *replica);

/* False: the map is broken, and the node stops. Nothing that was worked out since the last call may leave. */
bool repair_check_map(struct replica *replica);
/* The Raft core needs this entry, and the read has failed. True: it is damaged, and no repair can begin. */
bool repair_on_unread_entry(struct replica *replica, const struct disk_job *job);

/* `has_writes`: clients of this node wait for entries. */
void repair_tick(struct replica *replica, bool has_writes);
void repair_on_map_replaced(struct replica *replica);
uint64_t repair_deadline_ms(const struct replica *replica);

/* The node has given up its log, and now has the data under its new id. */
bool repair_has_data_again(const struct replica *replica);

#endif
