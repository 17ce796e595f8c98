/* apply.h: runs the commands of committed entries on the map. See apply.c. */
#ifndef APPLY_H
#define APPLY_H

#include "application.h"

bool apply_is_due(const struct replica *replica);
bool apply_waits(struct replica *replica);     /* for room */
bool apply_committed(struct replica *replica); /* true: it has applied something */
/* For a replica without Raft and clients: applies a whole entry. False: the replica stops. */
bool apply_offline(struct replica *replica, const struct raft_entry *entry);
void apply_destroy(struct replica *replica);

#endif
