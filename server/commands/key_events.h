/* key_events.h: what commands tell of their keys, for keyspace notifications. The names are those of Redis.
 *
 * Only a context with `events` has them, and only whoever applies an entry gives it these. So drafts and
 * trials cause none. Events wait in a list until their command has ended. They change nothing in the map: one
 * node may make them, and another one not.
 *
 * key_access.c tells what follows from storing and removing alone: `new`, `del` and `expired`. The commands
 * tell all other names, after the change.
 */
#ifndef KEY_EVENTS_H
#define KEY_EVENTS_H

#include "command.h"
#include "key_event_classes.h"

struct key_events {
    uint64_t classes;           /* that are wanted; 0: none, or they would be sent on no channel */
    struct byte_buffer waiting; /* for each a struct key_event, then the bytes of its key */
};

struct key_event {
    const char *name; /* static */
    struct argument key;
    uint8_t database;
    bool is_by_key, is_by_name; /* its channels */
};

/* Takes the classes from the cluster's setting. */
void key_events_follow(struct key_events *events, const struct map *map);

static inline bool key_events_are_on(const struct command_context *context)
{
    return context->events != NULL && context->events->classes != 0;
}

/* Only while they are on. Nothing is told of a command that is refused. */
void key_events_add(struct command_context *context, enum key_event_class class, const char *name,
                    const struct argument *key);

static inline void key_event(struct command_context *context, enum key_event_class class, const char *name,
                             const struct argument *key)
{
    if (key_events_are_on(context)) {
        key_events_add(context, class, name, key);
    }
}

/* A generic one, in any database. */
void key_event_in(struct command_context *context, uint8_t database, const char *name,
                  const struct argument *key);

static inline bool key_events_wait(const struct key_events *events)
{
    return byte_buffer_size(&events->waiting) > 0;
}

/* The oldest one that waits. Its key is borrowed until key_events_drop_first(). */
struct key_event key_events_first(const struct key_events *events);
void key_events_drop_first(struct key_events *events);

#endif
