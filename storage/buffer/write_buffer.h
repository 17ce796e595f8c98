/* write_buffer.h: a table in memory of changes to the map: written values, and tombstones of removed keys.
 * The map has an active and a frozen one in front of LMDB (map_internal.h).
 *
 * What it calls keys are names (map_name.h).
 *
 * Its hash table is sorted by (hash64(key), key), for SCAN. For a checkpoint the entries are sorted by key,
 * once. For purging there are heaps, sorted by (expiry, key).
 *
 * Entries never leave a table. A tombstone hides its key in older layers, `cleared` hides all of them.
 *
 * The nodes of trees are in a second table that belongs to the first (map_nodes.c). Its keys are those of
 * map_node_record.h.
 *
 * Views (map_view.h) have rising numbers, their *generations*. An entry that a view can see is never changed:
 * a new one takes its slot, and points back to it.
 *
 * Threads: several may read a table that is no longer changed. The calls about expiry belong to the map's
 * thread.
 */
#ifndef WRITE_BUFFER_H
#define WRITE_BUFFER_H

#include "buffer_arena.h"
#include "map_name.h"
#include "map_node.h"
#include "map_node_record.h"
#include "slot_segment.h"

struct write_buffer_expiry {
    uint64_t expiry_ms;
    struct write_buffer_entry *entry;
};

/* Each kind has an order of its own: which expiry of two kinds is earlier depends on the wall clock. */
enum map_expiry_kind { MAP_EXPIRY_LOG_TIME, MAP_EXPIRY_WALL_CLOCK, MAP_EXPIRY_KINDS };

static inline enum map_expiry_kind map_expiry_kind(uint64_t expiry_ms)
{
    return (expiry_ms & MAP_EXPIRY_IS_WALL_CLOCK) != 0 ? MAP_EXPIRY_WALL_CLOCK : MAP_EXPIRY_LOG_TIME;
}

/* A binary heap, smallest (expiry, key) first. */
struct write_buffer_heap {
    struct write_buffer_expiry *elements;
    size_t count;
    size_t capacity;
};

struct write_buffer {
    bool cleared; /* older layers do not count */
    struct slot_segment segments[SLOT_SEGMENTS];
    size_t first_numbers[SLOT_SEGMENTS]; /* of their slots, see write_buffer_next() */
    size_t slots_count;
    size_t entries_count;
    struct buffer_arena arena;
    size_t outside_bytes; /* of values that have no room behind their key */
    size_t large_bytes;   /* of those among them that have more than a few KiB */
    size_t piece_bytes;   /* of nodes that were put, and fill a page: see map_nodes.c */
    struct write_buffer_heap heaps[MAP_EXPIRY_KINDS]; /* of the entries that have an expiry */
    size_t expiring_count;                            /* of these entries, skipped ones included */
    size_t one_page_bytes;                            /* of LMDB's file */
    uint64_t page_bytes;                              /* the most that its entries take on LMDB's pages */
    uint64_t shared_page_bytes, own_page_bytes; /* of these: for values on leaves, and for larger ones */
    /* At most so many entries have a value, are tombstones, and have a key that older layers lack. The map
     * counts the last. */
    uint64_t puts_count, deletes_count, created_count;
    uint32_t value_bytes_max;          /* size of the largest value so far */
    size_t released;                   /* of the newest chunk, see write_buffer_destroy_some() */
    struct write_buffer *next_retired; /* in struct map */
    struct write_buffer *nodes;        /* NULL: there are none */
    size_t dead_trees;                 /* in a table of nodes: at most so many are marked */
    uint64_t old_tree_changes;         /* in one too: of nodes whose tree may be in the file */
    uint64_t generation;               /* of the newest view; 0: it has none */
    uint32_t views_count;
    bool is_retired;        /* only views still need it */
    bool is_uncounted;      /* `stored_growth` lacks some of its changes */
    uint64_t stored_growth; /* what it adds to the stored bytes of older layers; less is a sum that wraps */
};

/* Of an entry that was made while the table had views. */
struct write_buffer_history {
    uint64_t generation;                    /* views up to this one do not see it, ... */
    const struct write_buffer_entry *older; /* ... but this one, which may be NULL */
};

/* `one_page_bytes`: of the file to which it will be written. */
struct write_buffer *write_buffer_create(bool cleared, size_t one_page_bytes);
void write_buffer_destroy(struct write_buffer *buffer); /* NULL is allowed */
/* Frees about so many bytes, for to destroy a large table takes tens of milliseconds. Returns how many;
 * *buffer is NULL when the table is gone. Until then only write_buffer_bytes() may be called. */
size_t write_buffer_destroy_some(struct write_buffer **buffer, size_t bytes);

/* Its table of nodes, which is made if need be. */
struct write_buffer *write_buffer_nodes(struct write_buffer *buffer);

/* The most that an entry takes on LMDB's pages. */
uint64_t write_buffer_page_bytes(const struct write_buffer *buffer, size_t key_size, size_t value_size);

/* Memory of the table with its nodes, and the same without what is free in the newest chunks, which grows
 * more evenly. */
size_t write_buffer_bytes(const struct write_buffer *buffer);
size_t write_buffer_filled_bytes(const struct write_buffer *buffer);

