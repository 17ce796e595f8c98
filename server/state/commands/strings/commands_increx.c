/* commands_increx.c: INCREX, a counter with bounds and an expiry, as in Redis 8.8. NX and XX are Valkey's.
 *
 * An extended_float holds every integer of 64 bits exactly, and every sum of two. So one calculation serves
 * both BYINT and BYFLOAT.
 */
#include "command_call.h"
#include "command_text.h"
#include "expiry_option.h"
#include "extended_float.h"
#include "key_access.h"
#include "number_parse.h"
#include "string_rows.h"

#include <float.h>
#include <stdio.h>

/* Each may be given once. Those before OPTION_CONDITION have a value. */
enum option {
    OPTION_STEP,
    OPTION_LOWER,
    OPTION_UPPER,
    OPTION_EXPIRY,
    OPTION_CONDITION,
    OPTION_SATURATE,
    OPTION_PERSIST,
    OPTION_ENX,
    OPTIONS_COUNT
};
enum { NUMBERS_COUNT = OPTION_UPPER + 1, SIGNIFICAND_BITS = 64 };

struct increx {
    const struct argument *words[OPTIONS_COUNT]; /* the name of each option; NULL: it was not given */
    struct extended_float numbers[NUMBERS_COUNT];
    bool is_float;
    enum expiry_kind expiry;
    uint64_t expiry_ms;
};

/* ---- numbers ---- */

static bool read_number(struct argument text, bool is_float, struct extended_float *number)
{
    return (is_float || number_parse_int64(text.bytes, text.size, &(int64_t){0})) &&
           extended_float_read(text.bytes, text.size, number);
}

static struct extended_float subtract(struct extended_float left, struct extended_float right)
{
    right.is_negative = !right.is_negative;
    return extended_float_add(left, right);
}

/* One of the two may be infinite. */
static bool is_less(struct extended_float left, struct extended_float right)
{
    if (left.is_infinite || right.is_infinite) {
        return left.is_infinite ? left.is_negative : !right.is_negative;
    }
    const struct extended_float difference = subtract(left, right);
    return difference.is_negative && (difference.is_infinite || difference.significand != 0);
}

/* ---- options ---- */

static enum option find_option(const struct argument *word, enum expiry_kind *expiry)
{
    static const struct {
        const char *word;
        enum option option;
    } WORDS[] = {{"byint", OPTION_STEP},        {"byfloat", OPTION_STEP},    {"lbound", OPTION_LOWER},
                 {"ubound", OPTION_UPPER},      {"nx", OPTION_CONDITION},    {"xx", OPTION_CONDITION},
                 {"saturate", OPTION_SATURATE}, {"persist", OPTION_PERSIST}, {"enx", OPTION_ENX}};
    for (size_t i = 0; i < sizeof WORDS / sizeof *WORDS; i++) {
        if (command_word_is(word, WORDS[i].word)) {
            return WORDS[i].option;
        }
    }
    return expiry_option_is(word, expiry) ? OPTION_EXPIRY : OPTIONS_COUNT;
}

static bool read_words(struct increx *increx, const struct argument *arguments, uint32_t count)
{
    const struct argument **words = increx->words;
    for (uint32_t i = 2; i < count; i++) {
        const enum option option = find_option(&arguments[i], &increx->expiry);
        if (option == OPTIONS_COUNT || words[option] != NULL) {
            return false;
        }
        words[option] = &arguments[i];
        if (option < OPTION_CONDITION && ++i == count) {
            return false;
        }
    }
    increx->is_float = words[OPTION_STEP] != NULL && command_word_is(words[OPTION_STEP], "byfloat");
    return words[OPTION_PERSIST] == NULL || (words[OPTION_EXPIRY] == NULL && words[OPTION_ENX] == NULL);
}

static const char *read_numbers(struct increx *increx, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    static const struct {
        const char *name, *of_integers, *of_floats;
    } DEFAULTS[NUMBERS_COUNT] = {{"Increment", "1", "1"},
                                 {"LBOUND", "-9223372036854775808", "-inf"},
                                 {"UBOUND", "9223372036854775807", "inf"}};
    for (size_t i = 0; i < NUMBERS_COUNT; i++) {
        struct extended_float *number = &increx->numbers[i];
        const char *usual = increx->is_float ? DEFAULTS[i].of_floats : DEFAULTS[i].of_integers;
        if (!read_number(increx->words[i] != NULL ? increx->words[i][1] : argument_of_text(usual),
                         increx->is_float, number)) {
            (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR %s is not %s", DEFAULTS[i].name,
                           increx->is_float ? "a valid float" : "an integer or out of range");
            return buffer;
        }
        if (number->is_infinite && i == OPTION_STEP) {
            return "ERR BYFLOAT increment cannot be Infinity";
        }
        if (number->is_infinite) { /* the largest finite one */
            *number = (struct extended_float){.is_negative = number->is_negative,
                                              .exponent = DBL_MAX_EXP - SIGNIFICAND_BITS,
                                              .significand = UINT64_MAX};
        }
    }
    return is_less(increx->numbers[OPTION_UPPER], increx->numbers[OPTION_LOWER])
               ? "ERR LBOUND can't be greater than UBOUND"
               : NULL;
}

