/* pattern_list.c: see pattern_list.h. Most patterns are a prefix and a star, or a whole name: these are
 * compared without the work of a pattern. */
#include "pattern_list.h"

#include "allocate.h"
#include "glob.h"
#include "rights_limits.h"

#include <stdlib.h>
#include <string.h>

void pattern_list_clear(struct pattern_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        free(list->items[i].bytes);
    }
    free(list->items);
    *list = (struct pattern_list){0};
}

static struct pattern *find(const struct pattern_list *list, const uint8_t *bytes, size_t size)
{
    for (uint32_t i = 0; i < list->count; i++) {
        struct pattern *pattern = &list->items[i];
        if (pattern->size == size && memcmp(pattern->bytes, bytes, size) == 0) {
            return pattern;
        }
    }
    return NULL;
}

static uint32_t literal_size(const uint8_t *bytes, uint32_t size)
{
    uint32_t i = 0;
    while (i < size && bytes[i] != '*' && bytes[i] != '?' && bytes[i] != '[' && bytes[i] != '\\') {
        i++;
    }
    return i;
}

void pattern_list_add(struct pattern_list *list, const uint8_t *bytes, size_t size, uint8_t access)
{
    struct pattern *same = find(list, bytes, size);
    if (same != NULL) {
        same->access |= access;
        return;
    }
    struct pattern added = {.bytes = allocate_copy(bytes, size), .size = (uint32_t)size, .access = access};
    struct pattern *items = allocate_resized(list->items, list->count + 1u, sizeof *items);
    added.literal_size = literal_size(added.bytes, added.size);
    items[list->count++] = added;
    list->items = items;
}

static bool matches(const struct pattern *pattern, const struct argument *text, uint64_t *steps)
{
    const uint32_t literal = pattern->literal_size;
    if (text->size == 0) { /* as in Redis, not even a star matches nothing */
        return pattern->size == 0;
    }
    if (text->size < literal || memcmp(text->bytes, pattern->bytes, literal) != 0) {
        return false;
    }
    if (literal == pattern->size) {
        return text->size == literal;
    }
    return (literal + 1 == pattern->size && pattern->bytes[literal] == '*') ||
           glob_match_counted(pattern->bytes, pattern->size, text->bytes, text->size, false, steps);
}

bool pattern_list_matches(const struct pattern_list *list, const struct argument *text, uint8_t access,
                          uint64_t *steps)
{
    for (uint32_t i = 0; i < list->count && *steps <= PATTERN_STEPS_MAX; i++) {
        const struct pattern *pattern = &list->items[i];
        if ((pattern->access & access) == access && matches(pattern, text, steps)) {
            return true;
        }
    }
    return false;
}

bool pattern_list_has(const struct pattern_list *list, const struct argument *text)
{
    return find(list, text->bytes, text->size) != NULL;
}
