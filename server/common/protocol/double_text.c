/* double_text.c: see double_text.h. Common numbers take integer arithmetic. The others go through the C
 * library, which rounds exactly in both directions. */
#include "double_text.h"

#include "byte_buffer.h"
#include "number_parse.h"

#include <assert.h>
#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    EXACT_DIGITS = 15,  /* so many always fit into a double */
    ENOUGH_DIGITS = 17, /* so many tell any two apart */
    FRACTION_BITS = 52,
    EXPONENT_OF_INTEGERS = 1075, /* with this one in its bits, the significand counts ones */
};

/* ---- reading ---- */

/* Few digits, and perhaps a point. Both sides of the division are exact, so it rounds as strtod() does. */
static bool read_short(const uint8_t *bytes, size_t size, double *value)
{
    const size_t begin = size > 0 && bytes[0] == '-' ? 1 : 0;
    int64_t digits = 0, divisor = 1;
    bool has_point = false;
    if (size == begin || size - begin > EXACT_DIGITS) {
        return false;
    }
    for (size_t i = begin; i < size; i++) {
        if (bytes[i] >= '0' && bytes[i] <= '9') {
            digits = digits * 10 + (bytes[i] - '0');
            divisor *= has_point ? 10 : 1;
        } else if (bytes[i] == '.' && i > begin && !has_point) {
            has_point = true;
        } else {
            return false;
        }
    }
    const double magnitude = (double)digits / (double)divisor;
    *value = begin == 0 ? magnitude : -magnitude;
    return true;
}

/* False: the text is not wholly a number. *is_lost: it is beyond the range of doubles. */
static bool read_any(const uint8_t *bytes, size_t size, double *value, bool *is_lost)
{
    struct byte_buffer copy = {0};
    char *text = (char *)byte_buffer_reserve(&copy, size + 1), *end;
    const locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    assert(plain != (locale_t)0 && size > 0);
    memcpy(text, bytes, size);
    text[size] = '\0';
    errno = 0;
    *value = strtod_l(text, &end, plain);
    *is_lost = errno == ERANGE && (isinf(*value) || *value == 0);
    const bool is_number = end == text + size && !isnan(*value);
    freelocale(plain);
    byte_buffer_deinit(&copy);
    return is_number;
}

bool double_text_read(const uint8_t *bytes, size_t size, double *value)
{
    bool is_lost;
    return read_short(bytes, size, value) ||
           (size > 0 && bytes[0] > ' ' && read_any(bytes, size, value, &is_lost) && !is_lost);
}

bool double_text_read_loosely(const uint8_t *bytes, size_t size, double *value)
{
    bool is_lost;
    size = size == 0 ? 0 : strnlen((const char *)bytes, size);
    *value = 0;
    return size == 0 || read_short(bytes, size, value) || read_any(bytes, size, value, &is_lost);
}

/* ---- the fewest digits ---- */

/* digits * 10^exponent */
struct decimal {
    uint64_t digits;
    int exponent;
};

/* For significand / 2^shift, which is no integer. Steele and White's way: digits are added until the rest is
 * less than half of the gap to the next double. */
static struct decimal shorten_fraction(uint64_t significand, unsigned shift)
{
    typedef unsigned __int128 wide;
    const unsigned point = shift + 2;
    const wide one = (wide)1 << point, scaled = (wide)significand << 2;
    wide rest = scaled & (one - 1), above = 2;
    wide below = significand == UINT64_C(1) << FRACTION_BITS ? 1 : 2;
    struct decimal decimal = {.digits = (uint64_t)(scaled >> point)};
    while (rest >= below && rest + above <= one) {
        rest *= 10;
        below *= 10;
        above *= 10;
        decimal.digits = decimal.digits * 10 + (uint64_t)(rest >> point);
        decimal.exponent--;
        rest &= one - 1;
    }
    const bool is_nearer_above = 2 * rest > one || (2 * rest == one && decimal.digits % 2 == 1);
    decimal.digits += rest >= below || (rest + above > one && is_nearer_above) ? 1 : 0;
    return decimal;
}

static bool reads_as(struct decimal decimal, double value)
{
    char text[2 * NUMBER_TEXT_BYTES_MAX + 1];
    double read;
    size_t size = number_write_uint64(text, decimal.digits);
    text[size++] = 'e';
    size += number_write_int64(text + size, decimal.exponent);
    return double_text_read((const uint8_t *)text, size, &read) && read == value;
}

static struct decimal round_to(double value, int digits_count)
{
    char text[2 * DOUBLE_TEXT_BYTES_MAX];
    struct decimal decimal = {0};
    const char *at = text;
    snprintf(text, sizeof text, "%.*e", digits_count - 1, value);
    for (; *at != 'e'; at++) {
        decimal.digits =
            *at >= '0' && *at <= '9' ? decimal.digits * 10 + (uint64_t)(*at - '0') : decimal.digits;
    }
    decimal.exponent = (int)strtol(at + 1, NULL, 10) - (digits_count - 1);
    return decimal;
}

