/* dev_words.h: a growing list of strings that ends with NULL, as the arguments and the environment of a
 * program do. {0} is empty, and has no array yet. */
#ifndef DEV_WORDS_H
#define DEV_WORDS_H

#include <stdint.h>

struct dev_words {
    char **items; /* owned, with their strings */
    uint32_t count, capacity;
};

void dev_words_add(struct dev_words *words, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* `list` ends with NULL, or is NULL. */
void dev_words_add_all(struct dev_words *words, char *const *list);
/* In an environment: it replaces a variable of that name. `value` NULL: it only removes it. */
void dev_words_set(struct dev_words *words, const char *name, const char *value);
void dev_words_deinit(struct dev_words *words);

#endif
