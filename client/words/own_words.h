/* own_words.h: what kvcli itself understands beside the server's commands: one table for the command line,
 * help and completion. */
#ifndef OWN_WORDS_H
#define OWN_WORDS_H

#include <stdbool.h>
#include <stddef.h>

enum own_word_kind {
    OWN_WORD_PROMPT, /* in interactive use only */
    OWN_WORD_HELP,
    OWN_WORD_STATUS,
    OWN_WORD_TOP,    /* on the command line only */
    OWN_WORD_CHECK,  /* the same */
    OWN_WORD_CHANGE, /* of the members, or of who leads */
    OWN_WORD_FINALIZE,
    OWN_WORD_COMPACT,
    OWN_WORD_BACKUP,
    OWN_WORD_VERIFY,
    OWN_WORD_FOLLOW,
    OWN_WORD_ARCHIVE, /* on the command line only */
    OWN_WORD_MOVE,    /* from or to Redis; on the command line only */
};

struct own_word {
    const char *name;
    const char *syntax; /* of its arguments; "" */
    const char *summary;
    enum own_word_kind kind;
    int arguments_min, arguments_max;
};

/* Sorted by name. */
extern const struct own_word OWN_WORDS[];
extern const size_t OWN_WORDS_COUNT;

/* In any case; NULL: it is none. */
const struct own_word *own_words_find(const char *name);

/* It runs on the command line only, and not at the prompt. */
static inline bool own_word_is_for_shell(const struct own_word *word)
{
    return word->kind == OWN_WORD_MOVE || word->kind == OWN_WORD_ARCHIVE || word->kind == OWN_WORD_TOP ||
           word->kind == OWN_WORD_CHECK;
}

#endif
