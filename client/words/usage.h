/* usage.h: what `kvcli --help` prints. */
#ifndef USAGE_H
#define USAGE_H

#include "byte_buffer.h"
#include "own_words.h"

void usage_append(struct byte_buffer *text);
/* For `kvcli import --help` and `kvcli help import`. */
void usage_append_word(struct byte_buffer *text, const struct own_word *word);

#endif
