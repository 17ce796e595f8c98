/* sim_words.h: commands and answers as people write them, for the tests of the simulator's checks. */
#ifndef SIM_WORDS_H
#define SIM_WORDS_H

#include "answer.h"
#include "resp_parser.h"

enum { SIM_WORDS_MAX = 12 };

struct sim_words {
    char text[200];
    struct argument arguments[SIM_WORDS_MAX];
    uint32_t count;
};

/* "SET k v": split at each space. */
void sim_words_split(struct sim_words *words, const char *command);
/* "+OK", ":5", "$value", "-ERR", "nil", or several with a comma between them: "$a,nil". Release with
 * answer_deinit(). */
struct answer sim_words_answer(const char *text);

#endif
