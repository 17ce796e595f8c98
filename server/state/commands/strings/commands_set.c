/* commands_set.c: SET with all its options, SETNX, SETEX, PSETEX, and GETEX and MSETEX, which share the words
 * for expiry.
 *
 * A relative expiry is added to log time when the command is applied, so that every node gets the same sum.
 * An absolute one is kept as it was given, for it goes by the wall clock.
 */
#include "command_text.h"
#include "expiry_option.h"
#include "key_access.h"
#include "number_parse.h"
#include "open_string.h"
#include "string_rows.h"
#include "value_condition.h"

#include <assert.h>

enum set_form { FORM_SET, FORM_GETEX, FORM_MSETEX };

struct set_options {
    bool nx, xx, get, keep_ttl, persist;
    struct value_condition condition;
    enum expiry_kind expiry;
    const struct argument *expiry_number;
};

/* NX, XX, IFEQ and its like: one of them at most. False: `word` is none, or another one was there. */
static bool set_take_condition(const struct argument *word, const struct argument *next, bool has_operands,
                               struct set_options *options, bool *takes_next)
{
    const enum value_condition_kind before = options->condition.kind;
    const enum value_condition_kind kind = has_operands ? value_condition_kind(word) : VALUE_CONDITION_NONE;
    *takes_next = kind != VALUE_CONDITION_NONE;
    if (kind != VALUE_CONDITION_NONE) {
        options->condition = (struct value_condition){kind, next};
        return next != NULL && !options->nx && !options->xx &&
               (before == VALUE_CONDITION_NONE || before == kind);
    }
    options->nx = options->nx || command_word_is(word, "nx");
    options->xx = options->xx || command_word_is(word, "xx");
    return (command_word_is(word, "nx") || command_word_is(word, "xx")) && !(options->nx && options->xx) &&
           before == VALUE_CONDITION_NONE;
}

/* Which words exclude which is Redis' rule: one kind of expiry at most, though the same word may come twice.
 */
static bool set_parse_options(const struct argument *arguments, uint32_t count, uint32_t first,
                              enum set_form form, struct set_options *options)
{
    *options = (struct set_options){0};
    for (uint32_t i = first; i < count; i++) {
        const struct argument *word = &arguments[i], *next = i + 1 < count ? word + 1 : NULL;
        enum expiry_kind kind;
        bool no_expiry = options->expiry == EXPIRY_NONE, takes_next = false;
        if (expiry_option_is(word, &kind) && next != NULL && !options->keep_ttl && !options->persist &&
            (no_expiry || options->expiry == kind)) {
            options->expiry = kind;
            options->expiry_number = next;
            takes_next = true;
        } else if (form == FORM_SET && command_word_is(word, "get")) {
            options->get = true;
        } else if (form != FORM_GETEX && command_word_is(word, "keepttl") && no_expiry) {
            options->keep_ttl = true;
        } else if (form == FORM_GETEX && command_word_is(word, "persist") && no_expiry) {
            options->persist = true;
        } else if (form == FORM_GETEX ||
                   !set_take_condition(word, next, form == FORM_SET, options, &takes_next)) {
            return false;
        }
        i += takes_next ? 1 : 0;
    }
    return true;
}

/* Options from `first` on. `context` is NULL before the log. */
static const char *set_parse(const struct command *command, const struct argument *arguments, uint32_t count,
                             uint32_t first, enum set_form form, const struct command_context *context,
                             struct set_options *options, uint64_t *expiry_ms,
                             char buffer[COMMAND_ERROR_BYTES_MAX])
{
    *expiry_ms = 0;
    if (!set_parse_options(arguments, count, first, form, options)) {
        return ERROR_SYNTAX;
    }
    const bool checks = options->condition.kind != VALUE_CONDITION_NONE && context != NULL &&
                        value_condition_is_checked_first(context);
    const char *error = checks ? value_condition_check(&options->condition) : NULL;
    if (error != NULL || options->expiry == EXPIRY_NONE) {
        return error;
    }
    return expiry_option_read(command, options->expiry, options->expiry_number,
                              context == NULL ? 0 : context->log_time_ms, expiry_ms, buffer);
}

