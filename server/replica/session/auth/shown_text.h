/* shown_text.h: what clients sent, for the log. Visible characters stay as they are. Blanks, quotes,
 * backslashes, control characters and what is no UTF-8 become "\u0020" and the like, a byte each. So the text
 * stays within its quotes and its line, in JSON too, and two texts stay two.
 */
#ifndef SHOWN_TEXT_H
#define SHOWN_TEXT_H

#include <stddef.h>
#include <stdint.h>

enum { SHOWN_NAME_BYTES_MAX = 96 };

/* Writes `bytes` at `at`, as far as there is room for whole characters, and a zero byte behind them. Returns
 * where it stands. */
size_t shown_text_add(char *to, size_t at, size_t to_bytes, const void *bytes, size_t size);
/* The same for a sentence: blanks stay, too. */
void shown_text_sentence(char *to, size_t to_bytes, const void *bytes, size_t size);
/* The name of a user. One that is too long ends with a number that is made of all of it. */
void shown_text_name(char to[SHOWN_NAME_BYTES_MAX], const void *bytes, size_t size);

#endif
