/* successor.h: who can lead in the place of a leader whose disk is in trouble. See successor.c. */
#ifndef SUCCESSOR_H
#define SUCCESSOR_H

#include <stdint.h>

struct replica;

/* For a leader. RAFT_NODE_NONE: nobody can. */
uint64_t successor_find(const struct replica *replica);
/* If this node leads, and such a successor is there. */
void successor_hand_over(struct replica *replica, const char *reason);

#endif
