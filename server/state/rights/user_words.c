/* user_words.c: see user_words.h. */
#include "user_words.h"

#include "allocate.h"

#include <stdlib.h>
#include <string.h>

static bool begins(const struct argument *word)
{
    return word->size > 0 && word->bytes[0] == '(';
}

static bool ends(const struct argument *word)
{
    return word->size > 0 && word->bytes[word->size - 1] == ')';
}

bool user_word_is_selector(const struct argument *word)
{
    return word->size >= 2 && begins(word) && ends(word);
}

void user_words_init(struct user_words *words, const struct argument *arguments, uint32_t count)
{
    size_t size = 1;
    for (uint32_t i = 0; i < count; i++) {
        size += arguments[i].size + 1; /* with a blank before it */
    }
    *words = (struct user_words){.items = allocate_zeroed(count + 1u, sizeof *words->items),
                                 .bytes = allocate(size)};
    uint8_t *to = words->bytes;
    struct argument *selector = NULL; /* that is not closed */
    for (uint32_t i = 0; i < count; i++) {
        const struct argument *argument = &arguments[i];
        if (selector == NULL) {
            selector = &words->items[words->count++];
            *selector = *argument;
            if (!begins(argument) || user_word_is_selector(argument)) {
                selector = NULL;
                continue;
            }
            selector->bytes = to;
            words->opening = argument;
        } else {
            *to++ = ' ';
            selector->size += argument->size + 1;
        }
        memcpy(to, argument->bytes, argument->size);
        to += argument->size;
        if (selector->size > argument->size && ends(argument)) {
            selector = NULL;
            words->opening = NULL;
        }
    }
}

void user_words_deinit(struct user_words *words)
{
    free(words->items);
    free(words->bytes);
    *words = (struct user_words){0};
}
