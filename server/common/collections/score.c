/* score.c: see score.h. The bits of a double, sign first, sort as numbers do, but that negative ones run
 * backwards: all their bits are turned, and the sign of the others. */
#include "score.h"

#include "storage_bytes.h"

#define SIGN (UINT64_C(1) << 63)

void score_write(uint8_t bytes[SCORE_BYTES], double score)
{
    const double number = score + 0.0; /* -0 + 0 is 0 */
    uint64_t bits;
    assert(number == number);
    memcpy(&bits, &number, sizeof bits);
    storage_put_u64_big(bytes, (bits & SIGN) != 0 ? ~bits : bits | SIGN);
}

double score_read(const uint8_t bytes[SCORE_BYTES])
{
    const uint64_t sorted = storage_get_u64_big(bytes);
    const uint64_t bits = (sorted & SIGN) != 0 ? sorted & ~SIGN : ~sorted;
    double score;
    memcpy(&score, &bits, sizeof score);
    return score;
}
