/* sim_words.c: see sim_words.h. */
#include "sim_words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void sim_words_split(struct sim_words *words, const char *command)
{
    char *rest = words->text;
    (void)snprintf(words->text, sizeof words->text, "%s", command);
    for (words->count = 0; rest != NULL; words->count++) {
        const char *word = strsep(&rest, " ");
        words->arguments[words->count] = (struct argument){(const uint8_t *)word, strlen(word)};
    }
}

struct answer sim_words_answer(const char *text)
{
    if (strchr(text, ',') != NULL) {
        char copy[200];
        char *rest = copy;
        (void)snprintf(copy, sizeof copy, "%s", text);
        struct answer array = {.type = ANSWER_ARRAY,
                               .elements = calloc(SIM_WORDS_MAX, sizeof(struct answer))};
        while (rest != NULL) {
            array.elements[array.count++] = sim_words_answer(strsep(&rest, ","));
        }
        return array;
    }
    if (text[0] == ':') {
        return (struct answer){.type = ANSWER_INTEGER, .integer = strtoll(text + 1, NULL, 10)};
    }
    if (strcmp(text, "nil") == 0) {
        return (struct answer){.type = ANSWER_NIL};
    }
    const enum answer_type type = text[0] == '+'   ? ANSWER_STATUS
                                  : text[0] == '-' ? ANSWER_ERROR
                                                   : ANSWER_STRING;
    return (struct answer){.type = type, .text = strdup(text + 1), .size = strlen(text + 1)};
}
