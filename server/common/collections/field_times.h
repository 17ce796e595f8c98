/* field_times.h: when the fields of a hash expire.
 *
 * A hash in which a field expires is a tree with a second order, by bytes. That has two items for each such
 * field: one finds its time, the other one finds the fields that are due. The fields themselves stay as they
 * are, so the first time in a hash of millions costs no more than any other.
 *
 * A field that is due by home->now_ms is not there: collection.h does not find, count or walk it. It is
 * removed by field_times_remove_due(), or when it is set again. Positions of a walk still count it.
 *
 * All times are log times in milliseconds; 0 is never.
 */
#ifndef FIELD_TIMES_H
#define FIELD_TIMES_H

#include "collection.h"

#define FIELD_TIMES_MOMENT_MS_MAX ((INT64_C(1) << 48) - 1) /* by the wall clock, as in Redis */

/* Of a field that is there. */
uint64_t field_times_get(struct collection *it, struct argument field);
/* A time after now for a field that is there, or 0 for any field. collection_put() keeps a time. */
void field_times_set(struct collection *it, struct argument field, uint64_t due_ms);
/* The earliest one. False: none is due. */
bool field_times_remove_due(struct collection *it);

/* ---- the root of such a hash: it goes on with these, 8 bytes each ---- */

struct field_times_root {
    uint64_t count;    /* of the fields that expire */
    uint64_t first_ms; /* of these */
    uint64_t last_ms;  /* of all fields: 0 if one of them never expires */
    uint64_t key_ms;   /* the key's own expiry. collection_value() leaves it 0 */
};

static inline bool field_times_are_in(bool has_nodes, size_t size)
{
    return has_nodes && size == COLLECTION_ROOT_WITH_TIMES_BYTES;
}

struct field_times_root field_times_read_root(const uint8_t *root);
void field_times_write_root(uint8_t *root, const struct field_times_root *times);
/* When there is something to remove: a field or the key. The key's record has this as its expiry. */
uint64_t field_times_next_ms(const struct field_times_root *times);
/* When the key is gone. */
uint64_t field_times_end_ms(const struct field_times_root *times);

/* The first byte of an item of the second order. */
enum { FIELD_TIMES_BY_FIELD = 'f', FIELD_TIMES_BY_TIME = 't' };

#endif
