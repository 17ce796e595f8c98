/* cluster_status_node.h: one node of a cluster's status: what it has answered, and what that means. */
#ifndef CLUSTER_STATUS_NODE_H
#define CLUSTER_STATUS_NODE_H

#include "endpoint.h"
#include "node_status.h"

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
    bool is_up;              /* it runs, whether kvcli reaches it or not */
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

#endif
