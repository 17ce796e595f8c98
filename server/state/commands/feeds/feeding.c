/* feeding.c: see feeding.h. */
#include "feeding.h"

#include "commands_databases.h"
#include "feed_entries.h"
#include "key_access.h"
#include "map_pace.h"
#include "open_string.h"
#include "request_memory.h"

/* ---- before a command ---- */

static const char *find_refusal(const struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    uint8_t pair[2];
    if ((call.command->flags & (COMMAND_WRITE | COMMAND_ALLOW_FEED)) != COMMAND_WRITE) {
        return NULL;
    }
    if (command_swaps(&call, pair)) {
        FOR_EACH_FEED (walk, context->map) {
            if (walk.feed.database == pair[0] || walk.feed.database == pair[1]) {
                return "ERR a database with a change feed cannot be swapped: see FEED LIST and FEED DROP";
            }
        }
    }
    const uint8_t target = command_target(&call);
    for (uint32_t i = 0; (i = command_next_key(call.command, call.arguments, call.count, i)) != 0;) {
        if (feeds_find(context->map, i == 1 ? call.database : target, &call.arguments[i], NULL)) {
            return "ERR the key is a change feed, which only kvd writes: FEED DROP removes it";
        }
    }
    return NULL;
}

/* ---- while it runs ---- */

/* The context for a feed's own key. */
static struct command_context context_in(const struct command_context *cause, uint8_t database)
{
    const struct command_call call = {.command = command_by_opcode(COMMAND_OPCODE_EFFECTS),
                                      .database = database};
    return command_call_caused_by(cause, &call, NULL);
}

/* An item's `a` is the database and the key. For a flush that is the key of a feed, and `b` is its last
 * ID. */
static void gather(struct key_events *events, uint8_t database, const struct argument *key, struct argument b)
{
    struct byte_buffer name = {0};
    byte_buffer_append(&name, &database, sizeof database);
    byte_buffer_append(&name, key->bytes, key->size);
    item_list_add(&events->fed.changes,
                  &(struct item){{byte_buffer_front(&name), byte_buffer_size(&name)}, b});
    byte_buffer_deinit(&name);
}

static void gather_flush(const struct command_context *cause, const struct feed *feed)
{
    struct command_context context = context_in(cause, feed->database);
    OPEN_STREAM(open);
    if (open_stream_begin(&open, &context, &feed->key)) {
        const struct stream_id *id = &open.it.head.last_id;
        gather(cause->write.events, feed->database, &feed->key,
               (struct argument){(const uint8_t *)id, sizeof *id});
    }
}

static void note_change(const struct command_context *context, const struct key_change *change)
{
    bool is_covered = false;
    FOR_EACH_FEED (walk, context->map) {
        if (change->kind == KEYS_ALL_FLUSHED ||
            (change->kind == KEYS_FLUSHED && change->database == walk.feed.database)) {
            gather_flush(context, &walk.feed);
        }
        is_covered =
            is_covered || (change->key != NULL && feed_covers(&walk.feed, change->database, change->key));
    }
    if (is_covered && !context->write.events->fed.changes_token &&
        !feeds_find(context->map, change->database, change->key, NULL)) {
        gather(context->write.events, change->database, change->key, (struct argument){0});
    }
}

/* ---- after it ---- */

static struct argument key_of(const struct item *change)
{
    return (struct argument){change->a.bytes + 1, change->a.size - 1};
}

static bool is_for(const struct item *change, const struct feed *feed)
{
    const struct argument key = key_of(change);
    return change->b.size == 0
               ? feed_covers(feed, change->a.bytes[0], &key)
               : change->a.bytes[0] == feed->database && argument_compare(key, feed->key) == 0;
}

