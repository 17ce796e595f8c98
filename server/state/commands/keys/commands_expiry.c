/* commands_expiry.c: EXPIRE and its relatives, TTL and its relatives, PERSIST, and kvd's own clock.
 *
 * Setting: relative to log time, or a moment of the wall clock. Asking: what is left by the reader's clock,
 * which is never behind log time.
 */
#include "command_text.h"
#include "key_access.h"
#include "key_rows.h"
#include "number_parse.h"
#include "purge.h"
#include "storage_bytes.h"

#include <stdio.h>

enum { MS_PER_SECOND = 1000 };

struct expire_options {
    bool nx, xx, gt, lt;
};

static const char *expire_parse_options(const struct argument *arguments, uint32_t count,
                                        struct expire_options *options, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    *options = (struct expire_options){0};
    for (uint32_t i = 3; i < count; i++) {
        const struct argument *word = &arguments[i];
        if (command_word_is(word, "nx")) {
            options->nx = true;
        } else if (command_word_is(word, "xx")) {
            options->xx = true;
        } else if (command_word_is(word, "gt")) {
            options->gt = true;
        } else if (command_word_is(word, "lt")) {
            options->lt = true;
        } else {
            int size = word->size > 128 ? 128 : (int)word->size;
            snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR Unsupported option %.*s", size,
                     (const char *)word->bytes);
            return buffer;
        }
    }
    if (options->nx && (options->xx || options->gt || options->lt)) {
        return "ERR NX and XX, GT or LT options at the same time are not compatible";
    }
    if (options->gt && options->lt) {
        return "ERR GT and LT options at the same time are not compatible";
    }
    return NULL;
}

/* Options and the time; base_ms 0 where the time is absolute, or is not known yet. */
static const char *expire_parse(const struct command *command, const struct argument *arguments,
                                uint32_t count, int64_t base_ms, struct expire_options *options,
                                int64_t *when_ms, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const char *error = expire_parse_options(arguments, count, options, buffer);
    if (error != NULL) {
        return error;
    }
    int64_t number;
    if (!number_parse_int64(arguments[2].bytes, arguments[2].size, &number)) {
        return ERROR_NOT_AN_INTEGER;
    }
    bool is_seconds = command->run == command_expire || command->run == command_expireat;
    if (!__builtin_mul_overflow(number, is_seconds ? MS_PER_SECOND : 1, &number) &&
        !__builtin_add_overflow(number, base_ms, when_ms)) {
        return NULL;
    }
    snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR invalid expire time in '%s' command", command->name);
    return buffer;
}

const char *command_check_expire(const struct command *command, const struct argument *arguments,
                                 uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    struct expire_options options;
    int64_t when_ms;
    return expire_parse(command, arguments, count, 0, &options, &when_ms, buffer);
}

/* A key without an expiry counts as one that expires after all others. `due_ms`: when it will be gone. */
static bool expire_applies(const struct command_context *context, const struct expire_options *options,
                           const struct map_value *value, uint64_t due_ms)
{
    bool has_expiry = value->expiry_ms != 0;
    uint64_t current_ms = key_due_ms(context, value->expiry_ms);
    if (options->nx && has_expiry) {
        return false;
    }
    if (options->xx && !has_expiry) {
        return false;
    }
    if (options->gt && (!has_expiry || due_ms <= current_ms)) {
        return false;
    }
    return !(options->lt && has_expiry && due_ms >= current_ms);
}

