/* cluster_probe.h: asks one node for its status, and no other. cluster_status.h asks a whole cluster. */
#ifndef CLUSTER_PROBE_H
#define CLUSTER_PROBE_H

#include "cluster_status.h"

/* Sets the fields of *node that are not judged. */
void cluster_probe_one(struct cluster_status_node *node, const struct endpoint *address,
                       const struct node_access *access, uint64_t timeout_ms);

#endif
