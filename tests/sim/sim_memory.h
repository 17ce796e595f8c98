/* sim_memory.h: counts what a node allocates while it applies one entry.
 *
 * What must hold: that never grows beyond what a node of 256 MiB has for it, however many clients, groups and
 * feeds the entry serves. sim_fan_out.h has writes that would.
 */
#ifndef SIM_MEMORY_H
#define SIM_MEMORY_H

#include "sim_node.h"

enum {
    SIM_SMALL_REQUEST_BYTES = 32 << 20, /* request-memory of such a node */
    SIM_ENTRY_BYTES_MAX = 2 * SIM_SMALL_REQUEST_BYTES,
};

/* Around each turn of a node. */
void sim_memory_begin_turn(struct sim_node *node);
void sim_memory_end_turn(struct sim_node *node);
/* Around allocations that have nothing to do with the entry. */
void sim_memory_ignore(bool ignores);

#endif
