/* cluster_status.h: the state of a whole cluster, put together from what each node says of itself.
 *
 * cluster_status_collect() asks, all nodes at once. cluster_status_judge() is pure: it compares the answers,
 * and has them judged by the rules that the nodes have, too (server/common/view/judgement.h).
 */
#ifndef CLUSTER_STATUS_H
#define CLUSTER_STATUS_H

#include "endpoint.h"
#include "judgement.h"
#include "node_access.h"
#include "node_status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CLUSTER_STATUS_ERROR_BYTES_MAX = 320, CLUSTER_STATUS_STATE_BYTES_MAX = 360 };

struct cluster_status_node {
    uint64_t id;                                /* 0: not known, it never answered */
    struct endpoint address;                    /* where it was asked, or should be; port 0: not known */
    bool answered;                              /* it is there, but perhaps no kvd */
    bool reachable;                             /* it told its status */
    bool denied;                                /* it does not let us in, or is not trusted */
    char error[CLUSTER_STATUS_ERROR_BYTES_MAX]; /* when not reachable */
    struct node_status status;                  /* when reachable */
    /* judged */
    bool is_leader;
    bool is_standby, is_loading;
    bool is_behind_firewall; /* a standby that only the bus reaches */
    uint64_t stalled_ms;
    uint64_t standby_lag_ms;
    uint64_t lag; /* entries that the leader has committed and this node has not applied; when reachable and
                   * there is a leader */
    bool damaged, low_on_space; /* by its own word */
    bool differs;               /* by the leader's word: its data is not what the others have */
    bool is_forgetful;          /* by any other's word: its disk has less than it had confirmed */
    bool troubled;
    char state[CLUSTER_STATUS_STATE_BYTES_MAX]; /* "ok", or what is wrong */
};

enum cluster_health {
    CLUSTER_HEALTHY,     /* there is a leader, and all members are up and well */
    CLUSTER_DEGRADED,    /* there is a leader, but something is not as it should be */
    CLUSTER_NO_LEADER,   /* no leader could be reached */
    CLUSTER_UNREACHABLE, /* no node could be reached, or a leader is there and does not let us in */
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
    struct judgement judgement;               /* without problems if nobody could be asked */
    const struct cluster_status_node *leader; /* NULL: none */
    enum cluster_digests digests;
    uint64_t digest_index; /* where they are equal or differ */
};

/* Asks every node of the list and every member that those name, each with the given time. Addresses of nodes
 * that answered are added to the list. Then judges. */
void cluster_status_collect(struct cluster_status *status, struct endpoint_list *nodes,
                            const struct node_access *access, uint64_t timeout_ms);
/* Afterwards, if all seems well: reads through the leader, and judges again if that fails. */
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
