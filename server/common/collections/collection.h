/* collection.h: a hash, a list, a set or a sorted set, as the value of a key.
 *
 * A small one is a leaf in the key's record. A larger one is a tree: the record holds its root, and the nodes
 * are with the map (struct map_node_calls). It stays a tree until it is empty.
 *
 * A command opens a collection, reads or changes it, and stores what collection_value() says as the key's new
 * record; without items the key goes. Nobody else may change the map meanwhile.
 *
 * Items have the form of struct item: field and value; member and score (score.h); or one of them alone.
 * What is read is borrowed until the next change of the collection or the map. What is written must not lie
 * in the collection.
 *
 * A list element or a hash value that is read may be a link: see large_items.h.
 *
 * Unless collection_is_usable(), reads find nothing and changes do nothing. The caller has to ask
 * before it stores or answers anything.
 *
 * Limit: 2^32 - 1 items, 4 GiB for a part of an item. The caller sees to it.
 */
#ifndef COLLECTION_H
#define COLLECTION_H

#include "large_items.h"
#include "score.h"
#include "tree.h"
#include "tree_walk.h"
#include "value_types.h"

enum {
    COLLECTION_ROOT_BYTES = 64,
    COLLECTION_ROOT_WITH_TIMES_BYTES = 96,
    COLLECTION_ROOT_WITH_HEAD_BYTES = 176,
    COLLECTION_SMALL_BYTES_MAX = 1900,
};

/* What collections have, but for tests. */
extern const struct tree_sizes COLLECTION_SIZES;

/* For tests all nodes have so many bytes, unless that is 0. */
static inline struct tree_sizes collection_sizes(uint32_t bytes)
{
    return bytes == 0 ? COLLECTION_SIZES : (struct tree_sizes){bytes, bytes, bytes, bytes};
}

struct collection_value {
    bool has_nodes; /* the bytes are a root */
    const uint8_t *bytes;
    size_t size;
};

struct collection {
    enum collection_type type;
    struct tree_nodes nodes;
    struct tree items;      /* in the order in which they are walked */
    struct tree members;    /* of a large sorted set, by hash; of a hash, field_times.h; levels 0: none */
    uint64_t due_count;     /* fields that have expired, and are still among the items */
    struct byte_buffer key; /* score and member */
    struct {
        uint64_t leaf;
        size_t end;
    } found; /* the item that collection_find() has found last */
    uint8_t root[COLLECTION_ROOT_WITH_HEAD_BYTES];
    bool root_has_head; /* of a stream, from COLLECTION_ROOT_BYTES on */
};

/* `value` is borrowed; NULL: an empty collection. `home` is borrowed, too. */
void collection_open(struct collection *it, const struct tree_home *home, enum collection_type type,
                     const struct collection_value *value);
/* What the key's record is to hold. Borrowed from the collection. Size 0: it is empty. */
struct collection_value collection_value(struct collection *it);
void collection_close(struct collection *it);
/* No items, no nodes. The map clears away those that there were, for the tree's id is gone. */
void collection_reset(struct collection *it);

static inline bool collection_is_usable(const struct collection *it)
{
    return it->nodes.state == TREE_USABLE;
}

static inline bool collection_is_damaged(const struct collection *it)
{
    return it->nodes.state == TREE_DAMAGED;
}
static inline uint64_t collection_count(const struct collection *it)
{
    return it->items.count - it->due_count;
}
static inline bool collection_has_times(const struct collection *it)
{
    return it->type == COLLECTION_HASH && it->members.levels > 0;
}

/* ---- hashes, sets, sorted sets ---- */

bool collection_find(struct collection *it, struct argument member, struct item *found);
/* Adds an item, or changes its value or score. True: it is new. */
bool collection_put(struct collection *it, const struct item *item);
/* The same for many, each leaf written once. Of equal ones the last counts. Returns how many are new. */
uint64_t collection_put_many(struct collection *it, const struct item *items, size_t count);
/* True: it was there. */
bool collection_remove(struct collection *it, struct argument member);

/* ---- lists ---- */

/* The items will stand before the one that is at `position`, or at the end. */
void collection_insert(struct collection *it, uint64_t position, const struct item *items, size_t count);
/* The same for one element, which may be a large one that was just removed in this database. */
void collection_insert_one(struct collection *it, uint64_t position, const struct pieces *element);
void collection_replace(struct collection *it, uint64_t position, const struct item *item);

/* ---- sorted sets ---- */

/* collection_put() for who has just asked collection_find() for the member. `found` is NULL if it is not
 * there. */
void collection_put_scored(struct collection *it, const struct item *item, const struct item *found);
/* How many items are before this score and member, which need not be there. */
uint64_t collection_rank(struct collection *it, const struct item *item);

/* ---- all types, by position: hashes and sets have an order, too ---- */

/* The range is within the collection. Takes as long as the smaller part: what goes, or what stays. */
void collection_remove_range(struct collection *it, uint64_t first, uint64_t count);

struct collection_walk {
    struct collection *it;
    struct tree_walk walk;
};
void collection_walk_begin(struct collection_walk *walk, struct collection *it, uint64_t first,
                           bool backwards);
/* It will take so many items. Only time depends on it. */
static inline void collection_walk_expect(struct collection_walk *walk, uint64_t count)
{
    walk->walk.expected = count;
}
/* The same for a walk that may be longer than memory. Its items, and all else that is read from here on, are
 * borrowed only until its next step. `count` is 0 if it is not known. */
static inline void collection_walk_pass(struct collection_walk *walk, uint64_t count)
{
    walk->walk.expected = count;
    walk->walk.mark = tree_home_mark(walk->it->nodes.home);
}
bool collection_walk_next(struct collection_walk *walk, struct item *item);

/* Not for lists. Visits about `count` items, from a cursor on (0: the beginning), and returns the cursor to
 * go on with; 0: that was all. Items that are there from beginning to end are visited, whatever changes
 * meanwhile. A cursor is valid on every node. visit() must change nothing. */
uint64_t collection_scan(struct collection *it, uint64_t cursor, size_t count,
                         void (*visit)(void *context, const struct item *item), void *context);
/* These members will be looked up next; they stand `step` bytes apart. Only time depends on it. */
void collection_expect_members(struct collection *it, const struct argument *first, size_t step,
                               size_t count);
/* So many items from this cursor on will be visited. Only time depends on it. */
void collection_scan_ahead(struct collection *it, uint64_t cursor, uint64_t count);

#endif