static inline const struct slot_segment *write_buffer_segment(const struct write_buffer *buffer,
                                                              uint64_t hash)
{
    return &buffer->segments[hash >> (64 - SLOT_SEGMENT_BITS)];
}

/* An entry, which may be a tombstone, or NULL. Valid until the table is destroyed. */
static inline struct write_buffer_entry *write_buffer_find(const struct write_buffer *buffer, uint64_t hash,
                                                           const uint8_t *key, size_t key_size)
{
    const struct write_buffer_slot *slot =
        slot_segment_find(write_buffer_segment(buffer, hash), hash, key, key_size);
    return slot == NULL ? NULL : slot->entry;
}

/* The same in a table of nodes. No client can make their hashes crowd together. */
static inline struct write_buffer_entry *write_buffer_find_node(const struct write_buffer *buffer,
                                                                uint64_t hash, const struct map_node_key *key)
{
    const struct slot_segment *segment = write_buffer_segment(buffer, hash);
    const struct write_buffer_slot *slot = &segment->slots[slot_segment_home(segment, hash)];
    for (; slot->entry != NULL && slot->hash <= hash; slot++) {
        if (slot->hash == hash && map_node_key_is(key, slot->entry->key)) {
            return slot->entry;
        }
    }
    return NULL;
}

/* See map_prefetch_place(). */
void write_buffer_prefetch_place(const struct write_buffer *buffer, uint64_t hash);
bool write_buffer_prefetch_entry(const struct write_buffer *buffer, uint64_t hash); /* false: it has none */
void write_buffer_prefetch(const struct write_buffer_entry *entry);

/* Stores a copy. Key and value may be those of an entry of this table. */
void write_buffer_put(struct write_buffer *buffer, uint64_t hash, const uint8_t *key, size_t key_size,
                      const struct map_value *value, uint64_t content_hash);
/* The same for a node. A new entry has room for `spare` more bytes. */
struct write_buffer_entry *write_buffer_put_node(struct write_buffer *buffer, uint64_t hash,
                                                 const struct map_node_key *key, const struct map_node *node,
                                                 size_t spare);
/* Changes all but key and value. The entry is no tombstone. */
void write_buffer_set_header(struct write_buffer *buffer, struct write_buffer_entry *entry,
                             struct map_version version, uint64_t expiry_ms, uint64_t content_hash);
/* Leaves a tombstone, which keeps the version of the last put. */
void write_buffer_delete(struct write_buffer *buffer, uint64_t hash, const uint8_t *key, size_t key_size);

/* The entry is no tombstone. The bytes are borrowed until it changes. */
struct map_value write_buffer_value(const struct write_buffer_entry *entry);
struct map_node write_buffer_node(const struct write_buffer_entry *entry);
/* The same bytes, for who changes them where they are. */
uint8_t *write_buffer_value_bytes(struct write_buffer_entry *entry);

/* ---- views ---- */

void write_buffer_set_generation(struct write_buffer *buffer, uint64_t generation);

/* What a view of this generation sees in place of an entry. Both may be NULL. */
static inline const struct write_buffer_entry *write_buffer_as_of(const struct write_buffer_entry *entry,
                                                                  uint64_t generation)
{
    while (entry != NULL && entry->has_history) {
        struct write_buffer_history history;
        memcpy(&history, entry->key + entry->key_size + entry->room, sizeof history);
        if (history.generation < generation) {
            break;
        }
        entry = history.older;
    }
    return entry;
}

/* Such an entry may only be changed by write_buffer_put() and write_buffer_delete(). */
static inline bool write_buffer_is_viewed(const struct write_buffer *buffer,
                                          const struct write_buffer_entry *entry)
{
    return buffer->generation != 0 && write_buffer_as_of(entry, buffer->generation) == entry;
}

/* ---- in the order of hashes ----
 *
 * Slots are numbered from 0 on. The numbers change when a new key is added. */

/* The first slot whose hash is >= `hash`. */
size_t write_buffer_seek(const struct write_buffer *buffer, uint64_t hash);
/* The first used slot from *number on, and its number; NULL at the end. */
const struct write_buffer_slot *write_buffer_next(const struct write_buffer *buffer, size_t *number);

/* ---- in the order of keys ---- */

struct write_buffer_sorted {
    const struct write_buffer_entry *entry;
    uint64_t digits; /* for sorting */
};

/* All entries_count entries, tombstones included. The caller frees the array. NULL: there are none. */
struct write_buffer_sorted *write_buffer_sort(const struct write_buffer *buffer);
/* Sorts by `digits`, which the caller has set. Takes ownership of `sorted`, and returns the sorted array. */
struct write_buffer_sorted *write_buffer_sort_by_digits(struct write_buffer_sorted *sorted, size_t count);

/* ---- in the order of (expiry, key) ---- */

/* The first one of a kind, or NULL. */
const struct write_buffer_entry *write_buffer_first_expiry(const struct write_buffer *buffer,
                                                           enum map_expiry_kind kind);
/* Takes the first one out of this order for good, because a newer table hides it. */
void write_buffer_skip_expiry(struct write_buffer *buffer, enum map_expiry_kind kind);

#endif
