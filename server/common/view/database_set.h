/* database_set.h: a set of databases. {0} is empty. */
#ifndef DATABASE_SET_H
#define DATABASE_SET_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct database_set {
    uint8_t bits[(UINT8_MAX + 1) / CHAR_BIT];
};

static inline bool database_set_has(const struct database_set *set, uint8_t database)
{
    return (set->bits[database / CHAR_BIT] >> database % CHAR_BIT & 1) != 0;
}

static inline void database_set_add(struct database_set *set, uint8_t database)
{
    set->bits[database / CHAR_BIT] |= (uint8_t)(1 << database % CHAR_BIT);
}

static inline bool database_set_is_empty(const struct database_set *set)
{
    return memcmp(set, &(struct database_set){0}, sizeof *set) == 0;
}

#endif
