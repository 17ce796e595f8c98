/* suggestion.c: see suggestion.h. */
#include "suggestion.h"

#include "own_words.h"
#include "typed_text.h"

#include <strings.h>

static void consider(const char *name, const char *typed, size_t size, size_t *nearest, const char **found)
{
    size_t away = typed_text_slips(typed, size, name);
    if (away < *nearest) {
        *nearest = away;
        /* If there is no typo, the node is too old to know the name. */
        *found = away > 0 || strncasecmp(typed, name, size) != 0 ? name : NULL;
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
