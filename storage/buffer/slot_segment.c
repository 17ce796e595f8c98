/* slot_segment.c: see slot_segment.h. */
#include "slot_segment.h"

#include "allocate.h"
#include "map_record.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { BITS_MIN = 2, EXTRA_MIN = 4, FILL_WHOLE = 64 };

void slot_segment_init(struct slot_segment *segment, unsigned fill_max)
{
    assert(fill_max < FILL_WHOLE);
    *segment = (struct slot_segment){
        .slots_count = ((size_t)1 << BITS_MIN) + EXTRA_MIN,
        .bits = BITS_MIN,
        .fill_max = fill_max,
    };
    segment->slots = allocate_zeroed(segment->slots_count, sizeof *segment->slots);
}

void slot_segment_deinit(struct slot_segment *segment)
{
    free(segment->slots);
    segment->slots = NULL;
}

/* The first slot that is free or not before (hash, key). */
static size_t find_place(const struct slot_segment *segment, uint64_t hash, const uint8_t *key,
                         size_t key_size, bool *found)
{
    const struct write_buffer_slot *slots = segment->slots;
    size_t i = slot_segment_seek(segment, hash);
    *found = false;
    while (slots[i].entry != NULL && slots[i].hash == hash) {
        int order = map_name_compare(slots[i].entry->key, slots[i].entry->key_size, key, key_size);
        if (order >= 0) {
            *found = order == 0;
            break;
        }
        i++;
    }
    return i;
}

/* Lays all slots out anew. False when the extra places do not suffice. */
static bool lay_out(struct slot_segment *segment, unsigned bits, size_t extra)
{
    struct slot_segment laid_out = *segment;
    size_t next = 0;
    laid_out.bits = bits;
    laid_out.slots_count = ((size_t)1 << bits) + extra;
    laid_out.slots = allocate_zeroed(laid_out.slots_count, sizeof *laid_out.slots);
    for (size_t i = 0; i < segment->slots_count; i++) {
        if (segment->slots[i].entry == NULL) {
            continue;
        }
        size_t home = slot_segment_home(&laid_out, segment->slots[i].hash);
        next = home > next ? home : next;
        if (next >= laid_out.slots_count - 1) {
            free(laid_out.slots);
            return false;
        }
        laid_out.slots[next++] = segment->slots[i];
    }
    free(segment->slots);
    *segment = laid_out;
    return true;
}

static size_t extra_count(const struct slot_segment *segment)
{
    return segment->slots_count - ((size_t)1 << segment->bits);
}

static void grow(struct slot_segment *segment, unsigned bits, size_t extra)
{
    while (!lay_out(segment, bits, extra)) {
        extra *= 2;
    }
}

struct write_buffer_slot *slot_segment_insert(struct slot_segment *segment, uint64_t hash, const uint8_t *key,
                                              size_t key_size)
{
    if ((segment->entries_count + 1) * FILL_WHOLE > (size_t)segment->fill_max << segment->bits) {
        grow(segment, segment->bits + 1, extra_count(segment));
    }
    bool found = false;
    size_t place = find_place(segment, hash, key, key_size, &found);
    assert(!found);
    size_t gap = place;
    while (segment->slots[gap].entry != NULL) {
        gap++;
    }
    if (gap == segment->slots_count - 1) {
        grow(segment, segment->bits, extra_count(segment) * 2);
        return slot_segment_insert(segment, hash, key, key_size);
    }
    memmove(segment->slots + place + 1, segment->slots + place, (gap - place) * sizeof *segment->slots);
    segment->slots[place] = (struct write_buffer_slot){.hash = hash};
    segment->entries_count++;
    return &segment->slots[place];
}
