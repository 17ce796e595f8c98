/* time_histogram.h: how often something took how long, within a sixteenth, from a nanosecond to a minute. */
#ifndef TIME_HISTOGRAM_H
#define TIME_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

enum {
    TIME_HISTOGRAM_PARTS = 16,    /* of each power of two */
    TIME_HISTOGRAM_CLASSES = 528, /* what takes longer is in the last one */
};

struct time_histogram {
    uint64_t nanoseconds; /* of all together */
    uint64_t counts[TIME_HISTOGRAM_CLASSES];
};

/* `count` times. */
void time_histogram_add(struct time_histogram *histogram, uint64_t nanoseconds, uint64_t count);
/* Takes away what was there before. */
void time_histogram_subtract(struct time_histogram *histogram, const struct time_histogram *before);
/* The longest time in the class that `part` of all (above 0, up to 1) do not exceed; 0: there are none. */
uint64_t time_histogram_percentile(const struct time_histogram *histogram, double part);
/* How many of those from *class on took up to so long, within a thirtysecond. Moves *class behind them; it
 * begins with 0. */
uint64_t time_histogram_next(const struct time_histogram *histogram, size_t *class, uint64_t nanoseconds);
/* How many took less than this power of two. */
uint64_t time_histogram_below(const struct time_histogram *histogram, uint64_t power_of_two);

#endif
