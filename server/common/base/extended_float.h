/* extended_float.h: numbers with a significand of 64 bits, read, added and written without the processor's
 * floating point.
 *
 * They have the precision of x86's "long double", in which Redis computes INCRBYFLOAT there. What a processor
 * or a compiler makes of "long double" differs, and every node has to get the same digits. So this is integer
 * arithmetic. Reading, adding and writing round to the nearest, and to the even one of two.
 *
 * Their range is that of "double", up to 2^1024: so a command takes microseconds, and no client gets a number
 * that it cannot hold.
 */
#ifndef EXTENDED_FLOAT_H
#define EXTENDED_FLOAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    EXTENDED_FLOAT_READ_BYTES_MAX = 5119,   /* longer texts are no numbers, as in Redis */
    EXTENDED_FLOAT_WRITTEN_BYTES_MAX = 310, /* the largest has 309 digits */
};

/* significand * 2^exponent. The significand's highest bit is set, unless the number is 0. */
struct extended_float {
    bool is_negative;
    bool is_infinite;
    int32_t exponent;
    uint64_t significand;
};

/* Takes what C's strtold() takes, without blanks around it: "-12.5", "1e3", "0x1.8p3", "inf". False: it is no
 * number, or one that is too large, or so small that strtold() would not tell it from 0. One below 10^-40 is
 * read as another one that small: the sum that is written is the same. */
bool extended_float_read(const uint8_t *bytes, size_t size, struct extended_float *number);
/* Neither may be infinite; the sum may be. */
struct extended_float extended_float_add(struct extended_float a, struct extended_float b);
/* With up to 17 digits behind the point, and no zeros at its end; not infinite. Returns the number of bytes;
 * there is no terminator. */
size_t extended_float_write(char to[EXTENDED_FLOAT_WRITTEN_BYTES_MAX], struct extended_float number);

#endif
