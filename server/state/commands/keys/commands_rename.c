/* commands_rename.c: RENAME, RENAMENX and COPY: a value, with its expiry, under another key. */
#include "command_text.h"
#include "commands_databases.h"
#include "key_access.h"
#include "key_rows.h"
#include "node_bytes.h"
#include "open_key.h"

#include <string.h>

static void rename_run(struct command_context *context, bool only_new)
{
    const struct argument *from = &context->arguments[1], *to = &context->arguments[2];
    struct map_value value, present;
    if (!key_find(context, from, &value)) {
        reply_error(context->reply, "ERR no such key");
        return;
    }
    const bool is_same = argument_is_same(*from, *to);
    const bool renames = !is_same && !(only_new && key_find(context, to, &present));
    if (renames) {
        key_tell_renewal(context, to);
        (void)map_rename(context->map, context->database, from->bytes, from->size, to->bytes, to->size,
                         context->write.version);
        key_changed(context, KEY_REMOVED, context->database, from);
        key_changed(context, KEY_STORED, context->database, to);
        key_event(context, KEY_EVENTS_GENERIC, "rename_from", from);
        key_event(context, KEY_EVENTS_GENERIC, "rename_to", to);
    }
    if (only_new) {
        reply_integer(context->reply, renames ? 1 : 0);
    } else {
        reply_simple(context->reply, "OK");
    }
}

void command_rename(struct command_context *context)
{
    rename_run(context, false);
}

void command_renamenx(struct command_context *context)
{
    rename_run(context, true);
}

/* ---- COPY ---- */

const char *command_check_copy(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)command, (void)buffer;
    uint8_t database;
    bool replaces;
    return command_read_copy(arguments, count, &replaces, &database);
}

void command_copy(struct command_context *context)
{
    const struct argument *from = &context->arguments[1], *to = &context->arguments[2];
    const uint8_t from_database = context->database;
    uint8_t to_database = from_database;
    struct map_value value, present;
    bool replaces;
    const char *error =
        command_read_copy(context->arguments, context->arguments_count, &replaces, &to_database);
    if (error == NULL && from_database == to_database && argument_is_same(*from, *to)) {
        error = ERROR_SAME_OBJECT;
    }
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    bool copies = key_find(context, from, &value);
    context->database = to_database;
    copies = copies && (!key_find(context, to, &present) || replaces);
    context->database = from_database;
    copies = copies && open_key_copy(context, from, &value, to_database, to);
    if (copies) {
        key_event_in(context, to_database, "copy_to", to);
    }
    reply_integer(context->reply, copies ? 1 : 0);
}
