/* stream_print.c: see stream_print.h. */
#include "stream_print.h"

#include "text.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

enum { INDENT = 2, NAME_WIDTH = 23, COLUMNS_MAX = 12, COLUMN_WIDTH_MAX = 60 };

static bool is_container(const struct answer *answer)
{
    return answer->type >= ANSWER_ARRAY;
}

/* Ids and numbers need no quotes. */
static bool append_value(struct byte_buffer *text, const struct answer *value)
{
    if (answer_has_text(value)) {
        const bool is_bare = value->size > 0 && strspn(value->text, "0123456789-") == value->size;
        text_append_escaped(text, value->text, value->size, !is_bare);
    } else if (value->type == ANSWER_INTEGER) {
        text_append_format(text, "%" PRId64, value->integer);
    } else {
        text_append(text, is_container(value) ? "(none)" : "(nil)");
    }
    return value->count == 0;
}

/* Ends a column that began at `start`. */
static void pad(struct byte_buffer *text, size_t start, size_t width)
{
    const size_t size = byte_buffer_size(text) - start;
    text_append_format(text, "%*s  ", size < width ? (int)(width - size) : 0, "");
}

/* ---- entries --------------------------------------------------------------------------------- */

bool stream_print_is_entry(const struct answer *entry)
{
    const struct answer *parts = entry->elements;
    const bool is_claimed =
        entry->count == 4 && parts[2].type == ANSWER_INTEGER && parts[3].type == ANSWER_INTEGER;
    if ((entry->count != 2 && !is_claimed) || !answer_has_text(&parts[0])) {
        return false;
    }
    for (size_t i = 0; i < parts[1].count; i++) {
        if (!answer_has_text(&parts[1].elements[i])) {
            return false;
        }
    }
    return parts[1].type == ANSWER_NIL || (is_container(&parts[1]) && parts[1].count % 2 == 0);
}

bool stream_print_entry(struct byte_buffer *text, const struct answer *entry)
{
    if (!stream_print_is_entry(entry)) {
        return false;
    }
    const struct answer *parts = entry->elements, *fields = &parts[1];
    append_value(text, &parts[0]);
    for (size_t i = 0; i < fields->count; i++) {
        text_append(text, i == 0 ? "  " : i % 2 == 0 ? ", " : " => ");
        text_append_escaped(text, fields->elements[i].text, fields->elements[i].size, true);
    }
    if (entry->count == 4) { /* XREADGROUP CLAIM */
        text_append_format(text, "  (idle: %" PRId64 " ms, deliveries: %" PRId64 ")", parts[2].integer,
                           parts[3].integer);
    }
    text_append(text, fields->type == ANSWER_NIL ? "  (deleted)\n" : "\n");
    return true;
}

/* Entries, or only their ids. */
static bool append_entries(struct byte_buffer *text, const struct answer *entries, int indent)
{
    bool fits = is_container(entries);
    if (entries->count == 0) {
        text_append_format(text, "%*s(none)\n", indent, "");
    }
    for (size_t i = 0; i < entries->count && fits; i++) {
        text_append_format(text, "%*s", indent, "");
        if (!stream_print_entry(text, &entries->elements[i])) {
            fits = append_value(text, &entries->elements[i]);
            text_append(text, "\n");
        }
    }
    return fits;
}

/* ---- tables and records ---------------------------------------------------------------------- */

struct table {
    const struct answer *rows;
    const char *titles[COLUMNS_MAX + 1]; /* up to the first NULL */
    bool has_names;                      /* in each row, one before each value */
};

/* Line 0 has the titles. */
static bool append_cell(struct byte_buffer *text, const struct table *table, size_t line, size_t column)
{
    if (line == 0) {
        text_append_escaped(text, table->titles[column], strlen(table->titles[column]), false);
        return true;
    }
    const struct answer *row = &table->rows->elements[line - 1];
    const size_t slot = table->has_names ? 2 * column + 1 : column;
    const bool is_last = table->titles[column + 1] == NULL;
    return slot < row->count && is_last == (slot + 1 == row->count) &&
           append_value(text, &row->elements[slot]);
}

static bool append_table(struct byte_buffer *text, const struct table *table, int indent)
{
    size_t widths[COLUMNS_MAX] = {0};
    bool fits = table->titles[0] != NULL;
    for (size_t line = 0; line <= table->rows->count; line++) {
        for (size_t i = 0; table->titles[i] != NULL && fits; i++) {
            struct byte_buffer cell = {0};
            fits = append_cell(&cell, table, line, i);
            const size_t width = byte_buffer_size(&cell);
            widths[i] = width > widths[i] && width <= COLUMN_WIDTH_MAX ? width : widths[i];
            byte_buffer_deinit(&cell);
        }
    }
    for (size_t line = 0; line <= table->rows->count && fits; line++) {
        text_append_format(text, "%*s", indent, "");
        for (size_t i = 0; table->titles[i] != NULL; i++) {
            const size_t start = byte_buffer_size(text);
            append_cell(text, table, line, i);
            if (table->titles[i + 1] != NULL) {
                pad(text, start, widths[i]);
            }
        }
        text_append(text, "\n");
    }
    return fits;
}

static bool append_record(struct byte_buffer *text, const struct answer *record, int indent);

