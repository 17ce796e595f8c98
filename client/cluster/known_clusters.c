/* known_clusters.c: see known_clusters.h. */
#include "known_clusters.h"

#include <string.h>

bool known_clusters_admit(struct known_clusters *known, const char *status)
{
    static const char OWN[] = "cluster_id:";
    const char *own = strstr(status, OWN);
    (void)pthread_mutex_lock(&known->mutex);
    (void)replaced_clusters_learn(&known->replaced, status, ",cluster_id=");
    const bool is_replaced = own != NULL && replaced_clusters_have(&known->replaced, own + strlen(OWN));
    (void)pthread_mutex_unlock(&known->mutex);
    return !is_replaced;
}

struct replaced_clusters known_clusters_get(struct known_clusters *known)
{
    (void)pthread_mutex_lock(&known->mutex);
    const struct replaced_clusters replaced = known->replaced;
    (void)pthread_mutex_unlock(&known->mutex);
    return replaced;
}
