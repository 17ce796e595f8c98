/* rdb_cbor.c: see rdb_cbor.h. */
#include "rdb_cbor.h"

#include "byte_cursor.h"
#include "json_number.h"
#include "json_string.h"

#include <math.h>

enum { CBOR_UNSIGNED, CBOR_NEGATIVE, CBOR_BYTES, CBOR_TEXT, CBOR_ARRAY, CBOR_MAP, CBOR_TAG, CBOR_SIMPLE };

struct cbor {
    struct cursor from;
    struct byte_buffer *to;
    size_t bytes_max;
    struct json_work *work;
};

struct cbor_head {
    unsigned major;
    size_t width; /* of the number; 0: it is in the first byte */
    uint64_t number;
};

static struct cbor_head read_cbor_head(struct cbor *cbor)
{
    enum { ONE_BYTE = 24, EIGHT_BYTES = 27 };
    const unsigned first = (unsigned)take_number(&cbor->from, 1), rest = first % 32;
    struct cbor_head head = {.major = first / 32, .number = rest};
    if (rest > EIGHT_BYTES) {
        cbor->from.failed = true;
    } else if (rest >= ONE_BYTE) {
        head.width = (size_t)1 << (rest - ONE_BYTE);
        head.number = __builtin_bswap64(take_number(&cbor->from, head.width)) >> (64 - 8 * head.width);
    }
    return head;
}

static bool cbor_goes_on(const struct cbor *cbor)
{
    return cbor->from.failed ? json_work_fail(cbor->work, "ERR its CBOR is malformed")
           : byte_buffer_size(cbor->to) > cbor->bytes_max ? json_work_fail(cbor->work, JSON_ERROR_MEMORY)
                                                          : cbor->work->error == NULL;
}

static void print_word(const struct cbor *cbor, const char *word)
{
    byte_buffer_append(cbor->to, word, strlen(word));
}

/* This work has no limit but the size of the text. */
static void note_cbor_work(const struct cbor *cbor, uint64_t work)
{
    if (!pace_note(cbor->work->pace, work)) {
        (void)json_work_fail(cbor->work, JSON_ERROR_STOPPED);
    }
}

static void print_integer(const struct cbor *cbor, uint64_t size, bool is_negative)
{
    char digits[24], *first = digits + sizeof digits;
    do {
        *--first = (char)('0' + size % 10);
    } while ((size /= 10) > 0);
    print_word(cbor, is_negative ? "-" : "");
    byte_buffer_append(cbor->to, first, (size_t)(digits + sizeof digits - first));
    note_cbor_work(cbor, PACE_STEP);
}

static double widen_half(uint64_t bits)
{
    const uint64_t exponent = bits >> 10 & 31, fraction = bits & 1023;
    const double size =
        exponent == 31 ? HUGE_VAL
                       : (double)(exponent == 0 ? fraction : (1024 + fraction) << (exponent - 1)) * 0x1p-24;
    return bits >> 15 != 0 ? -size : size;
}

static void print_float(struct cbor *cbor, uint64_t bits, size_t width)
{
    enum { FLOAT_WORK = 16384 }; /* to print one with an extreme exponent */
    char text[JSON_NUMBER_BYTES_MAX];
    float single;
    double real;
    memcpy(&single, &(uint32_t){(uint32_t)bits}, sizeof single);
    memcpy(&real, &bits, sizeof real);
    real = width == sizeof real ? real : width == sizeof single ? single : widen_half(bits);
    cbor->from.failed |= !isfinite(real);
    if (!cbor->from.failed) {
        byte_buffer_append(cbor->to, text,
                           json_number_write(text, (struct json_number){.kind = JSON_DOUBLE, .real = real}));
    }
    note_cbor_work(cbor, FLOAT_WORK);
}

/* The parser checks its UTF-8 afterwards. */
static void print_string(struct cbor *cbor, struct cbor_head head)
{
    const uint8_t *bytes = take_bytes(&cbor->from, head.major == CBOR_TEXT ? head.number : SIZE_MAX);
    print_word(cbor, "\"");
    for (size_t i = 0; i < head.number && cbor_goes_on(cbor); i++) {
        uint8_t *to = byte_buffer_reserve(cbor->to, JSON_ESCAPE_BYTES_MAX);
        *to = bytes[i];
        byte_buffer_commit(cbor->to,
                           bytes[i] < 128 ? (size_t)(json_string_write_character(to, bytes[i]) - to) : 1);
        if (i % PACE_STEP == 0) {
            note_cbor_work(cbor, PACE_LOOKUP);
        }
    }
    print_word(cbor, "\"");
}

