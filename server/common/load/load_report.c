/* load_report.c: see load_report.h. */
#include "load_report.h"

#include "byte_cursor.h"

enum { DIGIT_BITS = 7, MORE = 1 << DIGIT_BITS };

static void put_short(struct byte_buffer *out, uint64_t number)
{
    uint8_t digits[10];
    size_t size = 0;

    for (; number >= MORE; number >>= DIGIT_BITS) {
        digits[size++] = (uint8_t)(number | MORE);
    }
    digits[size++] = (uint8_t)number;
    byte_buffer_append(out, digits, size);
}

static uint64_t take_short(struct cursor *cursor)
{
    uint64_t number = 0, digit = MORE;

    for (unsigned shift = 0; digit >= MORE && shift < 64; shift += DIGIT_BITS) {
        digit = take_number(cursor, 1);
        number |= digit % MORE << shift;
    }
    return number;
}

static void put_amount(struct byte_buffer *out, const struct load_amount *amount)
{
    for (int i = 0; i < LOAD_MEASURES_COUNT; i++) {
        put_short(out, amount->of[i]);
    }
    put_short(out, amount->samples);
    put_short(out, amount->large_calls);
    put_short(out, amount->large_bytes);
}

static struct load_amount take_amount(struct cursor *cursor)
{
    struct load_amount amount;

    for (int i = 0; i < LOAD_MEASURES_COUNT; i++) {
        amount.of[i] = take_short(cursor);
    }
    amount.samples = take_short(cursor);
    amount.large_calls = take_short(cursor);
    amount.large_bytes = take_short(cursor);
    return amount;
}

void load_report_write(struct byte_buffer *out, const struct load_times *times,
                       const struct load_table tables[LOAD_KINDS_COUNT])
{
    put_short(out, times->span_ms);
    put_short(out, STAGES_COUNT);
    for (int i = 0; i < STAGES_COUNT; i++) {
        put_short(out, times->stages[i].count);
        put_short(out, times->stages[i].ns);
    }
    for (const struct load_table *table = tables; table < tables + LOAD_KINDS_COUNT; table++) {
        assert(table->count <= LOAD_TOP * LOAD_MEASURES_COUNT);
        put_amount(out, &table->total);
        put_short(out, table->count);
        for (uint32_t i = 0; i < table->count; i++) {
            const struct load_name *name = &table->rows[i]->name;

            put_number(out, name->hash, 8);
            put_number(out, name->database, 1);
            put_number(out, name->is_cut, 1);
            put_short(out, name->text.size);
            byte_buffer_append(out, name->text.bytes, name->text.size);
            put_amount(out, &table->rows[i]->amount);
        }
    }
}

static void take_row(struct cursor *cursor, struct load_table *table)
{
    struct load_name name = {.hash = take_number(cursor, 8)};

    name.database = (uint8_t)take_number(cursor, 1);
    name.is_cut = take_number(cursor, 1) != 0;
    name.text.size = take_short(cursor);
    name.text.bytes = take_bytes(cursor, name.text.size);
    const struct load_amount amount = take_amount(cursor);
    if (!cursor->failed && name.text.size <= LOAD_NAME_BYTES_MAX) {
        load_table_add(table, name, &amount);
    }
}

struct load_times load_report_read(struct argument report, struct load_table tables[LOAD_KINDS_COUNT])
{
    struct cursor cursor = {.bytes = report.bytes, .left = report.size};
    struct load_times times = {.span_ms = take_short(&cursor)};

    for (uint64_t i = 0, count = take_short(&cursor); i < count && !cursor.failed; i++) {
        struct load_time time = {.count = take_short(&cursor)};

        time.ns = take_short(&cursor);
        if (i < STAGES_COUNT) {
            times.stages[i] = time;
        }
    }
    for (struct load_table *table = tables; table < tables + LOAD_KINDS_COUNT; table++) {
        const struct load_amount total = take_amount(&cursor);

        load_amount_add(&table->total, &total);
        for (uint64_t count = take_short(&cursor); count > 0 && !cursor.failed; count--) {
            take_row(&cursor, table);
        }
    }
    return times;
}
