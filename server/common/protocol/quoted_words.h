/* quoted_words.h: the words of a line, with quotes as in redis-cli: inline commands, selectors of ACL
 * SETUSER, and what is typed into kvcli. Pure.
 */
#ifndef QUOTED_WORDS_H
#define QUOTED_WORDS_H

#include <stdbool.h>
#include <stdint.h>

/* isspace() of the "C" locale. */
static inline bool quoted_words_is_blank(uint8_t byte)
{
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

struct quoted_words {
    const uint8_t *at, *end; /* the line that is left */
    uint8_t *to; /* where words are written, one behind the other: they never need more than the line */
};

enum quoted_words_result {
    QUOTED_WORDS_WORD, /* it ends at `to`, and began where `to` was before */
    QUOTED_WORDS_END,
    QUOTED_WORDS_UNBALANCED, /* a quote does not end, or something follows its end: `at` stands on that */
};

enum quoted_words_result quoted_words_next(struct quoted_words *words) __attribute__((warn_unused_result));

#endif