static void expire_run(struct command_context *context, bool is_relative)
{
    const struct argument *key = &context->arguments[1];
    char buffer[COMMAND_ERROR_BYTES_MAX];
    struct expire_options options;
    int64_t when_ms;
    int64_t base_ms = is_relative ? (int64_t)context->log_time_ms : 0;
    const char *error = expire_parse(context->command, context->arguments, context->arguments_count, base_ms,
                                     &options, &when_ms, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    const bool is_past = when_ms <= 0; /* no expiry says that */
    uint64_t expiry_ms = is_past ? 0 : (uint64_t)when_ms;
    expiry_ms = is_past || is_relative ? expiry_ms : key_expiry_at(context, expiry_ms);
    struct map_value value;
    if (!key_find(context, key, &value) ||
        !expire_applies(context, &options, &value, is_past ? 0 : key_due_ms(context, expiry_ms))) {
        reply_integer(context->reply, 0);
        return;
    }
    if (is_past) {
        key_delete(context, key);
    } else {
        key_store_expiry(context, key, value, expiry_ms);
    }
    reply_integer(context->reply, 1);
}

void command_expire(struct command_context *context)
{
    expire_run(context, true);
}

void command_pexpire(struct command_context *context)
{
    expire_run(context, true);
}

void command_expireat(struct command_context *context)
{
    expire_run(context, false);
}

void command_pexpireat(struct command_context *context)
{
    expire_run(context, false);
}

/* Until the key is gone. */
static uint64_t left_ms(const struct command_context *context, uint64_t expiry_ms)
{
    const uint64_t due_ms = key_due_ms(context, expiry_ms);
    const uint64_t left = due_ms > context->clock_ms ? due_ms - context->clock_ms : 0;
    return left < INT64_MAX ? left : INT64_MAX;
}

/* By the wall clock: as it was given, or when a duration ends. */
static uint64_t moment_ms(const struct command_context *context, uint64_t expiry_ms)
{
    const int64_t offset_ms = map_get_meta(context->map)->clock_offset_ms;
    int64_t moment = 0;
    if ((expiry_ms & MAP_EXPIRY_IS_WALL_CLOCK) != 0) {
        return expiry_ms & ~MAP_EXPIRY_IS_WALL_CLOCK;
    }
    return __builtin_add_overflow((int64_t)expiry_ms, offset_ms, &moment) ? INT64_MAX : (uint64_t)moment;
}

/* -2: no key, -1: no expiry; else what `tell` says of it. Seconds are rounded to the nearest. */
static void ttl_run(struct command_context *context,
                    uint64_t (*tell)(const struct command_context *context, uint64_t expiry_ms),
                    bool is_seconds)
{
    struct map_value value;
    if (!key_find(context, &context->arguments[1], &value)) {
        reply_integer(context->reply, -2);
        return;
    }
    if (value.expiry_ms == 0) {
        reply_integer(context->reply, -1);
        return;
    }
    const uint64_t ms = tell(context, value.expiry_ms);
    reply_integer(context->reply, (int64_t)(is_seconds ? (ms + MS_PER_SECOND / 2) / MS_PER_SECOND : ms));
}

void command_ttl(struct command_context *context)
{
    ttl_run(context, left_ms, true);
}

void command_pttl(struct command_context *context)
{
    ttl_run(context, left_ms, false);
}

void command_expiretime(struct command_context *context)
{
    ttl_run(context, moment_ms, true);
}

void command_pexpiretime(struct command_context *context)
{
    ttl_run(context, moment_ms, false);
}

void command_persist(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    bool changes = key_find(context, key, &value) && value.expiry_ms != 0;
    if (changes) {
        key_store_expiry(context, key, value, 0);
    }
    reply_integer(context->reply, changes ? 1 : 0);
}

/* ---- kvd.clock ---- */

static bool take_clock_offset(const struct argument *argument, int64_t *offset_ms)
{
    if (argument->size != sizeof *offset_ms) {
        return false;
    }
    *offset_ms = (int64_t)storage_get_u64(argument->bytes);
    return *offset_ms >= -MAP_CLOCK_OFFSET_MS_MAX && *offset_ms <= MAP_CLOCK_OFFSET_MS_MAX;
}

/* A key that was gone stays gone when the clock is set back. So all that is due is removed first; where that
 * is too much at once, the clock is not set, and the leader will propose it again. */
void command_clock(struct command_context *context)
{
    int64_t offset_ms;
    if (!take_clock_offset(&context->arguments[1], &offset_ms)) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    if (!purge_until(context, context->log_time_ms)) {
        reply_error(context->reply, "BUSY keys that have expired are still being removed");
        return;
    }
    map_set_clock_offset(context->map, offset_ms);
    reply_simple(context->reply, "OK");
}
