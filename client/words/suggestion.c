/* suggestion.c: see suggestion.h. */
#include "suggestion.h"

#include "minimum.h"
#include "own_words.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>

enum { WORD_BYTES_MAX = 32 };

/* How many letters have to be added, removed, changed or exchanged with the next one. */
static size_t distance(const char *typed, size_t size, const char *name)
{
    size_t rows[3][WORD_BYTES_MAX + 1];
    size_t name_size = strlen(name);
    if (size > WORD_BYTES_MAX || name_size > WORD_BYTES_MAX) {
        return SIZE_MAX;
    }
    for (size_t k = 0; k <= name_size; k++) {
        rows[0][k] = k;
    }
    for (size_t i = 1; i <= size; i++) {
        size_t *row = rows[i % 3], *before = rows[(i + 2) % 3], *two_before = rows[(i + 1) % 3];
        int letter = tolower((unsigned char)typed[i - 1]);
        row[0] = i;
        for (size_t k = 1; k <= name_size; k++) {
            size_t changed = before[k - 1] + (letter == name[k - 1] ? 0 : 1);
            row[k] = min_u64(changed, min_u64(before[k], row[k - 1]) + 1);
            if (i > 1 && k > 1 && letter == name[k - 2] &&
                tolower((unsigned char)typed[i - 2]) == name[k - 1]) {
                row[k] = min_u64(row[k], two_before[k - 2] + 1);
            }
        }
    }
    return rows[size % 3][name_size];
}

static void consider(const char *name, const char *typed, size_t size, size_t *nearest, const char **found)
{
    size_t away = distance(typed, size, name);
    if (away < *nearest) {
        *nearest = away;
        *found = away > 0 ? name : NULL; /* typed rightly: the node that was asked is of an earlier version */
    }
}

/* One letter off in a short word, two in a longer one. */
static size_t too_far(size_t size)
{
    return size <= 3 ? 2 : 3;
}

const char *suggestion_find_subcommand(const struct command_entry *entry, const char *typed, size_t size)
{
    size_t nearest = too_far(size);
    const char *found = NULL;
    for (size_t i = 0; i < entry->subcommands_count; i++) {
        consider(entry->subcommands[i].name, typed, size, &nearest, &found);
    }
    return found;
}

const char *suggestion_find(const struct command_list *list, const char *typed, size_t size)
{
    size_t nearest = too_far(size);
    const char *found = NULL;
    for (size_t i = 0; i < list->count; i++) {
        if (!list->entries[i].is_unknown) {
            consider(list->entries[i].name, typed, size, &nearest, &found);
        }
    }
    for (size_t i = 0; i < OWN_WORDS_COUNT; i++) {
        consider(OWN_WORDS[i].name, typed, size, &nearest, &found);
    }
    return found;
}
