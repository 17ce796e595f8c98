/* clock.h: the system's clocks as numbers. Not for the deterministic core, which is told the time. */
#ifndef CLOCK_H
#define CLOCK_H

#include <assert.h>
#include <stdint.h>
#include <time.h>

static inline uint64_t clock_read_ns(clockid_t clock)
{
    struct timespec now;
    const int result = clock_gettime(clock, &now);
    assert(result == 0);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static inline uint64_t clock_read_us(clockid_t clock)
{
    return clock_read_ns(clock) / 1000;
}

static inline uint64_t clock_read_ms(clockid_t clock)
{
    return clock_read_ns(clock) / 1000000;
}

#endif
