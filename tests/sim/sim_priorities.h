/* sim_priorities.h: nodes with a leader-priority (the knob `priorities`).
 *
 * A leader hands over for a priority only to a higher one, and only when it has led for the delay. If it has
 * to hand over to the one highest node again, it has waited twice as long as before. When nothing fails any
 * more, a voter of the highest priority comes to lead, and stays.
 */
#ifndef SIM_PRIORITIES_H
#define SIM_PRIORITIES_H

#include "sim.h"

struct sim_node;

/* What a node has done since it was started. */
struct sim_handovers {
    uint64_t led_since_ms;
    uint32_t count;   /* to the highest node ... */
    uint64_t disk_id; /* ... with this disk */
};

void sim_priorities_fill_options(struct sim_node *node, struct replica_options *options);
/* The node has logged this. */
void sim_priorities_on_event(struct sim_node *node, const char *event, const char *fields);
/* When all faults have ended. */
void sim_priorities_settle(struct sim *sim);

#endif
