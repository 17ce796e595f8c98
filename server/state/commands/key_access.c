/* key_access.c: see key_access.h. */
#include "key_access.h"

#include "allocate.h"
#include "command_categories.h"
#include "command_text.h"
#include "field_times.h"
#include "glob.h"
#include "import_row.h"
#include "key_uses.h"
#include "map_pace.h"

#include <assert.h>
#include <string.h>

uint64_t key_due_ms(const struct command_context *context, uint64_t expiry_ms)
{
    return map_expiry_due_ms(expiry_ms, map_get_meta(context->map)->clock_offset_ms);
}

uint64_t key_expiry_at(const struct command_context *context, uint64_t wall_clock_ms)
{
    /* Before, log time is the wall clock. */
    const bool differ = map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_DURATIONS;
    return differ ? wall_clock_ms | MAP_EXPIRY_IS_WALL_CLOCK : wall_clock_ms;
}

static bool is_past(const struct command_context *context, uint64_t expiry_ms, uint64_t now_ms)
{
    return expiry_ms > 0 && key_due_ms(context, expiry_ms) <= now_ms && !import_row_follows(context->map);
}

uint64_t key_expired_until_ms(const struct command_context *context)
{
    return import_row_follows(context->map) ? 0 : context->log_time_ms;
}

static bool has_field_times(const struct map_value *value)
{
    return field_times_are_in(value->has_nodes, value->size);
}

uint64_t key_own_expiry(const struct map_value *value)
{
    return has_field_times(value) ? field_times_read_root(value->bytes).key_ms : value->expiry_ms;
}

bool key_has_due_fields(const struct command_context *context, const struct map_value *value)
{
    return has_field_times(value) &&
           is_past(context, field_times_read_root(value->bytes).first_ms, context->log_time_ms);
}

/* The record of a hash expires with its first field, and the key with its last one. */
static uint64_t end_of(const struct map_value *value)
{
    if (!has_field_times(value)) {
        return value->expiry_ms;
    }
    const struct field_times_root times = field_times_read_root(value->bytes);
    return field_times_end_ms(&times);
}

bool key_is_visible(struct command_context *context, const struct map_value *value)
{
    if (value->type == MAP_VALUE_UPLOAD) {
        return false;
    }
    if (is_past(context, value->expiry_ms, context->log_time_ms) &&
        !is_past(context, value->expiry_ms, map_get_meta(context->map)->log_time_ms)) {
        context->read.is_ahead_of_map = true;
    }
    if (is_past(context, end_of(value), context->log_time_ms)) {
        return false;
    }
    if (context->mode == COMMAND_AS_READ && is_past(context, value->expiry_ms, context->clock_ms)) {
        command_end_as(context, COMMAND_MET_DUE_KEY);
        return false;
    }
    return true;
}

/* As in Redis, EXISTS, TTL and their like use no key, and TOUCH does even after CLIENT NO-TOUCH. */
static void note_use(const struct command_context *context, const struct argument *key)
{
    struct key_uses *uses = key_uses_of(context->map, context->database);
    if (uses == NULL) {
        return;
    }
    const struct command *command = context->command;
    const bool only_looks = (command->flags & (COMMAND_LOOKS | COMMAND_TOUCHES)) == COMMAND_LOOKS;
    const bool is_touch = (command->flags & COMMAND_TOUCHES) != 0 && command->group == GROUP_GENERIC;
    if (!only_looks && (is_touch || !context->read.touches_nothing)) {
        key_uses_note(uses, key_uses_tag(context->map, context->database, key),
                      (command->flags & COMMAND_WRITE) == 0 || context->mode >= COMMAND_AS_READ);
    }
}

static bool find(struct command_context *context, const struct argument *key, bool only_looks,
                 struct map_value *value)
{
    const bool is_there = only_looks ? map_look(context->map, context->database, key->bytes, key->size, value)
                                     : map_get(context->map, context->database, key->bytes, key->size, value);
    const bool found = is_there && key_is_visible(context, value);
    *(found ? &context->counts.keys_found : &context->counts.keys_missed) += 1;
    if (found) {
        value->expiry_ms = key_own_expiry(value);
        note_use(context, key);
    }
    return found;
}

bool key_find(struct command_context *context, const struct argument *key, struct map_value *value)
{
    return find(context, key, (context->command->flags & COMMAND_LOOKS) != 0, value);
}

