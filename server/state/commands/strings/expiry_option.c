/* expiry_option.c: see expiry_option.h. */
#include "expiry_option.h"

#include "command_text.h"
#include "key_access.h"
#include "number_parse.h"

#include <stdio.h>

bool expiry_option_is(const struct argument *word, enum expiry_kind *kind)
{
    static const struct {
        const char *word;
        enum expiry_kind kind;
    } WORDS[] = {{"ex", EXPIRY_EX}, {"px", EXPIRY_PX}, {"exat", EXPIRY_EXAT}, {"pxat", EXPIRY_PXAT}};
    for (size_t i = 0; i < sizeof WORDS / sizeof WORDS[0]; i++) {
        if (command_word_is(word, WORDS[i].word)) {
            *kind = WORDS[i].kind;
            return true;
        }
    }
    return false;
}

const char *expiry_option_read(const struct command *command, enum expiry_kind kind,
                               const struct argument *word, uint64_t base_ms, uint64_t *expiry_ms,
                               char buffer[COMMAND_ERROR_BYTES_MAX])
{
    int64_t number;
    if (!number_parse_int64(word->bytes, word->size, &number)) {
        return ERROR_NOT_AN_INTEGER;
    }
    bool is_seconds = kind == EXPIRY_EX || kind == EXPIRY_EXAT;
    bool is_relative = kind == EXPIRY_EX || kind == EXPIRY_PX;
    bool fits = number > 0 && !(is_seconds && number > INT64_MAX / 1000);
    if (fits) {
        *expiry_ms = (uint64_t)(is_seconds ? number * 1000 : number);
        if (is_relative) {
            fits = base_ms <= INT64_MAX && *expiry_ms <= INT64_MAX - base_ms;
            *expiry_ms += base_ms;
        }
    }
    if (fits) {
        return NULL;
    }
    snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR invalid expire time in '%s' command", command->name);
    return buffer;
}

uint64_t expiry_option_to_store(const struct command_context *context, enum expiry_kind kind,
                                uint64_t expiry_ms)
{
    return kind == EXPIRY_EXAT || kind == EXPIRY_PXAT ? key_expiry_at(context, expiry_ms) : expiry_ms;
}
