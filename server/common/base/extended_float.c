/* extended_float.c: see extended_float.h. */
#include "extended_float.h"

#include <assert.h>
#include <string.h>

enum {
    HIGHEST_BIT = 1023,       /* of the largest numbers */
    LOWEST_EXPONENT = -16446, /* what is not above 2^this is nothing */
    /* The first digit of decimal numbers, as a power of 10: */
    HIGHEST_DIGIT = 308, /* higher ones are out of range, whatever follows */
    TINY_DIGIT = -41,    /* these and lower ones are read as TINY_EXPONENT */
    LOWEST_DIGIT = -4951,
    TINY_EXPONENT = -263,
    /* No number from there to there, and none in the middle between two, has more digits. What follows only
     * says that a number is a little larger. */
    DIGITS_MAX = 320,
    WRITTEN_DECIMALS = 17,
    DIGITS_PER_STEP = 9,
    FIVES_PER_STEP = 13,
    WORDS_MAX = 40, /* 10^DIGITS_MAX, and what is divided by 5^361 and has 66 bits left */
};

#define TEN_TO_9   UINT32_C(1000000000)
#define FIVE_TO_13 UINT32_C(1220703125)

typedef unsigned __int128 wide;

/* ---- large integers ------------------------------------------------------------------------------ */

/* Lowest word first; the highest is not 0. */
struct large_integer {
    uint32_t count;
    uint32_t words[WORDS_MAX];
};

static void multiply_and_add(struct large_integer *number, uint32_t factor, uint32_t more)
{
    uint64_t carry = more;
    for (uint32_t i = 0; i < number->count; i++) {
        carry += (uint64_t)number->words[i] * factor;
        number->words[i] = (uint32_t)carry;
        carry >>= 32;
    }
    if (carry > 0) {
        assert(number->count < WORDS_MAX);
        number->words[number->count++] = (uint32_t)carry;
    }
}

/* Returns the remainder. Inlined: dividing by a constant is much faster. */
static inline __attribute__((always_inline)) uint32_t divide(struct large_integer *number, uint32_t divisor)
{
    uint64_t rest = 0;
    for (uint32_t i = number->count; i > 0; i--) {
        rest = rest << 32 | number->words[i - 1];
        number->words[i - 1] = (uint32_t)(rest / divisor);
        rest %= divisor;
    }
    while (number->count > 0 && number->words[number->count - 1] == 0) {
        number->count--;
    }
    return (uint32_t)rest;
}

static uint32_t power(uint32_t base, uint32_t exponent)
{
    uint32_t product = 1;
    while (exponent-- > 0) {
        product *= base;
    }
    return product;
}

static void multiply_by_fives(struct large_integer *number, uint32_t fives)
{
    for (; fives >= FIVES_PER_STEP; fives -= FIVES_PER_STEP) {
        multiply_and_add(number, FIVE_TO_13, 0);
    }
    multiply_and_add(number, power(5, fives), 0);
}

/* True: something was left over. */
static bool divide_by_fives(struct large_integer *number, uint32_t fives)
{
    bool is_inexact = false;
    for (; fives >= FIVES_PER_STEP; fives -= FIVES_PER_STEP) {
        is_inexact |= divide(number, FIVE_TO_13) != 0;
    }
    return (divide(number, power(5, fives)) != 0) | is_inexact;
}

static void shift_words(struct large_integer *number, uint32_t words)
{
    assert(number->count + words <= WORDS_MAX);
    memmove(number->words + words, number->words, number->count * sizeof number->words[0]);
    memset(number->words, 0, words * sizeof number->words[0]);
    number->count += words;
}

/* At least 66 bits of it, if it has as many, and a last one that is 1 when something below was cut off. To be
 * multiplied with 2^exponent. */
static wide take_highest(const struct large_integer *number, bool is_inexact, int32_t *exponent)
{
    enum { WORDS_TAKEN = 3 };
    const uint32_t count = number->count, low = count > WORDS_TAKEN ? count - WORDS_TAKEN : 0;
    wide highest = 0;
    for (uint32_t i = count; i > low; i--) {
        highest = highest << 32 | number->words[i - 1];
    }
    for (uint32_t i = 0; i < low; i++) {
        is_inexact |= number->words[i] != 0;
    }
    *exponent = (int32_t)low * 32 - 1;
    return highest << 1 | is_inexact;
}

