/* json_parse.c: see json_parse.h. One pass, with a stack of the open containers and of their names.
 *
 * The output has room for the whole source, and never gets ahead of it. So no write needs a check.
 */
#include "json_parse.h"

#include "allocate.h"
#include "json_number.h"
#include "json_string.h"
#include "minimum.h"
#include "typed_text.h"

#include <math.h>
#include <stdlib.h>

#define INVALID(what) "ERR invalid JSON: " what

enum { WORD_BYTES = 8, FEW_NAMES = 128, IN_ARRAY = INT32_MAX };

struct name {
    const uint8_t *bytes; /* in the output, with the quotes */
    union {
        uint32_t size;
        uint32_t last_at; /* once equal names are joined: how far behind it the last one is */
    };
    uint32_t member_size;
};

struct parser {
    struct json_work *work;
    const uint8_t *end, *reported;
    struct name *names; /* of all open objects */
    uint32_t names_count, names_capacity, names_taken;
    uint32_t depth, deepest;
    uint32_t first_names[JSON_DEPTH_MAX]; /* of each open container, or IN_ARRAY */
};

/* Apart from the parser, so that it can stay in registers. */
struct cursor {
    const uint8_t *at;
    uint8_t *out;
};

/* ---- equal names ---- */

static uint64_t hash_name(const struct name *name)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = 0;
    uint32_t at = 1;
    for (; name->size - at > WORD_BYTES; at += WORD_BYTES) {
        hash = (hash ^ storage_get_u64(name->bytes + at)) * odd;
        hash ^= hash >> 32;
    }
    hash = (hash ^ storage_get_u64(name->bytes + at) << (WORD_BYTES - (name->size - at)) * 8) * odd;
    return (hash ^ hash >> 32) * odd;
}

static int compare_names(const struct name *left, const struct name *right)
{
    return left->size != right->size ? (left->size < right->size ? -1 : 1)
                                     : memcmp(left->bytes, right->bytes, left->size);
}

/* False also if too many hashes collide: sorting takes O(n log n) with any names. */
static bool are_surely_distinct(struct json_work *work, const struct name *names, uint32_t count)
{
    enum { COLLISIONS_PER_NAME = 2, SPARSE = 4 };
    uint32_t few[SPARSE * FEW_NAMES], i = 0;
    const uint64_t slots_count = (uint64_t)count * (count <= FEW_NAMES ? SPARSE : 2),
                   bytes = slots_count * sizeof *few;
    if (!json_work_take(work, bytes)) {
        return false;
    }
    uint32_t *slots = count <= FEW_NAMES ? memset(few, 0, bytes) : allocate_zeroed(slots_count, sizeof *few);
    for (uint32_t left = COLLISIONS_PER_NAME * count; i < count && json_work_add(work, JSON_STEP_WORK); i++) {
        uint64_t slot = (hash_name(&names[i]) >> 32) * slots_count >> 32;
        for (; slots[slot] != 0 && left > 0 && compare_names(&names[slots[slot] - 1], &names[i]) != 0;
             left--) {
            slot = slot + 1 == slots_count ? 0 : slot + 1;
        }
        if (slots[slot] != 0) {
            break;
        }
        slots[slot] = i + 1;
    }
    if (count > FEW_NAMES) {
        free(slots);
    }
    json_work_give_back(work, bytes);
    return i == count;
}

static int by_place(const void *left, const void *right)
{
    const struct name *a = left, *b = right;
    return (a->bytes > b->bytes) - (a->bytes < b->bytes);
}

static int by_name(const void *left, const void *right)
{
    const int order = compare_names(left, right);
    return order != 0 ? order : by_place(left, right);
}

