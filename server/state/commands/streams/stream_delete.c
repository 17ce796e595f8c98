/* stream_delete.c: the commands that remove the entries or pending entries that they name: XDEL, XACK, XDELEX
 * and XACKDEL. */
#include "stream_references.h"
#include "stream_rows.h"
#include "stream_words.h"

enum outcome { NOT_FOUND = -1, DELETED = 1, STILL_NEEDED = 2 }; /* as Redis answers them */

/* Saves what has changed since the stream had so many items. */
static void save_removals(struct open_stream *open, uint64_t items_before)
{
    if (open->it.head.length != open->it.length_before) {
        open_stream_save(open, STREAM_ENTRIES_CHANGED, "xdel");
    } else if (open_key_count(&open->key) != items_before) {
        open_stream_save(open, STREAM_PENDING_CHANGED, NULL);
    }
}

void command_xdel_or_xack(struct command_context *context)
{
    const bool acknowledges = context->command->opcode == OPCODE_xack;
    const uint32_t first = acknowledges ? 3 : 2;
    const struct stream_ids ids = {&context->arguments[first], context->arguments_count - first};
    struct stream_group group;
    int64_t count = 0;
    OPEN_STREAM(open);
    if (open_stream_begin(&open, context, &context->arguments[1]) &&
        (acknowledges ? stream_find_group(&open.it, context->arguments[2], &group) : open.exists) &&
        stream_check_ids(context, ids)) {
        const uint64_t items_before = open_key_count(&open.key);
        for (uint32_t i = 0; i < ids.count; i++) {
            const struct stream_id id = stream_ids_get(ids, i);
            count += acknowledges ? stream_remove_pending(&open.it, &group, id) : stream_delete(&open.it, id);
            open_key_maybe_pause(&open.key);
        }
        save_removals(&open, items_before);
    }
    reply_integer(context->reply, count);
}

static bool take_options(struct command_context *context, uint32_t at, enum stream_references *references,
                         struct stream_ids *ids)
{
    static const char NO_COUNT[] = "ERR Number of IDs must be a positive integer";
    for (uint64_t count; at < context->arguments_count; at++) {
        if (stream_read_references(&context->arguments[at], references)) {
            continue;
        }
        if (!stream_option_is(context, at, "ids", 1)) {
            return stream_refuse(context, ERROR_SYNTAX);
        }
        if (!stream_take_amount(context, ++at, NO_COUNT, &count) || count == 0) {
            return stream_refuse(context, NO_COUNT);
        }
        if (count >= context->arguments_count - at) {
            return stream_refuse(context, "ERR The `numids` parameter must match the number of arguments");
        }
        *ids = (struct stream_ids){&context->arguments[at + 1], (uint32_t)count};
        at += ids->count;
    }
    return ids->count > 0 || stream_refuse(context, "ERR IDS option is required");
}

/* `group`: it acknowledges the entry first; NULL: none does. */
static enum outcome delete_one(struct open_stream *open, const struct stream_group *group,
                               enum stream_references references, struct stream_id id)
{
    if (group != NULL && !stream_remove_pending(&open->it, group, id)) {
        return NOT_FOUND;
    }
    if (references == REFERENCES_ACKED && stream_references_need(open, id)) {
        return STILL_NEEDED;
    }
    if (references == REFERENCES_DELETE) {
        stream_references_remove(open, id, id);
    }
    return stream_delete(&open->it, id) || group != NULL ? DELETED : NOT_FOUND;
}

void command_xdelex_or_xackdel(struct command_context *context)
{
    const bool acknowledges = context->command->opcode == OPCODE_xackdel;
    enum stream_references references = REFERENCES_UNSAID;
    struct stream_ids ids = {0};
    struct stream_group group;
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &context->arguments[1]) ||
        !take_options(context, acknowledges ? 3 : 2, &references, &ids)) {
        return;
    }
    const bool exists =
        acknowledges ? stream_find_group(&open.it, context->arguments[2], &group) : open.exists;
    if ((exists && !stream_check_ids(context, ids)) ||
        (references > REFERENCES_KEEP && !stream_references_may_look(&open, ids.count))) {
        return;
    }
    const uint64_t items_before = open_key_count(&open.key);
    reply_array(context->reply, ids.count);
    for (uint32_t i = 0; i < ids.count; i++) {
        reply_integer(context->reply, exists ? delete_one(&open, acknowledges ? &group : NULL, references,
                                                          stream_ids_get(ids, i))
                                             : NOT_FOUND);
        open_key_maybe_pause(&open.key);
    }
    save_removals(&open, items_before);
}