/* By halving: if some number of digits is enough, more are, too. Above a power of two the gap is wider, so
 * the next decimal may fit where the nearest does not. */
static struct decimal shorten_any(double value)
{
    struct decimal shortest = round_to(value, ENOUGH_DIGITS);
    for (int too_few = 0, enough = ENOUGH_DIGITS; enough - too_few > 1;) {
        const int tried = enough > EXACT_DIGITS ? enough - 1 : (too_few + enough) / 2;
        const struct decimal nearest = round_to(value, tried), next = {nearest.digits + 1, nearest.exponent};
        const bool is_nearest = reads_as(nearest, value);
        if (is_nearest || reads_as(next, value)) {
            shortest = is_nearest ? nearest : next;
            enough = tried;
        } else {
            too_few = tried;
        }
    }
    return shortest;
}

/* For a number above 0 that is no small integer. */
static struct decimal shorten(double value)
{
    enum { SHIFT_MAX = 120 }; /* ten times the rest fits into 128 bits */
    const uint64_t hidden = UINT64_C(1) << FRACTION_BITS;
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    const int shift = EXPONENT_OF_INTEGERS - (int)(bits >> FRACTION_BITS);
    struct decimal decimal = shift > 0 && shift <= SHIFT_MAX
                                 ? shorten_fraction((bits & (hidden - 1)) | hidden, (unsigned)shift)
                                 : shorten_any(value);
    for (; decimal.digits % 10 == 0; decimal.digits /= 10) {
        decimal.exponent++;
    }
    return decimal;
}

/* ---- writing ---- */

static char *put(char *to, const char *bytes, int size)
{
    return (char *)memcpy(to, bytes, (size_t)size) + size;
}

/* Where Redis writes an exponent, and where it does not. Returns the end. */
static char *put_decimal(char *to, struct decimal decimal)
{
    static const char ZEROS[] = "0000000";
    char digits[NUMBER_TEXT_BYTES_MAX];
    const int count = (int)number_write_uint64(digits, decimal.digits);
    const int whole = count + decimal.exponent; /* digits before the point */
    if (decimal.exponent >= 0 && decimal.exponent <= 7) {
        return put(put(to, digits, count), ZEROS, decimal.exponent);
    }
    if (decimal.exponent < 0 && (decimal.exponent > -7 || abs(whole - 1) < 4)) {
        return whole > 0 ? put(put(put(to, digits, whole), ".", 1), digits + whole, count - whole)
                         : put(put(put(to, "0.", 2), ZEROS, -whole), digits, count);
    }
    *to++ = digits[0];
    to = count > 1 ? put(put(to, ".", 1), digits + 1, count - 1) : to;
    to = put(to, whole > 0 ? "e+" : "e-", 2);
    return to + number_write_int64(to, abs(whole - 1));
}

size_t double_text_write(char to[DOUBLE_TEXT_BYTES_MAX], double value)
{
    const double magnitude = signbit(value) ? -value : value;
    char *at = signbit(value) && !isnan(value) ? put(to, "-", 1) : to;
    if (magnitude <= 0x1p62 && magnitude == (double)(int64_t)magnitude) {
        at += number_write_int64(at, (int64_t)magnitude);
    } else if (isfinite(value)) {
        at = put_decimal(at, shorten(magnitude));
    } else {
        at = put(at, isnan(value) ? "nan" : "inf", 3);
    }
    return (size_t)(at - to);
}

size_t double_text_write_json(char to[DOUBLE_TEXT_BYTES_MAX], double value)
{
    static const char ZEROS[] = "000000000000000";
    const double magnitude = signbit(value) ? -value : value;
    const bool is_exact = magnitude < 0x1p53 && magnitude == (double)(int64_t)magnitude;
    assert(isfinite(value));
    const struct decimal decimal =
        is_exact ? (struct decimal){.digits = (uint64_t)magnitude} : shorten(magnitude);
    char digits[NUMBER_TEXT_BYTES_MAX], *at = signbit(value) ? put(to, "-", 1) : to;
    const int count = (int)number_write_uint64(digits, decimal.digits), whole = count + decimal.exponent;
    if (whole > 16 || whole < -4) {
        at = put(at, digits, 1);
        at = put(count > 1 ? put(put(at, ".", 1), digits + 1, count - 1) : at, "e", 1);
        at += number_write_int64(at, whole - 1);
    } else if (decimal.exponent >= 0) {
        at = put(put(put(at, digits, count), ZEROS, decimal.exponent), ".0", 2);
    } else {
        at = whole > 0 ? put(put(put(at, digits, whole), ".", 1), digits + whole, count - whole)
                       : put(put(put(at, "0.", 2), ZEROS, -whole), digits, count);
    }
    return (size_t)(at - to);
}
