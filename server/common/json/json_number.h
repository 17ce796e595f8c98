/* json_number.h: the values of numbers. A document keeps their spelling; only results are written anew. */
#ifndef JSON_NUMBER_H
#define JSON_NUMBER_H

#include "double_text.h"
#include "resp_parser.h"

enum { JSON_NUMBER_BYTES_MAX = DOUBLE_TEXT_BYTES_MAX };

enum json_number_kind {
    JSON_DOUBLE, /* also -0 */
    JSON_INTEGER,
    JSON_LARGE_INTEGER, /* from 2^63 to 2^64 - 1. It computes as a double. */
};

struct json_number {
    enum json_number_kind kind;
    int64_t integer; /* of a large one: less 2^64 */
    double real;     /* of all kinds */
};

/* The text has the form of a JSON number. */
struct json_number json_number_read(struct argument text);
/* As 3, 3.0, 1e16 or 1e-6. It must be finite. Returns the size. */
size_t json_number_write(char to[JSON_NUMBER_BYTES_MAX], struct json_number number);
/* By value, as strcmp(). */
int json_number_compare(struct json_number left, struct json_number right);
/* Adds or multiplies. False: that overflows. */
bool json_number_compute(struct json_number *number, struct json_number by, bool multiplies);

#endif
