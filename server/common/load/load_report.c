/* load_report.c: see load_report.h. */
#include "load_report.h"

#include "byte_cursor.h"

#include <string.h>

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

static void put_text(struct byte_buffer *out, struct argument text)
{
    put_short(out, text.size);
    byte_buffer_append(out, text.bytes, text.size);
}

static struct argument take_text(struct cursor *cursor)
{
    const size_t size = take_short(cursor);

    return (struct argument){take_bytes(cursor, size), size};
}

static void put_times(struct byte_buffer *out, const struct load_time *times, size_t count)
{
    put_short(out, count);
    for (size_t i = 0; i < count; i++) {
        put_short(out, times[i].count);
        put_short(out, times[i].ns);
    }
}

static void take_times(struct cursor *cursor, struct load_time *times, size_t known_count)
{
    for (uint64_t i = 0, count = take_short(cursor); i < count && !cursor->failed; i++) {
        struct load_time time = {.count = take_short(cursor)};

        time.ns = take_short(cursor);
        if (i < known_count) {
            times[i] = time;
        }
    }
}

static void put_process(struct byte_buffer *out, const struct load_process *process)
{
    put_short(out, process->span_ms);
    put_short(out, process->used_ns);
    put_short(out, process->waits.count);
    put_short(out, process->waits.ns);
    put_short(out, process->throttled_ns);
    put_short(out, process->connections);
    put_short(out, process->memory_bytes);
}

static struct load_process take_process(struct cursor *cursor)
{
    struct load_process process = {.span_ms = take_short(cursor)};

    process.used_ns = take_short(cursor);
    process.waits.count = take_short(cursor);
    process.waits.ns = take_short(cursor);
    process.throttled_ns = take_short(cursor);
    process.connections = take_short(cursor);
    process.memory_bytes = take_short(cursor);
    return cursor->failed ? (struct load_process){0} : process;
}

/* ---- of a gateway ---- */

void load_report_write_gateway(struct byte_buffer *out, const struct load_gateway *gateway)
{
    put_process(out, &gateway->process);
    put_times(out, gateway->times, LOAD_GATEWAY_TIMES);
}

bool load_report_read_gateway(struct argument report, struct load_gateway *gateway)
{
    struct cursor cursor = {.bytes = report.bytes, .left = report.size};

    *gateway = (struct load_gateway){.process = take_process(&cursor)};
    take_times(&cursor, gateway->times, LOAD_GATEWAY_TIMES);
    return !cursor.failed && gateway->process.span_ms > 0;
}

struct argument load_report_behind_gateway(struct argument report)
{
    struct cursor cursor = {.bytes = report.bytes, .left = report.size};

    (void)take_process(&cursor);
    take_times(&cursor, NULL, 0);
    return cursor.failed ? (struct argument){0} : (struct argument){cursor.bytes, cursor.left};
}

void load_report_write_facts(struct byte_buffer *out, const struct gateway_facts *facts)
{
    struct byte_buffer fields = {0};

    put_short(&fields, facts->id);
    put_short(&fields, facts->generation);
    put_short(&fields, facts->is_lost_at_restart);
    put_text(&fields, argument_of_text(facts->user));
    put_text(&fields, argument_of_text(facts->cas));
    put_text(out, argument_of_buffer(&fields));
    byte_buffer_deinit(&fields);
}

/* `to` is full of zeros. */
static void copy_text(struct cursor *cursor, char *to, size_t room)
{
    const struct argument text = take_text(cursor);

    if (!cursor->failed && text.size > 0 && text.size < room) {
        memcpy(to, text.bytes, text.size);
    }
}

bool load_report_take_facts(struct argument *bytes, struct gateway_facts *facts)
{
    struct cursor all = {.bytes = bytes->bytes, .left = bytes->size};
    const struct argument fields = take_text(&all);
    struct cursor cursor = {.bytes = fields.bytes, .left = fields.size};

    if (all.failed) {
        return false;
    }
    *bytes = (struct argument){all.bytes, all.left};
    *facts = (struct gateway_facts){.id = (uint32_t)take_short(&cursor)};
    facts->generation = (uint32_t)take_short(&cursor);
    facts->is_lost_at_restart = take_short(&cursor) != 0;
    copy_text(&cursor, facts->user, sizeof facts->user);
    copy_text(&cursor, facts->cas, sizeof facts->cas);
    return !cursor.failed && facts->cas[strspn(facts->cas, "0123456789abcdef+")] == '\0';
}

