/* wait_rank.h: where a blocked request stands among those that wait. The lowest is served first.
 *
 * A request that is sent again, as by a gateway after a failover, brings its rank and so keeps its place.
 */
#ifndef WAIT_RANK_H
#define WAIT_RANK_H

#include <stdint.h>

/* In the log and on the wire as it is in memory. */
struct wait_rank {
    uint64_t order; /* the sequence of the table of waiters when it came; 0: it has no rank yet */
    uint64_t poll;  /* orders the polls that have come at that sequence; 0: it came by the log */
};

#endif
