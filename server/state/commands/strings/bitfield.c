/* bitfield.c: see bitfield.h. */
#include "bitfield.h"

#include <assert.h>

/* The lower bits of `bits` as a value of the type. */
static int64_t value_of(struct bitfield_type type, uint64_t bits)
{
    const unsigned unused = 64u - type.width;
    return type.is_signed ? (int64_t)(bits << unused) >> unused : (int64_t)(bits << unused >> unused);
}

/* A field lies in up to nine bytes; this is its part in the byte at `offset`, if `left` bits are still to
 * come. */
struct part {
    unsigned width, shift;
};

static struct part part_at(uint64_t offset, unsigned left)
{
    const unsigned room = 8 - offset % 8;
    const unsigned width = left < room ? left : room;
    return (struct part){.width = width, .shift = room - width};
}

int64_t bitfield_get(struct bitfield_type type, const uint8_t *bytes, size_t size, uint64_t offset)
{
    uint64_t bits = 0;
    for (unsigned left = type.width; left > 0;) {
        const struct part part = part_at(offset, left);
        const unsigned byte = offset / 8 < size ? bytes[offset / 8] : 0;
        bits = bits << part.width | (byte >> part.shift & ((1u << part.width) - 1));
        offset += part.width;
        left -= part.width;
    }
    return value_of(type, bits);
}

void bitfield_set(struct bitfield_type type, uint8_t *bytes, uint64_t offset, int64_t value)
{
    for (unsigned left = type.width; left > 0;) {
        const struct part part = part_at(offset, left);
        const unsigned mask = ((1u << part.width) - 1) << part.shift;
        left -= part.width;
        const unsigned bits = (unsigned)((uint64_t)value >> left) << part.shift & mask;
        bytes[offset / 8] = (uint8_t)((bytes[offset / 8] & ~mask) | bits);
        offset += part.width;
    }
}

/* Numbers to be set that are far below the type's range: Redis takes them for too large. */
static bool is_seen_as_above(struct bitfield_type type, int64_t max, int64_t base)
{
    return type.is_signed ? type.width < 64 && base < max - INT64_MAX : base < 0;
}

bool bitfield_add(struct bitfield_type type, enum bitfield_overflow overflow, int64_t base, int64_t increment,
                  int64_t *sum)
{
    assert(type.width >= 1 && type.width <= (type.is_signed ? 64 : 63));
    const int64_t max = (int64_t)(UINT64_MAX >> (64 - type.width) >> (type.is_signed ? 1 : 0));
    const int64_t min = type.is_signed ? -max - 1 : 0;
    int64_t exact;
    const bool is_beyond_all = __builtin_add_overflow(base, increment, &exact);
    const bool is_above = (is_beyond_all ? increment > 0 : exact > max) || is_seen_as_above(type, max, base);
    const bool is_below = !is_above && (is_beyond_all || exact < min);

    *sum = value_of(type, (uint64_t)exact);
    if (!is_above && !is_below) {
        return true;
    }
    if (overflow == BITFIELD_SAT) {
        *sum = is_above ? max : min;
    }
    return overflow != BITFIELD_FAIL;
}