bool key_look(struct command_context *context, const struct argument *key, struct map_value *value)
{
    return find(context, key, true, value);
}

bool key_find_any_string(struct command_context *context, const struct argument *key, struct map_value *value)
{
    const bool found = key_find(context, key, value);
    const bool is_string = found && value->type == MAP_VALUE_STRING;
    context->refusal = found != is_string ? ERROR_WRONG_TYPE : context->refusal;
    return is_string;
}

bool key_find_string(struct command_context *context, const struct argument *key, struct map_value *value)
{
    const bool is_string = key_find_any_string(context, key, value);
    if (is_string && value->has_nodes) {
        value->size = 0;
    }
    return is_string;
}

inline void key_make_home(struct command_context *context, struct tree_home *home)
{
    enum { TEST_PIECES_PER_NODE = 4 };
    const uint32_t test_bytes = map_node_bytes(context->map);
    *home = (struct tree_home){
        .calls = &MAP_NODE_CALLS,
        .map = context->map,
        .database = context->database,
        .hash_seed = map_get_meta(context->map)->hash_seed,
        .sizes = collection_sizes(test_bytes),
        .now_ms = key_expired_until_ms(context),
        .is_read_only = command_is_dry_run(context),
        .large_node_bytes = &context->items.large_node_bytes,
        .pace = map_pace(context->map),
        .piece_bytes = test_bytes == 0 ? MAP_NODE_PIECE_BYTES : test_bytes / TEST_PIECES_PER_NODE,
        .whole_bytes_max =
            test_bytes != 0 && command_may_be_large(context->map) ? test_bytes / 2 : MAP_VALUE_BYTES_MAX,
    };
    if (context->write.upload != NULL && context->write.upload->argument != NULL) {
        home->uploaded_at = context->write.upload->argument->bytes;
        home->uploaded_root = context->write.upload->value.bytes;
    }
    map_begin_lookups(context->map);
}

uint64_t key_draw_for_read(const struct command_context *context)
{
    const uint64_t number = context->read.draws != NULL
                                ? (*context->read.draws)++
                                : map_work_bytes(context->map) ^ context->clock_ms << 32;
    return map_hash_key(context->map, (const uint8_t *)&number, sizeof number);
}

void key_tell_expiry(struct command_context *context, const struct argument *key,
                     const struct map_value *value)
{
    if (key_own_expiry(value) == end_of(value)) {
        key_event(context, KEY_EVENTS_EXPIRED, "expired", key);
    } else {
        key_event(context, KEY_EVENTS_HASH, "hexpired", key);
        key_event(context, KEY_EVENTS_GENERIC, "del", key);
    }
}

/* Before a key's record goes or is replaced. True: the key is there. An expiry is told by whoever takes the
 * record away, a write or the purge: so exactly once. */
static bool tell_if_expired(struct command_context *context, const struct argument *key)
{
    struct map_value value;
    if (!map_look(context->map, context->database, key->bytes, key->size, &value)) {
        return false;
    }
    const bool has_expired = is_past(context, end_of(&value), context->log_time_ms);
    if (has_expired) {
        key_tell_expiry(context, key, &value);
    }
    return !has_expired;
}

void key_tell_renewal(struct command_context *context, const struct argument *key)
{
    note_use(context, key);
    if (key_events_are_on(context)) {
        (void)tell_if_expired(context, key);
        key_event(context, KEY_EVENTS_NEW, "new", key);
    }
}

bool key_remove(struct command_context *context, uint8_t database, const struct argument *key)
{
    const bool was_there = map_delete(context->map, database, key->bytes, key->size);
    if (was_there) {
        key_changed(context, KEY_REMOVED, database, key);
    }
    return was_there;
}

bool key_delete(struct command_context *context, const struct argument *key)
{
    if (key_events_are_on(context) && tell_if_expired(context, key)) {
        key_event(context, KEY_EVENTS_GENERIC, "del", key);
    }
    return context->refusal == NULL && key_remove(context, context->database, key);
}

bool key_matches(struct command_context *context, const struct argument *pattern, const uint8_t *key,
                 size_t key_size)
{
    enum { STEPS_PER_WORK_BYTE = 2 };
    uint64_t steps = 0;
    const bool matches = glob_match_counted(pattern->bytes, pattern->size, key, key_size, false, &steps);
    map_add_work(context->map, steps / STEPS_PER_WORK_BYTE);
    return matches;
}

