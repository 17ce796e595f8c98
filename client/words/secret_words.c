/* secret_words.c: see secret_words.h. */
#include "secret_words.h"

#include "own_words.h"

#include <string.h>
#include <strings.h>

static bool word_is(const struct command_line *line, size_t i, const char *word)
{
    return i < line->count && strcasecmp(line->arguments[i].bytes, word) == 0;
}

/* CONFIG SET takes several names, each with a value. */
static bool sets_secret(const struct command_line *line)
{
    static const char *const marks[] = {"pass", "auth", "secret"}; /* requirepass, tls-key-file-pass ... */
    bool found = false;
    for (size_t i = 2; i < line->count; i += 2) {
        for (size_t k = 0; k < sizeof marks / sizeof marks[0]; k++) {
            found = found || strcasestr(line->arguments[i].bytes, marks[k]) != NULL;
        }
    }
    return found;
}

/* Words of kvcli's own take its options too. */
static bool has_password_option(const struct command_line *line)
{
    bool found = false;
    for (size_t i = 1; own_words_find(line->arguments[0].bytes) != NULL && i < line->count; i++) {
        const char *word = line->arguments[i].bytes;
        found = found || strncmp(word, "--pas", 5) == 0 ||
                (word[0] == '-' && word[1] != '-' && strpbrk(word, "au"));
    }
    return found;
}

/* HELLO and MIGRATE. */
static bool has_auth_option(const struct command_line *line)
{
    bool may_have = word_is(line, 0, "hello") || word_is(line, 0, "migrate");
    bool found = false;
    for (size_t i = 1; may_have && i < line->count; i++) {
        found = found || word_is(line, i, "auth") || word_is(line, i, "auth2");
    }
    return found;
}

bool secret_words_are_in(const struct command_line *line)
{
    if (line->count == 0) {
        return false;
    }
    return word_is(line, 0, "auth") || has_auth_option(line) ||
           (word_is(line, 0, "acl") && word_is(line, 1, "setuser")) ||
           (word_is(line, 0, "config") && word_is(line, 1, "set") && sets_secret(line)) ||
           has_password_option(line);
}

bool secret_words_may_be_in(const char *text)
{
    static const char *const words[] = {"auth", "setuser", "pass", "secret"};
    bool found = false;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        found = found || strcasestr(text, words[i]) != NULL;
    }
    return found;
}
