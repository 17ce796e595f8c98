/* replaced_clusters.h: the clusters that a gateway or kvcli must not go back to.
 *
 * `kvd force-new-cluster` makes a cluster that replaces another one, and each of its members says so. The old
 * cluster may come back to life, and knows nothing of that. A restored cluster replaces none.
 */
#ifndef REPLACED_CLUSTERS_H
#define REPLACED_CLUSTERS_H

#include <stdbool.h>

enum { CLUSTER_ID_DIGITS = 32, REPLACED_CLUSTERS_MAX = 64 };

#define REPLACED_CLUSTERS_PROBLEM "it belongs to a cluster that was given up and replaced"

struct replaced_clusters {
    char ids[REPLACED_CLUSTERS_MAX * (CLUSTER_ID_DIGITS + 1) + 1]; /* one on each line, the newest last */
};

/* Adds each id that stands behind `mark` in the text. True: one was new. */
bool replaced_clusters_learn(struct replaced_clusters *replaced, const char *text, const char *mark);
/* It has only ids and blanks. */
bool replaced_clusters_is_list(const char *text);
/* `id` need not end with a zero byte. */
bool replaced_clusters_have(const struct replaced_clusters *replaced, const char *id);

#endif