/* Of kvd's own commands, only those that evict or remove what has expired change keys by themselves. */
static struct stream_id append_change(struct open_stream *open, const struct feed *feed,
                                      const struct item *change, const struct command *command,
                                      const struct stream_id *first)
{
    const bool is_own = (command->flags & COMMAND_INTERNAL) != 0;
    const struct argument key = key_of(change);
    struct feed_entry entry = {
        .op = "put", .key = &key, .command = is_own ? NULL : command->name, .first = first};
    struct map_value value;
    struct argument bytes;
    struct byte_buffer room = {0};
    struct stream_id last_id;
    if (change->b.size > 0) {
        memcpy(&last_id, change->b.bytes, sizeof last_id);
        feed_entries_begin(open, last_id);
        entry.op = "flush";
        entry.key = NULL;
    } else if (!key_look(open->context, &key, &value)) {
        entry.op = !is_own ? "del" : command->opcode == COMMAND_OPCODE_EVICT ? "evicted" : "expired";
    } else if (feed->has_values && value.type == MAP_VALUE_STRING &&
               string_size(&value) <= FEED_VALUE_BYTES_MAX && key_find(open->context, &key, &value)) {
        bytes = string_join(open->context, &value, &room);
        entry.value = &bytes;
    }
    const struct stream_id id = feed_entries_add(open, feed, &entry);
    byte_buffer_deinit(&room);
    return id;
}

/* Then the request is refused as a whole. In the log nothing is. */
static bool outgrows_draft(const struct command_context *cause)
{
    const bool outgrows =
        cause->memory != NULL && !cause->memory->is_in_log && request_memory_left(cause) == 0;
    if (outgrows) {
        (void)request_memory_exceed(cause->memory);
    }
    return outgrows;
}

static void append_to(const struct command_context *cause, const struct feed_walk *walk,
                      const struct item *changes, size_t count)
{
    struct fed_request *fed = &cause->write.events->fed;
    struct stream_id *first = &fed->first_ids[walk->count - 1];
    const uint64_t bit = UINT64_C(1) << (walk->count - 1);
    struct command_context context = context_in(cause, walk->feed.database);
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, &context, &walk->feed.key)) {
        return;
    }
    for (size_t i = 0; i < count && collection_is_usable(open.it.items) && !outgrows_draft(cause); i++) {
        if (is_for(&changes[i], &walk->feed)) {
            const bool has_first = (fed->has_first_ids & bit) != 0;
            const struct stream_id id =
                append_change(&open, &walk->feed, &changes[i], cause->command, has_first ? first : NULL);
            *first = has_first ? *first : id;
            fed->has_first_ids |= bit;
            open_key_maybe_pause(&open.key);
        }
    }
    open_stream_save(&open, STREAM_ENTRIES_CHANGED, NULL);
}

void feeding_append(const struct command_context *context)
{
    struct key_events *events = context->write.events;
    if (events == NULL || events->fed.changes.count == 0) {
        return;
    }
    struct item_list list = events->fed.changes;
    events->fed.changes = (struct item_list){0};
    struct item *changes = item_list_finish(&list);
    const size_t count = list.count == 1 ? 1
                                         : items_drop_repeated(changes, list.count,
                                                               map_get_meta(context->map)->hash_seed, NULL);
    for (struct feed_walk walk = feeds_begin_walk(context->map);
         !map_task_is_stopped(context->map) && feeds_walk_next(&walk);) {
        size_t first = 0;
        while (first < count && !is_for(&changes[first], &walk.feed)) {
            first++;
        }
        if (first < count) {
            append_to(context, &walk, changes + first, count - first);
        }
    }
    item_list_deinit(&list);
}

static void run(struct command_context *context, command_function function)
{
    const char *refusal = find_refusal(context);
    if (refusal != NULL) {
        context->refusal = refusal;
    } else {
        function(context);
        feeding_append(context);
    }
}

void feeding_follow(struct key_events *events, const struct map *map)
{
    static const struct feed_functions FUNCTIONS = {.run = run, .note_change = note_change};
    events->feeds = feeds_exist(map) ? &FUNCTIONS : NULL;
}