/* A command that has found the key before has used it already. */
static void note_store(const struct command_context *context, const struct argument *key)
{
    const struct key_uses *uses = key_uses_of(context->map, context->database);
    if (uses != NULL &&
        (context->counts.keys_found == 0 ||
         key_uses_get(uses, key_uses_tag(context->map, context->database, key)).idle_ms > 0)) {
        note_use(context, key);
    }
}

bool key_store_value(struct command_context *context, const struct argument *key, struct map_value value)
{
    if (is_past(context, value.expiry_ms, context->log_time_ms)) {
        key_delete(context, key);
        return false;
    }
    uint8_t root[COLLECTION_ROOT_WITH_TIMES_BYTES];
    if (has_field_times(&value)) {
        struct field_times_root times = field_times_read_root(value.bytes);
        times.key_ms = value.expiry_ms == 0 ? 0 : key_due_ms(context, value.expiry_ms);
        value.bytes = memcpy(root, value.bytes, sizeof root);
        value.expiry_ms = field_times_next_ms(&times);
        field_times_write_root(root, &times);
    }
    if (context->refusal != NULL) {
        return false;
    }
    note_store(context, key);
    if (key_events_are_on(context) &&
        (!tell_if_expired(context, key) || (context->command->flags & COMMAND_RENEWS_KEY) != 0)) {
        key_event(context, KEY_EVENTS_NEW, "new", key);
    }
    value.version = context->write.version;
    map_put(context->map, context->database, key->bytes, key->size, &value);
    key_changed(context, KEY_STORED, context->database, key);
    return true;
}

bool key_maybe_expire_at_once(struct command_context *context, const struct argument *key, uint64_t expiry_ms)
{
    if (!is_past(context, expiry_ms, context->log_time_ms) || context->refusal != NULL ||
        map_get_meta(context->map)->rules_version < COMMAND_RULES_VERSION_OF_PAST_EXPIRIES) {
        return false;
    }
    if (key_events_are_on(context) && !tell_if_expired(context, key)) {
        key_event(context, KEY_EVENTS_NEW, "new", key);
    }
    key_event(context, KEY_EVENTS_STRING, "set", key);
    key_event(context, KEY_EVENTS_GENERIC, "expire", key);
    key_event(context, KEY_EVENTS_EXPIRED, "expired", key);
    (void)key_remove(context, context->database, key);
    return true;
}

void key_store_quietly(struct command_context *context, const struct argument *key,
                       const struct map_value *value)
{
    map_put(context->map, context->database, key->bytes, key->size, value);
}

bool key_store(struct command_context *context, const struct argument *key, const void *bytes, size_t size,
               uint64_t expiry_ms)
{
    return key_store_value(
        context, key,
        (struct map_value){.type = MAP_VALUE_STRING, .expiry_ms = expiry_ms, .bytes = bytes, .size = size});
}

void key_store_expiry(struct command_context *context, const struct argument *key, struct map_value found,
                      uint64_t expiry_ms)
{
    if (is_past(context, expiry_ms, context->log_time_ms)) {
        key_delete(context, key);
        return;
    }
    if (has_field_times(&found)) {
        found.expiry_ms = expiry_ms;
        key_store_value(context, key, found);
    } else if (context->refusal == NULL) {
        map_put_expiry(context->map, context->database, key->bytes, key->size, context->write.version,
                       expiry_ms);
        key_changed(context, KEY_STORED, context->database, key);
        const struct key_events *events = context->write.events;
        if (events != NULL && events->note_expiry != NULL) {
            events->note_expiry(events->listener, context->database, key, expiry_ms);
        }
    }
    key_event(context, KEY_EVENTS_GENERIC, expiry_ms == 0 ? "persist" : "expire", key);
}

uint8_t *key_copy_value(const struct map_value *value, size_t size)
{
    assert(size >= value->size);
    uint8_t *bytes = allocate(size + 1);
    if (value->size > 0) {
        memcpy(bytes, value->bytes, value->size);
    }
    memset(bytes + value->size, 0, size - value->size);
    return bytes;
}

const char *key_count_source(uint64_t *sources_bytes, const struct map_value *value)
{
    _Static_assert(COMMAND_SOURCES_BYTES_MAX == 67108864, "as the text says");
    *sources_bytes += value->size;
    return *sources_bytes <= COMMAND_SOURCES_BYTES_MAX
               ? NULL
               : "ERR values are too long: at most 67108864 bytes together are possible";
}
