/* view_queues.h: reads a key that the setting `queues` names, for struct node_view. */
#ifndef VIEW_QUEUES_H
#define VIEW_QUEUES_H

#include "queue_names.h"

struct replica;

/* As this node has it: a key that has expired counts until it is purged. */
void view_queues_read(struct replica *replica, const struct queue_name *name, struct queue_state *state);

#endif
