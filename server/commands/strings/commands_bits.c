/* commands_bits.c: SETBIT, GETBIT, BITCOUNT, BITPOS, BITOP. BITFIELD is in commands_bitfield.c.
 *
 * The order in which arguments are looked at is that of Redis: BITCOUNT does not look at any of them when the
 * key does not exist.
 */
#include "allocate.h"
#include "bit_offset.h"
#include "bits.h"
#include "command_text.h"
#include "key_access.h"
#include "number_parse.h"
#include "string_rows.h"

#include <stdlib.h>
#include <string.h>

/* ---- SETBIT, GETBIT ---- */

static const char *parse_setbit(const struct argument *arguments, uint64_t *offset, bool *value)
{
    int64_t number;
    const char *error = bit_offset_parse(&arguments[2], 0, offset);
    if (error != NULL) {
        return error;
    }
    if (!number_parse_int64(arguments[3].bytes, arguments[3].size, &number) || number < 0 || number > 1) {
        return "ERR bit is not an integer or out of range";
    }
    *value = number == 1;
    return NULL;
}

const char *command_check_setbit(const struct command *command, const struct argument *arguments,
                                 uint32_t count, char *buffer, size_t buffer_bytes)
{
    (void)command, (void)count;
    uint64_t offset = 0;
    bool value;
    const char *error = parse_setbit(arguments, &offset, &value);
    return error != NULL ? error : bit_offset_check(offset, buffer, buffer_bytes);
}

uint64_t command_setbit_bytes(const struct argument *arguments, uint32_t count)
{
    uint64_t offset = 0;
    bool value;
    (void)count;
    (void)parse_setbit(arguments, &offset, &value);
    return offset / 8 + 1;
}

