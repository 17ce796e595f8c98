/* config_list.c: lists as people type them: ["a", "b"], 'a','b', 3 = a, one on each line. Pure.
 *
 * What comes out has commas between its items, and no brackets or quotes. An address has no blank and no
 * semicolon, so these separate addresses too. A key may have any byte: in quotes, those that would be taken
 * for something else become \xNN (queue_names.h).
 */
#include "allocate.h"
#include "config_internal.h"
#include "typed_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { ESCAPE_BYTES = 4 };

static char *skip_word(char *text)
{
    return text + strspn(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_");
}

/* The first bracket is closed by the last character: not so in [::1]:7000. */
static bool is_in_brackets(const char *text)
{
    const char closing = text[0] == '[' ? ']' : ')';
    const char *at = text;
    for (int depth = 0; (text[0] == '[' || text[0] == '(') && *at != '\0'; at++) {
        depth += *at == text[0] ? 1 : *at == closing ? -1 : 0;
        if (depth == 0) {
            return at[1] == '\0';
        }
    }
    return false;
}

/* Of its first `size` bytes. */
static bool is_in_quotes(const char *text, size_t size)
{
    char *copy = config_copy_text(text);
    copy[size] = '\0';
    char *trimmed = typed_text_trim(copy);
    const bool is_quoted = typed_text_clean(trimmed, false) != trimmed;
    free(copy);
    return is_quoted;
}

/* Takes off the brackets and quotes that stand around the whole list. Those of "a", "b" do not. */
static char *unwrap(char *list)
{
    for (;;) {
        list = typed_text_trim(list);
        const size_t size = strlen(list), first_size = strcspn(list, ",\n");
        char *inside = list + 1;
        if (is_in_brackets(list)) {
            list[size - 1] = '\0';
            if (first_size == size && is_in_quotes(inside, size - 2)) {
                return inside; /* in ["a b"] the quotes are those of an item */
            }
            list = inside;
            continue;
        }
        if (!is_in_quotes(list, size)) {
            return list;
        }
        const bool has_brackets_inside = list[0] == '"' && inside[0] == '[' && list[size - 2] == ']';
        if (first_size < size && !has_brackets_inside && is_in_quotes(list, first_size)) {
            return list;
        }
        list = typed_text_clean(list, false);
    }
}

static char *put_key(char *to, const char *key, bool was_quoted)
{
    for (; *key != '\0'; key++) {
        if (was_quoted && strchr(" ;\"'[]()", *key) != NULL) {
            to += sprintf(to, "\\x%02x", (unsigned)*key);
        } else {
            *to++ = *key;
        }
    }
    return to;
}

static char *put_addresses(char *to, const char *text)
{
    for (char last = '='; *text != '\0'; last = text[-1]) {
        const size_t gap = strspn(text, " ;");
        if (gap == 0) {
            *to++ = *text++;
            continue;
        }
        text += gap;
        if (strchr("=@", last) == NULL && *text != '\0' && strchr("=@", *text) == NULL) {
            *to++ = ',';
        }
    }
    return to;
}

/* [NAME=]VALUE, with quotes around all of it or around the value. The name of a key is a number. */
static char *put_item(char *to, char *item, bool is_key)
{
    item = typed_text_trim(item);
    bool was_quoted = is_in_quotes(item, strlen(item));
    item = typed_text_clean(item, false);
    char *name_end = is_key ? item + strspn(item, "0123456789") : skip_word(item);
    char *equals = name_end + strspn(name_end, " ");
    if (name_end > item && *equals == '=') {
        to = mempcpy(to, item, (size_t)(name_end - item));
        *to++ = '=';
        was_quoted = was_quoted || is_in_quotes(equals + 1, strlen(equals + 1));
        item = typed_text_clean(equals + 1, false);
    }
    return is_key ? put_key(to, item, was_quoted) : put_addresses(to, item);
}

static bool has_same_items(const char *one, const char *other)
{
    const char *part, *other_part;
    size_t size, other_size;
    bool has_more;
    do {
        has_more = config_next_part(&one, &part, &size);
        (void)config_next_part(&other, &other_part, &other_size);
    } while (has_more && size == other_size && memcmp(part, other_part, size) == 0);
    return size == 0 && other_size == 0;
}

char *config_clean_list(const struct setting *setting, const char *value)
{
    const bool has_keys = setting->offset == offsetof(struct config, queues);
    char *copy = config_copy_text(value), *clean = allocate_zeroed(1, ESCAPE_BYTES * strlen(value) + 1);
    char *to = clean, *place = NULL;
    for (char *at = copy; *at != '\0'; at++) {
        *at = *at != '\n' && isspace((unsigned char)*at) ? ' ' : *at;
    }
    for (char *item = strtok_r(unwrap(copy), ",\n", &place); item != NULL;
         item = strtok_r(NULL, ",\n", &place)) {
        if (to > clean && to[-1] != ',') {
            *to++ = ',';
        }
        to = put_item(to, item, has_keys);
    }
    *(to > clean && to[-1] == ',' ? to - 1 : to) = '\0';
    free(copy);
    if (has_same_items(value, clean)) { /* CONFIG GET tells what was set */
        free(clean);
        return config_copy_text(value);
    }
    return clean;
}
