/* view_queues.h: reads a key that the setting `queues` names, for struct node_view. */
#ifndef VIEW_QUEUES_H
#define VIEW_QUEUES_H

#include "queue_names.h"

/* `clients` is the replica. As this node has it: a key that has expired counts until it is purged. */
void view_queues_read(void *clients, const struct queue_name *name, struct queue_state *state);

#endif