/* ---- rounding ------------------------------------------------------------------------------------ */

static int32_t bits_of(wide number)
{
    int32_t bits = 0;
    for (int32_t half = 64; half > 0; half /= 2) {
        if (number >> half != 0) {
            number >>= half;
            bits += half;
        }
    }
    return bits + (int32_t)number;
}

/* number / 2^bits, to the nearest. */
static wide shift_and_round(wide number, int32_t bits)
{
    if (bits <= 0) {
        return number;
    }
    if (bits > 127) {
        return 0; /* numbers have fewer bits than 127 */
    }
    const wide half = (wide)1 << (bits - 1), rest = number & ((half << 1) - 1), quotient = number >> bits;
    return quotient + (rest > half || (rest == half && (quotient & 1) != 0) ? 1 : 0);
}

static struct extended_float round_number(bool is_negative, wide number, int32_t exponent)
{
    const int32_t dropped = bits_of(number) > 64 ? bits_of(number) - 64 : 0;
    number = shift_and_round(number, dropped);
    exponent += dropped;
    const int32_t bits = bits_of(number);
    struct extended_float rounded = {.is_negative = is_negative};
    if (bits > 0) {
        rounded.is_infinite = exponent + bits - 1 > HIGHEST_BIT;
        rounded.significand = (uint64_t)(bits > 64 ? number >> (bits - 64) : number << (64 - bits));
        rounded.exponent = exponent + bits - 64;
    }
    return rounded;
}

/* ---- reading ------------------------------------------------------------------------------------- */

struct text {
    const uint8_t *at;
    const uint8_t *end;
};

/* In any case; `word` is in lower case, and has no other characters than letters but for a '0'. */
static bool take_word(struct text *text, const char *word)
{
    const uint8_t *at = text->at;
    for (; *word != '\0'; word++, at++) {
        const bool is_upper = at < text->end && *at >= 'A' && *at <= 'Z';
        if (at == text->end || *at + (is_upper ? 'a' - 'A' : 0) != *word) {
            return false;
        }
    }
    text->at = at;
    return true;
}

static bool take_sign(struct text *text)
{
    const bool is_negative = text->at < text->end && *text->at == '-';
    text->at += is_negative || (text->at < text->end && *text->at == '+') ? 1 : 0;
    return is_negative;
}

/* -1: the next character is none. */
static int take_digit(struct text *text, int base)
{
    if (text->at == text->end) {
        return -1;
    }
    const uint8_t c = *text->at, letter = c | 0x20;
    const int digit = c >= '0' && c <= '9'             ? c - '0'
                      : letter >= 'a' && letter <= 'f' ? letter - 'a' + 10
                                                       : 99;
    if (digit >= base) {
        return -1;
    }
    text->at++;
    return digit;
}

/* "e-12", if it is there and whole: else it is left, and not the end of a number. */
static int32_t take_exponent(struct text *text, const char *letter)
{
    enum { LARGE = 1000000 }; /* beyond all that the digits of a text could make good */
    struct text tried = *text;
    if (!take_word(&tried, letter)) {
        return 0;
    }
    const bool is_negative = take_sign(&tried);
    int digit = take_digit(&tried, 10);
    int32_t exponent = 0;
    if (digit < 0) {
        return 0;
    }
    for (; digit >= 0; digit = take_digit(&tried, 10)) {
        exponent = exponent < LARGE ? exponent * 10 + digit : LARGE;
    }
    *text = tried;
    return is_negative ? -exponent : exponent;
}

/* The digits of a text, around a point. */
struct digits {
    uint32_t count;
    int32_t behind_point;
};

/* False: there are none. `visit` gets each but the zeros in front. */
static bool take_digits(struct text *text, int base, struct digits *digits,
                        void (*visit)(void *number, uint32_t digit), void *number)
{
    bool found = false, is_behind_point = false;
    *digits = (struct digits){0};
    for (;;) {
        const int digit = take_digit(text, base);
        if (digit >= 0) {
            found = true;
            digits->behind_point += is_behind_point ? 1 : 0;
            if (digit > 0 || digits->count > 0) {
                digits->count++;
                visit(number, (uint32_t)digit);
            }
        } else if (!is_behind_point && text->at < text->end && *text->at == '.') {
            is_behind_point = true;
            text->at++;
        } else {
            return found;
        }
    }
}

