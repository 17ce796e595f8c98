/* answer_shape.c: see answer_shape.h. */
#include "answer_shape.h"

#include "allocate.h"

#include <stdlib.h>
#include <strings.h>

enum shape { SHAPE_NONE, SHAPE_MAP, SHAPE_SET, SHAPE_PAIRS, SHAPE_SCORES };

struct shape_row {
    const char *command;
    const char *option; /* NULL: always */
    size_t options_at;  /* the first argument that can be an option, without the counted keys */
    enum shape shape;
    bool counts_keys; /* argument 1 is the number of keys */
    bool is_second;   /* a cursor or a key comes first in the reply */
};

static const struct shape_row SHAPE_ROWS[] = {
    {"hgetall", .shape = SHAPE_MAP},
    {"hscan", "novalues", 3, .shape = SHAPE_NONE},
    {"hscan", .shape = SHAPE_MAP, .is_second = true},
    {"hrandfield", "withvalues", 3, .shape = SHAPE_PAIRS}, /* a field may come twice */
    {"smembers", .shape = SHAPE_SET},
    {"sinter", .shape = SHAPE_SET},
    {"sunion", .shape = SHAPE_SET},
    {"sdiff", .shape = SHAPE_SET},
    {"spop", .shape = SHAPE_SET},
    {"zrange", "withscores", 4, .shape = SHAPE_SCORES},
    {"zrevrange", "withscores", 4, .shape = SHAPE_SCORES},
    {"zrangebyscore", "withscores", 4, .shape = SHAPE_SCORES},
    {"zrevrangebyscore", "withscores", 4, .shape = SHAPE_SCORES},
    {"zrandmember", "withscores", 3, .shape = SHAPE_SCORES},
    {"zunion", "withscores", 2, .shape = SHAPE_SCORES, .counts_keys = true},
    {"zinter", "withscores", 2, .shape = SHAPE_SCORES, .counts_keys = true},
    {"zdiff", "withscores", 2, .shape = SHAPE_SCORES, .counts_keys = true},
    {"zpopmin", .shape = SHAPE_SCORES},
    {"zpopmax", .shape = SHAPE_SCORES},
    {"zmpop", .shape = SHAPE_SCORES, .is_second = true},
    {"zscan", .shape = SHAPE_SCORES, .is_second = true},
};

static bool has_option(const struct shape_row *row, const struct command_argument *arguments, size_t count)
{
    const size_t keys_count = row->counts_keys && count > 1 ? strtoul(arguments[1].bytes, NULL, 10) : 0;
    for (size_t i = row->options_at + keys_count; i < count; i++) {
        if (strcasecmp(arguments[i].bytes, row->option) == 0) {
            return true;
        }
        i += strcasecmp(arguments[i].bytes, "match") == 0; /* its pattern is no option */
    }
    return false;
}

static const struct shape_row *find_row(const struct command_argument *arguments, size_t count)
{
    for (size_t i = 0; i < sizeof SHAPE_ROWS / sizeof SHAPE_ROWS[0]; i++) {
        const struct shape_row *row = &SHAPE_ROWS[i];
        if (strcasecmp(arguments[0].bytes, row->command) == 0 &&
            (row->option == NULL || has_option(row, arguments, count))) {
            return row->shape == SHAPE_NONE ? NULL : row;
        }
    }
    return NULL;
}

/* [[a, b], [c, d]] becomes [a, b, c, d]. */
static void maybe_flatten(struct answer *array)
{
    for (size_t i = 0; i < array->count; i++) {
        if (array->elements[i].type != ANSWER_ARRAY || array->elements[i].count != 2) {
            return;
        }
    }
    struct answer *flat = allocate_zeroed(array->count, 2 * sizeof *flat);
    for (size_t i = 0; i < array->count; i++) {
        flat[2 * i] = array->elements[i].elements[0];
        flat[2 * i + 1] = array->elements[i].elements[1];
        free(array->elements[i].elements);
    }
    free(array->elements);
    array->elements = flat;
    array->count *= 2;
}

static void shape_array(struct answer *array, enum shape shape)
{
    if (shape == SHAPE_SET) {
        array->type = ANSWER_SET;
        return;
    }
    maybe_flatten(array);
    if (array->count % 2 != 0) {
        return;
    }
    array->type = shape == SHAPE_MAP ? ANSWER_MAP : ANSWER_PAIRS;
    for (size_t i = 1; shape == SHAPE_SCORES && i < array->count; i += 2) {
        if (array->elements[i].type == ANSWER_STRING && array->elements[i].size > 0) {
            array->elements[i].type = ANSWER_DOUBLE;
        }
    }
}

void answer_shape(struct answer *answer, const struct command_argument *arguments, size_t count)
{
    const struct shape_row *row = answer->type == ANSWER_ARRAY ? find_row(arguments, count) : NULL;
    if (row == NULL || (row->is_second && answer->count != 2)) {
        return;
    }
    struct answer *array = row->is_second ? &answer->elements[1] : answer;
    if (array->type == ANSWER_ARRAY) {
        shape_array(array, row->shape);
    }
}
