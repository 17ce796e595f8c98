/* sort_options.c: see sort_options.h. */
#include "sort_options.h"

#include "command_text.h"
#include "number_parse.h"

#include <string.h>

const char *sort_options_parse(const struct argument *arguments, uint32_t count, bool may_store,
                               struct sort_options *options, uint32_t *gets)
{
    *options = (struct sort_options){.count = -1};
    for (uint32_t i = 2; i < count; i++) {
        const struct argument *word = &arguments[i];
        const uint32_t left = count - 1 - i;
        bool reads_keys = false;
        if (command_word_is(word, "asc") || command_word_is(word, "desc")) {
            options->is_descending = command_word_is(word, "desc");
        } else if (command_word_is(word, "alpha")) {
            options->is_alpha = true;
        } else if (left >= 2 && command_word_is(word, "limit")) {
            if (!number_parse_int64(word[1].bytes, word[1].size, &options->offset) ||
                !number_parse_int64(word[2].bytes, word[2].size, &options->count)) {
                return ERROR_NOT_AN_INTEGER;
            }
            i += 2;
        } else if (left >= 1 && may_store && command_word_is(word, "store")) {
            options->store = ++i;
        } else if (left >= 1 && command_word_is(word, "by")) {
            options->by = ++i;
            reads_keys = word[1].size > 0 && memchr(word[1].bytes, '*', word[1].size) != NULL;
            options->keeps_order = options->keeps_order || !reads_keys;
        } else if (left >= 1 && command_word_is(word, "get")) {
            i++;
            if (gets != NULL) {
                gets[options->gets_count] = i;
            }
            options->gets_count++;
            reads_keys = true;
        } else {
            return ERROR_SYNTAX;
        }
        if (reads_keys && options->first_reader == 0) {
            options->first_reader = i - 1;
        }
    }
    return NULL;
}
