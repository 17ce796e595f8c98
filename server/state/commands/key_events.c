/* key_events.c: see key_events.h. */
#include "key_events.h"

#include "cluster_settings.h"

#include <assert.h>
#include <string.h>

enum { KEPT_BYTES = 64 * 1024 }; /* of an empty list */

void key_events_follow(struct key_events *events, const struct map *map)
{
    const uint64_t classes = cluster_setting(map, CLUSTER_SETTING_KEY_EVENTS);
    events->classes = (classes & (KEY_EVENTS_BY_KEY | KEY_EVENTS_BY_NAME)) == 0 ? 0 : classes;
}

void key_events_add(struct command_context *context, enum key_event_class class, const char *name,
                    const struct argument *key)
{
    struct key_events *events = context->write.events;
    if ((events->classes & class) == 0 || context->refusal != NULL) {
        return;
    }
    const struct key_event event = {
        .name = name,
        .key.size = key->size,
        .database = context->database,
        .is_by_key = (events->classes & KEY_EVENTS_BY_KEY) != 0,
        .is_by_name = (events->classes & KEY_EVENTS_BY_NAME) != 0,
    };
    byte_buffer_append(&events->waiting, &event, sizeof event);
    byte_buffer_append(&events->waiting, key->bytes, key->size);
}

void key_event_in(struct command_context *context, uint8_t database, const char *name,
                  const struct argument *key)
{
    const uint8_t own = context->database;
    context->database = database;
    key_event(context, KEY_EVENTS_GENERIC, name, key);
    context->database = own;
}

struct key_event key_events_first(const struct key_events *events)
{
    struct key_event event;
    assert(key_events_wait(events));
    memcpy(&event, byte_buffer_front(&events->waiting), sizeof event);
    event.key.bytes = byte_buffer_front(&events->waiting) + sizeof event;
    return event;
}

void key_events_drop_first(struct key_events *events)
{
    byte_buffer_consume(&events->waiting, sizeof(struct key_event) + key_events_first(events).key.size);
    if (!key_events_wait(events)) {
        byte_buffer_trim(&events->waiting, KEPT_BYTES);
    }
}
