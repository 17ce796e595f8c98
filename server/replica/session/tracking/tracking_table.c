/* tracking_table.c: see tracking_table.h. */
#include "tracking_table.h"

#include "allocate.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { ROW_OVERHEAD_BYTES = 48 }; /* its place in the hash table, and what the allocator adds */

static uint64_t row_bytes(const struct tracking_row *row)
{
    return ROW_OVERHEAD_BYTES + sizeof *row + row->name_size + row->ids_capacity * sizeof *row->ids;
}

/* Where the id is, or belongs. */
static uint32_t find_place(const struct tracking_row *row, uint64_t id)
{
    uint32_t low = 0, high = row->ids_count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (row->ids[middle] < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool tracking_row_has(const struct tracking_row *row, uint64_t id)
{
    const uint32_t place = find_place(row, id);
    return place < row->ids_count && row->ids[place] == id;
}

void tracking_table_init(struct tracking_table *table, uint64_t seed)
{
    *table = (struct tracking_table){.seed = seed};
    TAILQ_INIT(&table->rows);
    TAILQ_INIT(&table->cleared);
}

static uint64_t hash_of(const struct tracking_table *table, const struct argument *name)
{
    return storage_hash_key(table->seed, name->bytes, name->size);
}

struct tracking_row *tracking_table_find(const struct tracking_table *table, const struct argument *name)
{
    const uint64_t hash = hash_of(table, name);
    for (struct hash_link *link = hash_chains_first(&table->by_name, hash); link != NULL; link = link->next) {
        struct tracking_row *row = HASH_CHAINS_ITEM(link, struct tracking_row, link);
        if (link->hash == hash && row->name_size == name->size &&
            (name->size == 0 || memcmp(row->name, name->bytes, name->size) == 0)) {
            return row;
        }
    }
    return NULL;
}

static struct tracking_row *create_row(struct tracking_table *table, const struct argument *name)
{
    struct tracking_row *row = allocate(sizeof *row + name->size);
    *row = (struct tracking_row){
        .ids = allocate(2 * sizeof *row->ids), .ids_capacity = 2, .name_size = (uint32_t)name->size};
    if (name->size > 0) {
        memcpy(row->name, name->bytes, name->size);
    }
    hash_chains_add(&table->by_name, &row->link, hash_of(table, name));
    table->bytes += row_bytes(row);
    return row;
}

struct tracking_row *tracking_table_add(struct tracking_table *table, const struct argument *name,
                                        uint64_t id)
{
    struct tracking_row *row = tracking_table_find(table, name);
    if (row == NULL) {
        row = create_row(table, name);
    } else {
        TAILQ_REMOVE(&table->rows, row, of_all);
    }
    TAILQ_INSERT_TAIL(&table->rows, row, of_all);
    if (tracking_row_has(row, id)) {
        return NULL;
    }
    const uint32_t place = find_place(row, id);
    table->bytes -= row_bytes(row);
    row->ids = allocate_reserve(row->ids, &row->ids_capacity, row->ids_count + 1, sizeof *row->ids);
    table->bytes += row_bytes(row);
    memmove(&row->ids[place + 1], &row->ids[place], (row->ids_count - place) * sizeof *row->ids);
    row->ids[place] = id;
    row->ids_count++;
    table->ids_count++;
    return row;
}

static void free_row(struct tracking_row *row)
{
    free(row->ids);
    free(row);
}

void tracking_table_remove(struct tracking_table *table, struct tracking_row *row)
{
    table->ids_count -= row->ids_count;
    table->bytes -= row_bytes(row);
    hash_chains_remove(&table->by_name, &row->link);
    TAILQ_REMOVE(&table->rows, row, of_all);
    free_row(row);
}

void tracking_table_remove_id(struct tracking_table *table, struct tracking_row *row, uint64_t id)
{
    const uint32_t place = find_place(row, id);
    assert(place < row->ids_count && row->ids[place] == id);
    row->ids_count--;
    table->ids_count--;
    memmove(&row->ids[place], &row->ids[place + 1], (row->ids_count - place) * sizeof *row->ids);
    if (row->ids_count == 0) {
        tracking_table_remove(table, row);
    }
}

void tracking_table_clear(struct tracking_table *table, uint64_t rows_max)
{
    TAILQ_CONCAT(&table->cleared, &table->rows, of_all);
    free(table->by_name.chains);
    table->by_name = (struct hash_chains){0};
    table->ids_count = table->bytes = 0;
    tracking_table_sweep(table, rows_max);
}

void tracking_table_sweep(struct tracking_table *table, uint64_t rows_max)
{
    struct tracking_row *row = TAILQ_FIRST(&table->cleared);
    for (uint64_t i = 0; i < rows_max && row != NULL; i++) {
        struct tracking_row *next = TAILQ_NEXT(row, of_all);
        TAILQ_REMOVE(&table->cleared, row, of_all);
        free_row(row);
        row = next;
    }
}
