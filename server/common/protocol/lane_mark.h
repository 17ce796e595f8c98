/* lane_mark.h: says which request of which gateway a command in the log is (server/gateway/README.md). */
#ifndef LANE_MARK_H
#define LANE_MARK_H

#include <stdint.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "marks and frames are copied as they are");

enum {
    LANE_MARK_REPLIES_ALONE = 1, /* a transaction that stands for one command */
    LANE_MARK_WAS_CHECKED = 2,   /* a script: the leader checked the generation before it ran */
    LANE_MARK_IS_CHAINED = 4,    /* to a blocking pop (apply_chains.h); also without a gateway */
    LANE_MARK_PUTS_BACK = 8,     /* it returns what its lane has popped last. From rules version 11 on */
};

/* In the log as it is in memory. */
struct lane_mark {
    uint32_t gateway; /* 0: it came through none, and only `flags` counts */
    uint32_t generation;
    uint64_t flight;
    uint16_t lane;
    uint16_t place;    /* in the flight */
    uint16_t protocol; /* of its reply */
    uint16_t flags;
};

#endif
