/* story.h: the last things that happened in the cluster, as this node saw them. See story.c. */
#ifndef STORY_H
#define STORY_H

#include "node_view.h"

#include <stdint.h>

struct replica;

/* Adds this happening, and fills in its id and time. Its kind is one of those in node_view.h. */
void story_tell(struct replica *replica, struct node_view_happening happening);
/* The same, for a snapshot that goes to `node`. It is begun once, however often it fails, until it has
 * ended. */
void story_tell_snapshot_begun(struct replica *replica, uint64_t node);
void story_tell_snapshot_ended(struct replica *replica, uint64_t node);

#endif
