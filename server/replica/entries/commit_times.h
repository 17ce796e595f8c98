/* commit_times.h: how long entries take to be committed. See commit_times.c. */
#ifndef COMMIT_TIMES_H
#define COMMIT_TIMES_H

#include "raft.h"

struct replica;

/* This node has proposed an entry. */
void commit_times_begin(struct replica *replica, struct raft_entry_id id);
/* Call it whenever the commit index may have risen. */
void commit_times_tick(struct replica *replica);

#endif
