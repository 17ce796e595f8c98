/* cluster_status.h: the state of a whole cluster, put together from what each node says of itself.
 *
 * cluster_status_collect() asks, all nodes at once. cluster_status_judge() is pure. It takes the leader's
 * verdict from whichever node tells it (server/common/view/verdict.h). Without a leader, or beside members of
 * 0.6.0, it has the answers judged by the rules that the nodes have, too (judgement.h).
 */
#ifndef CLUSTER_STATUS_H
#define CLUSTER_STATUS_H

#include "cluster_status_node.h"
#include "judgement.h"
#include "node_access.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum cluster_health {
    CLUSTER_HEALTHY,     /* there is a leader, and all members are up and well */
    CLUSTER_DEGRADED,    /* there is a leader, but something is not as it should be */
    CLUSTER_NO_LEADER,   /* no node that could be reached knows of a leader that runs */
    CLUSTER_UNREACHABLE, /* no node could be reached, or a leader of 0.6.0 does not let us in */
};

enum cluster_digests {
    CLUSTER_DIGESTS_NOT_COMPARABLE, /* no two nodes are at the same applied index */
    CLUSTER_DIGESTS_EQUAL,
    CLUSTER_DIGESTS_DIFFER, /* two nodes at the same applied index hold different data */
};

struct cluster_status {
    struct cluster_status_node nodes[ENDPOINT_LIST_MAX]; /* by id; those without one last */
    size_t count;
    char read_error[CLUSTER_STATUS_ERROR_BYTES_MAX]; /* "": no read has failed */
    /* judged */
    enum cluster_health health;
    size_t members_count; /* as the leader, or the one who answered first, says; else the nodes asked */
    size_t members_up;
    size_t quorum; /* of those that vote */
    bool has_majority;
    bool voters_are_changing;
    struct judgement judgement;               /* without problems if nobody could be asked */
    uint64_t leader_id, term;                 /* 0: no node leads */
    const struct cluster_status_node *leader; /* NULL: none, or kvcli does not reach it */
    /* It tells of gateways and backups: the leader, or a node that has its verdict. NULL: no node leads. */
    const struct cluster_status_node *witness;
    bool has_verdict; /* the cluster has judged itself */
    enum cluster_digests digests;
    uint64_t digest_index; /* where they are equal or differ */
};

/* Asks every node of the list and every member that those name, each with the given time. Addresses of nodes
 * that answered are added to the list. Then judges. */
void cluster_status_collect(struct cluster_status *status, struct endpoint_list *nodes,
                            const struct node_access *access, uint64_t timeout_ms);
/* Afterwards, if all seems well: reads through the leader, and judges again by what that shows. */
void cluster_status_try_read(struct cluster_status *status, const struct node_access *access);
/* Whom to believe about the members: a leader before others, and then the highest term. NULL: nobody has
 * answered. */
const struct cluster_status_node *cluster_status_authority(const struct cluster_status_node *nodes,
                                                           size_t count);
/* It had a damaged log. Until the cluster has added it again, it knows no cluster, and does not vote. */
bool cluster_status_waits_to_rejoin(const struct cluster_status_node *node);
/* NULL: no node has this id. */
const struct cluster_status_node *cluster_status_find(const struct cluster_status *status, uint64_t id);
/* It leads, as others say, but we are not let in, or do not trust it; NULL: there is no such node. */
const struct cluster_status_node *cluster_status_closed_leader(const struct cluster_status *status);
/* It is unreachable for such reasons. */
bool cluster_status_is_denied(const struct cluster_status *status);
/* Sets the judged fields from the others. */
void cluster_status_judge(struct cluster_status *status);
const char *
cluster_health_name(enum cluster_health health); /* "healthy", "degraded", "no_leader", "unreachable" */
const char *cluster_digests_name(enum cluster_digests digests); /* "not_comparable", "equal", "differ" */

#endif
