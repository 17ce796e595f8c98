/* vitals.h: how each member is. See vitals.c. */
#ifndef VITALS_H
#define VITALS_H

#include "bus_message.h"
#include "node_view.h"
#include "time_histogram.h"

#include <stdbool.h>
#include <stdint.h>

struct peer;
struct replica;

/* Of this node. */
struct vitals {
    struct bus_vitals own; /* for the last second */
    uint64_t told_ms;      /* when that was found out; 0: not yet */
    /* The counts at that time. */
    uint64_t reads_total, writes_total;
    struct time_histogram read_times, write_times;
};

/* At the end of each second: tells the members how this node is. */
void vitals_tick(struct replica *replica, uint64_t clients);
uint64_t vitals_deadline_ms(const struct replica *replica);
void vitals_on_message(struct replica *replica, uint64_t node_id, const struct bus_vitals *vitals);
/* What is known of this member. `clients`: of this node. */
void vitals_fill_view(const struct replica *replica, const struct peer *peer, uint64_t clients,
                      struct node_view_vitals *shown);

#endif
