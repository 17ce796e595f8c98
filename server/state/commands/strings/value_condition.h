/* value_condition.h: what SET and DELEX ask of the present value before they change it: IFEQ and its like.
 * For the folder's own files.
 *
 * A value's digest is its XXH3 hash of 64 bits, as 16 hexadecimal digits.
 */
#ifndef VALUE_CONDITION_H
#define VALUE_CONDITION_H

#include "command.h"

enum { VALUE_DIGEST_BYTES = 16 };

enum value_condition_kind {
    VALUE_CONDITION_NONE,
    VALUE_CONDITION_IFEQ,
    VALUE_CONDITION_IFNE,
    VALUE_CONDITION_IFDEQ,
    VALUE_CONDITION_IFDNE,
};

struct value_condition {
    enum value_condition_kind kind;
    const struct argument *operand; /* the value or the digest */
};

/* NONE: it is no such word. */
enum value_condition_kind value_condition_kind(const struct argument *word);
/* NULL, or the error: a digest of a wrong form. */
const char *value_condition_check(const struct value_condition *condition);
/* As in Redis, a malformed condition is an error only if the key holds a string. True: older rules apply, by
 * which it always is. */
static inline bool value_condition_is_checked_first(const struct command_context *context)
{
    return map_get_meta(context->map)->rules_version < COMMAND_RULES_VERSION_OF_LATE_CONDITIONS;
}
/* `value` is NULL when there is no such key: it is unequal to everything. */
bool value_condition_holds(struct command_context *context, const struct value_condition *condition,
                           const struct map_value *value);

void value_write_digest(struct command_context *context, char to[VALUE_DIGEST_BYTES],
                        const struct map_value *value);

#endif
