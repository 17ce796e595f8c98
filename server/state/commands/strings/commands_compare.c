/* commands_compare.c: DIGEST, and what removes a key only if it has a certain value: DELEX of Redis 8.4,
 * DELIFEQ of Valkey 9. SET with such conditions is in commands_set.c. */
#include "command_text.h"
#include "key_access.h"
#include "open_string.h"
#include "string_rows.h"
#include "value_condition.h"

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

/* `value` is NULL if the key was not found. */
static void delete_if(struct command_context *context, const struct value_condition *condition,
                      const struct map_value *value)
{
    const bool deletes = value != NULL && value_condition_holds(context, condition, value);
    if (deletes) {
        key_delete(context, &context->arguments[1]);
    }
    reply_integer(context->reply, deletes ? 1 : 0);
}

const char *command_check_delex(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)arguments, (void)buffer;
    return count == 2 || count == 4 ? NULL : "ERR wrong number of arguments for 'delex' command";
}

static void delex_with_condition(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const struct value_condition condition = {value_condition_kind(&arguments[2]), &arguments[3]};
    const char *error = condition.kind == VALUE_CONDITION_NONE
                            ? "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"
                            : value_condition_check(&condition);
    struct map_value value;
    bool found;
    if (value_condition_is_checked_first(context)) {
        found = error == NULL && key_find_any_string(context, &arguments[1], &value);
    } else {
        found = key_find(context, &arguments[1], &value);
        error = !found ? NULL
                : value.type != MAP_VALUE_STRING
                    ? "ERR Key should be of string type if conditions are specified"
                    : error;
    }
    if (error != NULL) {
        reply_error(context->reply, error);
    } else {
        delete_if(context, &condition, found ? &value : NULL);
    }
}

void command_delex(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error =
        command_check_delex(context->command, context->arguments, context->arguments_count, buffer);
    struct map_value value;
    if (error != NULL) {
        reply_error(context->reply, error);
    } else if (context->arguments_count == 4) {
        delex_with_condition(context);
    } else {
        const bool found = key_find(context, &context->arguments[1], &value);
        delete_if(context, &(struct value_condition){0}, found ? &value : NULL);
    }
}

void command_delifeq(struct command_context *context)
{
    struct map_value value;
    const bool found = key_find_any_string(context, &context->arguments[1], &value);
    delete_if(context, &(struct value_condition){VALUE_CONDITION_IFEQ, &context->arguments[2]},
              found ? &value : NULL);
}

/* With a condition, the answer tells whether the value is the one given. */
uint32_t command_delex_key_use(const struct argument *arguments, uint32_t count)
{
    (void)arguments;
    return KEY_RW | KEY_DELETE | (count > 2 ? KEY_ACCESS : 0);
}
