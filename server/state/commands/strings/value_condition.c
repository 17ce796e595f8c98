/* value_condition.c: see value_condition.h. */
#include "value_condition.h"

#include "command_text.h"
#include "open_string.h"
#include "storage_hash.h"

#include <string.h>

enum value_condition_kind value_condition_kind(const struct argument *word)
{
    static const struct {
        const char *word;
        enum value_condition_kind kind;
    } WORDS[] = {{"ifeq", VALUE_CONDITION_IFEQ},
                 {"ifne", VALUE_CONDITION_IFNE},
                 {"ifdeq", VALUE_CONDITION_IFDEQ},
                 {"ifdne", VALUE_CONDITION_IFDNE}};
    for (size_t i = 0; i < sizeof WORDS / sizeof WORDS[0]; i++) {
        if (command_word_is(word, WORDS[i].word)) {
            return WORDS[i].kind;
        }
    }
    return VALUE_CONDITION_NONE;
}

static bool is_about_digest(const struct value_condition *condition)
{
    return condition->kind == VALUE_CONDITION_IFDEQ || condition->kind == VALUE_CONDITION_IFDNE;
}

const char *value_condition_check(const struct value_condition *condition)
{
    return is_about_digest(condition) && condition->operand->size != VALUE_DIGEST_BYTES
               ? "ERR must be exactly 16 hexadecimal characters"
               : NULL;
}

void value_write_digest(struct command_context *context, char to[VALUE_DIGEST_BYTES],
                        const struct map_value *value)
{
    struct open_string open;
    struct storage_hasher *hasher = storage_hasher_begin();
    open_string_begin_found(&open, context, NULL, value);
    FOR_EACH_PART (walk, &open.text, 0, open.text.size) {
        storage_hasher_add(hasher, walk.part.bytes, walk.part.size);
    }
    uint64_t hash = storage_hasher_end(hasher);
    for (int i = VALUE_DIGEST_BYTES - 1; i >= 0; i--, hash >>= 4) {
        to[i] = "0123456789abcdef"[hash & 15];
    }
}

static bool equals(struct command_context *context, const struct value_condition *condition,
                   const struct map_value *value)
{
    const struct argument *operand = condition->operand;
    if (is_about_digest(condition)) {
        char digest[VALUE_DIGEST_BYTES + 1] = {0};
        value_write_digest(context, digest, value);
        return command_word_is(operand, digest);
    }
    struct open_string open;
    open_string_begin_found(&open, context, NULL, value);
    return pieces_equal(&open.text, *operand);
}

bool value_condition_holds(struct command_context *context, const struct value_condition *condition,
                           const struct map_value *value)
{
    switch (condition->kind) {
    case VALUE_CONDITION_NONE:
        return true;
    case VALUE_CONDITION_IFEQ:
    case VALUE_CONDITION_IFDEQ:
        return value != NULL && equals(context, condition, value);
    case VALUE_CONDITION_IFNE:
    case VALUE_CONDITION_IFDNE:
        return value == NULL || !equals(context, condition, value);
    }
    return false;
}
