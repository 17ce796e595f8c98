/* bloom_filter.c: see bloom_filter.h. */
#include "bloom_filter.h"

#include "allocate.h"
#include "minimum.h"
#include "murmur_hash.h"
#include "storage_bytes.h"

#include <math.h>
#include <stdlib.h>

enum { HEAD_BYTES = 20, PART_BYTES = 53 };
enum { OPTION_ANY_SIZE = 1, OPTION_LONG_HASH = 4, OPTION_FIXED = 8 };

#define ITEMS_MAX (UINT64_C(1) << 52) /* of a sub-filter: their sum fits into a reply */

/* With the digits that RedisBloom uses. */
static const double LN_2 = 0.693147180559945, LN_2_SQUARED = 0.480453013918201;

static bool has_letter(struct argument word, size_t at, char letter)
{
    return at < word.size && (word.bytes[at] | ('a' - 'A')) == letter;
}

enum bloom_word bloom_word_of(struct argument word)
{
    return has_letter(word, 0, 'c')   ? BLOOM_CAPACITY
           : has_letter(word, 0, 'e') ? (has_letter(word, 1, 'r') ? BLOOM_ERROR : BLOOM_EXPANSION)
           : has_letter(word, 0, 'n') ? (has_letter(word, 2, 'c') ? BLOOM_NOCREATE : BLOOM_NONSCALING)
           : has_letter(word, 0, 'i') ? BLOOM_ITEMS
                                      : BLOOM_NO_OPTION;
}

struct bloom_hash bloom_hash_of(struct argument item)
{
    const uint64_t first = murmur_hash(item.bytes, item.size, MURMUR_MULTIPLIER);
    return (struct bloom_hash){first, murmur_hash(item.bytes, item.size, first)};
}

/* ---- sizes ---- */

/* -ln(x) for 0 < x < 1. The last bit of libm's differs between machines, and may decide the number of hashes.
 * With x = (1 - t) / 2^n, it is n ln(2) + t + t^2/2 + t^3/3..., summed in integers and rounded once. */
static double negative_logarithm(double x)
{
    enum { POINT = 116, DIGITS = 53 };
    const __uint128_t one = 1,
                      ln_2 = ((one * 0xb17217f7d1cf79ab) << 64 | 0xc9e3b39803f2f6af) >> (128 - POINT);
    int exponent;
    const __uint128_t t = (one << DIGITS) - (uint64_t)ldexp(frexp(x, &exponent), DIGITS);
    __uint128_t sum = (unsigned)-exponent * ln_2, power = t << (POINT - DIGITS);
    for (unsigned k = 1; power > 0; k++) {
        sum += power / k;
        power = (power >> DIGITS) * t + (power % (one << DIGITS) * t >> DIGITS);
    }
    return ldexp((double)sum, -POINT);
}

bool bloom_filter_scales(const struct bloom_filter *filter)
{
    return (filter->options & OPTION_FIXED) == 0;
}

uint64_t bloom_filter_bitmap_bytes(const struct bloom_filter *filter)
{
    return filter->count == 0 ? 0
                              : filter->parts[filter->count - 1].at + filter->parts[filter->count - 1].bytes;
}

uint64_t bloom_filter_size(const struct bloom_filter *filter)
{
    return bloom_filter_bitmap_bytes(filter) + (uint64_t)filter->count * PART_BYTES + HEAD_BYTES;
}

uint64_t bloom_filter_rest_of_part(const struct bloom_filter *filter, uint64_t at)
{
    for (uint32_t i = 0; i < filter->count; i++) {
        const uint64_t end = filter->parts[i].at + filter->parts[i].bytes;
        if (at < end) {
            return end - at;
        }
    }
    return 0;
}

void bloom_filter_add_part(struct bloom_filter *filter, struct bloom_part part)
{
    part.at = bloom_filter_bitmap_bytes(filter);
    filter->parts = allocate_reserve(filter->parts, &filter->parts_capacity, filter->count + 1, sizeof part);
    filter->parts[filter->count++] = part;
}