struct hexadecimal {
    wide number; /* ends with a 1 when a digit was cut off that is not 0 */
    int32_t exponent;
};

static void add_hexadecimal_digit(void *number, uint32_t digit)
{
    struct hexadecimal *hexadecimal = number;
    if (hexadecimal->number >> 120 != 0) {
        hexadecimal->number |= digit != 0;
        hexadecimal->exponent += 4;
    } else {
        hexadecimal->number = hexadecimal->number << 4 | digit;
    }
}

static bool read_hexadecimal(struct text *text, bool is_negative, struct extended_float *read)
{
    struct hexadecimal number = {0};
    struct digits digits;
    if (!take_digits(text, 16, &digits, add_hexadecimal_digit, &number)) {
        return false;
    }
    const int32_t exponent = take_exponent(text, "p") + number.exponent - 4 * digits.behind_point;
    *read = round_number(is_negative, number.number, exponent);
    return !read->is_infinite && (digits.count == 0 || read->exponent > LOWEST_EXPONENT - 64);
}

struct decimal {
    struct large_integer number;
    uint32_t count;                  /* of digits */
    uint32_t waiting, waiting_count; /* they are added nine at a time */
    int32_t dropped;
    bool is_inexact; /* a digit was dropped that is not 0 */
};

static void add_waiting_digits(struct decimal *decimal)
{
    multiply_and_add(&decimal->number, power(10, decimal->waiting_count), decimal->waiting);
    decimal->waiting = decimal->waiting_count = 0;
}

static void add_decimal_digit(void *number, uint32_t digit)
{
    struct decimal *decimal = number;
    if (decimal->count == DIGITS_MAX) {
        decimal->dropped++;
        decimal->is_inexact |= digit != 0;
        return;
    }
    decimal->count++;
    decimal->waiting = decimal->waiting * 10 + digit;
    if (++decimal->waiting_count == DIGITS_PER_STEP) {
        add_waiting_digits(decimal);
    }
}

/* decimal * 10^exponent, which is in range or nearly. */
static struct extended_float round_decimal(bool is_negative, struct decimal *decimal, int32_t exponent)
{
    struct large_integer *number = &decimal->number;
    int32_t lower = 0, binary = exponent;
    bool is_inexact = decimal->is_inexact;
    if (exponent >= 0) {
        multiply_by_fives(number, (uint32_t)exponent);
    } else {
        /* 5^n has less than 2.33 * n bits. */
        const uint32_t fives = (uint32_t)-exponent, divisor_words = fives * 233 / 3200 + 1;
        const uint32_t words = divisor_words + 4 > number->count ? divisor_words + 4 - number->count : 0;
        shift_words(number, words);
        binary -= (int32_t)words * 32;
        is_inexact |= divide_by_fives(number, fives);
    }
    const wide highest = take_highest(number, is_inexact, &lower);
    return round_number(is_negative, highest, binary + lower);
}

static bool read_decimal(struct text *text, bool is_negative, struct extended_float *read)
{
    struct decimal decimal = {0};
    struct digits digits;
    if (!take_digits(text, 10, &digits, add_decimal_digit, &decimal)) {
        return false;
    }
    add_waiting_digits(&decimal);
    const int32_t exponent = take_exponent(text, "e") - digits.behind_point;
    *read = (struct extended_float){.is_negative = is_negative};
    if (digits.count == 0) {
        return true;
    }
    const int32_t first_digit = exponent + (int32_t)digits.count - 1;
    if (first_digit > HIGHEST_DIGIT || first_digit < LOWEST_DIGIT) {
        return false;
    }
    if (first_digit <= TINY_DIGIT) {
        *read = round_number(is_negative, 1, TINY_EXPONENT);
        return true;
    }
    *read = round_decimal(is_negative, &decimal, exponent + decimal.dropped);
    return !read->is_infinite;
}

