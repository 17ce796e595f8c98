/* told_times.c: see told_times.h. Two classes of a histogram are one here; no answer takes less than the
 * first one.
 */
#include "told_times.h"

enum { TOGETHER = 2, FIRST = TIME_HISTOGRAM_CLASSES - BUS_TIMES_CLASSES * TOGETHER };

void told_times_fill(uint32_t times[BUS_TIMES_CLASSES], const struct time_histogram *now,
                     const struct time_histogram *before)
{
    for (uint32_t i = 0; i < BUS_TIMES_CLASSES; i++) {
        times[i] = 0;
    }
    for (uint32_t class = 0; class < TIME_HISTOGRAM_CLASSES; class ++) {
        uint64_t more = now->counts[class] - before->counts[class];
        uint32_t *count = &times[class < FIRST ? 0 : (class - FIRST) / TOGETHER];
        *count = more > UINT32_MAX - *count ? UINT32_MAX : *count + (uint32_t)more;
    }
}

void told_times_add(struct time_histogram *sum, const uint32_t times[BUS_TIMES_CLASSES])
{
    for (uint32_t i = 0; i < BUS_TIMES_CLASSES; i++) {
        sum->counts[FIRST + i * TOGETHER + TOGETHER - 1] += times[i];
    }
}

uint64_t told_times_p99_us(const struct time_histogram *sum)
{
    uint64_t nanoseconds = time_histogram_percentile(sum, 0.99);
    return (nanoseconds + 999) / 1000;
}