static bool is_within_limits(const struct bloom_filter *filter, const struct bloom_part *part)
{
    return filter->count <= BLOOM_PARTS_MAX && part->bytes <= PIECES_BYTES_MAX &&
           bloom_filter_size(filter) <= PIECES_BYTES_MAX;
}

static bool add_empty_part(struct bloom_filter *filter, double error, double capacity)
{
    if (error == 0) {
        return false;
    }
    struct bloom_part part = {.error = error, .bits_per_item = negative_logarithm(error) / LN_2_SQUARED};
    const double bits = capacity * part.bits_per_item;
    if (bits > 8.0 * (double)PIECES_BYTES_MAX) {
        return false;
    }
    part.capacity = (uint64_t)capacity;
    part.hashes = (uint32_t)ceil(LN_2 * part.bits_per_item);
    part.bits = max_u64((uint64_t)bits, 1);
    if ((filter->options & OPTION_ANY_SIZE) ==
        0) { /* an early filter: the next power of two, with more items */
        part.power = (uint8_t)(64 - __builtin_clzll(part.bits));
        part.bits = UINT64_C(1) << part.power;
        part.capacity += (uint64_t)(floor((double)part.bits - bits) / part.bits_per_item);
    }
    part.bytes = (part.bits + 63) / 64 * 8;
    part.bits = part.bytes * 8;
    bloom_filter_add_part(filter, part);
    return is_within_limits(filter, &part);
}

bool bloom_filter_init(struct bloom_filter *filter, double error, uint64_t capacity, uint32_t expansion,
                       bool scales)
{
    *filter = (struct bloom_filter){
        .options = OPTION_ANY_SIZE | OPTION_LONG_HASH | (scales ? 0 : OPTION_FIXED), .expansion = expansion};
    return add_empty_part(filter, scales ? error / 2 : error, (double)capacity);
}

bool bloom_filter_grow(struct bloom_filter *filter)
{
    const struct bloom_part *last = &filter->parts[filter->count - 1];
    return add_empty_part(filter, last->error / 2, (double)last->capacity * filter->expansion);
}

void bloom_filter_deinit(struct bloom_filter *filter)
{
    free(filter->parts);
}

static bool is_sound(const struct bloom_part *part)
{
    return part->bits > 0 && (part->bits - 1) / 8 < part->bytes && part->power < 64 &&
           UINT64_C(1) << part->power <= part->bits && part->error > 0 && part->error < 1 &&
           part->hashes > 0 && part->hashes <= BLOOM_HASHES_MAX &&
           part->hashes == ceil(LN_2 * part->bits_per_item) && part->capacity > 0 &&
           part->capacity <= ITEMS_MAX && part->items <= ITEMS_MAX;
}

enum bloom_verdict bloom_filter_check(const struct bloom_filter *filter)
{
    uint64_t items = 0;
    if (filter->count == 0 ||
        (filter->options & ~(uint32_t)(OPTION_ANY_SIZE | OPTION_LONG_HASH | OPTION_FIXED)) != 0) {
        return BLOOM_MALFORMED;
    }
    if ((filter->options & OPTION_LONG_HASH) == 0) {
        return BLOOM_TOO_OLD;
    }
    for (const struct bloom_part *part = filter->parts; part < filter->parts + filter->count; part++) {
        if (!is_sound(part)) {
            return BLOOM_MALFORMED;
        }
        if (!is_within_limits(filter, part)) {
            return BLOOM_TOO_LARGE;
        }
        items += part->items;
    }
    return items == filter->items && (filter->expansion > 0 || !bloom_filter_scales(filter))
               ? BLOOM_OK
               : BLOOM_MALFORMED;
}

/* ---- bytes ---- */