/* `is_new_expiry`: the command names one, and does not keep the key's. */
static inline void store(struct command_context *context, const struct argument *key,
                         const struct argument *value, uint64_t expiry_ms, bool is_new_expiry)
{
    if (string_store(context, "set", key, value, expiry_ms) && is_new_expiry) {
        key_event(context, KEY_EVENTS_GENERIC, "expire", key);
    }
}

/* ---- SET ---- */

const char *command_check_set(const struct command *command, const struct argument *arguments, uint32_t count,
                              char buffer[COMMAND_ERROR_BYTES_MAX])
{
    struct set_options options;
    uint64_t expiry_ms;
    return set_parse(command, arguments, count, 3, FORM_SET, NULL, &options, &expiry_ms, buffer);
}

static bool has_condition(const struct argument *arguments, uint32_t count)
{
    struct set_options options;
    return count > 3 && set_parse_options(arguments, count, 3, FORM_SET, &options) &&
           options.condition.kind != VALUE_CONDITION_NONE;
}

void command_set(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    const struct argument *new_value = &context->arguments[2];
    struct set_options options = {0};
    uint64_t expiry_ms = 0;
    if (context->arguments_count > 3) {
        char buffer[COMMAND_ERROR_BYTES_MAX];
        const char *error = set_parse(context->command, context->arguments, context->arguments_count, 3,
                                      FORM_SET, context, &options, &expiry_ms, buffer);
        if (error != NULL) {
            reply_error(context->reply, error);
            return;
        }
        expiry_ms = expiry_option_to_store(context, options.expiry, expiry_ms);
    }
    bool found = false, holds = true;
    const bool looks_at_value = options.get || options.condition.kind != VALUE_CONDITION_NONE;
    if (options.nx || options.xx || options.keep_ttl || looks_at_value) {
        struct map_value value;
        found = looks_at_value ? key_find_any_string(context, key, &value) : key_find(context, key, &value);
        const char *error = found ? value_condition_check(&options.condition) : NULL;
        if (error != NULL) {
            reply_error(context->reply, error);
            return;
        }
        holds = value_condition_holds(context, &options.condition, found ? &value : NULL);
        if (found && options.keep_ttl) {
            expiry_ms = value.expiry_ms;
        }
        if (found && options.get) {
            (void)string_reply(context, &value);
        }
    }
    bool refused = (options.nx && found) || (options.xx && !found) || !holds;
    if (options.get ? !found : refused) {
        reply_null(context->reply);
    }
    if (refused) {
        return;
    }
    if (options.expiry < EXPIRY_EXAT || !key_maybe_expire_at_once(context, key, expiry_ms)) {
        store(context, key, new_value, expiry_ms, options.expiry != EXPIRY_NONE);
    }
    if (!options.get) {
        reply_simple(context->reply, "OK");
    }
}

void command_setnx(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    bool found = key_look(context, key, &value);
    if (!found) {
        store(context, key, &context->arguments[2], 0, false);
    }
    reply_integer(context->reply, found ? 0 : 1);
}

/* ---- SETEX, PSETEX: key, time, value ---- */

const char *command_check_setex(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    assert(count == 4);
    uint64_t expiry_ms;
    enum expiry_kind kind = command->run == command_psetex ? EXPIRY_PX : EXPIRY_EX;
    return expiry_option_read(command, kind, &arguments[2], 0, &expiry_ms, buffer);
}

static void setex_run(struct command_context *context, enum expiry_kind kind)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    uint64_t expiry_ms;
    const char *error = expiry_option_read(context->command, kind, &context->arguments[2],
                                           context->log_time_ms, &expiry_ms, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    store(context, &context->arguments[1], &context->arguments[3], expiry_ms, true);
    reply_simple(context->reply, "OK");
}

