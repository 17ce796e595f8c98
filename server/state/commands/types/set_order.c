/* set_order.c: see set_order.h. */
#include "set_order.h"

#include "number_parse.h"

#include <stdlib.h>

/* An integer has one spelling, so the longer one is further from 0. */
static int compare_integers(const void *left_pointer, const void *right_pointer)
{
    const struct argument left = ((const struct item *)left_pointer)->a;
    const struct argument right = ((const struct item *)right_pointer)->a;
    const bool is_negative = left.bytes[0] == '-';
    if (is_negative != (right.bytes[0] == '-')) {
        return is_negative ? -1 : 1;
    }
    const int order = left.size == right.size  ? argument_compare(left, right)
                      : left.size < right.size ? -1
                                               : 1;
    return is_negative ? -order : order;
}

void set_order_sort(struct item *members, size_t count)
{
    int64_t number;
    bool is_sorted = count > 1 && count <= SET_ORDER_MEMBERS_MAX;
    for (size_t i = 0; i < count && is_sorted; i++) {
        is_sorted = number_parse_int64(members[i].a.bytes, members[i].a.size, &number);
    }
    if (is_sorted) {
        qsort(members, count, sizeof *members, compare_integers);
    }
}
