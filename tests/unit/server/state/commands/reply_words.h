/* reply_words.h: replies with many elements, as one line. */
#ifndef REPLY_WORDS_H
#define REPLY_WORDS_H

#include "commands_testing.h"

/* Strings and integers without their frames, separated by blanks; nil is "nil". Errors stay as they are. It
 * takes the place of the last reply. For elements without line ends. */
static inline const char *reply_words(struct commands_testing *testing, const char *line)
{
    const char *at = commands_run(testing, line);
    char *const words = (char *)testing->out.bytes + testing->out.start, *to = words;
    for (bool is_first = true; *at != '\0';) {
        const bool is_nil = at[0] == '$' && at[1] == '-', is_array = at[0] == '*';
        const char *word = is_nil ? "nil" : at[0] == '$' ? strchr(at, '\n') + 1 : at + (at[0] == ':');
        const size_t size = strcspn(word, "\r");
        at = strchr(is_nil ? at : word, '\n') + 1;
        if (!is_array) {
            to = is_first ? to : (char *)memcpy(to, " ", 1) + 1;
            to = (char *)memmove(to, word, size) + size;
            is_first = false;
        }
    }
    *to = '\0';
    return words;
}

#define expect_words(testing, line, words) assert_string_equal(reply_words(testing, line), words)

#endif