/* A tag's two lowest bits give the width. bfloat16 is the upper half of a float. */
static void print_typed_array(struct cbor *cbor, uint64_t tag)
{
    enum { TAG_OF_BFLOAT = 65536 };
    const bool is_unsigned = tag == 64 || (tag >= 69 && tag <= 71),
               is_signed = tag == 72 || (tag >= 77 && tag <= 79),
               is_float = tag == TAG_OF_BFLOAT || (tag >= 84 && tag <= 86);
    const size_t width = (size_t)(is_float ? 2 : 1) << tag % 4;
    const struct cbor_head head = read_cbor_head(cbor);
    cbor->from.failed |=
        !(is_unsigned || is_signed || is_float) || head.major != CBOR_BYTES || head.number % width != 0;
    print_word(cbor, "[");
    for (uint64_t i = 0; i < head.number / width && cbor_goes_on(cbor); i++) {
        const uint64_t bits = take_number(&cbor->from, width), sign = UINT64_C(1) << (8 * width - 1);
        const bool is_negative = is_signed && bits >= sign;
        print_word(cbor, i > 0 ? "," : "");
        if (tag == TAG_OF_BFLOAT) {
            print_float(cbor, bits << 16, sizeof(float));
        } else if (is_float) {
            print_float(cbor, bits, width);
        } else {
            print_integer(cbor, is_negative ? 2 * sign - bits : bits, is_negative);
        }
    }
    print_word(cbor, "]");
}

static void print_leaf(struct cbor *cbor, struct cbor_head head)
{
    enum { SIMPLE_FALSE = 20, SIMPLE_TRUE, SIMPLE_NULL };
    if (head.major == CBOR_UNSIGNED) {
        print_integer(cbor, head.number, false);
    } else if (head.major == CBOR_NEGATIVE && head.number <= INT64_MAX) {
        print_integer(cbor, head.number + 1, true);
    } else if (head.major == CBOR_TAG) {
        print_typed_array(cbor, head.number);
    } else if (head.major != CBOR_SIMPLE) {
        print_string(cbor, head);
    } else if (head.width > 1) {
        print_float(cbor, head.number, head.width);
    } else {
        cbor->from.failed |= head.width != 0 || head.number < SIMPLE_FALSE || head.number > SIMPLE_NULL;
        print_word(cbor, head.number == SIMPLE_FALSE  ? "false"
                         : head.number == SIMPLE_TRUE ? "true"
                                                      : "null");
    }
}

bool rdb_cbor_to_text(struct json_work *work, struct argument bytes, size_t bytes_max, struct byte_buffer *to)
{
    struct cbor cbor = {{bytes.bytes, bytes.size, false}, to, bytes_max, work};
    struct cbor_head open[JSON_DEPTH_MAX]; /* `number`: the members that are still to begin */
    for (size_t depth = 0; cbor_goes_on(&cbor); note_cbor_work(&cbor, PACE_STEP)) {
        const struct cbor_head head = read_cbor_head(&cbor);
        const bool opens = head.major == CBOR_ARRAY || head.major == CBOR_MAP;
        if (!opens) {
            print_leaf(&cbor, head);
        } else if (depth == JSON_DEPTH_MAX) {
            return json_work_fail(work, JSON_ERROR_TOO_DEEP);
        } else {
            open[depth++] = head;
            print_word(&cbor, head.major == CBOR_MAP ? "{" : "[");
        }
        while (depth > 0 && open[depth - 1].number == 0) {
            print_word(&cbor, open[--depth].major == CBOR_MAP ? "}" : "]");
        }
        if (depth == 0) {
            break;
        }
        open[depth - 1].number--;
        print_word(&cbor, opens && head.number > 0 ? "" : ",");
        if (open[depth - 1].major == CBOR_MAP) {
            print_string(&cbor, read_cbor_head(&cbor));
            print_word(&cbor, ":");
        }
    }
    cbor.from.failed |= cbor.from.left > 0;
    return cbor_goes_on(&cbor);
}
