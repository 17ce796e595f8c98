/* test_protocol_double_text.c: double_text.c. */
#include "double_text.h"
#include "unit_test.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool read_text(const char *text, double *value)
{
    return double_text_read((const uint8_t *)text, strlen(text), value);
}

static const char *written(double value, char text[DOUBLE_TEXT_BYTES_MAX + 1])
{
    text[double_text_write(text, value)] = '\0';
    return text;
}

TEST(these_texts_come_back_as_they_are)
{
    static const char TEXTS[] =
        "0 -0 1 -17 0.1 -2.5 inf -inf 1700000000.123456 1.7000000001234567e+9 "
        "1234.1234567 0.000001 1e-7 1.5e-6 0.0012345678 1.2345678e-4 1000000000000000000 4611686018427387904 "
        "4611686018427389000 1e+19 123456789012340000000 1e+23 5e-324 1.7976931348623157e+308 "
        "2.2250738585072014e-308 5.684341886080802e-14 0.30000000000000004";
    char text[DOUBLE_TEXT_BYTES_MAX + 1], expected[DOUBLE_TEXT_BYTES_MAX + 1];
    double value;
    int size;
    for (const char *at = TEXTS; sscanf(at, "%32s%n", expected, &size) == 1; at += size) {
        assert_true(read_text(expected, &value));
        assert_string_equal(written(value, text), expected);
    }
}

TEST(ends_of_ranges_are_read_more_loosely)
{
    static const char *const NEVER[] = {"-", ".", "nan", "1 ", "1.2.3", "1e", "x", "--1", "1,5", " "};
    static const char *const LOOSELY[] = {"", " 1", "\t1", "1e999", "-1e-999"};
    double value;
    for (size_t i = 0; i < sizeof NEVER / sizeof NEVER[0]; i++) {
        assert_false(read_text(NEVER[i], &value));
        assert_false(double_text_read_loosely((const uint8_t *)NEVER[i], strlen(NEVER[i]), &value));
    }
    for (size_t i = 0; i < sizeof LOOSELY / sizeof LOOSELY[0]; i++) {
        assert_false(read_text(LOOSELY[i], &value));
        assert_true(double_text_read_loosely((const uint8_t *)LOOSELY[i], strlen(LOOSELY[i]), &value));
        assert_true(value == strtod(LOOSELY[i], NULL));
    }
    assert_false(double_text_read((const uint8_t *)"1\0x", 3, &value));
    assert_true(double_text_read_loosely((const uint8_t *)"1\0x", 3, &value) && value == 1);
    assert_true(read_text("+0x1.8p3", &value) && value == 12);
}

static int count_digits(const char *text)
{
    int count = 0, up_to_last = 0;
    for (; *text != '\0' && *text != 'e'; text++) {
        count += (*text >= '1' && *text <= '9') || (*text == '0' && count > 0);
        up_to_last = *text >= '1' && *text <= '9' ? count : up_to_last;
    }
    return up_to_last;
}

TEST(any_number_reads_back_and_has_no_digit_too_many)
{
    char text[DOUBLE_TEXT_BYTES_MAX + 1], shorter[64];
    uint64_t random = 1;
    for (int i = 0; i < 60000; i++) {
        random = random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        const double significand = (double)(random >> 11);
        const double value = i < 2098     ? ldexp(1, i - 1074)
                             : i % 3 == 0 ? (double)(random >> 40) / 1000
                             : i % 3 == 1 ? ldexp(significand, -(i % 130))
                                          : ldexp(significand, i % 2000 - 1074);
        double read;
        assert_true(read_text(written(value, text), &read) && read == value && strtod(text, NULL) == value);
        if (count_digits(text) > 1 && (value < 0x1p53 || value > 0x1p62)) {
            snprintf(shorter, sizeof shorter, "%.*e", count_digits(text) - 2, value);
            assert_true(strtod(shorter, NULL) != value);
        }
    }
}
