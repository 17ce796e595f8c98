/* secret_words.h: which typed lines carry a password, and must not be kept in a history. Pure. */
#ifndef SECRET_WORDS_H
#define SECRET_WORDS_H

#include "command_line.h"

#include <stdbool.h>
#include <stddef.h>

bool secret_words_are_in(const struct command_line *line);
/* Of a line that cannot be cut into words: whether it might. */
bool secret_words_may_be_in(const char *text);

#endif