/* One of the lists of XINFO STREAM FULL, which is not empty. */
static bool append_list(struct byte_buffer *text, const struct answer *name, const struct answer *list,
                        int indent)
{
    if (answer_is(name, "entries")) {
        return append_entries(text, list, indent);
    }
    if (answer_is(name, "pending")) {
        const struct table of_group = {list, .titles = {"id", "consumer", "delivery-time", "deliveries"}};
        const struct table of_consumer = {list, .titles = {"id", "delivery-time", "deliveries"}};
        return append_table(text, list->elements[0].count == 4 ? &of_group : &of_consumer, indent);
    }
    bool fits = true;
    for (size_t i = 0; i < list->count && fits; i++) {
        text_append(text, i > 0 ? "\n" : "");
        fits = append_record(text, &list->elements[i], indent);
    }
    return fits;
}

/* Names and their values. */
static bool append_record(struct byte_buffer *text, const struct answer *record, int indent)
{
    bool fits = record->count > 0 && record->count % 2 == 0;
    for (size_t i = 0; i < record->count && fits; i += 2) {
        const struct answer *name = &record->elements[i], *value = name + 1;
        if (!answer_has_text(name)) {
            return false;
        }
        text_append_format(text, "%*s", indent, "");
        const size_t start = byte_buffer_size(text);
        text_append_escaped(text, name->text, name->size, false);
        if (value->count > 0 && !stream_print_is_entry(value)) {
            text_append(text, ":\n");
            fits = append_list(text, name, value, indent + INDENT);
            continue;
        }
        pad(text, start, NAME_WIDTH);
        if (!stream_print_entry(text, value)) {
            append_value(text, value);
            text_append(text, "\n");
        }
    }
    return fits;
}

/* ---- replies, which are not empty ------------------------------------------------------------ */

static bool print_range(struct byte_buffer *text, const struct answer *reply)
{
    return append_entries(text, reply, 0);
}

static bool print_read(struct byte_buffer *text, const struct answer *reply)
{
    const bool is_map = reply->type == ANSWER_MAP;
    bool fits = true;
    for (size_t i = 0; i < reply->count && fits; i += is_map ? 2 : 1) {
        const struct answer *pair = is_map ? &reply->elements[i] : reply->elements[i].elements;
        fits = (is_map || reply->elements[i].count == 2) && append_value(text, &pair[0]);
        text_append(text, ":\n");
        fits = fits && append_entries(text, &pair[1], INDENT);
    }
    return fits;
}

static bool print_autoclaim(struct byte_buffer *text, const struct answer *reply)
{
    text_append(text, "next: ");
    bool fits = reply->count == 3 && append_value(text, &reply->elements[0]);
    text_append(text, "\nclaimed:\n");
    fits = fits && append_entries(text, &reply->elements[1], INDENT);
    text_append(text, "deleted:\n");
    return fits && append_entries(text, &reply->elements[2], INDENT);
}

static bool print_pending(struct byte_buffer *text, const struct answer *reply)
{
    const struct answer *parts = reply->elements;
    if (reply->count != 4 || parts[0].type != ANSWER_INTEGER) {
        return append_table(text, &(struct table){reply, .titles = {"id", "consumer", "idle", "deliveries"}},
                            0);
    }
    bool fits = true;
    text_append_format(text, "%" PRId64 " pending", parts[0].integer);
    for (size_t i = 1; i <= 2 && parts[0].integer > 0 && fits; i++) {
        text_append(text, i == 1 ? ", from " : " to ");
        fits = append_value(text, &parts[i]);
    }
    text_append(text, "\n");
    const struct table consumers = {&parts[3], .titles = {"consumer", "pending"}};
    return fits && (parts[3].count == 0 || append_table(text, &consumers, 0));
}

static bool print_stream(struct byte_buffer *text, const struct answer *reply)
{
    return append_record(text, reply, 0);
}

static bool print_records(struct byte_buffer *text, const struct answer *reply)
{
    struct table table = {reply, .has_names = true};
    for (size_t i = 0; i < reply->elements[0].count / 2 && i < COLUMNS_MAX; i++) {
        table.titles[i] = reply->elements[0].elements[2 * i].text;
    }
    return append_table(text, &table, 0);
}

static const struct {
    const char *name;
    const char *subcommand;
    bool (*print)(struct byte_buffer *text, const struct answer *reply);
} COMMANDS[] = {
    {"xrange", NULL, print_range},      {"xrevrange", NULL, print_range},
    {"xclaim", NULL, print_range},      {"xread", NULL, print_read},
    {"xreadgroup", NULL, print_read},   {"xautoclaim", NULL, print_autoclaim},
    {"xpending", NULL, print_pending},  {"xinfo", "stream", print_stream},
    {"xinfo", "groups", print_records}, {"xinfo", "consumers", print_records},
    {"feed", "list", print_records},
};

bool stream_print_reply(struct byte_buffer *text, const struct answer *answer,
                        const struct command_argument *arguments, size_t count)
{
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0] && answer->count > 0; i++) {
        const char *subcommand = COMMANDS[i].subcommand;
        if (strcasecmp(arguments[0].bytes, COMMANDS[i].name) == 0 &&
            (subcommand == NULL || (count > 1 && strcasecmp(arguments[1].bytes, subcommand) == 0))) {
            return COMMANDS[i].print(text, answer);
        }
    }
    return false;
}