/* The members end at `end`. Returns where they end afterwards. */
static uint8_t *join_equal_names(struct json_work *work, struct name *names, uint32_t count, uint8_t *end)
{
    const size_t size = (size_t)(end - names[0].bytes);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        names[i].member_size = (uint32_t)((i + 1 < count ? names[i + 1].bytes - 1 : end) - names[i].bytes);
    }
    (void)json_work_sort(work, names, count, sizeof *names, by_name);
    for (uint32_t first = 0, i = 0; i < count && json_work_add(work, names[i].size); i++) {
        if (i + 1 == count || compare_names(&names[i], &names[i + 1]) != 0) {
            names[kept++] = (struct name){.bytes = names[first].bytes,
                                          .last_at = (uint32_t)(names[i].bytes - names[first].bytes),
                                          .member_size = names[i].member_size};
            first = i + 1;
        }
    }
    if (kept == count || !json_work_sort(work, names, kept, sizeof *names, by_place) ||
        !json_work_take(work, size)) {
        return end;
    }
    uint8_t *copy = allocate(size);
    size_t copied = 0;
    for (uint32_t i = 0; i < kept && json_work_add(work, names[i].member_size); i++) {
        if (i > 0) {
            copy[copied++] = ',';
        }
        pace_copy(work->pace, copy + copied, names[i].bytes + names[i].last_at, names[i].member_size);
        copied += names[i].member_size;
    }
    pace_copy(work->pace, end - size, copy, copied);
    free(copy);
    json_work_give_back(work, size);
    return end - size + copied;
}

/* ---- tokens ---- */

static bool refuse(const struct parser *parser, const uint8_t *at, const char *error)
{
    return json_work_fail_at(parser->work, error, at);
}

static inline bool keep_pace(struct parser *parser, const uint8_t *at)
{
    if (at - parser->reported < PACE_SLICE) {
        return true;
    }
    parser->reported += PACE_SLICE;
    return json_work_add(parser->work, 2 * PACE_SLICE);
}

/* The next byte that is no blank; 0 at the end. */
static inline uint8_t peek(struct parser *parser, struct cursor *cursor)
{
    for (; cursor->at < parser->end; cursor->at++) {
        const uint8_t byte = *cursor->at;
        if (byte > ' ' || (byte != ' ' && byte != '\n' && byte != '\t' && byte != '\r') ||
            !keep_pace(parser, cursor->at)) {
            return byte;
        }
    }
    return 0;
}

static inline bool try_copy(struct parser *parser, struct cursor *cursor, uint8_t byte)
{
    if (peek(parser, cursor) != byte) {
        return false;
    }
    cursor->at++;
    *cursor->out++ = byte;
    return true;
}

static struct cursor copy_character(struct parser *parser, struct cursor cursor)
{
    uint32_t character = 0;
    const bool is_escape = *cursor.at == '\\';
    const size_t size = is_escape ? json_string_read_escape(cursor.at, parser->end, &character)
                                  : json_string_character_size(cursor.at, parser->end);
    if (size == 0 || *cursor.at < ' ') {
        (void)refuse(parser, cursor.at,
                     is_escape   ? INVALID("a string has a wrong escape")
                     : size == 0 ? INVALID("a string is not UTF-8")
                                 : INVALID("a string has a control character"));
        return (struct cursor){parser->end, cursor.out};
    }
    return (struct cursor){cursor.at + size, is_escape ? json_string_write_character(cursor.out, character)
                                                       : mempcpy(cursor.out, cursor.at, size)};
}

/* From behind its first quote. */
static inline bool copy_string(struct parser *parser, struct cursor *cursor)
{
    const uint8_t *const end = parser->end;
    do {
        if (end - cursor->at >= WORD_BYTES) {
            const uint64_t word = storage_get_u64(cursor->at);
            const uint64_t stops =
                json_string_stops(word) | (((word - JSON_EACH_BYTE(' ')) | word) & JSON_EACH_BYTE(0x80));
            storage_put_u64(cursor->out, word);
            if (stops == 0) {
                *cursor = (struct cursor){cursor->at + WORD_BYTES, cursor->out + WORD_BYTES};
                continue;
            }
            const unsigned plain = (unsigned)__builtin_ctzll(stops) / 8;
            *cursor = (struct cursor){cursor->at + plain, cursor->out + plain};
        } else if (cursor->at == end) {
            break;
        }
        if (*cursor->at == '"') {
            *cursor->out++ = *cursor->at++;
            return true;
        }
        *cursor = copy_character(parser, *cursor);
    } while (keep_pace(parser, cursor->at));
    return refuse(parser, cursor->at, INVALID("a string has no end"));
}

