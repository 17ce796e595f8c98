/* forced_cluster.h: makes a new cluster of one survivor, when the majority of a cluster is lost for good. The
 * new cluster has a new id, and no other member. No replica may run on these stores.
 *
 * This is for an operator who has to choose between the data of one node and nothing. Raft's promise ends
 * here: what only the lost members had is lost. The rest of the promise is kept:
 * - Everything that this node has acknowledged to a leader stays: its whole log and its map.
 * - Entries beyond the last known commit become committed. Some may never have been: their clients got no
 *   answer, or -UNKNOWN, and the lost members may have had other entries in their places. Nobody can find out
 *   any more.
 * - The new membership stands at the end of the log, in a term that is higher by one. So no log of the new
 *   cluster looks like one of the old cluster.
 * - The two clusters ignore each other's messages. Each hello has the cluster's id, and this node's disk is
 *   the only one in the new address book. Old nodes that reach the new cluster stop (old_cluster.h).
 *
 * One transaction of the log does it all: identity, hard state, the entry, the commit. Before it, the node is
 * a member of the old cluster; after it, it is the new one. The address book remembers the event (struct
 * members_forced) for ever, on every later member of the new cluster.
 */
#ifndef FORCED_CLUSTER_H
#define FORCED_CLUSTER_H

#include "log_store.h"
#include "map.h"
#include "members.h"

/* What the survivor has. */
struct forced_cluster {
    struct log_identity identity;
    struct log_hard_state hard_state;
    struct raft_membership membership; /* the newest in its log, committed or not */
    struct members members;            /* the address book that belongs to it */
    struct raft_entry_id last;         /* the end of its log */
    uint64_t commit;                   /* as far as it knows; more may be committed */
    uint64_t applied, key_count;       /* of the map on disk */
    uint64_t complete_ms; /* Unix time: it has every write that was acknowledged before. 0: it has no write */
    bool is_empty;        /* it was added to a cluster, but nothing has come. Then it is refused */
};

/* Reads and checks everything that is needed, also each entry that the map has not applied.
 * STORAGE_INCOMPATIBLE: no cluster can be made of this data, or none is needed, because this node is the only
 * voter. Others: STORAGE_CORRUPT, STORAGE_FAILED. On failure *error is a sentence for the operator. */
enum storage_status forced_cluster_examine(struct log_store *log, const struct map *map,
                                           struct forced_cluster *found,
                                           struct storage_error *error) STORAGE_MUST_CHECK;

/* What the new cluster is to be. */
struct forced_cluster_order {
    uint64_t cluster_id[2];        /* new */
    uint64_t time_ms;              /* Unix time */
    struct replica_member address; /* of its bus, if the address book has none; port 0: unknown */
};

/* Makes the new cluster. Errors: see log_store_write(). */
enum storage_status forced_cluster_make(struct log_store *log, const struct forced_cluster *found,
                                        const struct forced_cluster_order *order,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