static void put_gateways(struct byte_buffer *out, const struct load_gateways *gateways)
{
    put_short(out, gateways->count);
    for (const struct load_gateway *gateway = gateways->list; gateway < gateways->list + gateways->count;
         gateway++) {
        struct byte_buffer report = {0};

        load_report_write_gateway(&report, gateway);
        put_short(out, gateway->id);
        put_text(out, argument_of_text(gateway->name));
        put_text(out, argument_of_buffer(&report));
        byte_buffer_deinit(&report);
    }
    if (gateways->facts.size > 0 &&
        byte_buffer_size(out) + sizeof(uint32_t) + gateways->facts.size <= LOAD_REPORT_BYTES_MAX) {
        put_text(out, gateways->facts);
    }
}

static void take_gateways(struct cursor *cursor, struct load_gateways *gateways)
{
    for (uint64_t count = take_short(cursor); count > 0 && !cursor->failed; count--) {
        const uint32_t id = (uint32_t)take_short(cursor);
        const struct argument name = take_text(cursor);
        const struct argument report = take_text(cursor);
        struct load_gateway gateway;

        if (!cursor->failed && gateway_name_is_valid(name) && load_report_read_gateway(report, &gateway)) {
            assert(name.bytes != NULL && name.size < sizeof gateway.name);
            gateway.id = id;
            memcpy(gateway.name, name.bytes, name.size);
            load_gateways_add(gateways, &gateway);
        }
    }
    const struct argument facts = take_text(cursor);
    gateways->facts = cursor->failed ? (struct argument){0} : facts;
}

/* ---- of a node ---- */

void load_report_write(struct byte_buffer *out, const struct load_times *times,
                       const struct load_table tables[LOAD_KINDS_COUNT], const struct load_gateways *gateways)
{
    put_short(out, times->span_ms);
    put_times(out, times->stages, STAGES_COUNT);
    for (const struct load_table *table = tables; table < tables + LOAD_KINDS_COUNT; table++) {
        assert(table->count <= LOAD_TOP * LOAD_MEASURES_COUNT);
        put_amount(out, &table->total);
        put_short(out, table->count);
        for (uint32_t i = 0; i < table->count; i++) {
            const struct load_name *name = &table->rows[i]->name;

            put_number(out, name->hash, 8);
            put_number(out, name->database, 1);
            put_number(out, name->is_cut, 1);
            put_text(out, name->text);
            put_amount(out, &table->rows[i]->amount);
        }
    }
    if (times->process.span_ms > 0 || gateways->count > 0 || gateways->facts.size > 0) {
        put_process(out, &times->process);
        put_gateways(out, gateways);
    }
}

static void take_row(struct cursor *cursor, struct load_table *table)
{
    struct load_name name = {.hash = take_number(cursor, 8)};

    name.database = (uint8_t)take_number(cursor, 1);
    name.is_cut = take_number(cursor, 1) != 0;
    name.text = take_text(cursor);
    const struct load_amount amount = take_amount(cursor);
    if (table != NULL && !cursor->failed && name.text.size <= LOAD_NAME_BYTES_MAX) {
        load_table_add(table, name, &amount);
    }
}

struct load_times load_report_read(struct argument report, struct load_table tables[LOAD_KINDS_COUNT],
                                   struct load_gateways *gateways)
{
    struct cursor cursor = {.bytes = report.bytes, .left = report.size};
    struct load_times times = {.span_ms = take_short(&cursor)};

    take_times(&cursor, times.stages, STAGES_COUNT);
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        struct load_table *table = tables == NULL ? NULL : &tables[kind];
        const struct load_amount total = take_amount(&cursor);

        if (table != NULL) {
            load_amount_add(&table->total, &total);
        }
        for (uint64_t count = take_short(&cursor); count > 0 && !cursor.failed; count--) {
            take_row(&cursor, table);
        }
    }
    times.process = take_process(&cursor);
    take_gateways(&cursor, gateways);
    return times;
}
