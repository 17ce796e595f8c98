/* tracking_table.h: maps names to sets of client ids. It holds who has read a key, who listens to a prefix,
 * or who has changed a key. It knows nothing else of clients. */
#ifndef TRACKING_TABLE_H
#define TRACKING_TABLE_H

#include "hash_chains.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

struct tracking_row {
    struct hash_link link;
    TAILQ_ENTRY(tracking_row) of_all;
    uint64_t *ids; /* ascending; at least one */
    uint32_t ids_count, ids_capacity;
    uint32_t name_size;
    uint8_t name[];
};

struct tracking_table {
    uint64_t seed;
    struct hash_chains by_name;
    TAILQ_HEAD(, tracking_row) rows, cleared; /* the least recently added to comes first; still to be freed */
    uint64_t ids_count, bytes;                /* of `rows` */
};

#define FOR_EACH_TRACKING_ROW(row, table)                                                                    \
    for (struct tracking_row *row = TAILQ_FIRST(&(table)->rows); row != NULL; row = TAILQ_NEXT(row, of_all))

static inline struct argument tracking_row_name(const struct tracking_row *row)
{
    return (struct argument){.bytes = row->name, .size = row->name_size};
}

bool tracking_row_has(const struct tracking_row *row, uint64_t id);

void tracking_table_init(struct tracking_table *table, uint64_t seed);
/* NULL: it has no such row. */
struct tracking_row *tracking_table_find(const struct tracking_table *table, const struct argument *name);
/* Returns the row if the id is new in it, else NULL. */
struct tracking_row *tracking_table_add(struct tracking_table *table, const struct argument *name,
                                        uint64_t id);
void tracking_table_remove(struct tracking_table *table, struct tracking_row *row);
/* The row has this id. It is removed with its last one. */
void tracking_table_remove_id(struct tracking_table *table, struct tracking_row *row, uint64_t id);
/* Empties the table, and frees `rows_max` rows at most: a million would hold up the node. */
void tracking_table_clear(struct tracking_table *table, uint64_t rows_max);
/* Frees more of them. */
void tracking_table_sweep(struct tracking_table *table, uint64_t rows_max);

#endif
