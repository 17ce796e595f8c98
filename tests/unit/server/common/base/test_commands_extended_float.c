/* test_commands_extended_float.c: numbers read, added and written. Expected digits are those of INCRBYFLOAT
 * of redis-server 7.0.15 on x86; where "long double" has the same form here, random numbers are compared with
 * it.
 */
#include "extended_float.h"
#include "unit_test.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool read_text(const char *text, struct extended_float *number)
{
    return extended_float_read((const uint8_t *)text, strlen(text), number);
}

static void expect_sum(const char *left, const char *right, const char *expected)
{
    struct extended_float a = {0}, b = {0};
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX + 1];
    assert_true(read_text(left, &a) && read_text(right, &b));
    text[extended_float_write(text, extended_float_add(a, b))] = '\0';
    assert_string_equal(text, expected);
}

TEST(sums_have_the_digits_of_redis)
{
    expect_sum("10.50", "0.1", "10.6");
    expect_sum("0.1", "0.2", "0.3");
    expect_sum("5.0e3", "2.0e2", "5200");
    expect_sum("3", "1.000000000000000005", "4.00000000000000001");
    expect_sum("1", "-1.1", "-0.1");
    expect_sum("17179869184", "1.5", "17179869185.5");
    expect_sum("-0", "0", "0");
    expect_sum("-1e-30", "0", "0");
    expect_sum("0x1.8p3", "0X10", "28");
    expect_sum("9223372036854775807", "1", "9223372036854775808");
    expect_sum("18446744073709551615", "1", "18446744073709551616");
    expect_sum("123456789012345678901234567890", "1", "123456789012345678899921813504");
    expect_sum("0.000000000000000006", "0", "0.00000000000000001");
    expect_sum("0.000003814697265625", "0", "0.00000381469726562"); /* a half goes to the even digit */
    expect_sum("0.000003814697265625", "1e-24", "0.00000381469726563");
    expect_sum("1e23", "-1e23", "0");
}

TEST(what_is_no_number_is_refused)
{
    static const char *const WRONG[] = {"",      " 1",      "1 ",      "abc",  "1e",       "1e+",  ".",
                                        "-",     "+-1",     "0x",      "0x.p", "1,5",      "nan",  "1.5.2",
                                        "1e309", "1e-4960", "infinit", "1x",   "0x1p1024", "\0201"};
    struct extended_float number;
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        if (read_text(WRONG[i], &number)) {
            fail_msg("'%s' is a number", WRONG[i]);
        }
    }
    assert_false(extended_float_read((const uint8_t *)"1\0", 2, &number));
    assert_true(read_text("-Infinity", &number));
    assert_true(number.is_infinite && number.is_negative);
}

TEST(the_range_ends_where_that_of_double_does)
{
    struct extended_float number;
    assert_true(read_text("0x1.fffffffffffffffep1023", &number));
    assert_true(extended_float_add(number, number).is_infinite);
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX];
    number.is_negative = true;
    assert_int_equal(extended_float_write(text, number), EXTENDED_FLOAT_WRITTEN_BYTES_MAX);
    char *zeros = calloc(1, EXTENDED_FLOAT_READ_BYTES_MAX + 2);
    memset(zeros, '0', EXTENDED_FLOAT_READ_BYTES_MAX + 1);
    zeros[1] = '.';
    assert_false(read_text(zeros, &number));
    zeros[EXTENDED_FLOAT_READ_BYTES_MAX] = '\0';
    assert_true(read_text(zeros, &number));
    memset(zeros + 2, '9', EXTENDED_FLOAT_READ_BYTES_MAX - 2);
    assert_true(read_text(zeros, &number));
    assert_true(number.significand == UINT64_C(1) << 63 && number.exponent == -63);
    free(zeros);
}

#if LDBL_MANT_DIG == 64

static uint64_t next_random(uint64_t *random)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*random >> 32) * UINT64_C(0x9E3779B97F4A7C15);
}

static void make_text(char *text, size_t room, uint64_t *random)
{
    const uint64_t digits = next_random(random) >> next_random(random) % 64;
    const char *sign = next_random(random) % 2 == 0 ? "-" : "";
    const int exponent = (int)(next_random(random) % 80) - 50;
    switch (next_random(random) % 5) {
    case 0:
        snprintf(text, room, "%s%llu", sign, (unsigned long long)digits);
        break;
    case 1:
        snprintf(text, room, "%s%llu.%0*llu", sign, (unsigned long long)digits % 1000000,
                 1 + (int)(next_random(random) % 17), (unsigned long long)next_random(random) % 100000);
        break;
    case 2:
        snprintf(text, room, "%s%llue%d", sign, (unsigned long long)digits, exponent);
        break;
    case 3: /* all its digits, of which the last one may be a half */
        snprintf(text, room, "%s%.60Lf", sign, ldexpl((long double)digits, exponent));
        break;
    default:
        snprintf(text, room, "%s0x%llx1p%d", sign, (unsigned long long)digits, exponent);
        break;
    }
}

static void write_sum(char *text, size_t room, const char *left, const char *right)
{
    const volatile long double sum = strtold(left, NULL) + strtold(right, NULL);
    int size = snprintf(text, room, "%.17Lf", sum);
    while (text[size - 1] == '0') {
        size--;
    }
    size -= text[size - 1] == '.' ? 1 : 0;
    text[size] = '\0';
    if (strcmp(text, "-0") == 0) {
        memcpy(text, "0", 2);
    }
}

TEST(random_sums_are_those_of_this_processor)
{
    uint64_t random = 1;
    for (int i = 0; i < 200000; i++) {
        char left[256], right[256], expected[512];
        make_text(left, sizeof left, &random);
        make_text(right, sizeof right, &random);
        write_sum(expected, sizeof expected, left, right);
        expect_sum(left, right, expected);
    }
}

#endif
