/* commands_generic.c: DEL, EXISTS, TYPE, DBSIZE, FLUSHALL, and kvd's own purge. */
#include "command_text.h"
#include "import_row.h"
#include "item_limits.h"
#include "key_access.h"
#include "key_rows.h"
#include "pace.h"
#include "purge.h"
#include "storage_bytes.h"
#include "upload.h"
#include "value_types.h"

#include <assert.h>
#include <string.h>

void command_del(struct command_context *context)
{
    int64_t removed = 0;
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        const struct argument *key = &context->arguments[i];
        struct map_value value;
        /* What has expired goes, too, but does not count. */
        bool found = key_look(context, key, &value);
        if (key_delete(context, key) && found) {
            removed++;
        }
    }
    reply_integer(context->reply, removed);
}

void command_exists(struct command_context *context)
{
    int64_t found = 0;
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        struct map_value value;
        if (key_find(context, &context->arguments[i], &value)) {
            found++;
        }
        if (!items_may_work(context, PACE_LOOKUP)) {
            return;
        }
    }
    reply_integer(context->reply, found);
}

void command_type(struct command_context *context)
{
    struct map_value value;
    bool found = key_find(context, &context->arguments[1], &value);
    reply_simple(context->reply, found ? value_type(value.type)->name : "none");
}

/* Keys that are due are counted until they are removed. */
void command_dbsize(struct command_context *context)
{
    uint64_t due_ms;
    if (context->mode == COMMAND_AS_READ && !import_row_follows(context->map) &&
        map_next_expiry(context->map, &due_ms) && due_ms <= context->clock_ms) {
        command_end_as(context, COMMAND_MET_DUE_KEY);
    }
    reply_integer(context->reply, (int64_t)(map_keys(context->map, context->database) -
                                            upload_count_keys(context->map, context->database)));
}

/* ---- FLUSHALL, FLUSHDB ---- */

const char *command_check_flush(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
    if (count == 1 ||
        (count == 2 && (command_word_is(&arguments[1], "async") || command_word_is(&arguments[1], "sync")))) {
        return NULL;
    }
    return ERROR_SYNTAX;
}

static void flush(struct command_context *context, bool all)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error =
        command_check_flush(context->command, context->arguments, context->arguments_count, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    key_changed(context, all ? KEYS_ALL_FLUSHED : KEYS_FLUSHED, context->database, NULL);
    if (all) {
        map_clear_all(context->map);
    } else {
        map_clear(context->map, context->database);
    }
    reply_simple(context->reply, "OK");
}

void command_flushall(struct command_context *context)
{
    flush(context, true);
}

void command_flushdb(struct command_context *context)
{
    flush(context, false);
}

/* ---- kvd.purge ---- */

enum { PURGE_TIME_BYTES = 8 };

void command_purge(struct command_context *context)
{
    if (context->arguments[1].size != PURGE_TIME_BYTES) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    uint64_t until_ms = storage_get_u64(context->arguments[1].bytes);
    /* Never what has not expired by log time yet, whoever proposed it. */
    if (until_ms > context->log_time_ms) {
        until_ms = context->log_time_ms;
    }
    (void)purge_until(context, until_ms);
    reply_integer(context->reply, context->counts.keys_removed);
}
