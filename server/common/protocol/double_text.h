/* double_text.h: doubles, read and written as Redis 7.2 does it for scores. The locale does not matter, and
 * every machine gets the same numbers and the same texts. */
#ifndef DOUBLE_TEXT_H
#define DOUBLE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DOUBLE_TEXT_BYTES_MAX = 32 };

/* Takes what strtod() takes, without blanks around it: "-12.5", "1e3", "0x1.8p3", "inf". False: it is no
 * number, NaN, too large, or so small that it would become 0. */
bool double_text_read(const uint8_t *bytes, size_t size, double *value);
/* For the ends of ranges. It also takes blanks before the number, and numbers beyond the range of doubles.
 * The text ends at a zero byte, and an empty one is 0. */
bool double_text_read_loosely(const uint8_t *bytes, size_t size, double *value);
/* The fewest digits that read back the same; integers up to 2^62 have all theirs. Returns the number of
 * bytes; there is no terminator. */
size_t double_text_write(char to[DOUBLE_TEXT_BYTES_MAX], double value);
/* A finite one as RedisJSON writes it: 3.0, 0.00001, 1e-6, 1e16. */
size_t double_text_write_json(char to[DOUBLE_TEXT_BYTES_MAX], double value);

#endif