static inline bool try_copy_either(const struct parser *parser, struct cursor *cursor, uint8_t one,
                                   uint8_t other)
{
    if (cursor->at == parser->end || (*cursor->at != one && *cursor->at != other)) {
        return false;
    }
    *cursor->out++ = *cursor->at++;
    return true;
}

static inline size_t copy_digits(const struct parser *parser, struct cursor *cursor)
{
    const uint8_t *const begin = cursor->at, *const end = parser->end;
    while (cursor->at < end && *cursor->at >= '0' && *cursor->at <= '9') {
        *cursor->out++ = *cursor->at++;
    }
    return (size_t)(cursor->at - begin);
}

static bool copy_number(struct parser *parser, struct cursor *cursor)
{
    enum { SAFE_DIGITS = 200, SAFE_EXPONENT_DIGITS = 2 }; /* these cannot overflow */
    const uint8_t *const begin = cursor->at;
    size_t exponent_digits = 1;
    (void)try_copy_either(parser, cursor, '-', '-');
    const size_t digits = try_copy_either(parser, cursor, '0', '0') ? 1 : copy_digits(parser, cursor);
    const bool lacks_fraction = try_copy_either(parser, cursor, '.', '.') && copy_digits(parser, cursor) == 0;
    if (try_copy_either(parser, cursor, 'e', 'E')) {
        (void)try_copy_either(parser, cursor, '+', '-');
        exponent_digits = copy_digits(parser, cursor);
    }
    if (digits == 0 || lacks_fraction || exponent_digits == 0) {
        return refuse(parser, begin, INVALID("expected a value"));
    }
    return (digits <= SAFE_DIGITS && exponent_digits <= SAFE_EXPONENT_DIGITS) ||
           (json_work_add(parser->work, 2 * JSON_STEP_WORK) &&
            isfinite(json_number_read((struct argument){begin, (size_t)(cursor->at - begin)}).real)) ||
           refuse(parser, begin, INVALID("a number is out of range"));
}

static inline bool copy_word(struct parser *parser, struct cursor *cursor, const char *word)
{
    const size_t size = strlen(word);
    if ((size_t)(parser->end - cursor->at) < size || memcmp(cursor->at, word, size) != 0) {
        return refuse(parser, cursor->at, INVALID("expected a value"));
    }
    *cursor = (struct cursor){cursor->at + size, mempcpy(cursor->out, word, size)};
    return true;
}

static bool copy_scalar(struct parser *parser, struct cursor *cursor, uint8_t first)
{
    if (first == '"') {
        *cursor->out++ = *cursor->at++;
        return copy_string(parser, cursor);
    }
    return first == 't'   ? copy_word(parser, cursor, "true")
           : first == 'f' ? copy_word(parser, cursor, "false")
           : first == 'n' ? copy_word(parser, cursor, "null")
                          : copy_number(parser, cursor);
}

/* ---- containers ---- */

static bool copy_name(struct parser *parser, struct cursor *cursor)
{
    enum { NAMES_AT_ONCE = 64 };
    const uint8_t *const begin = cursor->out;
    if (!try_copy(parser, cursor, '"') || !copy_string(parser, cursor)) {
        return refuse(parser, cursor->at, INVALID("expected a name in double quotes"));
    }
    if (parser->names_count == parser->names_taken) {
        if (!json_work_take(parser->work, NAMES_AT_ONCE * sizeof *parser->names)) {
            return false;
        }
        parser->names_taken += NAMES_AT_ONCE;
        parser->names = allocate_reserve(parser->names, &parser->names_capacity, parser->names_taken,
                                         sizeof *parser->names);
    }
    parser->names[parser->names_count++] =
        (struct name){.bytes = begin, .size = (uint32_t)(cursor->out - begin)};
    return try_copy(parser, cursor, ':') || refuse(parser, cursor->at, INVALID("expected a colon"));
}

