/* prometheus_text.c: see prometheus_text.h. */
#include "prometheus_text.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { LINE_BYTES_MAX = 1000, SERIES_MAX = 5000 };

/* The metric whose lines are read, and of a histogram what its buckets have said so far. */
struct page {
    char name[200], kind[20];
    char labels[LINE_BYTES_MAX]; /* without `le` */
    double bound, count, infinite;
    char *series[SERIES_MAX]; /* every line up to its value */
    char *names[SERIES_MAX];
    int series_count, names_count;
};

#define require(condition, line)                                                                             \
    do {                                                                                                     \
        if (!(condition)) {                                                                                  \
            fail_msg("%s: %s", #condition, line);                                                            \
        }                                                                                                    \
    } while (0)

static bool ends_with(const char *text, const char *end)
{
    size_t size = strlen(text), end_size = strlen(end);
    return size >= end_size && strcmp(text + size - end_size, end) == 0;
}

static size_t name_size(const char *at, bool may_have_colons)
{
    size_t size = 0;
    while (isalpha((unsigned char)at[size]) || at[size] == '_' || (may_have_colons && at[size] == ':') ||
           (size > 0 && isdigit((unsigned char)at[size]))) {
        size++;
    }
    return size;
}

static void keep_once(char **list, int *count, const char *text, size_t size)
{
    assert_true(*count < SERIES_MAX);
    for (int i = 0; i < *count; i++) {
        if (strlen(list[i]) == size && memcmp(list[i], text, size) == 0) {
            fail_msg("twice: %.*s", (int)size, text);
        }
    }
    list[(*count)++] = strndup(text, size);
}

/* # HELP name text, then # TYPE name kind: once for each metric, before its lines. */
static void read_comment(struct page *page, const char *line)
{
    const char *name = line + 7;
    size_t size = name_size(name, true);
    require(strncmp(line, "# HELP ", 7) == 0 || strncmp(line, "# TYPE ", 7) == 0, line);
    require(size > 0 && name[size] == ' ' && name[size + 1] != '\0', line);
    if (line[2] == 'H') {
        keep_once(page->names, &page->names_count, name, size);
        snprintf(page->name, sizeof page->name, "%.*s", (int)size, name);
        page->kind[0] = '\0';
        for (const char *at = name; (at = strchr(at, '\\')) != NULL; at += 2) {
            require(at[1] == '\\' || at[1] == 'n', line);
        }
        return;
    }
    require(strlen(page->name) == size && memcmp(page->name, name, size) == 0 && page->kind[0] == '\0', line);
    snprintf(page->kind, sizeof page->kind, "%s", name + size + 1);
    const bool is_counter = strcmp(page->kind, "counter") == 0;
    require(is_counter || strcmp(page->kind, "gauge") == 0 || strcmp(page->kind, "histogram") == 0, line);
    require(is_counter == ends_with(page->name, "_total"), line);
}

/* {name="value",name="value"}; gives what follows, `le` apart from the others. */
static const char *read_labels(const char *at, const char *line, char *others, char *le)
{
    require(*at == '{', line);
    do {
        char *to = le;
        const char *begin = ++at;
        size_t size = name_size(at, false);
        require(size > 0 && at[size] == '=' && at[size + 1] == '"', line);
        if (size != 2 || memcmp(at, "le", 2) != 0) {
            to = others + strlen(others);
        }
        for (at += size + 2; *at != '"'; at++) {
            require((unsigned char)*at >= ' ' && (unsigned char)*at <= '~', line);
            if (*at == '\\') {
                at++;
                require(*at == '\\' || *at == '"' || *at == 'n', line);
            }
        }
        sprintf(to, "%.*s,", (int)(at + 1 - begin), begin);
        at++;
    } while (*at == ',');
    require(*at == '}', line);
    return at + 1;
}

static void read_histogram(struct page *page, const char *line, const char *part, const char *labels,
                           const char *le, double value)
{
    if (strcmp(part, "_bucket") == 0) {
        char *end;
        const double bound = strtod(le + 4, &end);
        require(strncmp(le, "le=\"", 4) == 0 && strcmp(end, "\",") == 0, line);
        if (page->infinite < 0 && page->bound < 0) { /* the first one */
            strcpy(page->labels, labels);
        }
        require(strcmp(page->labels, labels) == 0 && bound > page->bound && value >= page->count, line);
        page->bound = bound;
        page->count = value;
        page->infinite = strcmp(le, "le=\"+Inf\",") == 0 ? value : -1;
        return;
    }
    require(le[0] == '\0' && strcmp(page->labels, labels) == 0 && page->infinite >= 0, line);
    if (strcmp(part, "_count") == 0) {
        require(value == page->infinite, line);
        page->bound = page->count = page->infinite = -1;
    } else {
        require(strcmp(part, "_sum") == 0 && value >= 0, line);
    }
}

static void read_series(struct page *page, const char *line)
{
    char labels[LINE_BYTES_MAX] = "", le[LINE_BYTES_MAX] = "", name[200];
    const size_t size = name_size(line, true);
    const char *at = line + size;
    snprintf(name, sizeof name, "%.*s", (int)size, line);
    require(size > 0 && page->kind[0] != '\0', line);
    require(strncmp(name, page->name, strlen(page->name)) == 0, line);
    if (*at == '{') {
        at = read_labels(at, line, labels, le);
    }
    char *end;
    const double value = strtod(at + 1, &end);
    require(*at == ' ' && end > at + 1 && *end == '\0', line);
    keep_once(page->series, &page->series_count, line, (size_t)(at - line));
    if (strcmp(page->kind, "histogram") == 0) {
        read_histogram(page, line, name + strlen(page->name), labels, le, value);
    } else {
        require(strcmp(name, page->name) == 0 && le[0] == '\0', line);
        require(strcmp(page->kind, "counter") != 0 || value >= 0, line);
    }
}

int prometheus_check(const char *text)
{
    struct page *page = calloc(1, sizeof *page);
    char line[LINE_BYTES_MAX];
    assert_non_null(page);
    page->bound = page->count = page->infinite = -1;
    while (*text != '\0') {
        const size_t size = strcspn(text, "\n");
        assert_true(text[size] == '\n' && size > 0 && size < sizeof line); /* the last line ends, too */
        snprintf(line, sizeof line, "%.*s", (int)size, text);
        if (line[0] == '#') {
            require(page->bound < 0, line); /* the histogram before is complete */
            read_comment(page, line);
        } else {
            read_series(page, line);
        }
        text += size + 1;
    }
    assert_true(page->bound < 0);
    const int count = page->series_count;
    for (int i = 0; i < count; i++) {
        free(page->series[i]);
    }
    for (int i = 0; i < page->names_count; i++) {
        free(page->names[i]);
    }
    free(page);
    return count;
}

double prometheus_value(const char *text, const char *series)
{
    const size_t size = strlen(series);
    for (const char *at = text; (at = strstr(at, series)) != NULL; at += size) {
        if ((at == text || at[-1] == '\n') && at[size] == ' ') {
            return strtod(at + size, NULL);
        }
    }
    fail_msg("no series %s in: %s", series, text);
    return 0;
}
