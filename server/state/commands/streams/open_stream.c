/* open_stream.c: see open_stream.h. */
#include "open_stream.h"

#include "command_text.h"
#include "key_access.h"
#include "minimum.h"
#include "stream_words.h"

bool open_stream_begin(struct open_stream *open, struct command_context *context, const struct argument *key)
{
    struct map_value value;
    open->context = context;
    open->mark = map_mark(context->map);
    open->exists = key_find(context, key, &value);
    open->is_open = !open->exists || value.type == MAP_VALUE_STREAM;
    if (!open->is_open) {
        context->refusal = ERROR_WRONG_TYPE;
        return false;
    }
    if (open->exists) {
        open->version = value.version;
        open_key_begin_found(&open->key, context, key, &value);
    } else {
        open_key_begin_new(&open->key, context, key, COLLECTION_STREAM);
    }
    stream_open(&open->it, &open->key.it);
    return true;
}

bool open_stream_begin_existing(struct open_stream *open, struct command_context *context,
                                const struct argument *key, const char *error)
{
    return open_stream_begin(open, context, key) && (open->exists || stream_refuse(context, error));
}

void open_stream_end(struct open_stream *open)
{
    if (open->is_open) {
        stream_close(&open->it);
        open_key_end(&open->key);
        map_release(open->key.home.map, open->mark);
    }
}

void open_stream_save(struct open_stream *open, enum stream_change change, const char *event)
{
    struct command_context *context = open->context;
    stream_save_head(&open->it);
    if (change == STREAM_ENTRIES_CHANGED || !open->exists) {
        open_key_save(&open->key);
    } else if (open_key_save_quietly(&open->key, open->version) && change != STREAM_TOUCHED) {
        const enum key_change_kind kind = change == STREAM_PENDING_CHANGED ? KEY_GROUPS_CHANGED : KEY_STORED;
        key_tell_change(context,
                        (struct key_change){kind, context->database, open->key.key, .is_quiet = true});
    }
    if (change == STREAM_ENTRIES_CHANGED && context->write.events != NULL) {
        context->write.events->has_stream_entries = true;
    }
    if (event != NULL) {
        key_event(context, KEY_EVENTS_STREAM, event, open->key.key);
    }
}

bool open_stream_has_room(struct open_stream *open)
{
    return open_key_has_room(&open->key,
                             4 * (uint64_t)COMMAND_ARGUMENTS_MAX); /* no command adds more items */
}

void open_stream_trim(struct open_stream *open, uint64_t index, uint64_t count)
{
    if (count > 0) {
        const struct stream_id highest = stream_id_at(&open->it, index + count - 1);
        open_key_remove_in_pieces(&open->key, stream_entries(&open->it).first + index, count);
        stream_note_trimmed(&open->it, count, highest);
    }
}

bool open_stream_find_group(struct open_stream *open, struct argument name, enum no_group wording,
                            struct stream_group *group)
{
    if (stream_find_group(&open->it, name, group)) {
        return true;
    }
    if (wording == NO_GROUP) {
        reply_error_format(open->context->reply, "NOGROUP No such consumer group '%.*s' for key name '%.*s'",
                           SHOWN(name), SHOWN(*open->key.key));
    } else {
        reply_error_format(open->context->reply, "NOGROUP No such key '%.*s' or consumer group '%.*s'%s",
                           SHOWN(*open->key.key), SHOWN(name),
                           wording == NO_KEY_OR_GROUP ? "" : " in XREADGROUP with GROUP option");
    }
    return false;
}

bool open_stream_see_consumer(struct open_stream *open, const struct stream_group *group,
                              struct argument name, struct stream_consumer *consumer)
{
    const bool is_new = !stream_find_consumer(&open->it, group, name, consumer);
    consumer->seen_ms = open->context->log_time_ms;
    if (is_new) {
        stream_put_consumer(&open->it, group, consumer);
        key_event(open->context, KEY_EVENTS_STREAM, "xgroup-createconsumer", open->key.key);
    }
    return is_new;
}

bool stream_work_is_whole(const struct command_context *context)
{
    return context->write.draws != NULL
               ? context->write.draws->has_whole_streams
               : map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_WHOLE_STREAM_REPLIES;
}

uint64_t stream_now_ms(struct command_context *context)
{
    if (context->clock_ms == UINT64_MAX) { /* only the log knows the time */
        command_end_as(context, COMMAND_MET_DUE_KEY);
    }
    return max_u64(context->clock_ms, context->log_time_ms);
}

uint64_t stream_wall_clock_ms(const struct command_context *context, uint64_t log_time_ms)
{
    return stream_shift_time(log_time_ms, map_get_meta(context->map)->clock_offset_ms);
}

uint64_t stream_log_time_ms(const struct command_context *context, uint64_t wall_clock_ms)
{
    return stream_shift_time(wall_clock_ms, -map_get_meta(context->map)->clock_offset_ms);
}