void command_setex(struct command_context *context)
{
    setex_run(context, EXPIRY_EX);
}

void command_psetex(struct command_context *context)
{
    setex_run(context, EXPIRY_PX);
}

/* ---- GETEX ---- */

/* The number is not looked at here: as in Redis, it may be anything when the key does not exist. */
const char *command_check_getex(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
    struct set_options options;
    return set_parse_options(arguments, count, 2, FORM_GETEX, &options) ? NULL : ERROR_SYNTAX;
}

void command_getex(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct set_options options;
    struct map_value value;
    if (!set_parse_options(context->arguments, context->arguments_count, 2, FORM_GETEX, &options)) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    if (!key_find_any_string(context, key, &value)) {
        reply_null(context->reply);
        return;
    }
    uint64_t expiry_ms = 0;
    if (options.expiry != EXPIRY_NONE) {
        char buffer[COMMAND_ERROR_BYTES_MAX];
        const char *error = expiry_option_read(context->command, options.expiry, options.expiry_number,
                                               context->log_time_ms, &expiry_ms, buffer);
        if (error != NULL) {
            reply_error(context->reply, error);
            return;
        }
        expiry_ms = expiry_option_to_store(context, options.expiry, expiry_ms);
    }
    (void)string_reply(context, &value);
    if (options.expiry != EXPIRY_NONE || (options.persist && value.expiry_ms != 0)) {
        key_store_expiry(context, key, value, expiry_ms);
    }
}

/* ---- MSETEX: number of keys, keys and values, options ---- */

static const char *msetex_parse(const struct command *command, const struct argument *arguments,
                                uint32_t count, const struct command_context *context, uint32_t *options_at,
                                struct set_options *options, uint64_t *expiry_ms,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    int64_t keys_count;
    if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &keys_count) || keys_count < 1 ||
        keys_count > INT32_MAX) {
        return "ERR invalid numkeys value";
    }
    if (keys_count > (count - 2) / 2) {
        return "ERR wrong number of key-value pairs";
    }
    *options_at = 2 + 2 * (uint32_t)keys_count;
    return set_parse(command, arguments, count, *options_at, FORM_MSETEX, context, options, expiry_ms,
                     buffer);
}

const char *command_check_msetex(const struct command *command, const struct argument *arguments,
                                 uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    uint32_t options_at;
    struct set_options options;
    uint64_t expiry_ms;
    return msetex_parse(command, arguments, count, NULL, &options_at, &options, &expiry_ms, buffer);
}

void command_msetex(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    uint32_t options_at = 0;
    struct set_options options;
    struct map_value value;
    uint64_t expiry_ms;
    const char *error = msetex_parse(context->command, arguments, context->arguments_count, context,
                                     &options_at, &options, &expiry_ms, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    for (uint32_t i = 2; (options.nx || options.xx) && i < options_at; i += 2) {
        if (key_look(context, &arguments[i], &value) != options.xx) {
            reply_integer(context->reply, 0);
            return;
        }
    }
    expiry_ms = expiry_option_to_store(context, options.expiry, expiry_ms);
    for (uint32_t i = 2; i < options_at; i += 2) {
        if (key_maybe_expire_at_once(context, &arguments[i], expiry_ms)) {
            continue;
        }
        const bool keeps = options.keep_ttl && key_look(context, &arguments[i], &value);
        store(context, &arguments[i], &arguments[i + 1], keeps ? value.expiry_ms : expiry_ms,
              options.expiry != EXPIRY_NONE);
    }
    reply_integer(context->reply, 1);
}

uint32_t command_set_key_use(const struct argument *arguments, uint32_t count)
{
    const bool looks = command_has_word(arguments, 3, count, "get") || has_condition(arguments, count);
    return looks ? KEY_RW | KEY_ACCESS | KEY_UPDATE : KEY_OW | KEY_UPDATE;
}
