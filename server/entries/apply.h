/* apply.h: runs the commands of committed entries on the map. See apply.c. */
#ifndef APPLY_H
#define APPLY_H

#include "application.h"

bool apply_is_due(const struct replica *replica);
bool apply_waits(struct replica *replica);     /* for room */
bool apply_committed(struct replica *replica); /* true: it has applied something */
void apply_destroy(struct replica *replica);

#endif
