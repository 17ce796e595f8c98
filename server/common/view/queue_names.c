/* queue_names.c: see queue_names.h. */
#include "queue_names.h"

#include "node_view.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct part {
    const char *at, *end;
};

static bool next_part(const char **names, struct part *part)
{
    part->at = *names + strspn(*names, ", ");
    part->end = *names = part->at + strcspn(part->at, ",");
    while (part->end > part->at && part->end[-1] == ' ') {
        part->end--;
    }
    return part->end > part->at;
}

/* 0: it is none. */
static char read_escape(const char *at)
{
    if (at[1] != 'x' || !isxdigit((unsigned char)at[2]) || !isxdigit((unsigned char)at[3])) {
        return 0;
    }
    const char digits[] = {at[2], at[3], '\0'};
    return (char)strtoul(digits, NULL, 16);
}

/* NULL, or what is wrong. */
static const char *read_name(struct part part, struct queue_name *name)
{
    const size_t digits = strspn(part.at, "0123456789");
    size_t size = 0;
    name->database = 0;
    if (digits > 0 && part.at[digits] == '=') {
        const unsigned long database = strtoul(part.at, NULL, 10);
        if (database >= NODE_VIEW_DATABASES) {
            return "names a database that is not there: they go from 0 to 255";
        }
        name->database = (unsigned)database;
        part.at += digits + 1;
    }
    for (const char *at = part.at; at < part.end; at += *at == '\\' ? 4 : 1) {
        if (size == QUEUE_KEY_BYTES_MAX) {
            return "has more than 1024 bytes";
        }
        name->key[size] = *at;
        if (*at == '\\' && (name->key[size] = read_escape(at)) == 0) {
            return "has a backslash that is none of \\x01 to \\xff; \\x5c is the backslash itself";
        }
        size++;
    }
    name->key[size] = '\0';
    return size > 0 ? NULL : "names no key";
}

bool queue_names_next(const char **names, struct queue_name *name)
{
    struct part part;
    return *names != NULL && next_part(names, &part) && read_name(part, name) == NULL;
}

/* Prometheus refuses a page with two lines that have the same labels. */
static bool is_among(const char *names, const struct queue_name *name)
{
    struct queue_name other;
    while (queue_names_next(&names, &other)) {
        if (other.database == name->database && strcmp(other.key, name->key) == 0) {
            return true;
        }
    }
    return false;
}

static size_t count_of(struct part part, const char *characters)
{
    size_t count = 0;
    for (const char *at = part.at; at < part.end; at++) {
        count += strchr(characters, *at) != NULL ? 1 : 0;
    }
    return count;
}

/* NULL, or why this may not be the key that was meant. */
static const char *find_doubt(struct part part)
{
    const size_t digits = strspn(part.at, "0123456789");
    if (count_of(part, "\\") > 0) {
        return NULL;
    }
    if (count_of(part, " ;") > 0) {
        return "may be several keys: write commas between them. In a key, a blank is \\x20 and a semicolon "
               "\\x3b";
    }
    if (count_of(part, "\"'") > 0 || count_of(part, "[({") != count_of(part, "])}")) {
        return "has a quote or half a pair of brackets: write KEY, KEY. If it is a part of the key, write it "
               "as \\xNN";
    }
    return count_of(part, "=") > 0 && (digits == 0 || part.at[digits] != '=')
               ? "has no number before its =: write 3=KEY for database 3, or 0= before a key that has one"
               : NULL;
}

static void say(struct part part, const char *what, char *problem, size_t problem_bytes)
{
    enum { SHOWN_MAX = 60 };
    const int size = part.end - part.at < SHOWN_MAX ? (int)(part.end - part.at) : SHOWN_MAX;
    (void)snprintf(problem, problem_bytes, "\"%.*s\" %s", size, part.at, what);
}

bool queue_names_find_odd(const char *names, char *problem, size_t problem_bytes)
{
    for (struct part part; next_part(&names, &part);) {
        const char *doubt = find_doubt(part);
        if (doubt != NULL) {
            say(part, doubt, problem, problem_bytes);
            return true;
        }
    }
    return false;
}

bool queue_names_check(const char *names, char *problem, size_t problem_bytes)
{
    struct queue_name name;
    for (struct part part; next_part(&names, &part);) {
        const char *wrong = read_name(part, &name);
        if (wrong == NULL && is_among(names, &name)) {
            wrong = "is there twice";
        }
        if (wrong != NULL) {
            say(part, wrong, problem, problem_bytes);
            return false;
        }
    }
    return true;
}
