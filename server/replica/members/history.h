/* history.h: what the members did in each of the last seconds, added up. See history.c. */
#ifndef HISTORY_H
#define HISTORY_H

#include "bus_message.h"
#include "node_view.h"
#include "time_histogram.h"

#include <stdint.h>

struct replica;

enum { HISTORY_SECOND_MS = 1000, HISTORY_SUMS = 4 };

/* Seconds are counted from the start of this node. */
struct history {
    struct history_sum {
        uint32_t members;                    /* 0: it is free */
        uint64_t ids[NODE_VIEW_MEMBERS_MAX]; /* of these */
        uint64_t second, reads, writes;
        struct time_histogram read_times, write_times;
    } sums[HISTORY_SUMS]; /* of seconds that are not in `shown` yet, each at its number modulo HISTORY_SUMS */
    uint64_t shown_seconds; /* those before this one are in `shown`, or were forgotten */
    struct node_view_history shown;
};

/* Adds what one member says of a second that is not shown yet, and is one of the last two. */
void history_add(struct history *history, uint64_t second, uint64_t node_id, const struct bus_vitals *vitals);
/* Shows all seconds before this one, which ended at this Unix time. */
void history_show(struct replica *replica, uint64_t second, uint64_t wall_clock_ms);

#endif
