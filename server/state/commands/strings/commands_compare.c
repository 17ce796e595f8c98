/* commands_compare.c: DIGEST, and what removes a key only if it has a certain value: DELEX of Redis 8.4,
 * DELIFEQ of Valkey 9. SET with such conditions is in commands_set.c. */
#include "command_text.h"
#include "key_access.h"
#include "open_string.h"
#include "string_rows.h"
#include "value_condition.h"

#include <stdio.h>

void command_digest(struct command_context *context)
{
    struct map_value value;
    if (!key_find_any_string(context, &context->arguments[1], &value)) {
        reply_null(context->reply);
        return;
    }
    char digest[VALUE_DIGEST_BYTES];
    value_write_digest(context, digest, &value);
    reply_bulk(context->reply, digest, sizeof digest);
}

static void delete_if(struct command_context *context, const struct value_condition *condition)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    const bool is_condition = condition->kind != VALUE_CONDITION_NONE;
    const bool found =
        is_condition ? key_find_any_string(context, key, &value) : key_find(context, key, &value);
    const bool deletes = found && value_condition_holds(context, condition, &value);
    if (deletes) {
        key_delete(context, key);
    }
    reply_integer(context->reply, deletes ? 1 : 0);
}

static const char *delex_parse(const struct command *command, const struct argument *arguments,
                               uint32_t count, struct value_condition *condition,
                               char buffer[COMMAND_ERROR_BYTES_MAX])
{
    *condition = (struct value_condition){0};
    if (count == 2) {
        return NULL;
    }
    if (count != 4) {
        snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR wrong number of arguments for '%s' command",
                 command->name);
        return buffer;
    }
    *condition = (struct value_condition){value_condition_kind(&arguments[2]), &arguments[3]};
    return condition->kind == VALUE_CONDITION_NONE ? "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"
                                                   : value_condition_check(condition);
}

const char *command_check_delex(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    struct value_condition condition;
    return delex_parse(command, arguments, count, &condition, buffer);
}

void command_delex(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    struct value_condition condition;
    const char *error =
        delex_parse(context->command, context->arguments, context->arguments_count, &condition, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    delete_if(context, &condition);
}

void command_delifeq(struct command_context *context)
{
    delete_if(context, &(struct value_condition){VALUE_CONDITION_IFEQ, &context->arguments[2]});
}

/* With a condition, the answer tells whether the value is the one given. */
uint32_t command_delex_key_use(const struct argument *arguments, uint32_t count)
{
    (void)arguments;
    return KEY_RW | KEY_DELETE | (count > 2 ? KEY_ACCESS : 0);
}
