/* key_access.h: keys as commands see them: what has expired is not there. For the folder's own files.
 *
 * "Expired" is decided by log time alone, so that all nodes agree; for a moment of the wall clock, log time
 * and the clock's offset that the map holds. A read also looks at its clock: a key that is due by the clock
 * but not by log time makes the whole read wait (COMMAND_MET_DUE_KEY).
 */
#ifndef KEY_ACCESS_H
#define KEY_ACCESS_H

#include "command.h"
#include "key_events.h"
#include "tree_nodes.h"

/* The log time at which a key with this expiry is gone. */
uint64_t key_due_ms(const struct command_context *context, uint64_t expiry_ms);
/* The expiry that names this time of the wall clock. */
uint64_t key_expiry_at(const struct command_context *context, uint64_t wall_clock_ms);
/* What is due by this time has expired. It is 0 while an import follows: then the source decides. */
uint64_t key_expired_until_ms(const struct command_context *context);

/* True when the key is present and has not expired. The value's bytes live until the next change of the map.
 */
bool key_find(struct command_context *context, const struct argument *key, struct map_value *value);
/* The same for whoever needs no bytes of a large value, whatever the command is. */
bool key_look(struct command_context *context, const struct argument *key, struct map_value *value);
/* The same for commands that are for strings. A value of another type is as good as absent: the command's end
 * is an error, and it changes nothing (context->refusal). */
bool key_find_any_string(struct command_context *context, const struct argument *key,
                         struct map_value *value);
/* The same for numbers and HyperLogLogs. A string in pieces is too long to be one, and is shown as empty. */
bool key_find_string(struct command_context *context, const struct argument *key, struct map_value *value);
/* Where the command finds the nodes of its database. */
void key_make_home(struct command_context *context, struct tree_home *home);
/* The record of a hash may expire earlier, with a field. Values that were found have this as their expiry. */
uint64_t key_own_expiry(const struct map_value *value);
/* Of a value that was found: fields have expired, and no purge has given it a new version for that yet. */
bool key_has_due_fields(const struct command_context *context, const struct map_value *value);
/* Whether it is there, for a value that map_scan() shows. */
bool key_is_visible(struct command_context *context, const struct map_value *value);
/* A random number for a read: it is this node's own affair. */
uint64_t key_draw_for_read(const struct command_context *context);
/* For commands that look at many keys: the work counts as the map's (map_work_bytes()). */
bool key_matches(struct command_context *context, const struct argument *pattern, const uint8_t *key,
                 size_t key_size);
/* Sets a value, with the version of this command. An expiry that has passed removes the key: false. */
bool key_store_value(struct command_context *context, const struct argument *key, struct map_value value);
/* For SET. True: the expiry has passed. The key is then gone, with the events of one that has expired. */
bool key_maybe_expire_at_once(struct command_context *context, const struct argument *key,
                              uint64_t expiry_ms);
/* Stores a value with its own version, and without events. The caller tells of the change. */
void key_store_quietly(struct command_context *context, const struct argument *key,
                       const struct map_value *value);
/* key_store_value() for a short string. Others need open_string.h. */
bool key_store(struct command_context *context, const struct argument *key, const void *bytes, size_t size,
               uint64_t expiry_ms);
/* The same, with an event of the class of strings. */
static inline bool key_store_as(struct command_context *context, const char *event,
                                const struct argument *key, const void *bytes, size_t size,
                                uint64_t expiry_ms)
{
    const bool is_stored = key_store(context, key, bytes, size, expiry_ms);
    if (is_stored) {
        key_event(context, KEY_EVENTS_STRING, event, key);
    }
    return is_stored;
}
/* True: it was there, expired or not. Its event is `del`, or that of its expiry. */
bool key_delete(struct command_context *context, const struct argument *key);
/* The same without a notification. */
bool key_remove(struct command_context *context, uint8_t database, const struct argument *key);
/* Sets the expiry of a key that was found (0: none), and tells the event. One that has passed removes it. */
void key_store_expiry(struct command_context *context, const struct argument *key, struct map_value found,
                      uint64_t expiry_ms);

/* Tells the events of a record that has expired, and is removed now. */
void key_tell_expiry(struct command_context *context, const struct argument *key,
                     const struct map_value *value);
/* Before RENAME gives this key a value. As in Redis, that makes a new key, also if there was one. */
void key_tell_renewal(struct command_context *context, const struct argument *key);

/* A copy of the value's bytes to change and store, to be freed: `size` long, at least as much as the value,
 * with zeros behind it. */
uint8_t *key_copy_value(const struct map_value *value, size_t size);
/* For a command that goes through several whole values, before each of them: the same large one may be named
 * a million times. NULL, or the error, once they are more than COMMAND_SOURCES_BYTES_MAX together.
 * *sources_bytes is 0 at first. */
const char *key_count_source(uint64_t *sources_bytes, const struct map_value *value);

#endif
