/* backup_nodes.h: which node a backup is taken from, and which is next if that one fails.
 *
 * Each node of the cluster is tried once, the best first. If none is left, a node that repairs itself is
 * waited for, and tried once more. With --from or -s, there is only that node.
 */
#ifndef BACKUP_NODES_H
#define BACKUP_NODES_H

#include "cluster_status.h"
#include "options.h"
#include "progress.h"

struct backup_nodes {
    const struct options *options;
    int cancel_fd;
    struct endpoint_list known;
    struct endpoint_list failed;                 /* they have been tried */
    struct endpoint_list awaited;                /* their repair has been waited for */
    char cluster_id[NODE_STATUS_WORD_BYTES_MAX]; /* no node of another cluster is chosen; "": not known yet */
    struct cluster_status *status;               /* as it was seen last */
    struct cluster_status_node *one;             /* the node that was last asked alone */
};

void backup_nodes_init(struct backup_nodes *nodes, const struct options *options, int cancel_fd);
void backup_nodes_deinit(struct backup_nodes *nodes);

/* False: no node tells its status. `status` has the reasons. */
bool backup_nodes_choose_first(struct backup_nodes *nodes, struct endpoint *node);
/* *node has failed, and becomes the next one. `was_reached`: it had taken the connection. This may wait for a
 * repair. DEADLINE_PASSED: there is no next one. */
enum deadline_result backup_nodes_choose_next(struct backup_nodes *nodes, struct endpoint *node,
                                              bool was_reached, struct progress *progress);

#endif