bool extended_float_read(const uint8_t *bytes, size_t size, struct extended_float *number)
{
    if (size == 0 || size > EXTENDED_FLOAT_READ_BYTES_MAX) {
        return false;
    }
    struct text text = {bytes, bytes + size};
    const bool is_negative = take_sign(&text);
    if (take_word(&text, "inf")) {
        (void)take_word(&text, "inity");
        *number = (struct extended_float){.is_negative = is_negative, .is_infinite = true};
        return text.at == text.end;
    }
    bool (*read)(struct text *, bool, struct extended_float *) = read_decimal;
    if (take_word(&text, "0x")) {
        read = read_hexadecimal;
    }
    return read(&text, is_negative, number) && text.at == text.end;
}

/* ---- adding -------------------------------------------------------------------------------------- */

struct extended_float extended_float_add(struct extended_float a, struct extended_float b)
{
    enum { GUARD_BITS = 62 }; /* the sum of two numbers of 126 bits fits */
    assert(!a.is_infinite && !b.is_infinite);
    if (a.significand == 0 || b.significand == 0) {
        return b.significand == 0 ? a : b;
    }
    if (a.exponent < b.exponent) {
        const struct extended_float swap = a;
        a = b;
        b = swap;
    }
    const int32_t distance = a.exponent - b.exponent;
    const wide larger = (wide)a.significand << GUARD_BITS, whole = (wide)b.significand << GUARD_BITS;
    const wide part = distance > 127 ? 0 : whole >> distance;
    const bool is_inexact = distance > 127 || part << distance != whole;
    const wide smaller = part | is_inexact;
    const int32_t exponent = a.exponent - GUARD_BITS;
    if (a.is_negative == b.is_negative) {
        return round_number(a.is_negative, larger + smaller, exponent);
    }
    return larger >= smaller ? round_number(a.is_negative, larger - smaller, exponent)
                             : round_number(b.is_negative, smaller - larger, exponent);
}

/* ---- writing ------------------------------------------------------------------------------------- */

/* Right-aligned before `end`; returns where it begins. */
static char *write_digits(char *end, uint64_t number, uint32_t digits_min)
{
    for (; number > 0 || digits_min > 0; number /= 10) {
        *--end = (char)('0' + number % 10);
        digits_min -= digits_min > 0 ? 1 : 0;
    }
    return end;
}

/* 2^64 and more. */
static char *write_large(char *end, struct extended_float number)
{
    struct large_integer integer = {2, {(uint32_t)number.significand, (uint32_t)(number.significand >> 32)}};
    multiply_and_add(&integer, UINT32_C(1) << number.exponent % 32, 0);
    shift_words(&integer, (uint32_t)number.exponent / 32);
    while (integer.count > 0) {
        const uint32_t digits = divide(&integer, TEN_TO_9);
        end = write_digits(end, digits, integer.count > 0 ? DIGITS_PER_STEP : 1);
    }
    return end;
}

/* Less than 2^64: with its decimals it has 121 bits. */
static char *write_small(char *end, struct extended_float number)
{
    const uint64_t ten_to_decimals = UINT64_C(100000000000000000);
    const wide scaled = shift_and_round((wide)number.significand * ten_to_decimals, -number.exponent);
    uint64_t decimals = (uint64_t)(scaled % ten_to_decimals);
    uint32_t decimals_count = WRITTEN_DECIMALS;
    while (decimals_count > 0 && decimals % 10 == 0) {
        decimals /= 10;
        decimals_count--;
    }
    if (decimals_count > 0) {
        end = write_digits(end, decimals, decimals_count);
        *--end = '.';
    }
    return write_digits(end, (uint64_t)(scaled / ten_to_decimals), 1);
}

size_t extended_float_write(char to[EXTENDED_FLOAT_WRITTEN_BYTES_MAX], struct extended_float number)
{
    char *end = to + EXTENDED_FLOAT_WRITTEN_BYTES_MAX;
    assert(!number.is_infinite);
    char *begin = number.exponent > 0 ? write_large(end, number) : write_small(end, number);
    if (number.is_negative && !(end - begin == 1 && *begin == '0')) {
        *--begin = '-';
    }
    const size_t size = (size_t)(end - begin);
    memmove(to, begin, size);
    return size;
}
