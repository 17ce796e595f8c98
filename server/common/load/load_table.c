/* load_table.c: see load_table.h. */
#include "load_table.h"

#include "allocate.h"
#include "minimum.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

void load_amount_add(struct load_amount *sum, const struct load_amount *amount)
{
    for (int i = 0; i < LOAD_MEASURES_COUNT; i++) {
        sum->of[i] += amount->of[i];
    }
    sum->samples += amount->samples;
    sum->large_calls += amount->large_calls;
    sum->large_bytes += amount->large_bytes;
}

struct load_name load_name_make(uint8_t database, struct argument text)
{
    return (struct load_name){.hash = storage_hash_key(0, text.bytes, text.size) + database,
                              .text = {text.bytes, min_u64(text.size, LOAD_NAME_BYTES_MAX)},
                              .database = database,
                              .is_cut = text.size > LOAD_NAME_BYTES_MAX};
}

void load_table_add(struct load_table *table, struct load_name name, const struct load_amount *amount)
{
    struct hash_link *found = hash_chains_first(&table->by_hash, name.hash);

    if (found != NULL) {
        load_amount_add(&HASH_CHAINS_ITEM(found, struct load_row, link)->amount, amount);
        return;
    }
    if (table->count == LOAD_ROWS_MAX) {
        load_table_keep_top(table);
    }
    struct load_row *row = allocate(sizeof *row + name.text.size);
    *row = (struct load_row){.name = name, .amount = *amount};
    row->name.text.bytes = row->bytes;
    if (name.text.size > 0) {
        memcpy(row->bytes, name.text.bytes, name.text.size);
    }
    hash_chains_add(&table->by_hash, &row->link, name.hash);
    table->rows =
        allocate_reserve(table->rows, &table->capacity, table->count + 1, sizeof(struct load_row *));
    table->rows[table->count++] = row;
}

struct load_top load_table_top(const struct load_table *table, enum load_measure measure)
{
    struct load_top top = {0};

    for (uint32_t i = 0; i < table->count; i++) {
        struct load_row *row = table->rows[i];
        uint32_t at = top.count;

        for (; at > 0 && top.rows[at - 1]->amount.of[measure] < row->amount.of[measure]; at--) {
            if (at < LOAD_TOP) {
                top.rows[at] = top.rows[at - 1];
            }
        }
        if (at < LOAD_TOP) {
            top.rows[at] = row;
            top.count += top.count < LOAD_TOP;
        }
    }
    return top;
}

static void drop_unkept(struct load_table *table)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < table->count; i++) {
        struct load_row *row = table->rows[i];

        if (row->is_kept) {
            row->is_kept = false;
            table->rows[count++] = row;
        } else {
            hash_chains_remove(&table->by_hash, &row->link);
            free(row);
        }
    }
    table->count = count;
}

void load_table_keep_top(struct load_table *table)
{
    for (enum load_measure measure = 0; measure < LOAD_MEASURES_COUNT; measure++) {
        const struct load_top top = load_table_top(table, measure);

        for (uint32_t i = 0; i < top.count; i++) {
            top.rows[i]->is_kept = true;
        }
    }
    drop_unkept(table);
}

void load_table_drop_uncertain(struct load_table *table)
{
    for (uint32_t i = 0; i < table->count; i++) {
        table->rows[i]->is_kept = table->rows[i]->amount.samples >= LOAD_SAMPLES_MIN;
    }
    drop_unkept(table);
}

void load_table_clear(struct load_table *table)
{
    drop_unkept(table);
    free(table->rows);
    *table = (struct load_table){0};
}
