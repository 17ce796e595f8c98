/* json_number.c: see json_number.h. */
#include "json_number.h"

#include "number_parse.h"

#include <math.h>

struct json_number json_number_read(struct argument text)
{
    struct json_number number = {.kind = JSON_DOUBLE};
    uint64_t large;
    if (number_parse_int64(text.bytes, text.size, &number.integer)) {
        return (struct json_number){JSON_INTEGER, number.integer, (double)number.integer};
    }
    if (number_parse_uint64(text.bytes, text.size, &large)) {
        return (struct json_number){JSON_LARGE_INTEGER, (int64_t)large, (double)large};
    }
    (void)double_text_read_loosely(text.bytes, text.size, &number.real);
    return number;
}

size_t json_number_write(char to[JSON_NUMBER_BYTES_MAX], struct json_number number)
{
    return number.kind == JSON_DOUBLE    ? double_text_write_json(to, number.real)
           : number.kind == JSON_INTEGER ? number_write_int64(to, number.integer)
                                         : number_write_uint64(to, (uint64_t)number.integer);
}

int json_number_compare(struct json_number left, struct json_number right)
{
    if (left.kind == JSON_DOUBLE || right.kind == JSON_DOUBLE) {
        return (left.real > right.real) - (left.real < right.real);
    }
    return left.kind != right.kind ? (int)left.kind - (int)right.kind
                                   : (left.integer > right.integer) - (left.integer < right.integer);
}

bool json_number_compute(struct json_number *number, struct json_number by, bool multiplies)
{
    if (number->kind == JSON_INTEGER && by.kind == JSON_INTEGER) {
        int64_t result;
        const bool overflows = multiplies ? __builtin_mul_overflow(number->integer, by.integer, &result)
                                          : __builtin_add_overflow(number->integer, by.integer, &result);
        *number = (struct json_number){JSON_INTEGER, result, (double)result};
        return !overflows;
    }
    *number =
        (struct json_number){JSON_DOUBLE, 0, multiplies ? number->real * by.real : number->real + by.real};
    return isfinite(number->real);
}
