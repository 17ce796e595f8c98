/* told_times.h: how long answers took, in the classes in which members tell it (struct bus_answers). */
#ifndef TOLD_TIMES_H
#define TOLD_TIMES_H

#include "bus_message.h"
#include "time_histogram.h"

#include <stdint.h>

/* What came to `now` since it was like `before`. */
void told_times_fill(uint32_t times[BUS_TIMES_CLASSES], const struct time_histogram *now,
                     const struct time_histogram *before);
void told_times_add(struct time_histogram *sum, const uint32_t times[BUS_TIMES_CLASSES]);
/* Microseconds that 99 of 100 did not exceed, an eighth too long at most; 0: there are none. */
uint64_t told_times_p99_us(const struct time_histogram *sum);

#endif
