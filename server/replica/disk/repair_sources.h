/* repair_sources.h: which members can help a damaged node, and how a healthy one does (repair.h). */
#ifndef REPAIR_SOURCES_H
#define REPAIR_SOURCES_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* A healthy member with this entry: the leader if possible, and `tried` only if there is no other.
 * RAFT_NODE_NONE: there is none. */
uint64_t repair_sources_find(const struct replica *replica, uint64_t index, uint64_t tried);
bool repair_sources_include(const struct replica *replica, uint64_t node_id, uint64_t index);
/* The healthy voters are a majority without this node. */
bool repair_sources_are_majority(const struct replica *replica);

/* Sends a snapshot to the members that ask this one for a copy. */
void repair_sources_send_copies(struct replica *replica);

#endif
