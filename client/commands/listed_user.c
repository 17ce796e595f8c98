/* listed_user.c: see listed_user.h. */
#include "listed_user.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static bool take_name(struct listed_user *user, const char *name, size_t size)
{
    static const char PLAIN[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@/+-";
    const char *quote = strspn(name, PLAIN) == size ? "" : "'";

    for (size_t i = 0; i < size; i++) {
        if (name[i] < '!' || name[i] > '~' || name[i] == '\'') {
            return false;
        }
    }
    if (size == 0 || size + sizeof "''" > sizeof user->quoted) {
        return false;
    }
    memcpy(user->name, name, size);
    (void)snprintf(user->quoted, sizeof user->quoted, "%s%.*s%s", quote, (int)size, name, quote);
    return true;
}

/* "~*", "%R~*" */
static bool is_for_all_keys(const char *rule)
{
    const char *pattern = rule + strcspn(rule, "~ ");

    return *pattern == '~' && pattern[1] == '*' && strspn(pattern + 1, "*") == strcspn(pattern + 1, " )");
}

bool listed_user_parse(struct listed_user *user, const char *line)
{
    bool has_database = false;

    *user = (struct listed_user){0};
    if (!begins(line, "user ")) {
        return false;
    }
    const char *name = line + strlen("user ");

    for (const char *rule = strchr(name, ' '); rule != NULL; rule = strchr(rule, ' ')) {
        if (*++rule == '(') {
            user->has_selectors = true;
            rule++;
        }
        if (*rule == '~' || *rule == '%') {
            user->has_prefix = user->has_prefix || !is_for_all_keys(rule);
        } else if (begins(rule, "db=") && !has_database) {
            has_database = true;
            user->database = strtoul(rule + strlen("db="), NULL, 10);
        }
        user->is_enabled = user->is_enabled || begins(rule, "on ");
        user->passwords_count += *rule == '#';
    }
    return take_name(user, name, strcspn(name, " "));
}
