/* sorted_set_bounds.h: the two ends of a range in a sorted set, and the ranks between them. */
#ifndef SORTED_SET_BOUNDS_H
#define SORTED_SET_BOUNDS_H

#include "collection.h"

enum sorted_set_by { SORTED_SET_BY_RANK, SORTED_SET_BY_SCORE, SORTED_SET_BY_MEMBER };

struct sorted_set_bound {
    uint8_t mark; /* '[': it is in the range; '(': it is not; '-' and '+': before and behind all members */
    int64_t rank;
    double score;
    struct argument member;
};

struct sorted_set_bounds {
    enum sorted_set_by by;
    struct sorted_set_bound low, high;
};

/* NULL, or the error. */
const char *sorted_set_bounds_read(struct sorted_set_bounds *bounds, enum sorted_set_by by,
                                   struct argument low, struct argument high);
/* Returns how many members are in the range, and the rank of the lowest. */
uint64_t sorted_set_bounds_find(const struct sorted_set_bounds *bounds, struct collection *it,
                                uint64_t *first);

#endif
