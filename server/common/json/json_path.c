/* json_path.c: see json_path.h. Recursive descent. An error moves the reader to the end, so all loops
 * stop. */
#include "json_path.h"

#include "allocate.h"
#include "json_compare.h"
#include "json_parse.h"
#include "json_string.h"
#include "minimum.h"

#include <stdlib.h>

#define WRONG_PATH(what)  "ERR invalid path: " what
#define UNSUPPORTED(what) "ERR kvd does not support " what " in JSON paths"

enum { FILTERS_MAX = 8, PARENTHESES_MAX = 64 }; /* inside each other; they bound the stack */

struct reader {
    struct json_path *path;
    struct json_work *work;
    const uint8_t *at, *end;
    unsigned filters, parentheses;
};

/* ---- tokens ---- */

static bool is_digit(uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

static bool is_letter(uint8_t byte)
{
    return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
}

static bool is_among(uint8_t byte, const char *bytes)
{
    return byte != 0 && strchr(bytes, byte) != NULL;
}

/* 0 at the end. */
static uint8_t byte_ahead(const struct reader *reader, size_t distance)
{
    return (size_t)(reader->end - reader->at) > distance ? reader->at[distance] : 0;
}

static uint8_t next_token(struct reader *reader)
{
    while (byte_ahead(reader, 0) == ' ') {
        reader->at++;
    }
    return byte_ahead(reader, 0);
}

static inline bool try_take(struct reader *reader, const char *token)
{
    const size_t size = strlen(token);
    if (next_token(reader) != (uint8_t)token[0] || (size_t)(reader->end - reader->at) < size ||
        memcmp(reader->at, token, size) != 0) {
        return false;
    }
    reader->at += size;
    return true;
}

static void give_up(struct reader *reader, const char *error)
{
    (void)json_work_fail_at(reader->work, error, reader->at);
    reader->at = reader->end;
}

/* What other servers would take here is refused by its name. */
static void refuse_token(struct reader *reader, const char *error)
{
    const uint8_t byte = next_token(reader);
    size_t letters = 0;
    while (is_letter(byte_ahead(reader, letters))) {
        letters++;
    }
    give_up(reader, byte == '=' && byte_ahead(reader, 1) == '~'   ? UNSUPPORTED("=~")
                    : byte == '!' && byte_ahead(reader, 1) != '=' ? UNSUPPORTED("the operator !")
                    : byte_ahead(reader, letters) == '('          ? UNSUPPORTED("functions")
                    : is_among(byte, "+-*/%")                     ? UNSUPPORTED("arithmetic")
                                                                  : error);
}

/* Returns `absent` if there is none. No array is as long as the largest result. */
static int32_t read_integer(struct reader *reader, int32_t absent)
{
    const size_t sign = next_token(reader) == '-' ? 1 : 0;
    uint64_t value = 0;
    if (!is_digit(byte_ahead(reader, sign))) {
        return absent;
    }
    reader->at += sign;
    do {
        value = min_u64(value * 10 + (uint64_t)(*reader->at++ - '0'), JSON_BYTES_MAX);
    } while (value > 0 && is_digit(byte_ahead(reader, 0)));
    return sign == 1 ? -(int32_t)value : (int32_t)value;
}

/* Appends the next character or escape of a string, in the spelling of json_string.h. False: it is none.
 * Older rules know only the escapes of the string's quote and of a backslash. */
static bool try_copy_character(struct reader *reader, uint8_t quote)
{
    struct byte_buffer *texts = &reader->path->texts;
    const bool has_all = reader->work->has_newer_rules, is_escape = *reader->at == '\\';
    const uint8_t next = byte_ahead(reader, 1);
    uint32_t character = *reader->at;
    size_t size = json_string_character_size(reader->at, reader->end);
    if (is_escape && (next == quote || next == '\\' || (has_all && next == '\''))) {
        character = next;
        size = 2;
    } else if (is_escape && has_all) {
        size = json_string_read_escape(reader->at, reader->end, &character);
    }
    if (size > 0) {
        uint8_t *room = byte_buffer_reserve(texts, JSON_ESCAPE_BYTES_MAX);
        const uint8_t *end = *reader->at < 0x80 ? json_string_write_character(room, character)
                                                : mempcpy(room, reader->at, size);
        byte_buffer_commit(texts, (size_t)(end - room));
    }
    reader->at += size;
    return size > 0;
}

static void read_quoted(struct reader *reader)
{
    const uint8_t quote = *reader->at++;
    byte_buffer_append(&reader->path->texts, "\"", 1);
    while (reader->at < reader->end && *reader->at != quote && try_copy_character(reader, quote)) {
    }
    byte_buffer_append(&reader->path->texts, "\"", 1);
    if (byte_ahead(reader, 0) == quote) {
        reader->at++;
    } else {
        give_up(reader, byte_ahead(reader, 0) == '\\'
                            ? WRONG_PATH("a string has a wrong escape. Write a backslash as \\\\")
                            : WRONG_PATH("a string has no end, or is not UTF-8"));
    }
}

/* ---- nodes ---- */

static uint32_t add_node(struct reader *reader, struct json_node node)
{
    struct json_path *path = reader->path;
    path->nodes = allocate_reserve(path->nodes, &path->capacity, path->count + 1, sizeof node);
    path->nodes[path->count] = node;
    return path->count++;
}

/* Its text is all that was added from `at` on. */
static uint32_t add_text_node(struct reader *reader, enum json_node_kind kind, size_t at)
{
    return add_node(
        reader,
        (struct json_node){.kind = kind, .text = {(uint32_t)at, (uint32_t)(reader->path->texts.end - at)}});
}

/* `last`: the parent's last child so far, or 0. Returns the new one. */
static uint32_t add_child(struct reader *reader, uint32_t parent, uint32_t last, uint32_t child)
{
    *(last == 0 ? &reader->path->nodes[parent].child : &reader->path->nodes[last].next) = child;
    return child;
}

/* One of what `read` reads, or a node of this kind with several. */
static uint32_t read_list(struct reader *reader, enum json_node_kind kind, const char *separator,
                          uint32_t (*read)(struct reader *reader))
{
    uint32_t last = read(reader), list = 0;
    while (try_take(reader, separator)) {
        list = list != 0 ? list : add_node(reader, (struct json_node){.kind = kind, .child = last});
        last = add_child(reader, list, last, read(reader));
    }
    return list != 0 ? list : last;
}

/* ---- filters ---- */

static uint32_t read_steps(struct reader *reader, enum json_node_kind start, bool is_behind_dot);
static uint32_t read_or(struct reader *reader);

static uint32_t read_operand(struct reader *reader)
{
    const uint8_t first = next_token(reader), *const begin = reader->at;
    const size_t at = reader->path->texts.end;
    if (try_take(reader, "@") || try_take(reader, "$")) {
        return read_steps(reader, first == '@' ? JSON_FROM_HERE : JSON_FROM_ROOT, false);
    }
    if (is_among(first, "'\"")) {
        read_quoted(reader);
    } else if (is_digit(byte_ahead(reader, first == '-')) || try_take(reader, "true") ||
               try_take(reader, "false") || try_take(reader, "null")) {
        reader->at += first == '-';
        while (is_digit(byte_ahead(reader, 0)) || byte_ahead(reader, 0) == '.') {
            reader->at++;
        }
        (void)json_parse(reader->work, (struct argument){begin, (size_t)(reader->at - begin)},
                         &reader->path->texts, NULL);
    } else {
        refuse_token(reader, WRONG_PATH("expected @, $ or a literal"));
    }
    return add_text_node(reader, JSON_LITERAL, at);
}

static uint32_t read_test(struct reader *reader)
{
    static const struct {
        const char *token;
        unsigned orders;
    } OPERATORS[] = {{"==", JSON_EQUAL | JSON_SAME_MEMBERS},
                     {"!=", JSON_EQUAL | JSON_SAME_MEMBERS},
                     {"<=", JSON_LESS | JSON_EQUAL},
                     {">=", JSON_GREATER | JSON_EQUAL},
                     {"<", JSON_LESS},
                     {">", JSON_GREATER}};
    if (try_take(reader, "(")) {
        if (++reader->parentheses > PARENTHESES_MAX) {
            give_up(reader, "ERR the path has more than 64 levels of parentheses");
        }
        const uint32_t inner = read_or(reader);
        reader->parentheses--;
        if (!try_take(reader, ")")) {
            refuse_token(reader, WRONG_PATH("expected )"));
        }
        return inner;
    }
    const uint32_t left = read_operand(reader);
    for (size_t i = 0; i < sizeof OPERATORS / sizeof *OPERATORS; i++) {
        if (try_take(reader, OPERATORS[i].token)) {
            const uint32_t test = add_node(
                reader, (struct json_node){.kind = JSON_COMPARISON,
                                           .child = left,
                                           .test = {OPERATORS[i].orders, OPERATORS[i].token[0] == '!'}});
            (void)add_child(reader, test, left, read_operand(reader));
            return test;
        }
    }
    return left;
}

static uint32_t read_and(struct reader *reader)
{
    return read_list(reader, JSON_AND, "&&", read_test);
}

static uint32_t read_or(struct reader *reader)
{
    return read_list(reader, JSON_OR, "||", read_and);
}

/* ---- steps ---- */

static uint32_t read_bare_label(struct reader *reader)
{
    struct byte_buffer *texts = &reader->path->texts;
    const size_t at = texts->end;
    size_t size = 0;
    for (uint8_t byte = next_token(reader);
         is_letter(byte) || is_digit(byte) || is_among(byte, "-_`~+#%$^/:");) {
        byte = byte_ahead(reader, ++size);
    }
    uint8_t *label = byte_buffer_reserve(texts, size + 3);
    memcpy(label + 1, reader->at, size);
    label[0] = label[size + 1] = '"';
    label[size + 2] = ':';
    byte_buffer_commit(texts, size + 3);
    reader->at += size;
    if (size == 0) {
        refuse_token(reader, WRONG_PATH("expected a name. Write unusual ones as ['name']"));
    }
    return add_text_node(reader, JSON_LABEL, at);
}

static uint32_t read_quoted_label(struct reader *reader)
{
    const size_t at = reader->path->texts.end;
    if (is_among(next_token(reader), "'\"")) {
        read_quoted(reader);
    } else {
        give_up(reader, WRONG_PATH("expected a name in quotes"));
    }
    byte_buffer_append(&reader->path->texts, ":", 1);
    return add_text_node(reader, JSON_LABEL, at);
}

static uint32_t read_index(struct reader *reader)
{
    const int32_t index = read_integer(reader, INT32_MAX);
    if (index == INT32_MAX) {
        refuse_token(reader, WRONG_PATH("expected an index"));
    }
    return add_node(reader, (struct json_node){.kind = JSON_INDEX, .range = {.from = index}});
}

static uint32_t read_inside_brackets(struct reader *reader)
{
    if (try_take(reader, "*")) {
        return add_node(reader, (struct json_node){.kind = JSON_MEMBERS});
    }
    if (try_take(reader, "?")) {
        if (++reader->filters > FILTERS_MAX) {
            give_up(reader, "ERR the path has more than 8 levels of filters");
        }
        const uint32_t test = read_or(reader);
        reader->filters--;
        return add_node(reader, (struct json_node){.kind = JSON_MEMBERS, .child = test});
    }
    const uint8_t *const begin = reader->at;
    const int32_t from = read_integer(reader, 0);
    if (!try_take(reader, ":")) {
        reader->at = begin;
        return read_list(reader, JSON_UNION, ",",
                         is_among(next_token(reader), "'\"") ? read_quoted_label : read_index);
    }
    const int32_t to = read_integer(reader, JSON_BYTES_MAX),
                  step = try_take(reader, ":") ? read_integer(reader, 1) : 1;
    if (step <= 0) {
        give_up(reader, WRONG_PATH("the step of a slice must be positive"));
    }
    return add_node(reader, (struct json_node){.kind = JSON_SLICE, .range = {from, to, step}});
}

static uint32_t read_step(struct reader *reader)
{
    if (!try_take(reader, "[")) {
        return try_take(reader, "*") ? add_node(reader, (struct json_node){.kind = JSON_MEMBERS})
                                     : read_bare_label(reader);
    }
    const uint32_t step = read_inside_brackets(reader);
    if (!try_take(reader, "]")) {
        refuse_token(reader, WRONG_PATH("expected ]"));
    }
    return step;
}

static uint32_t read_steps(struct reader *reader, enum json_node_kind start, bool is_behind_dot)
{
    const uint32_t operand = add_node(reader, (struct json_node){.kind = start});
    for (uint32_t last = is_behind_dot ? add_child(reader, operand, 0, read_step(reader)) : 0;;) {
        if (try_take(reader, "..")) {
            last =
                add_child(reader, operand, last, add_node(reader, (struct json_node){.kind = JSON_DESCENT}));
        } else if (!try_take(reader, ".") && next_token(reader) != '[') {
            return operand;
        }
        last = add_child(reader, operand, last, read_step(reader));
    }
}

bool json_path_parse(struct json_path *path, struct json_work *work, struct argument text)
{
    *path = (struct json_path){0};
    if (text.size == 0 || text.size > JSON_PATH_BYTES_MAX) {
        return json_work_fail(work, text.size == 0 ? WRONG_PATH("it is empty")
                                                   : "ERR the path has more than 64 KiB");
    }
    const bool had_error = work->error != NULL;
    const bool is_legacy = json_path_is_legacy(text), has_dot = text.bytes[0] == '.';
    struct reader reader = {.path = path, .work = work, .at = text.bytes, .end = text.bytes + text.size};
    reader.at += !is_legacy || (has_dot && text.size == 1);
    (void)read_steps(&reader, JSON_FROM_ROOT, is_legacy && !has_dot);
    if (reader.at < reader.end) {
        refuse_token(&reader, WRONG_PATH("expected . or [. Write unusual names as ['name']"));
    }
    if (!had_error) {
        json_work_locate(work, text.bytes);
    }
    return json_work_add(work, PACE_LOOKUP + text.size * JSON_STEP_WORK / 2);
}

void json_path_deinit(struct json_path *path)
{
    free(path->nodes);
    byte_buffer_deinit(&path->texts);
}

uint64_t json_path_repeats(const struct json_path *path)
{
    uint64_t repeats = 0, descents = 0;
    for (uint32_t i = path->nodes[0].child; i != 0; i = path->nodes[i].next) {
        const struct json_node *step = &path->nodes[i];
        uint64_t ways = step->kind == JSON_DESCENT && descents++ > 0 ? JSON_DEPTH_MAX : 1;
        for (uint32_t k = step->child; step->kind == JSON_UNION && path->nodes[k].next != 0;
             k = path->nodes[k].next) {
            ways++;
        }
        if (step->kind != JSON_LABEL && step->kind != JSON_INDEX) {
            repeats = min_u64(max_u64(repeats, 1) * ways, JSON_MATCHES_MAX);
        }
    }
    return repeats;
}
