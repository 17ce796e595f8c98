/* timings.h: what gateway_meter.c keeps, of a lane and of the gateway. */
#ifndef TIMINGS_H
#define TIMINGS_H

#include "load_process.h"

/* Of a request that is timed. */
struct lane_timing {
    uint64_t arrived_ns; /* 0: none is */
    uint64_t offset;     /* of its first byte, among the `received_bytes` */
    uint64_t weight;     /* it stands for so many */
    bool is_answered, is_write;
};

struct gateway_meter {
    uint64_t skips_left, skips; /* inputs before the next one that is timed, and all of them */
    uint64_t inputs_count;      /* since the last report */
    uint64_t report_ms;         /* when the next one is due */
    struct load_gateway load;
};

/* Whether meter_time_input() has to see the input that has come. */
static inline bool meter_wants_input(struct gateway_meter *meter, const struct lane_timing *timing)
{
    return timing->arrived_ns != 0 || meter->skips_left-- == 0;
}

#endif
