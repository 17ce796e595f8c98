/* minimum.h: the smaller and the larger of two numbers. */
#ifndef MINIMUM_H
#define MINIMUM_H

#include <stdint.h>

static inline uint64_t min_u64(uint64_t left, uint64_t right)
{
    return left < right ? left : right;
}

static inline uint64_t max_u64(uint64_t left, uint64_t right)
{
    return left > right ? left : right;
}

#endif
