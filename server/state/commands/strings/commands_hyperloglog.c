/* commands_hyperloglog.c: PFADD, PFCOUNT, PFMERGE; PFDEBUG and PFSELFTEST, as far as tests of clients need
 * them.
 *
 * Redis keeps the estimate that PFCOUNT has made in the value, so there it is a write. Here it only reads: an
 * estimate takes a few microseconds, and a write a commit on a majority of the nodes. One that came with the
 * value (from a Redis) is used until the value changes.
 */
#include "command_text.h"
#include "hyperloglog.h"
#include "key_access.h"
#include "map_pace.h"
#include "number_parse.h"
#include "string_rows.h"

enum { SHOWN_BYTES_MAX = 128 }; /* of a client's word in an error text */

#define ERROR_NO_HYPERLOGLOG "WRONGTYPE Key is not a valid HyperLogLog string value."
#define ERROR_DAMAGED        "INVALIDOBJ Corrupted HLL object detected"

/* NULL, or what is wrong with the value. */
static const char *open_sketch(struct hyperloglog *sketch, const struct map_value *value)
{
    if (!hyperloglog_has_head(value->bytes, value->size)) {
        return ERROR_NO_HYPERLOGLOG;
    }
    return hyperloglog_open(sketch, value->bytes, value->size) ? NULL : ERROR_DAMAGED;
}

static void store_sketch(struct command_context *context, struct hyperloglog *sketch, uint64_t expiry_ms)
{
    hyperloglog_forget_estimate(sketch);
    key_store_as(context, "pfadd", &context->arguments[1], sketch->bytes, sketch->size, expiry_ms);
}

void command_pfadd(struct command_context *context)
{
    struct hyperloglog sketch;
    struct map_value value = {0};
    bool has_changed = !key_find_string(context, &context->arguments[1], &value);
    if (has_changed) {
        hyperloglog_create(&sketch);
        value.expiry_ms = 0;
    } else {
        const char *error = open_sketch(&sketch, &value);
        if (error != NULL) {
            reply_error(context->reply, error);
            return;
        }
    }
    for (uint32_t i = 2; i < context->arguments_count; i++) {
        const struct argument *element = &context->arguments[i];
        has_changed = hyperloglog_add(&sketch, element->bytes, element->size) || has_changed;
    }
    if (has_changed) {
        store_sketch(context, &sketch, value.expiry_ms);
    }
    reply_integer(context->reply, has_changed ? 1 : 0);
}

static const char *collect_value(uint8_t registers[HYPERLOGLOG_REGISTERS], const struct map_value *value)
{
    if (!hyperloglog_has_head(value->bytes, value->size)) {
        return ERROR_NO_HYPERLOGLOG;
    }
    return hyperloglog_collect(registers, value->bytes, value->size) ? NULL : ERROR_DAMAGED;
}

/* Of all keys; the registers are 0 at first. *is_dense: at least one value was dense. NULL, or the error. */
static const char *collect_keys(struct command_context *context, uint8_t registers[HYPERLOGLOG_REGISTERS],
                                bool *is_dense)
{
    uint64_t sources_bytes = 0;
    *is_dense = false;
    const uint64_t mark = map_mark(context->map);
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        struct map_value value;
        map_release(context->map, mark);
        if (!pace_note(map_pace(context->map), PACE_LOOKUP)) {
            return ERROR_ABANDONED;
        }
        if (!key_find_string(context, &context->arguments[i], &value)) {
            continue;
        }
        const char *error = key_count_source(&sources_bytes, &value);
        if (error == NULL) {
            error = collect_value(registers, &value);
        }
        if (error != NULL) {
            return error;
        }
        *is_dense = *is_dense || hyperloglog_is_dense(value.bytes);
    }
    return NULL;
}

static const char *count_value(const struct map_value *value, uint64_t *count)
{
    if (!hyperloglog_has_head(value->bytes, value->size)) {
        return ERROR_NO_HYPERLOGLOG;
    }
    return hyperloglog_count(value->bytes, value->size, count) ? NULL : ERROR_DAMAGED;
}

static const char *count_union(struct command_context *context, uint64_t *count)
{
    uint8_t registers[HYPERLOGLOG_REGISTERS] = {0};
    bool is_dense;
    const char *error = collect_keys(context, registers, &is_dense);
    *count = error == NULL ? hyperloglog_count_registers(registers) : 0;
    return error;
}

