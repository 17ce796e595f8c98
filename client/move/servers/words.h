/* words.h: builds one command.
 *
 * In a format, blanks separate the words. A word may be %s (a text), %lu (a uint64_t) or %p (a pointer to a
 * struct argument). Each of these stays one word, whatever it holds.
 */
#ifndef WORDS_H
#define WORDS_H

#include "move.h"

#include <stdarg.h>

struct words {
    struct byte_buffer bytes;
    uint64_t count;
};

void words_add(struct words *words, struct argument word);
void words_format(struct words *words, const char *format, ...) MOVE_FORMAT(2);
void words_format_list(struct words *words, const char *format, va_list values);
/* Appends the command as a request, unless `to` is NULL. The words are empty then. */
void words_finish(struct words *words, struct byte_buffer *to);

#endif
