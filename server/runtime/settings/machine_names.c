/* machine_names.c: see machine_names.h. */
#include "machine_names.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { LABEL_BYTES_MAX = 63, LINE_BYTES_MAX = 1024, LINES_MAX = 10000 };

#define DIGITS "0123456789"

/* RFC 1123. Some clients refuse a whole certificate for one bad name. */
static bool is_dns_name(const char *name)
{
    static const char ALLOWED[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-" DIGITS;

    for (const char *label = name;; label++) {
        const size_t size = strspn(label, ALLOWED);

        if (size == 0 || size > LABEL_BYTES_MAX || label[0] == '-' || label[size - 1] == '-') {
            return false;
        }
        if (label[size] != '.') {
            return label[size] == '\0' && strspn(label, DIGITS) < size &&
                   strlen(name) < MACHINE_NAME_BYTES_MAX;
        }
        label += size;
    }
}

static void maybe_add(struct machine_names *names, const char *name)
{
    bool is_wanted = names->count < MACHINE_NAMES_MAX && is_dns_name(name);

    for (size_t i = 0; i < names->count; i++) {
        is_wanted = is_wanted && strcasecmp(names->list[i], name) != 0;
    }
    if (is_wanted) {
        memcpy(names->list[names->count++], name, strlen(name) + 1);
    }
}

/* "10.0.0.1 node1.example.com node1". A line without the short name may be about another node1. */
static void add_full_name(struct machine_names *names, const char *host, char *line)
{
    static const char BLANKS[] = " \t\r\n";
    const size_t size = strlen(host);
    const char *full = NULL;
    bool has_host = false;
    char *rest = NULL;

    line[strcspn(line, "#")] = '\0';
    for (const char *word = strtok_r(line, BLANKS, &rest); word != NULL;
         word = strtok_r(NULL, BLANKS, &rest)) {
        has_host = has_host || strcasecmp(word, host) == 0;
        if (full == NULL && strncasecmp(word, host, size) == 0 && word[size] == '.') {
            full = word;
        }
    }
    if (has_host && full != NULL) {
        maybe_add(names, full);
    }
}

static void add_full_names(struct machine_names *names, const char *host)
{
    FILE *file = fopen("/etc/hosts", "re");
    char line[LINE_BYTES_MAX];
    bool begins_line = true;

    if (file == NULL) {
        return;
    }
    for (int i = 0; i < LINES_MAX && fgets(line, sizeof line, file) != NULL; i++) {
        const bool ends_line = strchr(line, '\n') != NULL || feof(file);

        if (begins_line && ends_line) {
            add_full_name(names, host, line);
        }
        begins_line = ends_line;
    }
    (void)fclose(file);
}

void machine_names_read(struct machine_names *names)
{
    char host[MACHINE_NAME_BYTES_MAX] = "";

    *names = (struct machine_names){.list = {"localhost", "127.0.0.1", "::1"}, .count = 3};
    if (gethostname(host, sizeof host - 1) != 0 || host[0] == '\0') {
        return;
    }
    char *dot = strchr(host, '.');

    maybe_add(names, host);
    if (dot == NULL) {
        add_full_names(names, host);
    } else {
        *dot = '\0';
        maybe_add(names, host);
    }
}
