/* typed_text.h: what was meant by text that editors, Windows, shells and containers hand on. Pure.
 *
 * Docker keeps the quotes of an --env-file and the comments behind its values, Notepad writes a byte-order
 * mark or UTF-16, and what was copied from a web page has typographic quotes and no-break spaces.
 */
#ifndef TYPED_TEXT_H
#define TYPED_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The bytes of a file as UTF-8, without a byte-order mark; free() it. NULL: *problem says why it is no text.
 * */
char *typed_text_decode(const uint8_t *bytes, size_t size, const char **problem);

#define TYPED_TEXT_MARK "\xef\xbb\xbf" /* the byte-order mark of UTF-8 */

/* The size of that mark, if the bytes begin with it; else 0. */
size_t typed_text_mark_size(const uint8_t *bytes, size_t size);
/* The bytes begin with a byte-order mark of UTF-16, or with an ASCII character in that encoding. */
bool typed_text_is_utf16(const uint8_t *bytes, size_t size);

/* The size of the character at `text` if nothing is to be seen of it: white space of all kinds, zero-width
 * characters, a byte-order mark. 0: something is. */
size_t typed_text_blank_size(const char *text);
/* The text begins or ends with such a character. */
bool typed_text_has_outer_blank(const char *text);
/* What kvcli and a gateway add to WRONGPASS if their password does. */
#define TYPED_TEXT_BLANK_IN_PASSWORD "The password begins or ends with a blank, which counts as a part of it."

/* These change the text in place, and return where what is left of it begins. */
char *typed_text_trim(char *text);
void typed_text_cut_comment(char *line); /* a # at the start or after a blank, outside double quotes */
/* A value without blanks around it and without the pair of quotes around that; with `may_have_comment`,
 * without a comment behind it. */
char *typed_text_clean(char *value, bool may_have_comment);

/* "${DATA}", "$DATA", "$(DATA)", "{{ data }}", "%DATA%": somebody should have put a value there. */
bool typed_text_has_placeholder(const char *value);
/* Why a clean value cannot be what somebody meant, as the end of a sentence; NULL: nothing speaks against it.
 * */
const char *typed_text_doubt(const char *value);

bool typed_text_ends_with(const char *text, const char *end);

/* Counts the typos in `typed`: an extra, missing or wrong letter, or two that are swapped. Capitals and _ for
 * - do not count. SIZE_MAX: one of them is too long for a name. */
size_t typed_text_slips(const char *typed, size_t size, const char *name);

#endif
