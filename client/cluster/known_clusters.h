/* known_clusters.h: keeps one run of kvcli from going back to a cluster that was replaced. Any thread may
 * call. */
#ifndef KNOWN_CLUSTERS_H
#define KNOWN_CLUSTERS_H

#include "replaced_clusters.h"

#include <pthread.h>

struct known_clusters {
    pthread_mutex_t mutex;
    struct replaced_clusters replaced;
    bool asks_by_info; /* INFO raft, which applications' users may send too; otherwise RAFT STATUS */
};

/* Learns from a node's answer to either. False: the node's cluster was replaced. */
bool known_clusters_admit(struct known_clusters *known, const char *status);
struct replaced_clusters known_clusters_get(struct known_clusters *known);

#endif
