/* key_events.h: the one source of what commands do to keys. It tells two things:
 *
 * - Changes: a key was stored or removed, or a whole database was. Each line that changes the map's keys
 *   calls key_changed(). The listener hears of it at once, so a command of a million keys takes no memory.
 * - Notifications, with the names that Redis gives them. key_access.c tells what follows from storing and
 *   removing alone: `new`, `del` and `expired`. The commands tell all other names, after the change. They
 *   wait in a list until their command has ended, or publishes a message.
 *
 * Drafts tell only of changes, and dry runs of nothing. Changes fill feeds and decide which blocked clients
 * are served, so they and their order are a part of the rules. Notifications are not: one node may make them,
 * and another one not.
 */
#ifndef KEY_EVENTS_H
#define KEY_EVENTS_H

#include "command.h"
#include "item_list.h"
#include "key_event_classes.h"
#include "stream_id.h"

enum key_change_kind {
    KEY_STORED,         /* it has a new value, or a new expiry */
    KEY_GROUPS_CHANGED, /* only the groups of its stream, and no blocked client gains by that */
    KEY_REMOVED,        /* also by the purge, but not at the moment when it expires */
    KEYS_FLUSHED,       /* all keys of the database are removed, if it had any */
    KEYS_ALL_FLUSHED,   /* ... and those of all others */
    KEYS_SWAPPED,       /* it has the keys of another database now */
};

struct key_change {
    enum key_change_kind kind;
    uint8_t database;
    const struct argument *key;    /* NULL for a whole database */
    struct replica_client *writer; /* NULL: no client of this node has sent the command */
    bool is_quiet; /* caches are not told: a stream has the same entries, or a string only more zeros */
};

enum { FEEDS_MAX = 64 };

/* See feeds/feeding.h. */
struct feed_functions {
    void (*run)(struct command_context *context, command_function function);
    /* It hears of a flush before the keys go. */
    void (*note_change)(const struct command_context *context, const struct key_change *change);
};

/* What a command, transaction or script brings to the feeds. */
struct fed_request {
    struct item_list changes; /* empty between two commands */
    bool changes_token;       /* of ONCE, which no feed tells of */
    uint64_t has_first_ids;   /* a bit for each feed. Whoever begins a request clears them */
    struct stream_id first_ids[FEEDS_MAX];
};

struct key_events {
    /* In the middle of a command, so it must not use the map. NULL: nobody listens. */
    void (*note_change)(struct replica *listener, const struct key_change *change);
    /* EXPIRE, PERSIST or their like has given a key this expiry. It may be NULL. */
    void (*note_expiry)(struct replica *listener, uint8_t database, const struct argument *key,
                        uint64_t expiry_ms);
    /* The same for a PUBLISH within an entry, on every node. NULL: it leaves from the node of its client. */
    void (*note_message)(struct replica *listener, const struct command *command,
                         const struct argument *arguments);
    struct replica *listener;
    bool has_stream_entries; /* out: the entries of a stream have changed */
    uint64_t classes;        /* of notifications that are wanted; 0: none, or they would go to no channel */
    struct byte_buffer waiting;         /* for each a struct key_event, then the bytes of its key */
    const struct feed_functions *feeds; /* NULL: there are none */
    struct fed_request fed;
};

/* A notification. */
struct key_event {
    const char *name; /* static */
    struct argument key;
    uint8_t database;
    bool is_by_key, is_by_name; /* its channels */
};

static inline void key_tell_change(struct command_context *context, struct key_change change)
{
    const struct key_events *events = context->write.events;
    if (events != NULL && events->note_change != NULL) {
        change.writer = context->session.handle;
        events->note_change(events->listener, &change);
    }
    if (events != NULL && events->feeds != NULL) {
        events->feeds->note_change(context, &change);
    }
}

static inline void key_changed(struct command_context *context, enum key_change_kind kind, uint8_t database,
                               const struct argument *key)
{
    key_tell_change(context, (struct key_change){.kind = kind, .database = database, .key = key});
}

static inline void key_events_mark_token(const struct command_context *context, bool changes_token)
{
    if (context->write.events != NULL) {
        context->write.events->fed.changes_token = changes_token;
    }
}

/* True: a PUBLISH reaches subscribers by the log. */
static inline bool key_events_take_messages(const struct command_context *context)
{
    return context->write.events != NULL && context->write.events->note_message != NULL;
}

/* Takes the classes from the cluster's setting. */
void key_events_follow(struct key_events *events, const struct map *map);

/* Notifications are wanted. */
static inline bool key_events_are_on(const struct command_context *context)
{
    return context->write.events != NULL && context->write.events->classes != 0;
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
