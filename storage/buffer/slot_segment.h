/* slot_segment.h: a part of a write buffer's hash table. It uses ordered linear probing: the slots are sorted
 * by (hash, key).
 *
 * The top bits of a hash choose the segment, the bits below them the home slot. If that is taken, entries
 * move up, but stay sorted. So a lookup goes from the home slot to the first free slot or larger hash, and a
 * walk through the array visits the hashes in their order.
 *
 * Each segment grows by itself. To grow a table of millions of slots at once would hold up the loop for tens
 * of milliseconds.
 */
#ifndef SLOT_SEGMENT_H
#define SLOT_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Kept small: the more entries fit into a table, the fewer checkpoints there are. */
struct write_buffer_entry {
    uint64_t expiry_ms;
    uint64_t content_hash;  /* map_record_hash() */
    uint64_t version_index; /* this and the next are the value's struct map_version */
    uint32_t version_command;
    uint32_t value_size;
    uint32_t heap_place; /* place of its element in the heap, from 1; 0: it has none */
    uint16_t key_size;
    uint16_t room; /* bytes behind the key, for the value */
    uint8_t type;
    bool deleted : 1;          /* a tombstone: only the key counts */
    bool value_is_outside : 1; /* `room` holds a pointer to the value */
    bool has_nodes : 1;
    bool has_history : 1; /* a struct write_buffer_history follows its room */
    bool is_replaced : 1; /* only views see it */
    uint8_t key[];
};

enum {
    SLOT_SEGMENT_BITS = 5, /* of a hash, that choose the segment */
    SLOT_SEGMENTS = 1 << SLOT_SEGMENT_BITS,
};

struct write_buffer_slot {
    uint64_t hash;
    struct write_buffer_entry *entry; /* NULL: free */
};

struct slot_segment {
    /* 2^bits home slots, then some more for what moves past their end. The last one is always free. */
    struct write_buffer_slot *slots;
    size_t slots_count;
    size_t entries_count;
    unsigned bits;
    unsigned fill_max; /* it grows when it has more entries for each 64 home slots */
};

void slot_segment_init(struct slot_segment *segment, unsigned fill_max);
void slot_segment_deinit(struct slot_segment *segment); /* not the entries */

/* Makes a slot for a new key. The caller sets its `entry` before anything else is done with the segment.
 * Other slots move. */
struct write_buffer_slot *slot_segment_insert(struct slot_segment *segment, uint64_t hash, const uint8_t *key,
                                              size_t key_size);

static inline size_t slot_segment_home(const struct slot_segment *segment, uint64_t hash)
{
    return (size_t)(hash << SLOT_SEGMENT_BITS >> (64 - segment->bits));
}

static inline bool slot_segment_is_before(const struct slot_segment *segment, size_t slot, uint64_t hash)
{
    return slot < segment->slots_count && segment->slots[slot].entry != NULL &&
           segment->slots[slot].hash < hash;
}

/* The first slot, from the home slot on, that is free or has a hash >= `hash`. Mostly it is near. But whoever
 * walks through all keys and deletes them (SCAN, DEL) puts them in the order of their hashes, so that
 * thousands stand behind their home slots. All slots between a home slot and one that is before `hash` are
 * taken, and before it too: so they may be leapt over. */
static inline size_t slot_segment_seek(const struct slot_segment *segment, uint64_t hash)
{
    size_t i = slot_segment_home(segment, hash), step = 1;
    while (slot_segment_is_before(segment, i, hash)) {
        if (slot_segment_is_before(segment, i + step, hash)) {
            i += step;
            step *= 2;
        } else if (step > 1) {
            step /= 2;
        } else {
            i++;
            break;
        }
    }
    return i;
}

/* The slot of a key, or NULL. */
static inline struct write_buffer_slot *slot_segment_find(const struct slot_segment *segment, uint64_t hash,
                                                          const uint8_t *key, size_t key_size)
{
    struct write_buffer_slot *slot = &segment->slots[slot_segment_seek(segment, hash)];
    for (; slot->entry != NULL && slot->hash == hash; slot++) {
        if (slot->entry->key_size == key_size &&
            (key_size == 0 || memcmp(slot->entry->key, key, key_size) == 0)) {
            return slot;
        }
    }
    return NULL;
}

#endif
