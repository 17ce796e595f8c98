/* bitfield.h: integers of 1 to 64 bits at any place of a string of bytes, highest bit first, as BITFIELD sees
 * them. Pure functions.
 */
#ifndef BITFIELD_H
#define BITFIELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Unsigned ones have at most 63 bits: each value is an int64_t. */
struct bitfield_type {
    bool is_signed;
    uint8_t width;
};

/* What becomes of a result that the type cannot hold. */
enum bitfield_overflow {
    BITFIELD_WRAP, /* its lower bits stay */
    BITFIELD_SAT,  /* the nearest that fits */
    BITFIELD_FAIL, /* nothing */
};

/* What lies beyond the end reads as 0. */
int64_t bitfield_get(struct bitfield_type type, const uint8_t *bytes, size_t size, uint64_t offset);
/* The bytes have to be there. */
void bitfield_set(struct bitfield_type type, uint8_t *bytes, uint64_t offset, int64_t value);
/* base + increment, or what becomes of it; false: it does not fit, and that is to fail. */
bool bitfield_add(struct bitfield_type type, enum bitfield_overflow overflow, int64_t base, int64_t increment,
                  int64_t *sum);

#endif