void command_setbit(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const struct argument *key = &context->arguments[1];
    const char *error = command_check_setbit(context->command, context->arguments, context->arguments_count,
                                             buffer, sizeof buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    uint64_t offset = 0;
    bool bit = false;
    (void)parse_setbit(context->arguments, &offset, &bit);
    const struct map_value value = key_read(context, key);
    const bool before = bits_get(value.bytes, value.size, offset);
    if (before != bit || offset / 8 >= value.size) {
        const size_t size = offset / 8 < value.size ? value.size : (size_t)(offset / 8 + 1);
        uint8_t *bytes = key_copy_value(&value, size);
        bits_set(bytes, offset, bit);
        key_store_as(context, "setbit", key, bytes, size, value.expiry_ms);
        free(bytes);
    }
    reply_integer(context->reply, before ? 1 : 0);
}

void command_getbit(struct command_context *context)
{
    uint64_t offset = 0;
    const char *error = bit_offset_parse(&context->arguments[2], 0, &offset);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const struct map_value value = key_read(context, &context->arguments[1]);
    reply_integer(context->reply, bits_get(value.bytes, value.size, offset) ? 1 : 0);
}

/* ---- BITCOUNT, BITPOS ---- */

/* Numbers below 0 count from the end. What is left of the range afterwards may be nothing: start > end. */
static void clip_range(int64_t total, int64_t *start, int64_t *end)
{
    int64_t *numbers[] = {start, end};
    for (size_t i = 0; i < 2; i++) {
        *numbers[i] += *numbers[i] < 0 ? total : 0;
        *numbers[i] = *numbers[i] < 0 ? 0 : *numbers[i];
    }
    *end = *end < total ? *end : total - 1;
}

/* False: neither of the two words. */
static bool parse_unit(const struct argument *word, bool *in_bits)
{
    *in_bits = command_word_is(word, "bit");
    return *in_bits || command_word_is(word, "byte");
}

void command_bitcount(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const uint32_t count = context->arguments_count;
    struct map_value value;
    int64_t start = 0, end = -1;
    bool in_bits = false;
    if (!key_find_string(context, &arguments[1], &value)) {
        reply_integer(context->reply, 0);
        return;
    }
    if (count != 2 && count != 4 && count != 5) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    if (count > 2 && (!number_parse_int64(arguments[2].bytes, arguments[2].size, &start) ||
                      !number_parse_int64(arguments[3].bytes, arguments[3].size, &end))) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    if (start < 0 && end < start) {
        reply_integer(context->reply, 0);
        return;
    }
    if (count == 5 && !parse_unit(&arguments[4], &in_bits)) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    const uint64_t unit = in_bits ? 1 : 8;
    clip_range((int64_t)(value.size * 8 / unit), &start, &end);
    const uint64_t ones =
        start > end ? 0 : bits_count(value.bytes, (uint64_t)start * unit, (uint64_t)end * unit + unit - 1);
    reply_integer(context->reply, (int64_t)ones);
}

struct bitpos_range {
    int64_t start, end;
    bool in_bits;
};

static const char *parse_bitpos_range(const struct argument *arguments, uint32_t count,
                                      struct bitpos_range *range)
{
    *range = (struct bitpos_range){.end = -1};
    if (count > 6) {
        return ERROR_SYNTAX;
    }
    if (count > 3 && !number_parse_int64(arguments[3].bytes, arguments[3].size, &range->start)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (count > 5 && !parse_unit(&arguments[5], &range->in_bits)) {
        return ERROR_SYNTAX;
    }
    if (count > 4 && !number_parse_int64(arguments[4].bytes, arguments[4].size, &range->end)) {
        return ERROR_NOT_AN_INTEGER;
    }
    return NULL;
}

void command_bitpos(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    struct map_value value;
    struct bitpos_range range;
    int64_t bit;
    if (!number_parse_int64(arguments[2].bytes, arguments[2].size, &bit)) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    if (bit != 0 && bit != 1) {
        reply_error(context->reply, "ERR The bit argument must be 1 or 0.");
        return;
    }
    if (!key_find_string(context, &arguments[1], &value)) {
        reply_integer(context->reply, bit == 0 ? 0 : -1);
        return;
    }
    const char *error = parse_bitpos_range(arguments, context->arguments_count, &range);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const uint64_t unit = range.in_bits ? 1 : 8;
    clip_range((int64_t)(value.size * 8 / unit), &range.start, &range.end);
    if (range.start > range.end) {
        reply_integer(context->reply, -1);
        return;
    }
    const uint64_t found =
        bits_find(value.bytes, (uint64_t)range.start * unit, (uint64_t)range.end * unit + unit - 1, bit == 1);
    if (found != BITS_NOT_FOUND) {
        reply_integer(context->reply, (int64_t)found);
    } else {
        /* Behind the value, zeros go on for ever: unless the end of the range was given. */
        const bool goes_on = bit == 0 && context->arguments_count <= 4;
        reply_integer(context->reply, goes_on ? (int64_t)value.size * 8 : -1);
    }
}

/* ---- BITOP ---- */

static const char *parse_bitop(const struct argument *arguments, uint32_t count,
                               enum bits_operation *operation, bool *inverts)
{
    const struct argument *word = &arguments[1];
    *inverts = command_word_is(word, "not");
    if (*inverts) {
        *operation = BITS_OR; /* of one value: that value */
        return count == 4 ? NULL : "ERR BITOP NOT must be called with a single source key.";
    }
    if (command_word_is(word, "and")) {
        *operation = BITS_AND;
    } else if (command_word_is(word, "or")) {
        *operation = BITS_OR;
    } else if (command_word_is(word, "xor")) {
        *operation = BITS_XOR;
    } else {
        return ERROR_SYNTAX;
    }
    return NULL;
}

const char *command_check_bitop(const struct command *command, const struct argument *arguments,
                                uint32_t count, char *buffer, size_t buffer_bytes)
{
    (void)command, (void)buffer, (void)buffer_bytes;
    enum bits_operation operation;
    bool inverts;
    return parse_bitop(arguments, count, &operation, &inverts);
}

/* What the values so far make together. A shorter one has zeros behind its end. */
struct combination {
    uint8_t *bytes;
    size_t size;
};

static void combine(struct combination *all, enum bits_operation operation, const struct map_value *value)
{
    if (value->size > all->size) {
        all->bytes = allocate_resized(all->bytes, value->size, 1);
        memset(all->bytes + all->size, 0, value->size - all->size);
        all->size = value->size;
    }
    bits_combine(operation, all->bytes, value->bytes, value->size);
    if (operation == BITS_AND && value->size < all->size) {
        memset(all->bytes + value->size, 0, all->size - value->size);
    }
}

void command_bitop(struct command_context *context)
{
    const struct argument *target = &context->arguments[2];
    struct combination all = {0};
    uint64_t sources_bytes = 0;
    enum bits_operation operation;
    bool inverts;
    const char *error = parse_bitop(context->arguments, context->arguments_count, &operation, &inverts);
    for (uint32_t i = 3; i < context->arguments_count && error == NULL; i++) {
        const struct map_value value = key_read(context, &context->arguments[i]);
        error = key_count_source(&sources_bytes, &value);
        if (error == NULL) {
            combine(&all, i == 3 ? BITS_OR : operation, &value);
        }
    }
    if (error != NULL) {
        reply_error(context->reply, error);
    } else {
        if (inverts) {
            bits_invert(all.bytes, all.size);
        }
        if (all.size > 0) {
            key_store_as(context, "set", target, all.bytes, all.size, 0);
        } else {
            key_delete(context, target);
        }
        reply_integer(context->reply, (int64_t)all.size);
    }
    free(all.bytes);
}
