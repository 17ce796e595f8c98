/* score.h: scores of sorted sets as bytes that memcmp sorts. */
#ifndef SCORE_H
#define SCORE_H

#include <stdint.h>

enum { SCORE_BYTES = 8 };

/* Not for NaN. -0 becomes 0. */
void score_write(uint8_t bytes[SCORE_BYTES], double score);
double score_read(const uint8_t bytes[SCORE_BYTES]);

#endif