/* Returns the number of sub-filters. */
static uint32_t decode_head(struct bloom_filter *filter, const uint8_t bytes[HEAD_BYTES])
{
    filter->items = storage_get_u64(bytes);
    filter->options = storage_get_u32(bytes + 12);
    filter->expansion = storage_get_u32(bytes + 16);
    return storage_get_u32(bytes + 8);
}

static void encode_head(const struct bloom_filter *filter, struct byte_buffer *to)
{
    uint8_t bytes[HEAD_BYTES];
    storage_put_u64(bytes, filter->items);
    storage_put_u32(bytes + 8, filter->count);
    storage_put_u32(bytes + 12, filter->options);
    storage_put_u32(bytes + 16, filter->expansion);
    byte_buffer_append(to, bytes, sizeof bytes);
}

static void decode_parts(struct bloom_filter *filter, const uint8_t *bytes, uint64_t count)
{
    for (; count > 0; count--, bytes += PART_BYTES) {
        struct bloom_part part = {.bytes = storage_get_u64(bytes),
                                  .bits = storage_get_u64(bytes + 8),
                                  .items = storage_get_u64(bytes + 16),
                                  .hashes = storage_get_u32(bytes + 40),
                                  .capacity = storage_get_u64(bytes + 44),
                                  .power = bytes[52]};
        memcpy(&part.error, bytes + 24, sizeof(double));
        memcpy(&part.bits_per_item, bytes + 32, sizeof(double));
        bloom_filter_add_part(filter, part);
    }
}

static void encode_parts(const struct bloom_filter *filter, uint32_t first, struct byte_buffer *to)
{
    for (const struct bloom_part *part = filter->parts + first; part < filter->parts + filter->count;
         part++) {
        uint8_t bytes[PART_BYTES];
        storage_put_u64(bytes, part->bytes);
        storage_put_u64(bytes + 8, part->bits);
        storage_put_u64(bytes + 16, part->items);
        memcpy(bytes + 24, &part->error, sizeof(double));
        memcpy(bytes + 32, &part->bits_per_item, sizeof(double));
        storage_put_u32(bytes + 40, part->hashes);
        storage_put_u64(bytes + 44, part->capacity);
        bytes[52] = part->power;
        byte_buffer_append(to, bytes, sizeof bytes);
    }
}

/* A read that was stopped gives zeros. */
bool bloom_filter_load(struct bloom_filter *filter, const struct pieces *stored)
{
    enum { AT_ONCE = 32 };
    uint8_t bytes[AT_ONCE * PART_BYTES];
    const uint64_t end = stored->size - min_u64(stored->size, HEAD_BYTES);
    pieces_read(stored, end, bytes, HEAD_BYTES);
    for (uint64_t left = decode_head(filter, bytes), count; left > 0 && left * PART_BYTES < end;
         left -= count) {
        count = min_u64(left, AT_ONCE);
        pieces_read(stored, end - left * PART_BYTES, bytes, count * PART_BYTES);
        decode_parts(filter, bytes, count);
    }
    return filter->count > 0 && bloom_filter_size(filter) == stored->size &&
           bloom_filter_check(filter) == BLOOM_OK;
}

void bloom_filter_write_tail(const struct bloom_filter *filter, uint32_t first, struct byte_buffer *to)
{
    encode_parts(filter, first, to);
    encode_head(filter, to);
}

enum bloom_verdict bloom_filter_read_head(struct bloom_filter *filter, struct argument bytes)
{
    const uint64_t count = bytes.size < HEAD_BYTES ? 0 : decode_head(filter, bytes.bytes);
    if (count > BLOOM_PARTS_MAX || bytes.size != HEAD_BYTES + count * PART_BYTES) {
        return BLOOM_MALFORMED;
    }
    decode_parts(filter, bytes.bytes + HEAD_BYTES, count);
    return bloom_filter_check(filter);
}

void bloom_filter_write_head(const struct bloom_filter *filter, struct byte_buffer *to)
{
    encode_head(filter, to);
    encode_parts(filter, 0, to);
}
