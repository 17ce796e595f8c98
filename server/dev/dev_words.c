/* dev_words.c: see dev_words.h. */
#include "dev_words.h"

#include "allocate.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void dev_words_add(struct dev_words *words, const char *format, ...)
{
    va_list values;
    words->items = allocate_reserve(words->items, &words->capacity, words->count + 2, sizeof(char *));
    va_start(values, format);
    if (vasprintf(&words->items[words->count], format, values) < 0) {
        abort();
    }
    va_end(values);
    words->items[++words->count] = NULL;
}

void dev_words_add_all(struct dev_words *words, char *const *list)
{
    for (; list != NULL && *list != NULL; list++) {
        dev_words_add(words, "%s", *list);
    }
}

void dev_words_set(struct dev_words *words, const char *name, const char *value)
{
    const size_t size = strlen(name);
    for (uint32_t i = words->count; i-- > 0;) {
        if (strncmp(words->items[i], name, size) == 0 && words->items[i][size] == '=') {
            free(words->items[i]);
            memmove(&words->items[i], &words->items[i + 1], (words->count-- - i) * sizeof(char *));
        }
    }
    if (value != NULL) {
        dev_words_add(words, "%s=%s", name, value);
    }
}

void dev_words_deinit(struct dev_words *words)
{
    for (uint32_t i = 0; i < words->count; i++) {
        free(words->items[i]);
    }
    free(words->items);
    *words = (struct dev_words){0};
}
