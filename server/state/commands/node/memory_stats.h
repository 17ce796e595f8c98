/* memory_stats.h: a node's memory in the terms of Redis, for INFO and MEMORY STATS.
 *
 * Memory is what the system says that the process has, so nothing is lost between that and the allocator. */
#ifndef MEMORY_STATS_H
#define MEMORY_STATS_H

#include "command.h"
#include "node_view.h"

struct memory_stats {
    uint64_t used, peak, at_start;
    uint64_t data; /* all that the start and the clients have not taken */
    double data_percent, peak_percent;
};

struct memory_stats memory_stats_of(const struct node_view *node);
void memory_stats_command(struct command_context *context);

#endif
