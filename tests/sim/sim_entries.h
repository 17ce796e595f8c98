/* sim_entries.h: every entry that was ever on a disk or in a message, as it was first seen. An index and a
 * term name one entry, and one before it: by induction, logs that agree in one entry agree in all before it
 * (thesis 3.5, Log Matching Property).
 */
#ifndef SIM_ENTRIES_H
#define SIM_ENTRIES_H

#include "sim_node.h"

#include "command_call.h"

void sim_entries_create(struct sim *sim);
void sim_entries_destroy(struct sim *sim);

/* A node has this entry, after one of this term. */
void sim_entries_check(struct sim_node *node, const struct raft_entry *entry, uint64_t previous_term);
/* NULL: it was never seen. */
const struct raft_entry *sim_entries_find(struct sim *sim, struct raft_entry_id id);

typedef void sim_entries_visit(void *context, uint64_t index, const struct command_call *call);
/* All committed commands in their order. */
void sim_entries_walk(struct sim *sim, sim_entries_visit *visit, void *context);

#endif
