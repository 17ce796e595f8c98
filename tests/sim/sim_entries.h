/* sim_entries.h: every entry that was ever on a disk or in a message, as it was first seen. An index and a
 * term name one entry, and one before it: by induction, logs that agree in one entry agree in all before it
 * (thesis 3.5, Log Matching Property).
 */
#ifndef SIM_ENTRIES_H
#define SIM_ENTRIES_H

#include "sim_node.h"

#include "sim_witness.h"

#include "command_call.h"
#include "lane_mark.h"

void sim_entries_create(struct sim *sim);
void sim_entries_destroy(struct sim *sim);

/* A node has this entry, after one of this term. */
void sim_entries_check(struct sim_node *node, const struct raft_entry *entry, uint64_t previous_term);
/* NULL: it was never seen. */
const struct raft_entry *sim_entries_find(struct sim *sim, struct raft_entry_id id);

/* A committed command. */
struct sim_logged {
    struct command_call call;
    struct sim_place place;
    uint64_t term;
    uint64_t log_time_ms; /* 0: its entry has the wall clock */
    struct lane_mark mark;
    uint32_t moved_gateway; /* whose earlier generations it ends; 0: none */
};

typedef void sim_entries_visit(void *context, const struct sim_logged *logged);
/* All in their order, but those of a gateway that had moved on, which do nothing. */
void sim_entries_walk(struct sim *sim, sim_entries_visit *visit, void *context);

#endif
