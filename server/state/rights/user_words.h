/* user_words.h: the words of an ACL SETUSER behind the name. A selector may come in several arguments, as
 * people type it: ( ~app:* +get ) is one word, "( ~app:* +get )". */
#ifndef USER_WORDS_H
#define USER_WORDS_H

#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

struct user_words {
    struct argument *items; /* views into the arguments, and into `bytes` */
    uint32_t count;
    uint8_t *bytes;
    const struct argument *opening; /* of a selector that does not end; NULL: there is none */
};

void user_words_init(struct user_words *words, const struct argument *arguments, uint32_t count);
void user_words_deinit(struct user_words *words);

/* "(...)" */
bool user_word_is_selector(const struct argument *word);

#endif
