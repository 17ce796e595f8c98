/* open_key.h: the collection that a key holds, while a command works on it.
 *
 * A command opens its key, reads or changes `it` (collection.h), saves it if it has changed it, and closes
 * it. A key that is not there is an empty collection, and one that is saved empty is removed.
 *
 * Several keys may be open at once, but a key that is changed only once. Items that were read are borrowed
 * until the next change or pause: item_list.h keeps them longer.
 *
 * Calls that return false have refused the command (context->refusal): nothing was changed, the command
 * ends, and command_run() writes its reply.
 */
#ifndef OPEN_KEY_H
#define OPEN_KEY_H

#include "collection.h"
#include "command.h"
#include "item_list.h"
#include "key_events.h"

struct open_key {
    struct collection it;
    struct command_context *context;
    const struct argument *key;
    uint64_t expiry_ms; /* that it is saved with */
    struct tree_home home;
    struct map_tree stored_tree, last_tree; /* of the key's record; the last one that `it` had */
    uint8_t leaf[COLLECTION_SMALL_BYTES_MAX];
};

/* False: the key holds another type. It is not open then. `open` must not move while it is open. */
bool open_key_begin(struct open_key *open, struct command_context *context, const struct argument *key,
                    enum collection_type type);
/* For a value that key_find() has found, of any type of collection. */
void open_key_begin_found(struct open_key *open, struct command_context *context, const struct argument *key,
                          const struct map_value *value);
/* An empty collection without an expiry. When it is saved, it replaces whatever the key holds. */
void open_key_begin_new(struct open_key *open, struct command_context *context, const struct argument *key,
                        enum collection_type type);
/* The key gets this command's version, so WATCH sees it. */
void open_key_save(struct open_key *open);
/* The same, with an event of its type's class. `del` follows if nothing is left. */
void open_key_save_as(struct open_key *open, const char *event);
/* The key keeps this version, and nobody is told. False: nothing was stored. */
bool open_key_save_quietly(struct open_key *open, struct map_version version);
void open_key_end(struct open_key *open);

static inline uint64_t open_key_count(const struct open_key *open)
{
    return collection_count(&open->it);
}

/* ---- long work ---- */

/* Between two of many changes: the node may serve others (map_yield()). Nothing that was borrowed may be
 * held over it. If the command has to end, the collection is stopped. */
void open_key_maybe_pause(struct open_key *open);

/* So many items are handled a node at a time (collection_bulk.h). */
bool open_key_are_many(const struct map *map, uint64_t count);
/* Before so many items are added. False: the collection would be too large. */
bool open_key_has_room(struct open_key *open, uint64_t count);
/* Adds any number of items, with pauses; to a list at its end. Returns how many are new. */
uint64_t open_key_add(struct open_key *open, const struct item *items, size_t count);
/* The same for an empty collection, and items of which none is there twice, unless it is a list. */
uint64_t open_key_fill(struct open_key *open, const struct item *items, size_t count);
/* The same for a list, before `position`. */
void open_key_insert(struct open_key *open, uint64_t position, const struct item *items, size_t count);
/* Removes a range of positions, with pauses. False: it is beyond the limits (item_limits.h). */
bool open_key_remove_range(struct open_key *open, uint64_t first, uint64_t count);
/* Its two steps, for who removes several ranges: no refusal may follow a change. *bytes adds them up. */
bool open_key_may_remove_bytes(struct open_key *open, uint64_t first, uint64_t count, uint64_t *bytes);
void open_key_remove_in_pieces(struct open_key *open, uint64_t first, uint64_t count);
/* collection_find(), for one of many lookups without a pause. False also if they are beyond the limits. */
bool open_key_look_up(struct open_key *open, struct argument member, struct item *found);
/* The same for the `a` of all these. */
bool open_key_look_up_all(struct open_key *open, struct item *items, size_t count);
/* Then gives one of them its `b`, whose bytes are NULL if it is not there. False: the task has stopped. */
bool open_key_need_value(struct open_key *open, struct item *item);
/* Before a walk over so many items, which passes fields that have expired, too. False: beyond the limits. */
bool open_key_may_walk(struct open_key *open, uint64_t count);
/* The bytes of a part of an item that was read, which may be a large one (large_items.h). */
static inline struct pieces open_key_bytes(const struct open_key *open, struct argument part)
{
    return open->it.nodes.has_large_items ? large_item_bytes(&open->it.nodes, part) : pieces_of_bytes(part);
}

/* Adds a copy of an item that was read, with all its bytes. */
bool open_key_keep(struct open_key *open, const struct item *item, struct item_list *list);
/* Adds the items from `first` on to the list, which the caller has to release in any case. False: it is
 * beyond the limits. */
bool open_key_gather(struct open_key *open, uint64_t first, uint64_t count, bool backwards,
                     struct item_list *list);

/* What *STORE commands end with: the key holds these items and has no expiry, whatever it held before.
 * The event has the command's name. *stored: how many it has. False: they are too many. */
bool open_key_replace(struct command_context *context, const struct argument *key, enum collection_type type,
                      const struct item *items, size_t count, uint64_t *stored);
/* Stores a value that key_find() has found under `from` as `to` of that database, with its expiry. It may be
 * of any type. False: it is too large. */
bool open_key_copy(struct command_context *context, const struct argument *from,
                   const struct map_value *value, uint8_t database, const struct argument *to);

#endif
