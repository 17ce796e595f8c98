/* told_verdicts.h: the verdicts that the nodes have told kvcli, and which of them counts. Pure. */
#ifndef TOLD_VERDICTS_H
#define TOLD_VERDICTS_H

#include "cluster_status_node.h"
#include "verdict.h"

struct told_verdicts {
    struct verdict *list;
    size_t count;
    /* NULL: none names a leader that still leads, or a member of 0.6.0 keeps the cluster from judging. */
    const struct verdict *best;
    const struct cluster_status_node *witness; /* that has told it */
};

/* Of the nodes in the cluster of `authority`, which may be NULL. */
void told_verdicts_init(struct told_verdicts *told, const struct cluster_status_node *nodes, size_t count,
                        const struct cluster_status_node *authority);
void told_verdicts_deinit(struct told_verdicts *told);
/* Any of them does. */
bool told_verdicts_say_up(const struct told_verdicts *told, uint64_t node_id);
/* *judgement is what kvcli has made of the answers. The best verdict takes its place, and keeps what only
 * kvcli can see. Without one, it gains what the nodes say of broken links. */
void told_verdicts_merge(const struct told_verdicts *told, struct judgement *judgement);

#endif
