/* command_line.c: a typed line, cut into arguments. */
#include "command_line.h"

#include "allocate.h"
#include "quoted_words.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

void command_line_add(struct command_line *line, const void *bytes, size_t size)
{
    line->arguments = allocate_resized(line->arguments, line->count + 1, sizeof line->arguments[0]);
    line->arguments[line->count++] =
        (struct command_argument){.bytes = allocate_copy(bytes, size), .size = size};
}

void command_line_deinit(struct command_line *line)
{
    for (size_t i = 0; i < line->count; i++) {
        free(line->arguments[i].bytes);
    }
    free(line->arguments);
    *line = (struct command_line){0};
}

bool command_line_parse(struct command_line *line, const char *text, size_t size)
{
    uint8_t *word = allocate(size + 1);
    struct quoted_words rest = {(const uint8_t *)text, (const uint8_t *)text + size, word};
    enum quoted_words_result result;
    *line = (struct command_line){0};
    while ((result = quoted_words_next(&rest)) == QUOTED_WORDS_WORD) {
        command_line_add(line, word, (size_t)(rest.to - word));
        rest.to = word;
    }
    free(word);
    if (result == QUOTED_WORDS_UNBALANCED) {
        command_line_deinit(line);
    }
    return result == QUOTED_WORDS_END;
}

bool command_line_is(const struct command_line *line, const char *word)
{
    return line->count > 0 && line->arguments[0].size == strlen(word) &&
           strcasecmp(line->arguments[0].bytes, word) == 0;
}