static const char *read_increx(struct increx *increx, const struct command_call *call, uint64_t now_ms,
                               char buffer[COMMAND_ERROR_BYTES_MAX])
{
    *increx = (struct increx){0};
    const char *error =
        read_words(increx, call->arguments, call->count) ? read_numbers(increx, buffer) : ERROR_SYNTAX;
    if (error != NULL) {
        return error;
    }
    if (increx->words[OPTION_EXPIRY] == NULL) {
        return increx->words[OPTION_ENX] != NULL ? "ERR ENX flag requires an expiration" : NULL;
    }
    return expiry_option_read(call->command, increx->expiry, increx->words[OPTION_EXPIRY] + 1, now_ms,
                              &increx->expiry_ms, buffer);
}

const char *command_check_increx(const struct command *command, const struct argument *arguments,
                                 uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    struct increx increx;
    return read_increx(&increx, &(struct command_call){command, arguments, count, 0}, 0, buffer);
}

/* ---- the command ---- */

/* False: the key stays as it is. */
static bool add_within_bounds(const struct increx *increx, struct extended_float *number)
{
    const struct extended_float *given = increx->numbers;
    const struct extended_float sum = extended_float_add(*number, given[OPTION_STEP]);
    const bool is_below = is_less(sum, given[OPTION_LOWER]), is_above = is_less(given[OPTION_UPPER], sum);
    if ((is_below || is_above) && increx->words[OPTION_SATURATE] == NULL) {
        return false;
    }
    *number = is_below ? given[OPTION_LOWER] : is_above ? given[OPTION_UPPER] : sum;
    return true;
}

static void reply_number(struct command_context *context, bool is_float, struct extended_float number)
{
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX];
    int64_t integer;
    if (number.is_infinite) {
        context->refusal = "ERR applied increment would be Infinity";
    } else if (is_float) {
        reply_double_text(context->reply, text, extended_float_write(text, number));
    } else if (number_parse_int64((const uint8_t *)text, extended_float_write(text, number), &integer)) {
        reply_integer(context->reply, integer);
    } else {
        context->refusal = "ERR applied increment would overflow";
    }
}

static void store(struct command_context *context, const struct increx *increx, struct extended_float number,
                  uint64_t expiry_ms)
{
    const struct argument *key = &context->arguments[1];
    const char *event = NULL;
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX];
    if (increx->expiry != EXPIRY_NONE && (increx->words[OPTION_ENX] == NULL || expiry_ms == 0)) {
        expiry_ms = expiry_option_to_store(context, increx->expiry, increx->expiry_ms);
        event = "expire";
    } else if (increx->words[OPTION_PERSIST] != NULL && expiry_ms != 0) {
        expiry_ms = 0;
        event = "persist";
    }
    if (key_store_as(context, increx->is_float ? "incrbyfloat" : "incrby", key, text,
                     extended_float_write(text, number), expiry_ms) &&
        event != NULL) {
        key_event(context, KEY_EVENTS_GENERIC, event, key);
    }
}

static const char *read_value(const struct map_value *value, bool is_float, struct extended_float *number)
{
    if (!read_number((struct argument){value->bytes, value->size}, is_float, number)) {
        return is_float ? "ERR value is not a valid float" : ERROR_NOT_AN_INTEGER;
    }
    return number->is_infinite ? "ERR value cannot be Infinity" : NULL;
}

void command_increx(struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    char buffer[COMMAND_ERROR_BYTES_MAX];
    struct increx increx;
    struct map_value value = {0};
    struct extended_float before = {0};
    const char *error = read_increx(&increx, &call, context->log_time_ms, buffer);
    const bool found = error == NULL && key_find_string(context, &call.arguments[1], &value);
    if (found) {
        error = read_value(&value, increx.is_float, &before);
    }
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const struct argument *condition = increx.words[OPTION_CONDITION];
    struct extended_float after = before;
    const bool changes = (condition == NULL || command_word_is(condition, "xx") == found) &&
                         add_within_bounds(&increx, &after);
    reply_array(context->reply, 2);
    reply_number(context, increx.is_float, after);
    reply_number(context, increx.is_float, subtract(after, before));
    if (changes && context->refusal == NULL) {
        store(context, &increx, after, found ? value.expiry_ms : 0);
    }
}