/* Behind a value: closes containers, up to a comma. False: no value follows. */
static bool copy_ends(struct parser *parser, struct cursor *cursor)
{
    for (; parser->depth > 0; parser->depth--) {
        if (try_copy(parser, cursor, ',')) {
            return keep_pace(parser, cursor->at);
        }
        const uint32_t first = parser->first_names[parser->depth - 1];
        const uint32_t count = first == IN_ARRAY ? 0 : parser->names_count - first;
        if (count > 1 && !are_surely_distinct(parser->work, parser->names + first, count)) {
            cursor->out = join_equal_names(parser->work, parser->names + first, count, cursor->out);
        }
        parser->names_count -= count;
        if (parser->work->error != NULL || !try_copy(parser, cursor, first == IN_ARRAY ? ']' : '}')) {
            return refuse(parser, cursor->at, INVALID("expected a comma or a closing bracket"));
        }
    }
    (void)peek(parser, cursor);
    return cursor->at != parser->end && refuse(parser, cursor->at, INVALID("text follows the value"));
}

/* A scalar, or the start of a container. False: no value follows. */
static bool copy_next(struct parser *parser, struct cursor *cursor)
{
    if (parser->depth > 0 && parser->first_names[parser->depth - 1] != IN_ARRAY &&
        !copy_name(parser, cursor)) {
        return false;
    }
    const uint8_t first = peek(parser, cursor);
    if (first == '[' || first == '{') {
        if (parser->depth == JSON_DEPTH_MAX) {
            return json_work_fail(parser->work, JSON_ERROR_TOO_DEEP);
        }
        parser->first_names[parser->depth++] = first == '[' ? IN_ARRAY : parser->names_count;
        parser->deepest = (uint32_t)max_u64(parser->deepest, parser->depth);
        *cursor->out++ = *cursor->at++;
        if (peek(parser, cursor) != (first == '[' ? ']' : '}')) {
            return true;
        }
    } else if (!copy_scalar(parser, cursor, first)) {
        return false;
    }
    return copy_ends(parser, cursor);
}

/* What the first bytes tell. No such text could be parsed. */
static bool check_beginning(struct json_work *work, struct argument text)
{
    if (work->has_newer_rules && typed_text_mark_size(text.bytes, text.size) > 0) {
        return json_work_fail(work, INVALID("it begins with a byte-order mark. Send UTF-8 without one"));
    }
    if (work->has_newer_rules && typed_text_is_utf16(text.bytes, text.size)) {
        return json_work_fail(work, INVALID("it looks like UTF-16. Send UTF-8"));
    }
    return text.size > 0 || json_work_fail(work, INVALID("expected a value"));
}

bool json_parse(struct json_work *work, struct argument text, struct byte_buffer *to, uint32_t *depth)
{
    if (!check_beginning(work, text) || !json_work_take(work, text.size)) {
        return false;
    }
    uint8_t *const begin =
        byte_buffer_reserve(to, text.size + WORD_BYTES); /* hash_name() reads whole words */
    struct parser parser = {.work = work, .end = text.bytes + text.size, .reported = text.bytes};
    struct cursor cursor = {text.bytes, begin};
    while (copy_next(&parser, &cursor)) {
    }
    json_work_locate(work, text.bytes);
    free(parser.names);
    json_work_give_back(work, parser.names_taken * sizeof *parser.names);
    if (!json_work_add(work, 2 * (uint64_t)(cursor.at - parser.reported)) ||
        cursor.out - begin > JSON_BYTES_MAX) {
        return json_work_fail(work, JSON_ERROR_TOO_LARGE);
    }
    byte_buffer_commit(to, (size_t)(cursor.out - begin));
    if (depth != NULL && parser.deepest > *depth) {
        *depth = parser.deepest;
    }
    return true;
}
