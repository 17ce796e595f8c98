/* open_string.h: the string that a key holds, while a command works on it.
 *
 * A short string is whole in the key's record. A longer one is in pieces (pieces.h), and the record has its
 * root. Strings that older rules have stored whole are cut when they are next changed.
 *
 * Commands for numbers and HyperLogLogs need none of this: see key_find_string().
 */
#ifndef OPEN_STRING_H
#define OPEN_STRING_H

#include "key_access.h"
#include "pieces.h"

enum { STRING_WHOLE_BYTES_MAX = 64 * 1024 };

/* It must not move. `text` is borrowed until the key changes otherwise. */
struct open_string {
    struct pieces text;
    struct command_context *context;
    const struct argument *key;
    uint64_t expiry_ms;       /* that it is saved with */
    enum map_value_type type; /* the same: a string, unless the caller sets another type of that shape */
    struct tree_home home;
    uint8_t *copy; /* of a whole one that is being changed */
};

/* False: the key is absent, or has another type, which refuses the command. The string is empty then. */
bool open_string_begin(struct open_string *open, struct command_context *context, const struct argument *key);
/* For a string that key_find() has found; NULL: an empty one, which replaces whatever the key holds. */
void open_string_begin_found(struct open_string *open, struct command_context *context,
                             const struct argument *key, const struct map_value *value);

/* False: it may not grow to this size, and the error is written. `is_bit`: for a bit at its end. */
bool open_string_may_grow(const struct open_string *open, uint64_t size, bool is_bit);
/* Begins a change, and adds zeros up to `size`. False: the command is refused. Else one of the last three
 * calls must follow. It may be called again, to grow further. */
bool open_string_prepare(struct open_string *open, uint64_t size);
/* Within its size. */
void open_string_write(struct open_string *open, uint64_t at, struct argument bytes);
void open_string_set_bits(struct open_string *open, const uint64_t *bits, size_t count); /* see pieces.h */
/* `event` is of the class of strings, or NULL. False: nothing was stored, see key_store_value(). */
bool open_string_save(struct open_string *open, const char *event);
/* If it has only gained zeros, and Redis does not count that as a change: no event but `new`, and nothing for
 * caches or WATCH. */
void open_string_save_padding(struct open_string *open);
void open_string_discard(struct open_string *open); /* if no byte has changed */

/* ---- all of a string ---- */

/* SET. `value` may be the argument that an upload stands for. */
bool string_store(struct command_context *context, const char *event, const struct argument *key,
                  const struct argument *value, uint64_t expiry_ms);
/* The same for any type of the shape MAP_BYTE_STRING, without an event. */
bool string_store_as_type(struct command_context *context, const struct argument *key,
                          enum map_value_type type, struct argument bytes, uint64_t expiry_ms);
/* These are for a string that key_find() has found. */
bool string_reply(struct command_context *context, const struct map_value *value);
void string_copy(struct command_context *context, const struct map_value *value, uint8_t database,
                 const struct argument *to);
/* Its bytes in one place, which may be `room`. The caller has limited its size. */
struct argument string_join(struct command_context *context, const struct map_value *value,
                            struct byte_buffer *room);

static inline uint64_t string_size(const struct map_value *value)
{
    return value->has_nodes ? pieces_read_root(NULL, value->bytes).size : value->size;
}

#endif
