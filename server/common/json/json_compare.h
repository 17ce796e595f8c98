/* json_compare.h: compares two values, of one document or of two. */
#ifndef JSON_COMPARE_H
#define JSON_COMPARE_H

#include "json_document.h"

/* Bits, so that an operator is a set of them. */
enum json_order {
    JSON_UNLIKE = 0, /* other types, or containers that differ */
    JSON_LESS = 1,
    JSON_EQUAL = 2,
    JSON_GREATER = 4,
    JSON_SAME_MEMBERS = 8, /* containers have no order. That of an object's members does not count. */
};

struct json_pair {
    struct json_document *left, *right;
    bool is_strict; /* an integer is unlike any double */
};

enum json_order json_compare(const struct json_pair *pair, struct json_value *left, struct json_value *right);

static inline bool json_are_equal(const struct json_pair *pair, struct json_value *left,
                                  struct json_value *right)
{
    return (json_compare(pair, left, right) & (JSON_EQUAL | JSON_SAME_MEMBERS)) != 0;
}

#endif
