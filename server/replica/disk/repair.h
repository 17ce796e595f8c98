/* repair.h: a node whose data is damaged gets it again from a healthy member.
 *
 * Damage that a request, a checkpoint, the scrub or the digest has shown is repaired while the node runs:
 * 1. New requests wait, or are redirected. The node hands over the lead, and answers the writes that are on
 *    their way.
 * 2. It stops applying, but goes on voting and taking entries. It asks a member for a snapshot.
 * 3. The snapshot replaces the map, and the entries that it covers. The requests go on.
 *
 * A write that meets damage leaves the map half changed, so applying ends right there. The others apply it,
 * but keep its reply only for a gateway. This node's other clients get UNKNOWN for the writes that are on
 * their way.
 *
 * After a crash in LMDB, the node starts again with an empty map, and begins at step 2. If its log is damaged
 * beyond single entries, it may have lost its vote. Then it starts again as a new member
 * (server/runtime/node/self_repair.h).
 */
#ifndef REPAIR_H
#define REPAIR_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct repair {
    enum { REPAIR_NONE, REPAIR_DRAINING, REPAIR_COPYING } step;
    uint64_t begun_ms;
    uint64_t index_min;               /* the snapshot must have this entry */
    uint64_t failed_before;           /* snapshots, when it began */
    uint64_t source, source_since_ms; /* the member that is asked */
    bool is_in_doubt;                 /* as the log on disk says: see raft_doubt.h */
    bool ends_doubt;                  /* the next write of the log says that it is over */
};

/* When Raft has started. */
void repair_start(struct replica *replica, bool is_in_doubt);

/* The map, or the log up to this entry, must not be used any more. If it cannot be repaired, the node
 * stops. */
void repair_begin(struct replica *replica, const char *damage, uint64_t index);

/* False: the map is broken, and the node stops. Nothing that was worked out since the last call may leave. */
bool repair_check_map(struct replica *replica);

/* `has_writes`: clients of this node wait for entries. */
void repair_tick(struct replica *replica, bool has_writes);
void repair_on_map_replaced(struct replica *replica);
uint64_t repair_deadline_ms(const struct replica *replica);

/* RAFT TRUST. NULL, or why not. */
const char *repair_trust_log(struct replica *replica);

#endif