void command_pfcount(struct command_context *context)
{
    const char *error = NULL;
    struct map_value value;
    uint64_t count = 0;
    if (context->arguments_count > 2) {
        error = count_union(context, &count);
    } else if (key_find_string(context, &context->arguments[1], &value)) {
        error = count_value(&value, &count);
    }
    if (error != NULL) {
        reply_error(context->reply, error);
    } else {
        reply_integer(context->reply, (int64_t)count);
    }
}

void command_pfmerge(struct command_context *context)
{
    uint8_t registers[HYPERLOGLOG_REGISTERS] = {0};
    struct hyperloglog sketch;
    struct map_value value;
    bool is_dense;
    const char *error = collect_keys(context, registers, &is_dense);
    const bool found = key_find_string(context, &context->arguments[1], &value);
    if (error == NULL && found) {
        error = open_sketch(&sketch, &value);
    }
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    if (!found) {
        hyperloglog_create(&sketch);
    }
    if (is_dense) {
        hyperloglog_make_dense(&sketch);
    }
    hyperloglog_raise(&sketch, registers);
    map_add_work(context->map, HYPERLOGLOG_REGISTERS); /* it takes longer than to read the values */
    store_sketch(context, &sketch, found ? value.expiry_ms : 0);
    reply_simple(context->reply, "OK");
}

/* ---- for tests ---- */

/* GETREG, ENCODING, TODENSE. */
void command_pfdebug(struct command_context *context)
{
    const struct argument *word = &context->arguments[1], *key = &context->arguments[2];
    uint8_t registers[HYPERLOGLOG_REGISTERS] = {0};
    struct hyperloglog sketch;
    struct map_value value;
    const bool found = key_find_string(context, key, &value);
    const char *error = found ? collect_value(registers, &value) : "ERR The specified key does not exist";
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const bool is_dense = hyperloglog_is_dense(value.bytes);
    if (command_word_is(word, "getreg")) {
        reply_array(context->reply, HYPERLOGLOG_REGISTERS);
        for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
            reply_integer(context->reply, registers[i]);
        }
    } else if (command_word_is(word, "encoding")) {
        reply_simple(context->reply, is_dense ? "dense" : "sparse");
    } else if (command_word_is(word, "todense")) {
        if (!is_dense && hyperloglog_open(&sketch, value.bytes, value.size)) {
            hyperloglog_make_dense(&sketch);
            key_store(context, key, sketch.bytes, sketch.size, value.expiry_ms);
        }
        reply_integer(context->reply, is_dense ? 0 : 1);
    } else {
        const int size = word->size > SHOWN_BYTES_MAX ? SHOWN_BYTES_MAX : (int)word->size;
        reply_error_format(context->reply, "ERR Unknown PFDEBUG subcommand '%.*s'", size,
                           (const char *)word->bytes);
    }
}

/* Whether so many elements are estimated well, and alike in both encodings. */
static bool is_well_estimated(struct hyperloglog *sparse, struct hyperloglog *dense, uint64_t count)
{
    uint64_t estimates[2];
    hyperloglog_forget_estimate(sparse);
    hyperloglog_forget_estimate(dense);
    if (!hyperloglog_count(sparse->bytes, sparse->size, &estimates[0]) ||
        !hyperloglog_count(dense->bytes, dense->size, &estimates[1])) {
        return false;
    }
    const uint64_t error = estimates[0] > count ? estimates[0] - count : count - estimates[0];
    return estimates[0] == estimates[1] && error <= 1 + count / 20; /* six standard errors */
}

/* Takes about a millisecond; Redis' own test goes on for seconds. */
void command_pfselftest(struct command_context *context)
{
    enum { ELEMENTS_MAX = 10000 };
    struct hyperloglog sparse, dense;
    hyperloglog_create(&sparse);
    hyperloglog_create(&dense);
    hyperloglog_make_dense(&dense);
    uint32_t next_look = 1;
    for (uint32_t count = 1; count <= ELEMENTS_MAX; count++) {
        char element[16];
        const size_t size = number_write_uint64(element, count);
        hyperloglog_add(&sparse, (const uint8_t *)element, size);
        hyperloglog_add(&dense, (const uint8_t *)element, size);
        if (count == next_look) {
            if (!is_well_estimated(&sparse, &dense, count)) {
                reply_error_format(context->reply, "ERR TESTFAILED %u elements are not estimated well",
                                   count);
                return;
            }
            next_look *= 10;
        }
    }
    reply_simple(context->reply, "OK");
}
