/* commands_bits.c: SETBIT, GETBIT, BITCOUNT, BITPOS, BITOP. BITFIELD is in commands_bitfield.c.
 *
 * The order in which arguments are looked at is that of Redis: BITCOUNT does not look at any of them when the
 * key does not exist.
 */
#include "bit_offset.h"
#include "bits.h"
#include "command_text.h"
#include "item_limits.h"
#include "key_access.h"
#include "map_pages.h"
#include "minimum.h"
#include "number_parse.h"
#include "open_string.h"
#include "request_memory.h"
#include "string_rows.h"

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
                                 uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)count, (void)buffer;
    uint64_t offset = 0;
    bool value;
    return parse_setbit(arguments, &offset, &value);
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
    struct open_string open;
    uint64_t offset = 0;
    bool bit = false;
    uint8_t byte;
    const char *error = parse_setbit(context->arguments, &offset, &bit);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    (void)open_string_begin(&open, context, &context->arguments[1]);
    if (!open_string_may_grow(&open, offset / 8 + 1, true)) {
        return;
    }
    pieces_read(&open.text, offset / 8, &byte, 1);
    const bool before = bits_get(&byte, 1, offset % 8);
    if ((before != bit || offset / 8 >= open.text.size) && open_string_prepare(&open, offset / 8 + 1)) {
        bits_set(&byte, offset % 8, bit);
        open_string_write(&open, offset / 8, (struct argument){&byte, 1});
        (void)open_string_save(&open, "setbit");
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
    struct open_string open;
    uint8_t byte;
    (void)open_string_begin(&open, context, &context->arguments[1]);
    pieces_read(&open.text, offset / 8, &byte, 1);
    reply_integer(context->reply, bits_get(&byte, 1, offset % 8) ? 1 : 0);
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

/* The bit of this part that is nearest to a bit of the whole string. */
static uint64_t bit_within(const struct pieces_walk *walk, uint64_t offset)
{
    return min_u64(max_u64(offset, walk->at * 8) - walk->at * 8, walk->part.size * 8 - 1);
}

static uint64_t count_ones(const struct pieces *text, uint64_t first, uint64_t last)
{
    uint64_t ones = 0;
    FOR_EACH_PART (walk, text, first / 8, last / 8 + 1) {
        ones += bits_count(walk.part.bytes, bit_within(&walk, first), bit_within(&walk, last));
    }
    return ones;
}

static uint64_t find_bit(const struct pieces *text, uint64_t first, uint64_t last, bool bit)
{
    FOR_EACH_PART (walk, text, first / 8, last / 8 + 1) {
        const uint64_t found =
            bits_find(walk.part.bytes, bit_within(&walk, first), bit_within(&walk, last), bit);
        if (found != BITS_NOT_FOUND) {
            return walk.at * 8 + found;
        }
    }
    return BITS_NOT_FOUND;
}

void command_bitcount(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const uint32_t count = context->arguments_count;
    struct open_string open;
    int64_t start = 0, end = -1;
    bool in_bits = false;
    if (!open_string_begin(&open, context, &arguments[1])) {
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
    clip_range((int64_t)(open.text.size * 8 / unit), &start, &end);
    const uint64_t ones =
        start > end ? 0 : count_ones(&open.text, (uint64_t)start * unit, (uint64_t)end * unit + unit - 1);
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
    struct open_string open;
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
    if (!open_string_begin(&open, context, &arguments[1])) {
        reply_integer(context->reply, bit == 0 ? 0 : -1);
        return;
    }
    const char *error = parse_bitpos_range(arguments, context->arguments_count, &range);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const uint64_t unit = range.in_bits ? 1 : 8;
    clip_range((int64_t)(open.text.size * 8 / unit), &range.start, &range.end);
    if (range.start > range.end) {
        reply_integer(context->reply, -1);
        return;
    }
    const uint64_t found =
        find_bit(&open.text, (uint64_t)range.start * unit, (uint64_t)range.end * unit + unit - 1, bit == 1);
    if (found != BITS_NOT_FOUND) {
        reply_integer(context->reply, (int64_t)found);
    } else {
        /* Behind the value, zeros go on for ever: unless the end of the range was given. */
        const bool goes_on = bit == 0 && context->arguments_count <= 4;
        reply_integer(context->reply, goes_on ? (int64_t)open.text.size * 8 : -1);
    }
}

/* ---- BITOP ---- */

enum bitop {
    BITOP_AND,
    BITOP_OR,
    BITOP_XOR,
    BITOP_NOT,
    BITOP_ONE,
    BITOP_DIFF,
    BITOP_DIFF1,
    BITOP_ANDOR,
    BITOP_NONE
};

static enum bitop find_bitop(const struct argument *word)
{
    static const char *const NAMES[] = {"and", "or", "xor", "not", "one", "diff", "diff1", "andor"};
    enum bitop bitop = BITOP_AND;
    while (bitop < BITOP_NONE && !command_word_is(word, NAMES[bitop])) {
        bitop++;
    }
    return bitop;
}

static const char *bitop_error(enum bitop bitop, uint32_t count)
{
    static const char *const NEEDS_TWO[BITOP_NONE] = {
        [BITOP_DIFF] = "ERR BITOP DIFF must be called with at least two source keys.",
        [BITOP_DIFF1] = "ERR BITOP DIFF1 must be called with at least two source keys.",
        [BITOP_ANDOR] = "ERR BITOP ANDOR must be called with at least two source keys."};
    if (bitop == BITOP_NONE) {
        return ERROR_SYNTAX;
    }
    if (count == 4) {
        return NEEDS_TWO[bitop];
    }
    return bitop == BITOP_NOT ? "ERR BITOP NOT must be called with a single source key." : NULL;
}

const char *command_check_bitop(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
    return bitop_error(find_bitop(&arguments[1]), count);
}

uint32_t command_bitop_rules(const struct argument *arguments, uint32_t count)
{
    const enum bitop bitop = count > 1 ? find_bitop(&arguments[1]) : BITOP_NONE;
    return bitop > BITOP_NOT && bitop != BITOP_NONE ? COMMAND_RULES_VERSION_OF_NEWER_SERVERS : 0;
}

/* While data is cold, the next sources are read from the disk together with this one. */
static const struct argument *source_at(struct command_context *context, uint32_t at)
{
    enum { TOGETHER = 64 };
    if (at % TOGETHER == 0 && map_is_cold(context->map)) {
        for (uint32_t i = at; i < at + TOGETHER && i < context->arguments_count; i++) {
            const struct argument *key = &context->arguments[i];
            (void)map_preload(context->map, context->database, key->bytes, key->size, false);
        }
        (void)map_await_pages(context->map);
    }
    return &context->arguments[at];
}

/* Of the longest source. Older rules limit all of them together. */
static const char *measure_sources(struct command_context *context, uint64_t *size)
{
    uint64_t sources_bytes = 0;
    const char *error = NULL;
    const uint64_t mark = map_mark(context->map);
    for (uint32_t i = 3; i < context->arguments_count && error == NULL; i++) {
        struct map_value source;
        map_release(context->map, mark);
        if (!key_find_any_string(context, source_at(context, i), &source)) {
            source = (struct map_value){0};
        }
        (void)items_may_work(context, PACE_LOOKUP + source.size);
        *size = max_u64(*size, string_size(&source));
        error = command_may_be_large(context->map) ? NULL : key_count_source(&sources_bytes, &source);
    }
    context->write.met_limit = error != NULL;
    return error;
}

enum { SLICE_BYTES = 8 * MAP_NODE_PIECE_BYTES };

/* The same bytes of all sources. */
struct slices {
    size_t size;
    uint8_t result[SLICE_BYTES]; /* at first, of the first source */
    uint8_t next[SLICE_BYTES];
    uint8_t others[SLICE_BYTES]; /* the bits that any later source has; for ONE, that any source has */
};

static void add_next(struct slices *slices, enum bitop bitop)
{
    if (bitop == BITOP_ONE) {
        for (size_t i = 0; i < slices->size; i++) {
            const uint8_t next = slices->next[i];
            slices->result[i] = (uint8_t)((slices->result[i] & ~next) | (next & ~slices->others[i]));
        }
    }
    if (bitop >= BITOP_ONE) {
        bits_combine(BITS_OR, slices->others, slices->next, slices->size);
    } else {
        bits_combine(bitop == BITOP_AND  ? BITS_AND
                     : bitop == BITOP_OR ? BITS_OR
                                         : BITS_XOR,
                     slices->result, slices->next, slices->size);
    }
}

static void finish_slice(struct slices *slices, enum bitop bitop)
{
    bits_invert(slices->result, bitop == BITOP_NOT || bitop == BITOP_DIFF1 ? slices->size : 0);
    bits_invert(slices->others, bitop == BITOP_DIFF ? slices->size : 0);
    bits_combine(BITS_AND, slices->result, slices->others, bitop >= BITOP_DIFF ? slices->size : 0);
}

/* A slice at a time. A shorter source has zeros behind its end. Each source is looked up again, because its
 * pages may have left memory since it was measured. */
static void combine(struct open_string *result, enum bitop bitop)
{
    struct command_context *context = result->context;
    struct slices slices;
    struct open_string source;
    for (uint64_t at = 0; at < result->text.size; at += SLICE_BYTES) {
        slices.size = min_u64(SLICE_BYTES, result->text.size - at);
        const uint64_t mark = map_mark(context->map);
        for (uint32_t i = 0; i < context->arguments_count - 3; i++) {
            map_release(context->map, mark);
            (void)open_string_begin(&source, context, source_at(context, 3 + i));
            pieces_read(&source.text, at, i == 0 ? slices.result : slices.next, slices.size);
            if (i > 0) {
                add_next(&slices, bitop);
            } else if (bitop == BITOP_ONE) {
                memcpy(slices.others, slices.result, slices.size);
            } else if (bitop >= BITOP_DIFF) {
                memset(slices.others, 0, slices.size);
            }
            if (!items_may_work(context, slices.size)) {
                return;
            }
        }
        finish_slice(&slices, bitop);
        open_string_write(result, at, (struct argument){slices.result, slices.size});
    }
}

void command_bitop(struct command_context *context)
{
    struct open_string result;
    const enum bitop bitop = find_bitop(&context->arguments[1]);
    uint64_t size = 0;
    /* A draft becomes an entry that brings the rules for it. */
    const char *error =
        bitop > BITOP_NOT && !command_knows_newer_forms(context->map) && !map_draft_is_on(context->map)
            ? ERROR_SYNTAX
            : bitop_error(bitop, context->arguments_count);
    error = error != NULL ? error : measure_sources(context, &size);
    open_string_begin_found(&result, context, &context->arguments[2], NULL);
    if (error != NULL) {
        reply_error(context->reply, error);
    } else if (size == 0) {
        key_delete(context, result.key);
        reply_integer(context->reply, 0);
    } else if (request_memory_has(context, size) && open_string_prepare(&result, size)) {
        const uint32_t found = context->counts.keys_found, missed = context->counts.keys_missed;
        combine(&result, bitop);
        context->counts.keys_found = found; /* INFO counts each key once */
        context->counts.keys_missed = missed;
        (void)open_string_save(&result, "set");
        reply_integer(context->reply, (int64_t)size);
    }
}
