/* copy_front.h: how far the copy of a map has come (map_compaction.h).
 *
 * Tables are copied one after the other, each in its own order: `data`, `scan` and `expiry` of each part,
 * then `nodes`. The copy has exactly the records up to its front. A checkpoint that is written to it leaves
 * out the others.
 */
#ifndef COPY_FRONT_H
#define COPY_FRONT_H

#include "map_name.h"
#include "map_record.h"
#include "write_buffer.h"

enum copy_table { COPY_DATA, COPY_SCAN, COPY_EXPIRY, COPY_PART_TABLES };
enum { COPY_NODES = MAP_DATABASES * COPY_PART_TABLES, COPY_END };

struct copy_front {
    unsigned table;   /* those before it are whole: copy_table_of(), COPY_NODES or COPY_END */
    uint64_t number;  /* of the last record in it: a hash, an expiry, or 0 */
    size_t name_size; /* 0: the table is not begun */
    uint8_t name[MAP_NAME_BYTES_MAX];
};

static inline unsigned copy_table_of(unsigned part, enum copy_table table)
{
    return part * COPY_PART_TABLES + table;
}

/* In all of these, `front` is NULL for a map that is no copy: it has everything. */

static inline bool copy_front_has_table(const struct copy_front *front, unsigned table)
{
    return front == NULL || table < front->table;
}

static inline bool copy_front_has(const struct copy_front *front, unsigned table, uint64_t number,
                                  const uint8_t *name, size_t name_size)
{
    if (front == NULL || table != front->table) {
        return copy_front_has_table(front, table);
    }
    return number != front->number ? number < front->number
                                   : map_name_compare(name, name_size, front->name, front->name_size) <= 0;
}

/* How many of these keys or nodes it has. They are the first ones. */
static inline size_t copy_front_count(const struct copy_front *front, unsigned table,
                                      const struct write_buffer_sorted *sorted, size_t count)
{
    size_t begin = copy_front_has_table(front, table) ? count : 0;
    while (begin < count) {
        const size_t middle = begin + (count - begin) / 2;
        if (copy_front_has(front, table, 0, sorted[middle].entry->key, sorted[middle].entry->key_size)) {
            begin = middle + 1;
        } else {
            count = middle;
        }
    }
    return begin;
}

#endif
