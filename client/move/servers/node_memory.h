/* node_memory.h: the least request-memory of kvd's nodes, which limits every write. */
#ifndef NODE_MEMORY_H
#define NODE_MEMORY_H

#include "move.h"

/* The first call asks them, and warns of each that does not tell. UINT64_MAX: none does. */
uint64_t node_memory_least(struct move *move);

#endif
