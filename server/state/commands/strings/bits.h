/* bits.h: a string of bytes as a string of bits: bit 0 is the highest one of the first byte. Pure functions.
 */
#ifndef BITS_H
#define BITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BITS_NOT_FOUND UINT64_MAX

enum bits_operation { BITS_AND, BITS_OR, BITS_XOR };

/* False beyond the end. */
bool bits_get(const uint8_t *bytes, size_t size, uint64_t offset);
void bits_set(uint8_t *bytes, uint64_t offset, bool value);
/* How many of the bits from `first` to `last`, both included, are 1. Both have to be there. */
uint64_t bits_count(const uint8_t *bytes, uint64_t first, uint64_t last);
/* The first one from `first` to `last`, both included, that is `value`; or BITS_NOT_FOUND. */
uint64_t bits_find(const uint8_t *bytes, uint64_t first, uint64_t last, bool value);
/* to = to OPERATION from, over `size` bytes. */
void bits_combine(enum bits_operation operation, uint8_t *to, const uint8_t *from, size_t size);
void bits_invert(uint8_t *bytes, size_t size);

#endif
