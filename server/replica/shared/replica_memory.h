/* replica_memory.h: a node at rest gives back the memory that it keeps to be fast under load. */
#ifndef REPLICA_MEMORY_H
#define REPLICA_MEMORY_H

#include <stdbool.h>

struct replica;

/* Empties caches, and has a disk job return what is free to the system. Within a turn. False: the node has
 * other work, and nothing was done. */
bool replica_give_back_memory(struct replica *replica);

#endif
