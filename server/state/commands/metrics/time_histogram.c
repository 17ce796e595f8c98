/* time_histogram.c: see time_histogram.h.
 *
 * Up to 31 each number is a class of its own; from there on each power of two is cut into 16 equal ones.
 */
#include "time_histogram.h"

#include <assert.h>

enum { PART_BITS = 4 };
_Static_assert(1 << PART_BITS == TIME_HISTOGRAM_PARTS, "so many bits behind the first one");

static size_t class_of(uint64_t value)
{
    if (value < TIME_HISTOGRAM_PARTS) {
        return (size_t)value;
    }
    unsigned shift = 63 - PART_BITS - (unsigned)__builtin_clzll(value);
    size_t class =
        (size_t)(shift + 1) * TIME_HISTOGRAM_PARTS + ((value >> shift) & (TIME_HISTOGRAM_PARTS - 1));
    return class < TIME_HISTOGRAM_CLASSES ? class : TIME_HISTOGRAM_CLASSES - 1;
}

static uint64_t class_end(size_t class)
{
    if (class < TIME_HISTOGRAM_PARTS) {
        return class;
    }
    unsigned shift = (unsigned)(class / TIME_HISTOGRAM_PARTS) - 1;
    return ((uint64_t)(TIME_HISTOGRAM_PARTS + class % TIME_HISTOGRAM_PARTS + 1) << shift) - 1;
}

void time_histogram_add(struct time_histogram *histogram, uint64_t nanoseconds, uint64_t count)
{
    histogram->counts[class_of(nanoseconds)] += count;
    histogram->nanoseconds += nanoseconds * count;
}

void time_histogram_subtract(struct time_histogram *histogram, const struct time_histogram *before)
{
    for (size_t i = 0; i < TIME_HISTOGRAM_CLASSES; i++) {
        assert(histogram->counts[i] >= before->counts[i]);
        histogram->counts[i] -= before->counts[i];
    }
    histogram->nanoseconds -= before->nanoseconds;
}

uint64_t time_histogram_percentile(const struct time_histogram *histogram, double part)
{
    uint64_t total = 0, seen = 0;
    assert(part > 0 && part <= 1);
    for (size_t i = 0; i < TIME_HISTOGRAM_CLASSES; i++) {
        total += histogram->counts[i];
    }
    for (size_t i = 0; i < TIME_HISTOGRAM_CLASSES; i++) {
        seen += histogram->counts[i];
        if (seen > 0 && (double)seen >= part * (double)total) {
            return class_end(i);
        }
    }
    return 0;
}

uint64_t time_histogram_below(const struct time_histogram *histogram, uint64_t power_of_two)
{
    uint64_t seen = 0;
    assert((power_of_two & (power_of_two - 1)) == 0);
    for (size_t i = 0; i < TIME_HISTOGRAM_CLASSES && class_end(i) < power_of_two; i++) {
        seen += histogram->counts[i];
    }
    return seen;
}

uint64_t time_histogram_next(const struct time_histogram *histogram, size_t *class, uint64_t nanoseconds)
{
    uint64_t seen = 0;
    for (; *class < TIME_HISTOGRAM_CLASSES; ++*class) {
        const uint64_t begin = *class == 0 ? 0 : class_end(*class - 1) + 1;
        if (nanoseconds != UINT64_MAX && begin + (class_end(*class) - begin) / 2 > nanoseconds) {
            break; /* more than half of it is beyond */
        }
        seen += histogram->counts[*class];
    }
    return seen;
}
